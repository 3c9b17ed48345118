// The progress of a running operation.
import { t } from "../state/language.js";
import { cancel } from "../state/operations.js";
import { Button, Notice } from "../ui/controls.js";
import { html } from "../ui/html.js";
import { Prose } from "../ui/prose.js";

const SHOWN_LINES = 3;

export function Progress({ operation, title }) {
  const { progress, stage, log } = operation;
  const step = progress?.message ?? stage;
  const lines = log
    .filter((line) => ["note", "warning", "step", "marks"].includes(line.kind))
    .slice(-SHOWN_LINES);
  return html`
    <${Notice} icon="spinner" data-running=${operation.action}>
      <b role="status">${title}</b>
      ${lines.map(
        (line) => html`
          <p class="small muted"><${Prose} text=${line.message} /></p>
        `,
      )}
      ${step &&
      html`
        <p class="small"><${Prose} text=${step} /></p>
      `}
      ${progress?.total > 0 &&
      html`
        <progress aria-label=${title} value=${progress.done} max=${progress.total} />
      `}
      <div><${Button} icon="stop" data-do="cancel" onClick=${() => cancel(operation)}>${t("Cancel")}<//></div>
    <//>
  `;
}
