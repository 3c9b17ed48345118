// A command line that can be copied, or typed into one of the terminals.
import { t } from "../state/language.js";
import { state } from "../state/store.js";
import { LABCTL, typeInto } from "../terminal/terminals.js";
import { IconButton } from "./controls.js";
import { CopyButton } from "./copy.js";
import { html } from "./html.js";
import { unbroken } from "./prose.js";

export const commandFor = (lab, words) =>
  `${state.session.program} ${words}${lab === "default" ? "" : ` --lab ${lab}`}`;

export const isLabctl = (command) => /^(labctl|\S*\/lab) /.test(command);

const hanging = (line) => html`
  <span class="line">${[unbroken(line), "\n"]}</span>
`;

/** target: the terminal to offer; by default labctl's for its own commands, and none if it is null. */
export function Command({ text, target = isLabctl(text) ? LABCTL : null }) {
  // A line break or another control character would run the command before the user has read it.
  const line = text.trim().replace(/\s*\\\n\s*/g, " ");
  const typable = target && !/\p{Cc}/u.test(line);

  return html`
    <div class="command">
      <pre><code>${text.trim().split("\n").map(hanging)}</code></pre>
      ${typable &&
      html`
        <${IconButton}
          icon="terminal"
          label=${t("Type it into the terminal")}
          data-do="type"
          onClick=${() => typeInto(target, line)}
        />
      `}
      <${CopyButton} text=${text.trim()} />
    </div>
  `;
}
