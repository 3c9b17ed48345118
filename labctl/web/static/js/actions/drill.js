// Starting a drill, and its result.
import { seconds, t, timeOfDay } from "../state/language.js";
import { lastOperation } from "../state/operations.js";
import { labRuns, state } from "../state/store.js";
import { Button, Field, Notice, Section } from "../ui/controls.js";
import { html, useState } from "../ui/html.js";
import { Icon } from "../ui/icons.js";
import { Panel } from "../ui/panel.js";
import { Problem } from "../ui/problem.js";
import { Prose } from "../ui/prose.js";
import { CommandPreview, confirm } from "./confirm.js";
import { DrillChart, measures, ranTwice } from "./drill-chart.js";
import { DrillPlot } from "./drill-plot.js";
import { Progress } from "./progress.js";

// As ServiceUrl in web/actions.py.
export const SERVICE_URL = String.raw`http://[0-9.]+(:[0-9]{1,5})?(/[\w.\/~%?=&\-]*)?`;

const drills = () => ({
  failover: t("Powers off the node that runs the service."),
  "split-brain": t("Isolates that node, and checks that the service never runs twice."),
  cts: t("Runs scenarios of Pacemaker's Cluster Test Suite."),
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
      <${DrillForm} hidden=${operation?.state === "running"} />
    <//>
  `;
}

function services() {
  const resources = state.live.clusters[0]?.sides[0]?.resources ?? [];
  return [
    ...new Set(
      resources
        .filter((resource) => !resource.fence_device)
        .map((resource) => resource.clone || resource.group || resource.id),
    ),
  ];
}

/** hidden: it keeps its values for the next drill. */
function DrillForm({ hidden }) {
  const defaults = { name: "failover", resource: "", url: "", faults: "5", minutes: "5" };
  const [form, setForm] = useState({ ...defaults, ...state.drillTarget });
  const bound = (name) => ({
    name,
    value: form[name],
    onInput: (event) => setForm({ ...form, [name]: event.target.value }),
  });
  const amount = (name, label, values) => html`
    <${Field} label=${label}>
      <select ...${bound(name)}>
        ${values.map(
          (value) => html`
            <option value=${value}>${value}</option>
          `,
        )}
      </select>
    <//>
  `;
  const resource = services().includes(form.resource) ? form.resource : "";
  const action = {
    action: "drill",
    name: form.name,
    ...(resource && { resource }),
    ...(resource && new RegExp(`^${SERVICE_URL}$`).test(form.url) && { url: form.url }),
    ...(form.name === "cts" && { faults: Number(form.faults) }),
    ...(form.name === "random" && { minutes: Number(form.minutes) }),
  };
  function submit(event) {
    event.preventDefault();
    confirm(action, {
      title: t("Start the drill {name}?", form),
      text: t("Nodes will fail and be fenced. Unsaved work on them is lost."),
      verb: t("Start the drill"),
    });
  }
  return html`
    <form class="stack loose" hidden=${hidden} onSubmit=${submit}>
      <fieldset class="stack">
        <legend>${t("New drill")}</legend>
        ${Object.entries(drills()).map(
          ([name, about]) => html`
            <label class="choice">
              <input type="radio" ...${bound("name")} value=${name} checked=${form.name === name} />
              <span class="grow">
                <b>${name}</b>
                <br />
                <span class="muted">${about}</span>
              </span>
            </label>
          `,
        )}
      </fieldset>
      <div class="row">
        <${Field} label=${t("Service")}>
          <select ...${bound("resource")} value=${resource}>
            <option value="">${t("Built-in test service")}</option>
            ${services().map(
              (name) => html`
                <option value=${name}>${name}</option>
              `,
            )}
          </select>
        <//>
        ${form.name === "cts" && amount("faults", t("Number of faults"), [1, 5, 17, 50])}
        ${form.name === "random" && amount("minutes", t("Minutes"), [2, 5, 15, 30])}
      </div>
      ${resource &&
      html`
        <div class="stack">
          <${Field} label=${t("Its web address")}>
            <input
              type="text"
              ...${bound("url")}
              pattern=${SERVICE_URL}
              maxlength="200"
              placeholder="http://192.168.90.210/"
            />
          <//>
          <p class="small muted">
            ${t(
              "A client requests it during the drill. Without an address, the drill measures only how long the cluster does not run the resource.",
            )}
          </p>
        </div>
      `}
      <${Button} type="submit" kind="primary" icon="play" data-do="drill" disabled=${!labRuns()}>
        ${t("Start the drill")}
      <//>
      <${CommandPreview} action=${action} />
    </form>
  `;
}

function Outcome({ operation }) {
  const { request, started, result, error, log } = operation;
  const subject = [
    request.name,
    request.resource ?? t("Built-in test service"),
    request.url,
    timeOfDay(started),
  ];
  const faults = result?.faults ?? log.filter((line) => line.kind === "fault").map((line) => line.data);
  return html`
    <h2 class="small" data-drill=${request.name}>${subject.filter(Boolean).join(" · ")}</h2>
    ${operation.state === "running" &&
    html`
      <${Progress} operation=${operation} title=${t("The drill is running")} />
    `}
    ${operation.state === "failed" &&
    html`
      <${Problem} problem=${error} />
    `}
    ${result &&
    html`
      <${Verdict} result=${result} />
    `}
    ${result?.requests &&
    html`
      <${DrillPlot} requests=${result.requests} faults=${faults} />
    `}
    ${faults.length > 0 &&
    html`
      <${DrillChart} faults=${faults} />
    `}
    ${result &&
    html`
      <${Figures} ...${result} />
      <${Checks} checks=${result.checks} />
    `}
  `;
}

function outageOf(faults, { gap }) {
  const unended = faults.find((fault) => fault.still_down);
  if (unended) return t("The service was still down after {time}.", { time: seconds(unended.gap) });
  return gap && t("Longest outage: {time}", { time: seconds(gap.max) });
}

function headlineOf({ not_judged: notJudged, failed, interrupted }) {
  if (notJudged) return ["warn", notJudged.message];
  if (failed) return ["bad", t("The cluster did not survive the drill.")];
  if (interrupted) return ["warn", t("The drill was interrupted.")];
  return ["good", t("The cluster survived the drill.")];
}

function Verdict({ result }) {
  const { figures, faults, seed, evidence } = result;
  const twice = ranTwice(faults);
  const [tone, text] = headlineOf(result);
  return html`
    <${Notice} tone=${tone} role="status" data-verdict=${tone}>
      <b>${text}</b>
      <p>
        ${twice.length > 0
          ? t("Started twice: {names}", { names: twice.join(", ") })
          : outageOf(faults, figures)}
      </p>
      ${seed !== null &&
      html`
        <p class="small muted">${t("Seed: {seed}", { seed })}</p>
      `}
      ${evidence &&
      html`
        <p class="small muted">${t("The evidence is in {directory}.", { directory: evidence })}</p>
      `}
    <//>
  `;
}

/** warnings: what a twin cannot reproduce. Each is a footnote of the figures that it affects. */
function Figures({ figures, faults, warnings }) {
  const rows = measures().filter(({ figure }) => figures[figure]);
  if (!rows.length) return null;
  const codes = [...new Set(warnings.map(({ code }) => code))];
  const mark = (code) => `[${codes.indexOf(code) + 1}]`;
  const marks = (key) =>
    codes.filter((code) => faults.some((fault) => fault.warnings[key]?.includes(code))).map(mark);
  return html`
    <table>
      <thead>
        <tr>
          <td />
          <th>${t("Median")}</th>
          <th>${t("Maximum")}</th>
        </tr>
      </thead>
      <tbody>
        ${rows.map(
          ({ key, figure, name }) => html`
            <tr data-figure=${figure}>
              <th scope="row">${[name, ...marks(key)].join(" ")}</th>
              <td>${seconds(figures[figure].median)}</td>
              <td>${seconds(figures[figure].max)}</td>
            </tr>
          `,
        )}
      </tbody>
    </table>
    ${warnings.map(
      ({ code, message }) => html`
        <p class="small muted" data-warning=${code}><${Prose} text=${`${mark(code)} ${message}`} /></p>
      `,
    )}
  `;
}

/** The command line's messages name options that the page does not have. */
function messageOf({ id, status, message }) {
  if (status !== "skipped" || !message.includes("--")) return message;
  return id === "drill.answers"
    ? t("No client used the service, because no web address was given.")
    : t("Only the built-in test service is checked for lost writes.");
}

function Checks({ checks }) {
  const marks = {
    passed: { name: "done", tone: "good", label: t("passed") },
    failed: { name: "failed", tone: "bad", label: t("failed") },
    skipped: { name: "ring", tone: "neutral", label: t("skipped") },
  };
  return html`
    <${Section} title=${t("Checks")}>
      <ul class="stack small">
        ${checks.map(
          (check) => html`
            <li class="row top">
              <${Icon} ...${marks[check.status]} />
              <span class="grow"><${Prose} text=${messageOf(check)} /></span>
            </li>
          `,
        )}
      </ul>
    <//>
  `;
}
