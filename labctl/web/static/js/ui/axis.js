// The time axis of a chart.
import { html } from "./html.js";

/** At most five round steps from 0 to at least `longest` seconds, between two x coordinates. */
export function timeScale(longest, left, right) {
  const rough = Math.max(longest, 1) / 5;
  const decade = 10 ** Math.floor(Math.log10(rough));
  const step = decade * [1, 2, 5, 10].find((factor) => factor * decade >= rough);
  const count = Math.ceil(Math.max(longest, 1) / step);
  const ticks = Array.from({ length: count + 1 }, (_, index) => Number((index * step).toFixed(1)));
  return { ticks, x: (time) => left + ((right - left) * Math.max(time, 0)) / (count * step) };
}

export function Axis({ scale, top = 0, bottom }) {
  return scale.ticks.map(
    (tick) => html`
      <line class="grid" x1=${scale.x(tick)} x2=${scale.x(tick)} y1=${top} y2=${bottom} />
      <text class="tick" x=${scale.x(tick)} y=${bottom + 12}>${tick}</text>
    `,
  );
}
