// A drill's requests over time, below the events of each fault. api/trials/drill_plot.py draws it for --html.
import { t } from "../state/language.js";
import { Axis, timeScale } from "../ui/axis.js";
import { html } from "../ui/html.js";
import { useSize } from "../ui/size.js";

const MARGIN = 10;
const ROW = 9;
const BARS = 80;

const results = () => ({ acknowledged: t("acknowledged"), lost: t("lost"), unknown: t("unknown") });
const events = () => ({
  noticed: t("detected"),
  fencing: t("fenced"),
  takeover: t("taken over"),
  healed: t("healed"),
});

export function DrillPlot({ requests, faults }) {
  const [element, { width }] = useSize();
  const scale = timeScale(requests.interval * requests.lost.length, MARGIN, width - MARGIN);
  const happened = Object.entries(events()).filter(([key]) => faults.some((fault) => fault[key] !== null));
  const bottom = (happened.length + 1) * ROW + BARS;
  const title = t("Requests over time");
  return html`
    <figure class="stack" ref=${element} data-chart="requests">
      <figcaption class="eyebrow">${title}</figcaption>
      ${width > 0 &&
      html`
        <svg class="chart plot" width=${width} height=${bottom + 16} role="img" aria-label=${title}>
          ${faults.map(({ began, healed }) => {
            const [left, right] = [began, began + (healed ?? 0)].map(scale.x);
            return html`
              <rect class="lasting" x=${left} width=${right - left} height=${bottom} />
            `;
          })}
          <${Axis} scale=${scale} bottom=${bottom} />
          <${Bars} requests=${requests} scale=${scale} bottom=${bottom} />
          ${happened.map(([key], row) =>
            faults
              .filter((fault) => fault[key] !== null)
              .map(
                (fault) => html`
                  <circle
                    class=${key}
                    cx=${scale.x(fault.began + fault[key])}
                    cy=${(row + 0.7) * ROW}
                    r="4"
                  />
                `,
              ),
          )}
        </svg>
      `}
      <ul class="row wrap legend small">
        ${Object.entries({ ...results(), lasting: t("fault") }).map(([key, name]) =>
          legendEntry(key, name, 0),
        )}
        ${happened.map(([key, name]) => legendEntry(key, name, 5))}
      </ul>
    </figure>
  `;
}

const legendEntry = (key, name, rounding) => html`
  <li class="row">
    <svg class="icon chart plot" viewBox="0 0 16 16" aria-hidden="true">
      <rect class=${key} x="3" y="3" width="10" height="10" rx=${rounding} />
    </svg>
    ${name}
  </li>
`;

function Bars({ requests, scale, bottom }) {
  const kinds = Object.keys(results());
  const stacks = requests.lost.map((_, index) => kinds.map((kind) => requests[kind][index]));
  const most = Math.max(1, ...stacks.map((counts) => counts.reduce((sum, count) => sum + count)));
  const width = 0.85 * (scale.x(requests.interval) - scale.x(0));
  return stacks.map((counts, index) => {
    let y = bottom;
    return counts.map((count, place) => {
      if (!count) return null;
      const height = Math.max(3, (BARS * count) / most); // even one lost write must be visible
      y -= height;
      const x = scale.x(index * requests.interval);
      return html`
        <rect
          class=${kinds[place]}
          data-result=${kinds[place]}
          x=${x}
          y=${y}
          width=${width}
          height=${height}
        />
      `;
    });
  });
}
