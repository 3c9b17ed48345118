// How the teacher's page names, orders and filters the students.
import { t } from "../state/language.js";

const STUCK_SECONDS = 15 * 60;

/** Names may be equal, so the id and the roster's number go with them. */
export const nameOf = ({ id, name, number }) => `${id} ${name}${number ? ` (${number})` : ""}`;

/** For how long the student's first failing check has failed. */
export const failingSeconds = ({ failing }, { time }) => (failing.length ? time - failing[0].since : 0);

export const isStuck = (student, status) => failingSeconds(student, status) > STUCK_SECONDS;

/** Those who may need help, the longest wait first; then the others in the roster's order. */
export function byNeed(status) {
  const need = (student) => (isStuck(student, status) ? failingSeconds(student, status) : 0);
  return status.students.toSorted((a, b) => need(b) - need(a));
}

/** The parts of the class to which the table can be limited. */
export const groups = (status) => ({
  all: { label: (count) => t("Students: {count}", { count }), has: () => true },
  stuck: {
    label: (count) => t("May need help: {count}", { count }),
    has: (student) => isStuck(student, status),
  },
  passed: { label: (count) => t("Passed: {count}", { count }), has: (student) => student.passed },
  open: { label: (count) => t("Not passed: {count}", { count }), has: (student) => !student.passed },
});
