// Starting an audit, and its result.
import { examIsOpen } from "../exam/sitting.js";
import { language, t } from "../state/language.js";
import { lastOperation, run } from "../state/operations.js";
import { state } from "../state/store.js";
import { Command } from "../ui/command.js";
import { Badge, Button, Empty, Folded, Notice, Section } from "../ui/controls.js";
import { SelectField, Toggle, useForm } from "../ui/fields.js";
import { html, useState } from "../ui/html.js";
import { Panel } from "../ui/panel.js";
import { Paragraph, Prose, paragraph } from "../ui/prose.js";
import { Submit } from "./confirm.js";
import { Progress } from "./progress.js";

const SHOWN = 20; // findings or scenarios, until the user asks for all
const SHOWN_VERDICTS = 3;

// From worst to best.
const outcomes = () => ({
  "at-risk": { tone: "bad", icon: "split", name: t("can run twice") },
  down: { tone: "bad", icon: "failed", name: t("stays down") },
  uncertain: { tone: "warn", icon: "help", name: t("uncertain") },
  recovers: { tone: "good", icon: "restart", name: t("recovers") },
  unaffected: { tone: "neutral", icon: "check", name: t("unaffected") },
});

/** Why the view shows nothing, not even an earlier result. */
function withheld() {
  if (examIsOpen()) return ["exam", t("There is no audit during the exam.")];
  if (state.live.concealed && !state.course?.passed)
    return ["concealed", t("In this exercise, you find out the cluster's state yourself.")];
  return [];
}

export function AuditView() {
  const operation = lastOperation("audit");
  const [reason, text] = withheld();
  if (reason)
    return html`
      <${Panel} title=${t("Audit")}>
        <${Empty} icon="shield" title=${t("Not available")} data-audit=${reason}><p>${text}</p><//>
      <//>
    `;
  return html`
    <${Panel} title=${t("Audit")}>
      <${AuditForm} hidden=${operation?.state === "running"} explained=${!operation} />
      <${Progress} operation=${operation} title=${t("The audit is running")} />
      ${operation?.result &&
      html`
        <${Outcome} key=${operation.id} result=${operation.result} at=${operation.started} />
      `}
    <//>
  `;
}

function AuditForm({ hidden, explained }) {
  const names = state.live.clusters.filter(({ configured }) => configured).map(({ name }) => name);
  const [form, bound] = useForm({ cluster: "", pairs: false });
  const { pairs } = form;
  const cluster = names.includes(form.cluster) ? form.cluster : names[0];
  const action = { action: "audit", ...(pairs && { depth: 2 }), ...(names.length > 1 && { cluster }) };
  function submit(event) {
    event.preventDefault();
    run(action);
  }
  return html`
    <form class="stack" hidden=${hidden} onSubmit=${submit}>
      ${explained &&
      html`
        <p class="muted">
          ${t(
            "An audit predicts which failure would take a service down. It tries each one on a copy of the configuration, and does not touch the cluster.",
          )}
        </p>
      `}
      ${names.length > 1 &&
      html`
        <${SelectField} label=${t("Cluster")} values=${names} ...${bound("cluster")} value=${cluster} />
      `}
      <${Toggle} look="row" ...${bound("pairs")} checked=${pairs}>${t("Also try every pair of failures")}<//>
      <${Submit} action=${action} name="audit">${t("Start the audit")}<//>
    </form>
  `;
}

function Outcome({ result, at }) {
  const { findings, scenarios, services, assumptions, not_judged: notJudged } = result;
  const error = findings.find(({ severity }) => severity === "error");
  const needsFailure = error?.failure || error?.id.startsWith("fencing.");
  const [tone, text] = error
    ? ["bad", needsFailure ? t("A single failure can take a service down.") : t("A service is at risk.")]
    : notJudged
      ? ["info", `${notJudged.message} ${notJudged.fix}`]
      : findings.some(({ severity }) => severity === "warning")
        ? ["warn", t("The audit found no error, but some weaknesses.")]
        : ["good", t("The services are predicted to survive every failure.")];
  const causes = findings
    .map((finding, index) => ({ ...finding, parts: findings.filter(({ part_of }) => part_of === index) }))
    .filter(({ part_of }) => part_of === null);
  const time = new Date(at * 1000).toLocaleTimeString(language());
  return html`
    <${Notice} tone=${tone} role="status" data-verdict=${tone}>
      <b>${text}</b>
      <p class="small muted">
        ${t("Predictions of {count} simulations, from the cluster's state at {time}.", {
          count: result.examined,
          time,
        })}
        ${` (Pacemaker ${result.scheduler})`}
      </p>
    <//>
    <${Listing}
      title=${t("Services")}
      items=${merged(result.verdicts)}
      Item=${Verdict}
      most=${SHOWN_VERDICTS}
    />
    <${Listing} title=${t("Findings")} items=${causes} Item=${Finding} />
    <${Listing}
      title=${t("Services against failures")}
      items=${services.length ? scenarios : []}
      Item=${Scenario}
    />
    <${Listing} title=${t("Assumptions")} items=${assumptions} Item=${Assumption} />
  `;
}

function Listing({ title, items, Item, most = SHOWN }) {
  const [all, setAll] = useState(false);
  if (!items.length) return null;
  return html`
    <${Section} title=${title}>
      <ul class="stack small">
        ${(all ? items : items.slice(0, most)).map(
          (item) => html`
            <${Item} item=${item} />
          `,
        )}
      </ul>
      ${!all &&
      items.length > most &&
      html`
        <${Button} kind="quiet" data-do="show-all" onClick=${() => setAll(true)}>
          ${t("Show all {count}", { count: items.length })}
        <//>
      `}
    <//>
  `;
}

const outageText = (outage) => outage && t("outage of about {expected} s, at worst {max} s", outage);

function Verdict({ item: { names, verdict, message, failover, outage } }) {
  const outcome = { survives: "recovers", stopped: "down" }[verdict] ?? verdict;
  const { tone, icon } = outcomes()[outcome] ?? outcomes().uncertain;
  return html`
    <li class="prediction" data-service-verdict=${verdict}>
      <div class="row wrap">
        ${names.map(
          (name) => html`
            <${Badge} tone=${tone} icon=${tone === "good" ? "check" : icon}>${name}<//>
          `,
        )}
        <b>${message}</b>
      </div>
      <p class="muted">${failover}${outage && ` (${outageText(outage)})`}</p>
    </li>
  `;
}

function Finding({ item: { id, severity, message, advice, commands, failures, parts, reproduce } }) {
  const all = [...failures, ...parts.flatMap((part) => part.failures)];
  const descriptions = [...new Set(all.map(({ description }) => description))];
  const [tone, name] = { error: ["bad", t("error")], warning: ["warn", t("warning")] }[severity] ?? [
    "info",
    t("note"),
  ];
  return html`
    <li class="card stack" data-finding=${id} data-severity=${severity}>
      <div class="row wrap">
        <${Badge} tone=${tone}>${name}<//>
        <span class="muted">${[...new Set([id, ...parts.map((part) => part.id)])].join(", ")}</span>
      </div>
      ${paragraph(message)}
      <${Paragraph}
        class="muted"
        text=${commands.length ? `${advice} ${t("Verified on a copy:")}` : advice}
      />
      ${commands.map((text) => Command({ text }))}
      <${Folded}
        data-failures
        summary=${descriptions.length > 1 &&
        t("{count} failures with this cause", { count: descriptions.length })}
      >
        ${descriptions.map(paragraph)}
      <//>
      <${Folded} data-reproduce summary=${reproduce.length > 0 && t("Try this failure in the lab")}>
        ${reproduce.map((text) => Command({ text }))}
      <//>
    </li>
  `;
}

/** Services with the same words share a line, with the longest of their outages. */
function merged(services) {
  const groups = new Map();
  for (const service of services) {
    const key = JSON.stringify([service.message, service.failover]);
    const group = groups.get(key) ?? { ...service, names: [] };
    const outage = (service.outage?.max ?? 0) > (group.outage?.max ?? 0) ? service.outage : group.outage;
    groups.set(key, { ...group, outage, names: [...group.names, service.id] });
  }
  return [...groups.values()];
}

/** Unaffected services appear only if all are. */
function alike(services) {
  const order = Object.keys(outcomes());
  const affected = services.filter(({ outcome }) => outcome !== "unaffected");
  affected.sort((a, b) => order.indexOf(a.outcome) - order.indexOf(b.outcome));
  return affected.length ? merged(affected) : [{ outcome: "unaffected", names: [] }];
}

function Scenario({ item: { key, description, services } }) {
  return html`
    <li class="prediction" data-scenario=${key}>
      <b>${description}</b>
      ${alike(services).map(({ outcome, names, message, outage }) => {
        const { tone, icon, name } = outcomes()[outcome];
        const facts = [outcome === "recovers" && message, outageText(outage)];
        return html`
          <div class="row top" data-outcome=${outcome}>
            <${Badge} tone=${tone} icon=${icon}>${name}<//>
            <p class="grow">
              ${`${names.join(", ")} `}
              <span class="muted">${facts.filter(Boolean).join(" · ")}</span>
            </p>
          </div>
        `;
      })}
    </li>
  `;
}

const Assumption = ({ item }) => html`
  <li class="muted"><${Prose} text=${item} /></li>
`;
