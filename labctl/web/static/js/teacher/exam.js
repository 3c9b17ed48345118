// The class's exam: starting it, its clock, and collecting it.
import { Clock } from "../exam/clock.js";
import { secondsLeft } from "../exam/sitting.js";
import { t } from "../state/language.js";
import { useQuery } from "../state/query.js";
import { state } from "../state/store.js";
import { Notice } from "../ui/controls.js";
import { InputField, SelectField, Toggle, useForm } from "../ui/fields.js";
import { html } from "../ui/html.js";
import { Confirm, ExamWarning, Pending } from "./dialogs.js";
import { Failure } from "./job.js";
import { hasAssignedExam, nameOf } from "./students.js";

const MAX_MINUTES = 1440;

/** The sittings of the teacher's exam on which students are working now. */
const runningSittings = ({ students, time }) =>
  students
    .filter((student) => student.in_exam && hasAssignedExam(student))
    .map((student) => student.exam)
    .filter((sitting) => !sitting.handed_in && !sitting.submitted && secondsLeft(sitting, time));

const lastToEnd = (sittings) => sittings.toSorted((a, b) => Date.parse(a.ends) - Date.parse(b.ends)).at(-1);

/** Each student's clock starts when their lab is ready. This one shows the last deadline. */
export function ExamClock({ status }) {
  const sitting = lastToEnd(runningSittings(status));
  if (!sitting) return null;
  return html`
    <${Clock} sitting=${sitting} />
  `;
}

const shellWord = (word) => (/^[\w./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

export function StartExamDialog() {
  const query = useQuery("api/exams");
  const exams = query.data?.exams;
  const [form, bound] = useForm({ exam: 0, minutes: "", again: false });
  const { again } = form;
  const minutes = form.minutes.trim(); // empty for the exam's own duration
  const exam = exams?.[form.exam];
  const { students } = state.status;
  const hasHadIt = (student) => student.exam?.assigned && student.exam.exam === exam?.id;
  const isValid = !minutes || (/^[1-9]\d*$/.test(minutes) && Number(minutes) <= MAX_MINUTES);
  const action = exam &&
    !exam.problem &&
    isValid && { step: "exam", file: exam.file, minutes: Number(minutes) || null, again };
  const words = [
    "exam",
    exam?.file && shellWord(exam.file),
    minutes && `--minutes ${minutes}`,
    again && "--again",
  ];
  return html`
    <${Confirm}
      name="exam"
      title=${t("Start the exam")}
      action=${action}
      command=${words.filter(Boolean).join(" ")}
    >
      <p>
        ${t(
          "Open exercises are graded and saved, and every lab is reset. A student's clock starts when their lab is ready. When their time is up, their exam is collected and graded.",
        )}
      </p>
      <${Pending} query=${query} />
      ${exam &&
      html`
        <${SelectField}
          label=${t("Exam")}
          values=${[...exams.keys()]}
          textOf=${(position) => exams[position].title}
          ...${bound("exam")}
        />
        <${InputField}
          label=${t("Minutes (1 to {most})", { most: MAX_MINUTES })}
          inputmode="numeric"
          placeholder=${exam.minutes}
          aria-invalid=${!isValid}
          ...${bound("minutes")}
        />
      `}
      <${Failure} problem=${exam?.problem} />
      <${Toggle} look="row" ...${bound("again")} checked=${again}>
        ${t("Also restart it for students who have already had it")}
      <//>
      ${exam &&
      html`
        <${ExamWarning}
          students=${students.filter((student) => again || !hasHadIt(student))}
          effect=${t("That exam ends without a grade.")}
        />
      `}
    <//>
  `;
}

export function CollectDialog() {
  const { status } = state;
  const sitting = lastToEnd(runningSittings(status));
  const effect = sitting
    ? t("Up to {minutes} min are left, which they lose.", {
        minutes: Math.ceil(secondsLeft(sitting, status.time) / 60),
      })
    : "";
  return html`
    <${Confirm}
      name="collect"
      title=${t("Collect the exam")}
      action=${{ step: "submit" }}
      command="exam --submit"
    >
      <p>${t("All open exams end at once, and are then graded. Each grading takes a few minutes.")}</p>
      <${ExamWarning} effect=${effect} />
    <//>
  `;
}

/** The exams that the gateway could not collect or grade at their deadline. */
export function Uncollected({ failures }) {
  if (!failures.length) return null;
  return html`
    <div class="banner">
      <${Notice} tone="bad" role="alert" tabindex="0" data-uncollected=${failures.length}>
        <p><b>${t("These exams could not be graded. To try again, press “Collect the exam”.")}</b></p>
        ${failures.map(
          (failure) => html`
            <p>${`${nameOf(failure)}: ${failure.error.message}`}</p>
          `,
        )}
      <//>
    </div>
  `;
}
