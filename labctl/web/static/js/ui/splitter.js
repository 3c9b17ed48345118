// A border between two panes that the pointer or the arrow keys move.
import { html } from "./html.js";

const KEY_STEP = 3;

/** value, min, max: the size of the pane before it, in percent of their parent. */
export function Splitter({ label, orientation, value, min, max, onChange }) {
  const vertical = orientation === "vertical";
  const set = (percent) => onChange(Math.min(max, Math.max(min, percent)));

  function onPointerMove(event) {
    if (!event.currentTarget.hasPointerCapture(event.pointerId)) return;
    const box = event.currentTarget.parentElement.getBoundingClientRect();
    set(100 * (vertical ? (event.clientX - box.left) / box.width : (event.clientY - box.top) / box.height));
  }
  function onPointerDown(event) {
    event.preventDefault();
    event.currentTarget.setPointerCapture(event.pointerId);
  }
  function onKeyDown(event) {
    const direction = (vertical ? { ArrowLeft: -1, ArrowRight: 1 } : { ArrowUp: -1, ArrowDown: 1 })[
      event.key
    ];
    if (!direction) return;
    event.preventDefault();
    set(value + direction * KEY_STEP);
  }

  return html`
    <div
      class="splitter"
      role="separator"
      tabindex="0"
      aria-label=${label}
      aria-orientation=${orientation}
      aria-valuenow=${Math.round(value)}
      aria-valuemin=${min}
      aria-valuemax=${max}
      onPointerDown=${onPointerDown}
      onPointerMove=${onPointerMove}
      onKeyDown=${onKeyDown}
    />
  `;
}
