// The page's state. Components read it directly; every update draws the page again.

/** What belongs to one lab, and is dropped when another one is opened. */
export const labDefaults = () => ({
  live: null, // the event socket's last message of each type
  timeline: null,
  course: null,
  activity: null, // {start, shop}: the exercise that is being started, and a lesson's measurements
  exam: null,
  examProblem: null,
  terminals: [],
  services: {}, // by URL: who has answered (service/history.js)
  shownServices: {}, // [url, cookie] that this tab has the server ask, by the place that shows it
  operations: new Map(),
  removed: false, // the lab has existed since the page was opened
  visitors: 0, // in a class, 1 while the teacher is in the lab
  student: null, // in a class: {id, name, teacher}; teacher: this tab is theirs
  uncovered: false, // the user has asked for the picture that the exercise conceals
  exampleOpen: false, // the worked example is in the side panel's place
  heldStart: null, // a start whose example the user is reading; it stays when the lab is ready
  prediction: null, // {lesson, choice}; it can be made while the lab is being prepared
  terminalAsked: false, // the user has opened the terminals during a start or in a lesson
  drillTarget: null, // {resource, url}, from the service view
  selection: null, // {kind, name}: what the details panel shows
});

export const state = {
  connection: "connecting", // or open, lost, unauthorized
  labUnreachable: false, // while it is lost: a class's gateway answers, but the instance does not
  session: null,
  server: null,
  clockOffset: 0, // seconds by which the server's clock is ahead
  lab: null,
  ...labDefaults(),
  view: null, // of the side panel; null until the user or the course has chosen one
  guidePage: null,
  dialog: null, // a function that renders the open dialog
  toast: null, // {problem} or {text}
};

let listener = () => {};
let scheduled = false;

export function onUpdate(callback) {
  listener = callback;
}

export function update(changes = {}) {
  Object.assign(state, changes);
  if (scheduled) return;
  scheduled = true;
  queueMicrotask(() => {
    scheduled = false;
    listener();
  });
}

export const serverTime = () => Date.now() / 1000 + state.clockOffset;
export const isLarge = () => state.live.nodes.length > 8;
/** The exercise asks the learner to find out what runs where. */
export const isConcealed = () => state.live.concealed && !state.course?.passed && !state.uncovered;
export const labRuns = () => state.live?.phase === "running";

/** The keys of x-lab.workload. */
export const workloadOptions = () => state.live.workload?.options ?? {};
/** Whether the lab file says how to find the leader of a service without Pacemaker. */
export const describesLeader = () => Boolean(workloadOptions().leader || workloadOptions().is_leader);

/** A teacher in a student's page can do nothing that the course or an exam would record. */
export const isJoinedTeacher = () => Boolean(state.student?.teacher);
