// A modal dialog. The browser traps the focus, closes it on Escape, and returns the focus afterwards.
import { t } from "../state/language.js";
import { IconButton } from "./controls.js";
import { html, useId, useLayoutEffect, useRef } from "./html.js";

export function Dialog({ name, title, wide, footer, onClose, children }) {
  const element = useRef();
  const heading = useId();
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog.showModal();
    return () => dialog.close();
  }, []);
  function onCancel(event) {
    event.preventDefault();
    onClose();
  }
  return html`
    <dialog
      ref=${element}
      class=${wide && "wide"}
      data-dialog=${name}
      aria-labelledby=${heading}
      onCancel=${onCancel}
    >
      <header class="row">
        <h2 class="grow" id=${heading}>${title}</h2>
        <${IconButton} icon="close" label=${t("Close")} onClick=${onClose} />
      </header>
      <div class="scroll stack loose" tabindex="0" role="group" aria-labelledby=${heading}>${children}</div>
      ${footer &&
      html`
        <footer class="row">${footer}</footer>
      `}
    </dialog>
  `;
}
