// Starting a drill, and its result.
import { t, timeOfDay } from "../state/language.js";
import { lastOperation } from "../state/operations.js";
import { useQuery } from "../state/query.js";
import { ofLab } from "../state/server.js";
import { describesLeader, state, update, workloadOptions } from "../state/store.js";
import { Notice } from "../ui/controls.js";
import { InputField, SelectField, Toggle, binding } from "../ui/fields.js";
import { html, useEffect, useState } from "../ui/html.js";
import { Panel } from "../ui/panel.js";
import { remark } from "../ui/prose.js";
import { Submit, confirm } from "./confirm.js";
import { DrillResult, DrillStage } from "./drill-result.js";
import { Progress } from "./progress.js";

// As ServiceUrl in web/actions.py.
const SERVICE_URL = String.raw`[a-z]+://[0-9.]+(:[0-9]{1,5})?(/[\w.\/~%?=&\-]*)?`;
const MAX_URL_LENGTH = 200;
export const isServiceUrl = (url) => url.length <= MAX_URL_LENGTH && new RegExp(`^${SERVICE_URL}$`).test(url);

const drills = () => ({
  all: t("Tries the standard failures, and restores the lab after each one that fails."),
  failover: t("Powers off the node that runs the service."),
  "split-brain": t("Isolates that node, and checks that the service never runs twice."),
  ...(state.live.has_cluster && { cts: t("Runs scenarios of Pacemaker's Cluster Test Suite.") }),
  random: t("Injects random faults for some minutes."),
});

export function DrillView() {
  const operation = lastOperation("drill");
  return html`
    <${Panel} title=${t("Drill")}>
      ${operation
        ? html`
            <${Outcome} operation=${operation} />
          `
        : html`
            <p class="muted">
              ${t(
                "A drill injects faults while a client uses a service, and measures how long the service is gone.",
              )}
            </p>
          `}
      <${DrillForm} last=${operation} />
    <//>
  `;
}

/** The service of a drill that names none. */
const defaultService = () =>
  workloadOptions().resource ??
  (describesLeader() ? t("The lab file's service") : t("Built-in test service"));

function services() {
  const resources = state.live.clusters[0]?.sides[0]?.resources ?? [];
  return [
    ...new Set([
      ...(workloadOptions().resource ? [workloadOptions().resource] : []),
      ...resources
        .filter((resource) => !resource.fence_device)
        .map((resource) => resource.clone || resource.group || resource.id),
    ]),
  ];
}

/** The form starts from the lab file, and sends only what differs. last: the previous drill, offered again. */
function DrillForm({ last }) {
  const { resource: ownResource = "", max_outage: ownLimit = "", ...keys } = workloadOptions();
  const defaults = { name: "failover", resource: ownResource, url: null, faults: "5", minutes: "5" };
  const [edits, setEdits] = useState(state.drillTarget);
  useEffect(() => update({ drillTarget: null }), []);
  const previous = Object.entries(last?.request ?? {}).filter(([, value]) => value !== null);
  const given = { ...defaults, ...Object.fromEntries(previous), ...edits };
  const resource = services().includes(given.resource) ? given.resource : ownResource;
  const fromFile = !ownResource || resource === ownResource ? keys : {};
  const hasClient = Boolean(fromFile.probe || fromFile.write);
  const { data } = useQuery(resource && !hasClient ? ofLab("service") : null, { revision: resource });
  const form = {
    ...given,
    url: given.url ?? (hasClient ? "" : (data?.requests[resource] ?? "")),
    max_outage: given.max_outage ?? ownLimit,
  };
  const limit = Number(form.max_outage);
  const bound = binding(form, (changes) => setEdits({ ...given, ...changes }));
  const choose = (event) => setEdits({ ...given, resource: event.target.value, url: null });
  const amount = (name, label, values) => html`
    <${SelectField} label=${label} values=${values} ...${bound(name)} />
  `;
  const action = {
    action: "drill",
    name: form.name,
    ...(resource !== ownResource && { resource }),
    ...(limit >= 0.1 && limit !== ownLimit && { max_outage: limit }),
    ...(resource && isServiceUrl(form.url) && { url: form.url }),
    ...(form.name === "cts" && { faults: Number(form.faults) }),
    ...(form.name === "random" && { minutes: Number(form.minutes) }),
  };
  function submit(event) {
    event.preventDefault();
    confirm(action, {
      title: t("Start the drill {name}?", form),
      text: state.live.has_cluster
        ? t("Nodes will fail and be fenced. Unsaved work on them is lost.")
        : t("Nodes will fail. Unsaved work on them is lost."),
      verb: t("Start the drill"),
    });
  }
  return html`
    <form class="stack loose" hidden=${last?.state === "running"} onSubmit=${submit}>
      <fieldset class="stack">
        <legend>${t("New drill")}</legend>
        ${Object.entries(drills()).map(
          ([name, about]) => html`
            <${Toggle}
              look="choice"
              type="radio"
              ...${bound("name")}
              value=${name}
              checked=${form.name === name}
            >
              <span class="grow">
                <b>${name}</b>
                <br />
                <span class="muted">${about}</span>
              </span>
            <//>
          `,
        )}
      </fieldset>
      <div class="row">
        <${SelectField}
          label=${t("Service")}
          name="resource"
          values=${services()}
          blank=${!ownResource && defaultService()}
          value=${resource}
          onInput=${choose}
        />
        ${form.name === "cts" && amount("faults", t("Number of faults"), [1, 5, 17, 50])}
        ${form.name === "random" && amount("minutes", t("Minutes"), [2, 5, 15, 30])}
        <${InputField}
          label=${t("Longest outage in seconds")}
          type="number"
          ...${bound("max_outage")}
          min="0.1"
          step="any"
          placeholder=${ownLimit || t("no limit")}
        />
      </div>
      <${DescribedKeys} keys=${fromFile} hasUrl=${Boolean(action.url)} />
      ${resource &&
      html`
        <div class="stack">
          <${InputField}
            label=${t("Request")}
            ...${bound("url")}
            pattern=${SERVICE_URL}
            maxlength=${MAX_URL_LENGTH}
          />
          ${remark(aboutRequest({ hasClient, isKnown: form.url || !data || data.requests[resource] }))}
        </div>
      `}
      <${Submit} action=${action} name="drill">${t("Start the drill")}<//>
    </form>
  `;
}

function aboutRequest({ hasClient, isKnown }) {
  if (hasClient) return t("A request here replaces the lab file's probe, write and read.");
  return isKnown
    ? t("A client repeats this request during the drill.")
    : t(
        "No server listens on an address of this service. Without a request, the drill tests only Pacemaker's view.",
      );
}

/** The page cannot change a command, so it only lists those that the drill will use. */
function DescribedKeys({ keys, hasUrl }) {
  const used = Object.entries(keys).filter(([key]) => !(hasUrl && ["probe", "write", "read"].includes(key)));
  if (!used.length) return null;
  return html`
    <div class="stack">
      <span class="muted small">${t("From the lab file:")}</span>
      <dl class="facts small">
        ${used.map(
          ([key, value]) => html`
            <dt>${key}</dt>
            <dd data-workload=${key}><code>${value}</code></dd>
          `,
        )}
      </dl>
    </div>
  `;
}

function Outcome({ operation }) {
  const { request, started, result, log } = operation;
  const subject = [request.name, request.resource ?? defaultService(), request.url, timeOfDay(started)];
  return html`
    <h2 class="small" data-drill=${request.name}>${subject.filter(Boolean).join(" · ")}</h2>
    <${Progress} operation=${operation} title=${t("The drill is running")} />
    <${DrillStage} stage=${operation.state === "running" ? operation.stage : null} />
    ${operation.state === "cancelled" &&
    html`
      <${Notice} tone="warn" role="status" data-verdict="cancelled">
        <b>${t("The drill was cancelled, so it has no verdict.")}</b>
        <p>${t("If its last fault has left a node off, power that node on.")}</p>
      <//>
    `}
    ${result
      ? html`
          <${DrillResult} operation=${operation} />
        `
      : log.filter(({ kind }) => kind === "fault").map(({ message }) => remark(message))}
  `;
}
