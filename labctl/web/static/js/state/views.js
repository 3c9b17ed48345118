// What the side panel, the details panel and the dialog show.
import { prefer } from "./preferences.js";
import { update } from "./store.js";

export function showView(view, more = {}) {
  update({ view, ...more });
  prefer({ panel: true });
}

/** kind: resource, node, cluster or storage. */
export const select = (kind, name) => update({ selection: { kind, name } });

export const showDialog = (dialog) => update({ dialog });
export const closeDialog = () => update({ dialog: null });
