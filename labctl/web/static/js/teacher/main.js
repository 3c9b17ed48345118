// The teacher's page: every student's state, and actions for the whole class.
import { language, t } from "../state/language.js";
import { prefer, preferences, themeSwitch } from "../state/preferences.js";
import { request, takeToken } from "../state/server.js";
import { onUpdate, state, update } from "../state/store.js";
import { Badge, Button, Empty, Notice } from "../ui/controls.js";
import { html, render } from "../ui/html.js";
import { Prose } from "../ui/prose.js";
import { ExerciseDialog, FaultDialog, HealDialog, downloadGrades } from "./dialogs.js";
import { LinksDialog } from "./links.js";
import { Failure, StudentTable, isStuck } from "./table.js";

const POLL_MILLISECONDS = 2000;

async function poll() {
  if (!document.hidden) {
    await request("GET", "api/status").then(
      (status) => update({ status, connection: "open" }),
      (error) => update({ connection: error.status === 401 ? "unauthorized" : "lost" }),
    );
  }
  setTimeout(poll, POLL_MILLISECONDS);
}

function Header() {
  const [other, name] = language() === "ko" ? ["en", "English"] : ["ko", "한국어"];
  const [dark, toggle] = themeSwitch();
  return html`
    <header class="row wrap">
      <img src="favicon.svg" alt="" width="28" height="28" />
      <h1 class="grow row">
        ${t("Teacher's page")}
        <span class="muted">${state.status?.name}</span>
      </h1>
      ${state.status?.free &&
      html`
        <${FreeResources} free=${state.status.free} />
      `}
      <${Button}
        kind="quiet"
        icon="globe"
        lang=${other}
        data-do="language"
        onClick=${() => prefer({ language: other })}
      >
        ${name}
      <//>
      <${Button} kind="quiet" icon=${dark ? "sun" : "moon"} data-do="theme" onClick=${toggle}>
        ${dark ? t("Light") : t("Dark")}
      <//>
    </header>
  `;
}

function Toolbar({ status }) {
  const { students, job, time } = status;
  const stuck = students.filter((student) => isStuck(student, time)).length;
  const opener = (name, Dialog) => ({ "data-do": name, onClick: () => update({ dialog: Dialog }) });
  const busy = job?.waiting.length > 0;
  return html`
    <div class="row wrap">
      <${Badge} icon="server">${t("Students: {count}", { count: students.length })}<//>
      <${Badge} tone="good" icon="done">
        ${t("Passed: {count}", { count: students.filter((student) => student.passed).length })}
      <//>
      <${Badge} tone=${stuck ? "warn" : "neutral"} icon="clock">
        ${t("May need help: {count}", { count: stuck })}
      <//>
      <div class="grow" />
      <${Button} kind="primary" icon="play" disabled=${busy} ...${opener("exercise", ExerciseDialog)}>
        ${t("Start an exercise")}
      <//>
      <${Button} icon="bolt" disabled=${busy} ...${opener("fault", FaultDialog)}>${t("Inject a fault")}<//>
      <${Button} icon="wrench" disabled=${busy} ...${opener("heal", HealDialog)}>${t("Heal all faults")}<//>
      <${Button} icon="key" ...${opener("links", LinksDialog)}>${t("Students' links")}<//>
      <${Button} icon="chart" data-do="grades" onClick=${downloadGrades}>${t("Grades as CSV")}<//>
    </div>
  `;
}

function FreeResources({ free }) {
  const badge = (name, text) => html`
    <${Badge} tone=${free.low.includes(name) ? "bad" : "neutral"} data-free=${name} data-bytes=${free[name]}>
      ${text}
    <//>
  `;
  const size = (name) => ({ size: (free[name] / 1024 ** 3).toFixed(1) });
  return html`
    ${badge("memory", t("Free memory: {size} GiB", size("memory")))}
    ${badge("disk", t("Free disk space: {size} GiB", size("disk")))}
  `;
}

/** Whose exercise was still open when the action ended it, by result. */
function LastGradings({ outcomes }) {
  const headings = {
    passed: t("Passed at the last grading"),
    unfinished: t("Not finished"),
    not_judged: t("Could not be graded"),
  };
  return Object.entries(headings).map(([result, heading]) => {
    const names = outcomes.filter(({ graded }) => graded?.result === result).map(({ name }) => name);
    return (
      names.length > 0 &&
      html`
        <p data-graded=${result}>${heading}: ${names.join(", ")}</p>
      `
    );
  });
}

function Job({ job }) {
  const failed = job.outcomes.filter((outcome) => outcome.error);
  const counts = {
    done: job.outcomes.length - failed.length,
    total: job.outcomes.length + job.waiting.length,
  };
  const phase = job.waiting.length ? "running" : job.error || failed.length ? "failed" : "succeeded";
  if (job.error)
    return html`
      <${Failure} problem=${job.error} data-job=${phase} />
    `;
  const [tone, icon] = {
    running: ["info", "spinner"],
    failed: ["bad", "failed"],
    succeeded: ["good", "done"],
  }[phase];
  return html`
    <${Notice} tone=${tone} icon=${icon} role="status" data-job=${phase} data-step=${job.step}>
      <p>${t("Done for {done} of {total} students.", counts)}</p>
      <${LastGradings} outcomes=${job.outcomes} />
      ${failed.map(
        ({ name, error }) => html`
          <p>
            <strong>${name}</strong>
            : ${error.message}
          </p>
        `,
      )}
    <//>
  `;
}

function Content() {
  const { status, connection, toast } = state;
  if (connection === "unauthorized") {
    return html`
      <${Empty} icon="key" tone="warn" title=${t("This page needs its access link")}>
        <code>labctl class links</code>
      <//>
    `;
  }
  const lost =
    connection === "lost" &&
    html`
      <${Notice} tone="bad" icon="split" role="alert">
        <p>
          ${t("The server does not answer.")}${" "}
          <code>labctl class up</code>
        </p>
      <//>
    `;
  if (!status)
    return (
      lost ||
      html`
        <${Empty} icon="spinner" title=${t("Loading…")} />
      `
    );
  return html`
    ${lost}
    ${status.problem &&
    html`
      <${Failure} problem=${status.problem} />
    `}
    ${status.students.some((student) => student.state === "lost") &&
    html`
      <${Notice} tone="bad" icon="split" role="alert">
        <p>
          <${Prose}
            text=${t(
              "A host is lost. When it is back, run `labctl class up`. If it does not return, add `--replace-lost`, which starts its labs from their copies and discards newer work.",
            )}
          />
        </p>
      <//>
    `}
    <${Toolbar} status=${status} />
    ${toast &&
    html`
      <${Failure} problem=${toast.problem} />
    `}
    ${status.job &&
    html`
      <${Job} job=${status.job} />
    `}
    <${StudentTable} status=${status} />
    ${status.on_this_host &&
    html`
      <${Notice} tone="neutral" icon="alert" data-shared-host>
        <p class="small">
          ${t(
            "These labs run without Incus, so a student can become root on this host and change links and grades.",
          )}
        </p>
      <//>
    `}
    ${state.dialog &&
    html`
      <${state.dialog} />
    `}
  `;
}

function draw() {
  document.documentElement.lang = language();
  document.documentElement.dataset.theme = preferences.theme;
  document.title = `${t("Teacher's page")} · labctl`;
  render(
    html`
      <${Header} />
      <main class="stack loose" data-connection=${state.connection}><${Content} /></main>
    `,
    document.getElementById("page"),
  );
}

onUpdate(draw);
addEventListener("hashchange", takeToken);
takeToken();
poll();
draw();
