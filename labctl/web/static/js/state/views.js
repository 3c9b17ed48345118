// What the side panel, the details panel and the dialog show.
import { prefer } from "./preferences.js";
import { describesLeader, state, update } from "./store.js";

const WITHOUT_CLUSTER = ["service", "faults", "snapshots"];

/** The course and the audit need Pacemaker. So does a drill, unless the lab file says how to find the leader. */
export const isOffered = (view) =>
  state.live.has_cluster || WITHOUT_CLUSTER.includes(view) || (view === "drill" && describesLeader());

export function currentView() {
  const view = state.view ?? "course";
  return isOffered(view) ? view : "faults";
}

export function showView(view, more = {}) {
  update({ view, ...more });
  prefer({ panel: true });
}

/** kind: resource, node, cluster or storage. */
export const select = (kind, name) => update({ selection: { kind, name } });

export const showDialog = (dialog) => update({ dialog });
export const closeDialog = () => update({ dialog: null });
