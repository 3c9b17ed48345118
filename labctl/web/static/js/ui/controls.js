// Small components that every part of the page uses. One that has nothing to show renders nothing.
import { t } from "../state/language.js";
import { html } from "./html.js";
import { Icon } from "./icons.js";

const TONE_ICONS = { good: "done", warn: "alert", bad: "failed", info: "info", neutral: "info" };

// A double click acts once. Its second click would land on whatever the first has put there, such as a
// confirmation, or on the page below a dialog that it has closed. `detail` counts the clicks (UI Events).
addEventListener(
  "click",
  (event) => {
    if (event.detail < 2) return;
    event.preventDefault();
    event.stopPropagation();
  },
  { capture: true },
);

/** kind: any of primary, danger, quiet and large. */
export function Button({ kind = "", icon, children, ...attributes }) {
  return html`
    <button type="button" class="button ${kind}" ...${attributes}>
      <${Icon} name=${icon} />
      ${children}
    </button>
  `;
}

export function IconButton({ icon, label, ...attributes }) {
  return html`
    <${Button} kind="bare" icon=${icon} aria-label=${label} title=${label} ...${attributes} />
  `;
}

export function Badge({ tone = "neutral", icon, children, ...attributes }) {
  return html`
    <span class="badge ${tone}" ...${attributes}>
      <${Icon} name=${icon} />
      ${children}
    </span>
  `;
}

export function Notice({ tone = "info", icon = TONE_ICONS[tone], children, ...attributes }) {
  return html`
    <div class="notice ${tone}" ...${attributes}>
      <${Icon} name=${icon} />
      <div class="stack">${children}</div>
    </div>
  `;
}

/** Fills an area that has nothing else to show, and says what to do about it. */
export function Empty({ icon, tone = "info", title, children, ...attributes }) {
  return html`
    <div class="empty ${tone}" ...${attributes}>
      <div class="emblem"><${Icon} name=${icon} /></div>
      <h2>${title}</h2>
      ${children}
    </div>
  `;
}

export function Loading({ children }) {
  return html`
    <p class="row muted" role="status">
      <${Icon} name="spinner" />
      ${children ?? t("Loading…")}
    </p>
  `;
}

export function Section({ title, children, ...attributes }) {
  return html`
    <section class="stack" ...${attributes}>
      <h2 class="eyebrow">${title}</h2>
      ${children}
    </section>
  `;
}

/** Content that the user unfolds. It is left out without a summary. look: the summary's classes. */
export function Folded({ summary, look, children, ...attributes }) {
  if (!summary) return null;
  return html`
    <details ...${attributes}>
      <summary class=${look}>${summary}</summary>
      ${children}
    </details>
  `;
}

/** An item of a list of tasks or steps. mark: the attributes of an icon that replaces its number. */
export function Numbered({ number, mark, children, ...attributes }) {
  return html`
    <li ...${attributes}>
      <span class="number">${mark ? Icon(mark) : number}</span>
      <div class="stack grow">${children}</div>
    </li>
  `;
}

/** children: its bodies. A column without a heading has an ordinary cell, as screen readers expect. */
export function Table({ headings, children, ...attributes }) {
  const cell = (text) => html`
    <${text ? "th" : "td"} scope=${text ? "col" : null}>${text}<//>
  `;
  return html`
    <table ...${attributes}>
      <thead>
        <tr>${headings.map(cell)}</tr>
      </thead>
      ${children}
    </table>
  `;
}

/** rows: pairs of a name and a value. Rows without a value are left out. */
export function Facts({ rows }) {
  return html`
    <dl class="facts">
      ${rows
        .filter(([, value]) => value)
        .map(
          ([name, value]) => html`
            <dt>${name}</dt>
            <dd>${value}</dd>
          `,
        )}
    </dl>
  `;
}
