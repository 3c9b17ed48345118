// The frame of a view in the side panel.
import { t } from "../state/language.js";
import { prefer } from "../state/preferences.js";
import { IconButton } from "./controls.js";
import { html, useLayoutEffect, useRef } from "./html.js";

const scrollPositions = new Map();

/** text: names a long text, which is at the same position when the reader returns from another view. */
export function Panel({ title, tools, footer, text, children }) {
  const content = useRef();
  useLayoutEffect(() => {
    if (text) content.current.scrollTop = scrollPositions.get(text) ?? 0;
  }, [text]);
  function onScroll() {
    // The event comes with the next frame, when the view may have been left.
    if (text && content.current) scrollPositions.set(text, content.current.scrollTop);
  }
  return html`
    <header class="bar">
      <h1 class="grow">${title}</h1>
      ${tools}
      <${IconButton} icon="panel" label=${t("Hide this panel")} onClick=${() => prefer({ panel: false })} />
    </header>
    <div
      class="scroll padded stack loose"
      tabindex="0"
      role="group"
      aria-label=${title}
      ref=${content}
      onScroll=${onScroll}
    >
      ${children}
    </div>
    ${footer &&
    html`
      <div class="panel-footer row wrap">${footer}</div>
    `}
  `;
}
