// One row for each fault of a drill: the outage as a bar, and the cluster's steps as marks.
import { seconds, t } from "../state/language.js";
import { Axis, timeScale } from "../ui/axis.js";
import { html } from "../ui/html.js";
import { useSize } from "../ui/size.js";
import { shortened } from "../ui/text-width.js";

const ROW = 46;
const MARGIN = 10;

/** key: in a fault.  figure: in the drill's statistics.  shape: the mark's path around its centre. */
export const measures = () => [
  { key: "noticed", figure: "notice", name: t("detected"), shape: "M0-6 6 0 0 6-6 0z" },
  { key: "fencing", figure: "fence", name: t("fenced"), shape: "M0-6 6 5H-6z" },
  { key: "promoted", figure: "promote", name: t("promoted"), shape: "M-5-5H5V5H-5z" },
  { key: "gap", figure: "gap", name: t("outage") },
  { key: "whole", figure: "whole", name: t("healthy"), shape: "M0-5A5 5 0 0 0 0 5A5 5 0 0 0 0-5" },
];

// An outage that never ended has no end time, and is drawn from the fault on.
const outageEnd = (fault) => Math.max(fault.recovered ?? 0, fault.gap);
const happened = (fault) => measures().filter(({ key }) => fault[key] !== null);
/** The resources that ran twice during these faults. */
export const ranTwice = (faults) => [
  ...new Set(
    faults.flatMap((fault) => [
      ...fault.twice.map(({ resource }) => resource),
      ...fault.overpromoted.map(({ clone }) => clone),
    ]),
  ),
];
const titleOf = (fault) => `${fault.number}. ${fault.test} ${fault.where}`;

export function DrillChart({ faults }) {
  const [element, { width }] = useSize();
  const longest = Math.max(
    ...faults.flatMap((fault) => [outageEnd(fault), ...happened(fault).map(({ key }) => fault[key])]),
  );
  const scale = timeScale(longest, MARGIN, width - MARGIN);
  const bottom = faults.length * ROW;
  const legend = measures().filter(({ key }) => faults.some((fault) => fault[key] !== null));
  return html`
    <figure class="stack" ref=${element} data-chart="drill">
      <figcaption class="eyebrow">${t("Seconds after the fault")}</figcaption>
      ${width > 0 &&
      html`
        <svg class="chart" width=${width} height=${bottom + 16} role="list">
          <g aria-hidden="true"><${Axis} scale=${scale} bottom=${bottom} /></g>
          ${faults.map(
            (fault, index) => html`
              <${Row} fault=${fault} scale=${scale} width=${width} y=${index * ROW} />
            `,
          )}
        </svg>
      `}
      <ul class="row wrap legend small">
        ${legend.map(
          ({ key, name, shape }) => html`
            <li class="row">
              <svg class="icon chart" viewBox="-8 -8 16 16" aria-hidden="true">
                <path class=${shape ? `mark ${key}` : "outage"} d=${shape ?? "M-8-4H8V4H-8z"} />
              </svg>
              ${name}
            </li>
          `,
        )}
      </ul>
    </figure>
  `;
}

function Row({ fault, scale, width, y }) {
  const times = happened(fault).map(({ key, name }) => `${name} ${seconds(fault[key])}`);
  const description = [titleOf(fault), ...times, fault.trouble].filter(Boolean).join(", ");
  const start = scale.x(outageEnd(fault) - fault.gap);
  return html`
    <g transform="translate(0 ${y})" role="listitem" aria-label=${description} data-gap=${fault.gap}>
      <title>${description}</title>
      <text class="label" x=${MARGIN} y="14">${shortened(titleOf(fault), width - 140, 12)}</text>
      <text class="value" x=${width - MARGIN} y="14">
        ${ranTwice([fault]).length
          ? t("ran twice")
          : `${t("outage")} ${fault.still_down ? "> " : ""}${seconds(fault.gap)}`}
      </text>
      <line class="track" x1=${scale.x(0)} x2=${scale.x(fault.whole ?? outageEnd(fault))} y1="30" y2="30" />
      <rect class="outage" x=${start} y="22" width=${scale.x(outageEnd(fault)) - start} height="16" rx="3" />
      ${happened(fault).map(
        ({ key, shape }) =>
          shape &&
          html`
            <path class="mark ${key}" d=${shape} transform="translate(${scale.x(fault[key])} 30)" />
          `,
      )}
    </g>
  `;
}
