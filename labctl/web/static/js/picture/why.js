// The answer of `labctl why` for a resource or a node.
import { examIsOpen } from "../exam/sitting.js";
import { t } from "../state/language.js";
import { useQuery } from "../state/query.js";
import { ofLab } from "../state/server.js";
import { state } from "../state/store.js";
import { Command, commandFor } from "../ui/command.js";
import { Section } from "../ui/controls.js";
import { html } from "../ui/html.js";
import { Icon } from "../ui/icons.js";
import { Loaded } from "../ui/problem.js";
import { Prose } from "../ui/prose.js";
import { Events } from "./timeline.js";

/** revision: the answer is fetched again when it changes. */
export function Why({ name, revision }) {
  const why = useQuery(!examIsOpen() && ofLab("why"), { query: { name }, revision });
  if (examIsOpen())
    return html`
      <p class="small muted" data-why="exam">${t("There are no explanations during the exam.")}</p>
    `;
  return html`
    <${Section} title=${t("Why")}>
      <${Loaded} query=${why} waiting=${t("Asking the cluster…")}>
        ${(data) => html`
          <${Explanation} ...${data} />
        `}
      <//>
      <${Command} text=${commandFor(state.lab, `why ${name}`)} />
    <//>
  `;
}

function Explanation({ reasons, nodes, events }) {
  return html`
    <div class="stack small" data-why>
      ${reasons.map(
        ({ message, hint }) => html`
          <p><${Prose} text=${message} /></p>
          ${hint &&
          html`
            <${Command} text=${hint} />
          `}
        `,
      )}
      ${nodes.length > 0 &&
      html`
        <table>
          <thead>
            <tr>
              <th>${t("Node")}</th>
              <th>${t("Score")}</th>
            </tr>
          </thead>
          <tbody>
            ${nodes.map(
              ({ node, label, runs, score, message }) => html`
                <tr>
                  <th scope="row" class="whole">
                    ${`${label || node} `}${runs &&
                    html`
                      <${Icon} name="play" tone="good" label=${t("running")} />
                    `}
                  </th>
                  <td>
                    ${score !== null &&
                    html`
                      <b>${`${score} `}</b>
                    `}
                    <span class="muted"><${Prose} text=${message} /></span>
                  </td>
                </tr>
              `,
            )}
          </tbody>
        </table>
      `}
      ${events.length > 0 &&
      html`
        <${Events} events=${events.map((event) => ({ ...event, at: Date.parse(event.time) / 1000 }))} />
      `}
    </div>
  `;
}
