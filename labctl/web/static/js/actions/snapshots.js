// Creating, restoring and deleting snapshots.
import { bytes, dateAndTime, t } from "../state/language.js";
import { lastOperation, run, runningOperation } from "../state/operations.js";
import { useQuery } from "../state/query.js";
import { ofLab } from "../state/server.js";
import { state } from "../state/store.js";
import { Button, IconButton, Notice, Section } from "../ui/controls.js";
import { InputField, useForm } from "../ui/fields.js";
import { html } from "../ui/html.js";
import { Panel } from "../ui/panel.js";
import { Loaded } from "../ui/problem.js";
import { Submit, confirm } from "./confirm.js";
import { Progress } from "./progress.js";

const ACTIONS = ["snapshot.create", "snapshot.restore", "snapshot.delete"];
const NO_LAB = { data: { snapshots: [], damaged: [] } };
const BLANK_FORM = { name: "", note: "" };

export function SnapshotsView() {
  const { snapshots, phase } = state.live;
  const revision = [snapshots, lastOperation(...ACTIONS)?.ended];
  const list = useQuery(phase !== "absent" && ofLab("snapshots"), { revision });
  const running = runningOperation(...ACTIONS);
  return html`
    <${Panel} title=${t("Snapshots")}>
      <p class="muted">
        ${t(
          "A snapshot saves the nodes, the cluster and the disks. Take one before you try something risky.",
        )}
      </p>
      <${Progress} operation=${running} title=${running?.command} />
      <${NewSnapshot} hidden=${Boolean(running)} />
      <${Section} title=${t("Saved snapshots")}>
        <${Loaded} query=${phase === "absent" ? NO_LAB : list}>${Saved}<//>
      <//>
    <//>
  `;
}

function NewSnapshot({ hidden }) {
  const [form, bound, change] = useForm(BLANK_FORM);
  const name = form.name.trim();
  const action = name && { action: "snapshot.create", name, note: form.note };
  async function submit(event) {
    event.preventDefault();
    if (await run(action)) change(BLANK_FORM);
  }
  return html`
    <form class="stack" hidden=${hidden} onSubmit=${submit}>
      <div class="row">
        <${InputField} label=${t("Name")} autocomplete="off" ...${bound("name")} />
        <${InputField} label=${t("Note (optional)")} autocomplete="off" ...${bound("note")} />
      </div>
      <${Submit} action=${action} name="create" icon="camera">${t("Take a snapshot")}<//>
    </form>
  `;
}

const restore = (name) =>
  confirm(
    { action: "snapshot.restore", name },
    {
      title: t("Restore the snapshot {name}?", { name }),
      text: t(
        "The nodes, the cluster and the disks return to this snapshot. Their current state is saved as a new snapshot.",
      ),
      verb: t("Restore"),
      saves: true,
    },
  );

const remove = (name) =>
  confirm(
    { action: "snapshot.delete", name },
    {
      title: t("Delete the snapshot {name}?", { name }),
      text: t("It cannot be recovered. The running lab does not change."),
      verb: t("Delete"),
    },
  );

function Saved({ snapshots, damaged }) {
  if (!snapshots.length && !damaged.length)
    return html`
      <p class="muted">${t("There are no snapshots.")}</p>
    `;
  const deleteButton = (name) => html`
    <${IconButton}
      icon="trash"
      data-do="delete"
      label=${t("Delete {name}", { name })}
      onClick=${() => remove(name)}
    />
  `;
  return html`
    ${snapshots.map(
      ({ name, created, size, note }) => html`
        <div class="card row" key=${name} data-snapshot=${name}>
          <div class="grow">
            <b>${name}</b>
            <p class="small muted">${dateAndTime(created)} · ${bytes(size)}</p>
            ${note &&
            html`
              <p class="small">${note}</p>
            `}
          </div>
          <${Button} data-do="restore" onClick=${() => restore(name)}>${t("Restore")}<//>
          ${deleteButton(name)}
        </div>
      `,
    )}
    ${damaged.map(
      ({ name, problem }) => html`
        <${Notice} tone="bad">
          <div class="row top">
            <p class="grow">
              <b>${name}</b>
              : ${problem}
            </p>
            ${deleteButton(name)}
          </div>
        <//>
      `,
    )}
  `;
}
