// The power buttons of a node.
import { t } from "../state/language.js";
import { run } from "../state/operations.js";
import { state, update } from "../state/store.js";
import { Button } from "../ui/controls.js";
import { html } from "../ui/html.js";
import { confirm } from "./confirm.js";

export function PowerButtons({ node: { name, power } }) {
  const action = (to) => ({ action: "power", node: name, switch: to });
  const onStart = () => update({ selection: null }); // makes room for the timeline
  const off = () =>
    confirm(action("off"), {
      title: t("Cut the power of {name}?", { name }),
      text: t(
        "The node stops at once, without a shutdown. A cluster with fencing then switches it on again.",
      ),
      verb: t("Cut the power"),
      onStart,
    });
  const cycle = () =>
    confirm(action("cycle"), {
      title: t("Reset {name}?", { name }),
      text: t("The node loses power without a shutdown, and boots again."),
      verb: t("Reset"),
      onStart,
    });
  const faults = state.live.faults.filter((fault) => fault.prevents_boot && fault.nodes.includes(name));
  if (faults.length) {
    const heal = () => run({ action: "fault.heal", ids: faults.map(({ id }) => id) });
    return html`
      <${Button} kind="primary" icon="wrench" data-do="heal-node" onClick=${heal}>
        ${t("Heal the fault and switch on")}
      <//>
    `;
  }
  if (power === "off" || power === "missing") {
    return html`
      <${Button} kind="primary" icon="power" data-do="power-on" onClick=${() => run(action("on"))}>
        ${t("Switch on")}
      <//>
    `;
  }
  return html`
    <${Button} icon="power" data-do="power-off" onClick=${off}>${t("Cut the power")}<//>
    <${Button} icon="restart" data-do="power-cycle" onClick=${cycle}>${t("Reset")}<//>
  `;
}
