// What each side of a split cluster believes.
import { t } from "../state/language.js";
import { Badge, Facts, Section } from "../ui/controls.js";
import { html } from "../ui/html.js";
import { membersIn, numberedSides, quorumLook, resourceLook } from "./words.js";

export function Beliefs({ cluster }) {
  return html`
    <${Section} title=${t("What each side believes")}>
      ${numberedSides(cluster).map(({ side, number }) => {
        const { tone, icon, text } = quorumLook(side);
        return html`
          <div
            class="belief stack ${cluster.duplicates.length ? "bad" : tone}"
            data-belief=${side.observers.join(",")}
            data-quorate=${side.quorate}
          >
            <div class="row">
              <b class="grow">${t("Side {number}", { number })}</b>
              <${Badge} tone=${tone} icon=${icon}>${text}<//>
            </div>
            <${SideFacts} side=${side} />
          </div>
        `;
      })}
    <//>
  `;
}

export function SideFacts({ side }) {
  const places = new Map();
  for (const resource of side.resources.filter((candidate) => !candidate.fence_device)) {
    const promoted = resourceLook(resource).state === "promoted";
    const nodes = resource.nodes.map((node) => (promoted ? `${node} (${t("promoted")})` : node));
    places.set(resource.id, [...(places.get(resource.id) ?? []), ...nodes]);
  }
  return html`
    <${Facts}
      rows=${[
        [t("online"), membersIn(side, "online", "standby", "maintenance").join(", ")],
        ["unclean", membersIn(side, "unclean").join(", ")],
        [t("offline"), membersIn(side, "offline").join(", ")],
        ["DC", side.dc ?? t("none")],
        ...[...places].map(([id, nodes]) => [
          html`
            <code>${id}</code>
          `,
          nodes.join(", ") || t("stopped"),
        ]),
      ]}
    />
  `;
}
