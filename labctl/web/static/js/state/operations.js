// Actions run on the server as operations; their progress arrives on the event socket.
import { ofLab, request } from "./server.js";
import { state, update } from "./store.js";

const waiting = new Map();

/**
 * Starts an action. Resolves to its result, or to null after showing why there is none.
 * onStart: called when the server has accepted it.
 */
export async function run(action, onStart) {
  let started;
  try {
    started = await request("POST", ofLab("operations"), { body: action });
  } catch (error) {
    update({ toast: { problem: error.problem } });
    return null;
  }
  update({ toast: null });
  const ended = await new Promise((resolve) => {
    waiting.set(started.id, resolve);
    // The socket may have been faster than the response.
    receiveOperation(state.operations.get(started.id) ?? started);
    onStart?.();
  });
  if (hasProblem(ended)) update({ toast: { problem: ended.error } });
  return ended?.state === "succeeded" ? ended.result : null;
}

/** Whether an operation has failed, or was cancelled and says what state it has left. */
export const hasProblem = (operation) =>
  operation?.state === "failed" || (operation?.state === "cancelled" && Boolean(operation.error?.details));

export function cancel({ id }) {
  request("DELETE", ofLab(`operations/${id}`)).catch(({ problem }) => update({ toast: { problem } }));
}

export function receiveOperation(operation) {
  state.operations.set(operation.id, operation);
  if (operation.state !== "running") {
    waiting.get(operation.id)?.(operation);
    waiting.delete(operation.id);
  }
  update();
}

export function forgetOperations() {
  for (const resolve of waiting.values()) resolve(null);
  waiting.clear();
  update({ operations: new Map() });
}

/** The verdict of an audit or a drill does not hold for a lab that was restored or removed since. */
const isOutdated = ({ action, ended }) =>
  ["audit", "drill"].includes(action) && ended && ended < state.live?.replaced_at;

function matching(actions) {
  return [...state.operations.values()]
    .filter((operation) => !isOutdated(operation))
    .filter((operation) => !actions.length || actions.includes(operation.action))
    .sort((a, b) => a.started - b.started);
}

/** The newest operation with one of these actions, or with any. */
export const lastOperation = (...actions) => matching(actions).at(-1);

export const runningOperation = (...actions) =>
  matching(actions).findLast((operation) => operation.state === "running");
