// Texts from labctl and from exercise files, in which backticks mark code.
import { html } from "./html.js";

/** Lines break between the words of a command, but not at the hyphens of its options. */
export function unbroken(command) {
  return command.split(/(\s+)/).map((part, index) =>
    index % 2
      ? part
      : html`
          <span class="word">${part}</span>
        `,
  );
}

export function Prose({ text }) {
  return text.split(/`([^`]+)`/).map((part, index) =>
    index % 2
      ? html`
          <code>${unbroken(part)}</code>
        `
      : part,
  );
}

/** Only web addresses become links: an exercise file may come from anyone. */
export function ExternalLink({ href, children }) {
  if (!/^https?:\/\//i.test(href)) return children;
  return html`
    <a href=${href} target="_blank" rel="noopener noreferrer">${children}</a>
  `;
}
