// The state of an exam, for the student's page and the teacher's.
import { t } from "../state/language.js";
import { prefer } from "../state/preferences.js";
import { state, update } from "../state/store.js";
import { Badge } from "../ui/controls.js";
import { html } from "../ui/html.js";

export const examIsOpen = () => ["running", "expired"].includes(state.exam?.state);

export const secondsLeft = ({ ends }, now) => Math.max(0, Date.parse(ends) / 1000 - now);

/** An open exam and a new result are shown, also if the teacher or the command line has brought them about. */
export function receiveExam({ exam, problem }) {
  const [before, wasOpen] = [state.exam, examIsOpen()];
  update({ exam, examProblem: problem });
  if (examIsOpen() !== wasOpen || (wasOpen && exam.sitting.started !== before.sitting.started)) {
    update({ view: "exam" });
    prefer({ panel: true });
  }
}

/** A cell of the teacher's table. */
export function SittingSummary({ sitting, now }) {
  const minutes = Math.ceil(secondsLeft(sitting, now) / 60);
  const [tone, icon, text] = sitting.submitted
    ? sitting.passed
      ? ["good", "done", t("Passed: {points} of {total} points", sitting)]
      : ["bad", "failed", t("Not passed: {points} of {total} points", sitting)]
    : minutes
      ? ["info", "clock", t("{minutes} min left", { minutes })]
      : ["warn", "alert", t("Not submitted")];
  return html`
    <div class="row wrap" data-exam=${sitting.exam}>
      <${Badge} tone=${tone} icon=${icon}>${text}<//>
      ${sitting.late_minutes > 0 &&
      html`
        <${Badge} tone="warn" icon="clock">${t("Submitted {late_minutes} min late", sitting)}<//>
      `}
    </div>
  `;
}
