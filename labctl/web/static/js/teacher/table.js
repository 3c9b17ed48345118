// One row per student.
import { SittingSummary } from "../exam/sitting.js";
import { t } from "../state/language.js";
import { tokenFragment } from "../state/server.js";
import { update } from "../state/store.js";
import { Badge, Button, Empty, Notice } from "../ui/controls.js";
import { html } from "../ui/html.js";
import { Icon } from "../ui/icons.js";
import { Prose } from "../ui/prose.js";
import { ResetDialog } from "./dialogs.js";

const STUCK_SECONDS = 15 * 60;

const minutesSince = (time, now) => Math.max(0, Math.floor((now - time) / 60));

export const isStuck = (student, now) =>
  student.failing.length > 0 && now - student.failing[0].since > STUCK_SECONDS;

export function Failure({ problem, ...attributes }) {
  return html`
    <${Notice} tone="bad" role="alert" ...${attributes}>
      <p>${problem.message}</p>
      ${problem.fix &&
      html`
        <p><code>${problem.fix}</code></p>
      `}
    <//>
  `;
}

function LabState({ student, waiting }) {
  const [tone, icon, text] = waiting
    ? ["info", "spinner", t("Waiting for your action")]
    : {
        running: ["good", "play", t("Running")],
        starting: ["info", "spinner", t("Starting")],
        stopped: ["warn", "power", t("Powered off")],
        absent: ["bad", "failed", t("Missing")],
        lost: ["bad", "split", t("Host lost")],
        unknown: ["warn", "alert", t("Unknown")],
      }[student.state];
  return html`
    <${Badge} tone=${tone} icon=${icon}>${text}<//>
  `;
}

function Progress({ student, now }) {
  if (student.exam)
    return html`
      <${SittingSummary} sitting=${student.exam} now=${now} />
    `;
  if (student.passed)
    return html`
      <${Badge} tone="good" icon="done" data-passed>${t("Passed")}<//>
    `;
  if (student.progress === "ready")
    return html`
      <${Badge} tone="info" icon="play">${t("Ready to check")}<//>
    `;
  if (student.progress === "unopened")
    return html`
      <span class="muted">${t("Exercise not opened")}</span>
    `;
  if (!student.failing.length) return null;
  const [{ id, task, expected, since }] = student.failing;
  const stuck = isStuck(student, now);
  return html`
    <div class="row" data-failing=${id}>
      <span class="grow">
        ${task &&
        html`
          <b>${t("Task {number}", { number: task })}${": "}</b>
        `}
        <${Prose} text=${expected ?? id} />
      </span>
      <${Badge} tone=${stuck ? "warn" : "neutral"} icon=${stuck ? "alert" : "clock"}>
        ${t("{minutes} min", { minutes: minutesSince(since, now) })}
      <//>
    </div>
  `;
}

function Host({ student: { host, copied }, now }) {
  return html`
    <div class="row wrap">
      ${host}
      <span class="muted">
        ${copied ? t("copied {minutes} min ago", { minutes: minutesSince(copied, now) }) : t("no copy")}
      </span>
    </div>
  `;
}

function Row({ student, status: { time, job }, withHost }) {
  const reset = () =>
    update({
      dialog: () => html`
        <${ResetDialog} student=${student} />
      `,
    });
  return html`
    <tr data-student=${student.id} data-exercise=${student.exercise} data-lab=${student.state}>
      <th scope="row">
        <div class="row">
          <span class="muted">${student.id}</span>
          ${student.name}
          <span class="muted">${student.number}</span>
        </div>
      </th>
      <td><${LabState} student=${student} waiting=${job?.waiting.includes(student.id)} /></td>
      <td data-opened=${student.opened !== null}>
        ${student.opened === null
          ? html`
              <${Badge} tone="warn">${t("Not opened")}<//>
            `
          : html`
              <span class="muted">${t("Opened")}</span>
            `}
      </td>
      ${withHost &&
      html`
        <td><${Host} student=${student} now=${time} /></td>
      `}
      <td>
        ${student.exam ? t("Exam") : student.title}
        <div class="small muted">${student.exam?.exam ?? student.exercise}</div>
      </td>
      <td data-progress=${student.progress}><${Progress} student=${student} now=${time} /></td>
      <td data-hints=${student.all_hints}>${student.all_hints || ""}</td>
      <td>
        ${student.ever_solved &&
        html`
          <${Badge} tone="warn" icon="bulb" data-solved>${t("Used")}<//>
        `}
      </td>
      <td>${student.done}</td>
      <td>
        <div class="row">
          <a
            class="button"
            data-do="join"
            aria-label=${`${t("Join")}: ${student.name}`}
            href=${`../${student.id}/${tokenFragment()}`}
            target="_blank"
            rel="noopener"
          >
            <${Icon} name="terminal" />
            ${t("Join")}
          </a>
          <${Button}
            icon="restart"
            data-do="reset"
            aria-label=${`${t("Reset")}: ${student.name}`}
            disabled=${job?.waiting.length > 0}
            onClick=${reset}
          >
            ${t("Reset")}
          <//>
        </div>
      </td>
    </tr>
  `;
}

export function StudentTable({ status }) {
  if (!status.students.length) {
    return html`
      <${Empty} icon="list" title=${t("The class has no students")}>
        <code>labctl class up roster.csv</code>
      <//>
    `;
  }
  const withHost = status.students.some((student) => student.host);
  const headings = [
    t("Student"),
    t("Lab"),
    t("Link"),
    ...(withHost ? [t("Host")] : []),
    t("Exercise"),
    status.students.every((student) => student.exam) ? t("Exam") : t("Failing check"),
    t("Hints"),
    t("Solution"),
    t("Exercises passed"),
  ];
  return html`
    <div class="card class-table">
      <table>
        <thead>
          <tr>
            ${headings.map(
              (heading) => html`
                <th scope="col">${heading}</th>
              `,
            )}
            <th scope="col">${t("Actions")}</th>
          </tr>
        </thead>
        <tbody>
          ${status.students.map(
            (student) => html`
              <${Row} key=${student.id} student=${student} status=${status} withHost=${withHost} />
            `,
          )}
        </tbody>
      </table>
    </div>
  `;
}
