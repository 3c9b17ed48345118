// The last incidents, and the cluster's events.
import { t, timeOfDay } from "../state/language.js";
import { state } from "../state/store.js";
import { Folded, Notice, Section } from "../ui/controls.js";
import { html } from "../ui/html.js";
import { Icon } from "../ui/icons.js";
import { remark } from "../ui/prose.js";
import { Beliefs } from "./beliefs.js";
import { Enlarge } from "./enlarge.js";
import { Failover } from "./failover.js";
import { isSplit } from "./words.js";

const SHOWN_EVENTS = 60;

const EVENT_ICONS = {
  started: ["play", "good"],
  stopped: ["stop", "neutral"],
  promoted: ["star", "good"],
  demoted: ["stop", "neutral"],
  failed: ["failed", "bad"],
  joined: ["done", "good"],
  left: ["alert", "warn"],
  "quorum-lost": ["alert", "bad"],
  "to-fence": ["shield", "warn"],
  fenced: ["shield", "bad"],
  "not-fenced": ["failed", "bad"],
  "power-off": ["power", "bad"],
  "power-on": ["power", "good"],
  frozen: ["pause", "bad"],
  thawed: ["play", "good"],
  twice: ["alert", "bad"],
  outage: ["user", "warn"],
  fault: ["bolt", "warn"],
  healed: ["wrench", "good"],
  restored: ["camera", "info"],
};

/** The outages that continue, and the last incident with its moves back, which must not replace it. */
function currentOf(failovers) {
  const last = failovers.findLastIndex((failover) => !failover.is_move_back);
  return failovers.filter((failover, index) => index >= last || failover.still_down.length > 0);
}

const drawn = (failover) => html`
  <${Failover} key=${failover.start} failover=${failover} />
`;

export function Timeline() {
  const { events = [], failovers = [] } = state.timeline ?? {};
  const current = currentOf(failovers);
  const earlier = failovers.filter((failover) => !current.includes(failover)).reverse();
  return html`
    <aside
      class="details scroll stack loose"
      tabindex="0"
      aria-label=${t("Timeline")}
      data-details="timeline"
    >
      <header class="row">
        <h3 class="grow">${t("Timeline")}</h3>
        <${Enlarge} />
      </header>
      ${state.live.clusters.filter(isSplit).map(
        (cluster) => html`
          <${Beliefs} cluster=${cluster} />
        `,
      )}
      ${current.length > 0 ? current.map(drawn) : NoIncident({ events })}
      <${Folded} data-earlier look="small muted" summary=${earlier.length > 0 && t("Earlier incidents")}>
        <div class="stack loose">${earlier.map(drawn)}</div>
      <//>
      ${events.length > 0 &&
      html`
        <${Section} title=${t("Events")}><${Events} events=${events} /><//>
      `}
    </aside>
  `;
}

function NoIncident({ events }) {
  const restore = events.find(({ kind }) => kind === "restored"); // it is at the far end of the events
  const text = state.live.has_cluster
    ? t("None yet. When a node or a resource fails, this shows how long each step of the recovery takes.")
    : t("Recoveries are measured only in a Pacemaker cluster.");
  return html`
    ${restore &&
    html`
      <p class="small" data-restored>
        <time class="muted">${timeOfDay(restore.at)}</time>
        ${" "}${restore.message}
      </p>
    `}
    <${Notice}>
      <p class="small">${t("Select a node or a resource in the picture for details and actions.")}</p>
    <//>
    <${Section} title=${t("Last incident")}>${remark(text)}<//>
  `;
}

/** events: oldest first, with `at` in epoch seconds. */
export function Events({ events }) {
  if (!events.length) return null;
  return html`
    <ol class="events">
      ${events
        .slice(-SHOWN_EVENTS)
        .toReversed()
        .map(({ at, kind, message }) => {
          const [name, tone] = EVENT_ICONS[kind] ?? ["info", "neutral"];
          return html`
            <li class="row top" data-event=${kind}>
              <${Icon} name=${name} tone=${tone} />
              <span class="grow">
                ${message}
                <time class="muted">${timeOfDay(at)}</time>
              </span>
            </li>
          `;
        })}
    </ol>
  `;
}
