// A tab list with the keys of the WAI-ARIA tabs pattern.
import { html, useEffect, useRef } from "./html.js";

/**
 * tabs: [{id, content}].  panel: the id of the element that shows the selected tab.
 * onSelect(id, activated): activated is false if the user only passes by with the arrow keys.
 */
export function Tabs({ label, tabs, selected, panel, onSelect }) {
  const list = useRef();
  const at = tabs.findIndex((tab) => tab.id === selected);
  useEffect(() => {
    list.current.children[at]?.scrollIntoView({ block: "nearest", inline: "nearest" });
  }, [at]);

  function onKeyDown(event) {
    const step = { ArrowLeft: at - 1, ArrowRight: at + 1, Home: 0, End: -1 }[event.key];
    if (step === undefined) return;
    event.preventDefault();
    const next = (step + tabs.length) % tabs.length;
    onSelect(tabs[next].id, false);
    list.current.children[next].focus();
  }

  return html`
    <div class="tabs" role="tablist" aria-label=${label} ref=${list} onKeyDown=${onKeyDown}>
      ${tabs.map(
        (tab, index) => html`
          <button
            type="button"
            role="tab"
            key=${tab.id}
            data-tab=${tab.id}
            aria-selected=${index === at}
            aria-controls=${panel}
            tabindex=${index === Math.max(at, 0) ? 0 : -1}
            onClick=${() => onSelect(tab.id, true)}
          >
            ${tab.content}
          </button>
        `,
      )}
    </div>
  `;
}
