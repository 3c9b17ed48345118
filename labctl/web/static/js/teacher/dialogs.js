// The teacher's actions. Each asks first, and shows its command.
import { t } from "../state/language.js";
import { useQuery } from "../state/query.js";
import { download } from "../state/server.js";
import { state } from "../state/store.js";
import { closeDialog } from "../state/views.js";
import { Button, Loading, Notice } from "../ui/controls.js";
import { Dialog } from "../ui/dialog.js";
import { SelectField, Toggle, useForm } from "../ui/fields.js";
import { html } from "../ui/html.js";
import { paragraph } from "../ui/prose.js";
import { reportFailure, startJob } from "./job.js";
import { nameOf } from "./students.js";

export const downloadGrades = () =>
  download("api/grades.csv", `${state.status.name}-grades.csv`).catch((error) =>
    reportFailure(t("Grades as CSV"), error),
  );

function classCommand(words) {
  const name = state.status?.name ?? "class";
  return `labctl class ${words}${name === "class" ? "" : ` --class ${name}`}`;
}

/** action: the request; null while it is incomplete.  verb: of the button; by default the title. */
export function Confirm({ name, title, verb = title, action, command, children }) {
  function agree() {
    closeDialog();
    startJob(title, action);
  }
  const footer = html`
    <${Button} onClick=${closeDialog}>${t("Cancel")}<//>
    <${Button} kind="danger" data-do="agree" disabled=${!action} onClick=${agree}>${verb}<//>
  `;
  return html`
    <${Dialog} name=${name} title=${title} footer=${footer} onClose=${closeDialog}>
      ${children}
      ${action &&
      html`
        <div class="command">
          <pre><code>${classCommand(command)}</code></pre>
        </div>
      `}
    <//>
  `;
}

/** Says whose open exam an action would disturb, and how. students: those whom it reaches. */
export function ExamWarning({ students = state.status.students, effect }) {
  const examinees = students.filter((student) => student.in_exam);
  if (!examinees.length) return null;
  const who =
    examinees.length === 1
      ? t("{name} is in an exam.", { name: nameOf(examinees[0]) })
      : t("{count} students are in an exam.", { count: examinees.length });
  return html`
    <${Notice} tone="warn" data-exam-warning=${examinees.length}>
      <p>
        <b>${who}</b>
        ${` ${effect}`}
      </p>
    <//>
  `;
}

export function ConnectionLost() {
  const text = t(
    "The server does not answer, so this page is out of date. If the class is powered off, run `{command}`.",
    { command: classCommand("up") },
  );
  return html`
    <${Notice} tone="bad" icon="split" role="alert" data-lost>${paragraph(text)}<//>
  `;
}

/** Stands for the data of useQuery() until it has arrived. */
export function Pending({ query: { data, problem } }) {
  if (data) return null;
  if (state.connection === "lost") return ConnectionLost();
  if (!problem) return Loading({});
  return html`
    <${Notice} tone="bad" role="alert"><p>${problem.message}</p><//>
  `;
}

export function ExerciseDialog() {
  const choices = useQuery("api/choices");
  const { data } = choices;
  const [{ exercise: name, resume }, bound] = useForm({ exercise: "", resume: true });
  const option = (exercise, mark) => html`
    <option value=${exercise.id} disabled=${exercise.id in data.needs}>
      ${exercise.title}${exercise.id in data.needs
        ? ` (${t("needs: {needs}", { needs: data.needs[exercise.id] })})`
        : mark}
    </option>
  `;
  return html`
    <${Confirm}
      name="exercise"
      title=${t("Start an exercise")}
      command=${`exercise ${name}${resume ? " --continue" : ""}`}
      action=${name && { step: "exercise", name, resume }}
    >
      <p>
        ${t(
          "Open exercises are graded, and every lab is reset to the start of this one. Students who are working on it continue.",
        )}
      </p>
      <${ExamWarning} effect=${t("A lab refuses the exercise until its exam is graded.")} />
      <${Pending} query=${choices} />
      ${data &&
      html`
        <${SelectField} label=${t("Exercise")} blank=${t("Choose…")} ...${bound("exercise")}>
          ${data.days.map(
            (day) => html`
              <optgroup label=${`${day.id}: ${day.title}`}>
                ${day.core.map((exercise) => option(exercise, ""))}
                ${day.optional.map((exercise) => option(exercise, ` (${t("optional")})`))}
              </optgroup>
            `,
          )}
        <//>
      `}
      <${Toggle} look="row" ...${bound("resume")} checked=${resume}>
        ${t("Students who have saved work on it continue from there")}
      <//>
    <//>
  `;
}

export function FaultDialog() {
  const choices = useQuery("api/choices");
  const { data } = choices;
  const [{ kind: name, node }, bound] = useForm({ kind: "", node: "" });
  const faultOf = (kind) => data?.faults.find((fault) => fault.kind === kind);
  const kind = faultOf(name);
  const nodes = kind?.options.includes("nodes") ? [node] : [];
  const action = kind &&
    nodes.every(Boolean) && { step: "fault", fault: { action: "fault.inject", kind: name, nodes } };
  return html`
    <${Confirm}
      name="fault"
      title=${t("Inject a fault")}
      action=${action}
      command=${["fault", name, ...nodes].join(" ")}
    >
      <p>${t("The fault is injected into every lab, and stays until it is healed.")}</p>
      <${ExamWarning} effect=${t("The fault hits their work while the clock runs.")} />
      ${data?.faults.length === 0 &&
      html`
        <${Notice} tone="warn"><p>${t("No lab is running.")}</p><//>
      `}
      <${Pending} query=${choices} />
      ${data &&
      html`
        <${SelectField}
          label=${t("Fault")}
          blank=${t("Choose…")}
          values=${data.faults.map((fault) => fault.kind)}
          textOf=${(value) => `${value}: ${faultOf(value).about}`}
          ...${bound("kind")}
        />
      `}
      ${kind &&
      html`
        <p class="muted">${kind.about}</p>
      `}
      ${nodes.length > 0 &&
      html`
        <${SelectField} label=${t("Node")} blank=${t("Choose…")} values=${data.nodes} ...${bound("node")} />
      `}
    <//>
  `;
}

export function HealDialog() {
  return html`
    <${Confirm} name="heal" title=${t("Heal all faults")} action=${{ step: "heal" }} command="heal">
      <p>${t("This also heals the faults that students have injected themselves.")}</p>
      <${ExamWarning} effect=${t("This ends any test with a fault that they are making.")} />
    <//>
  `;
}

export function ResetDialog({ id }) {
  const student = state.status.students.find((candidate) => candidate.id === id);
  if (!student) return null;
  return html`
    <${Confirm}
      name="reset"
      title=${t("Reset the lab of {name}", { name: nameOf(student) })}
      verb=${t("Reset")}
      action=${{ step: "reset", students: [student.id] }}
      command=${`reset ${student.id}`}
    >
      ${student.in_exam
        ? html`
            <${ExamWarning}
              students=${[student]}
              effect=${t(
                "The reset saves their work as a snapshot and clears the nodes. The clock keeps running.",
              )}
            />
          `
        : html`
            <p>
              ${t(
                "The lab is reset to the start of the exercise. Grades are kept, and unfinished work is saved.",
              )}
            </p>
          `}
    <//>
  `;
}
