// Copies a text to the clipboard, which browsers offer only over TLS and on localhost.
import { t } from "../state/language.js";
import { IconButton } from "./controls.js";
import { html, useState } from "./html.js";

const COPIED_MILLISECONDS = 1500;

export function CopyButton({ text }) {
  const [copied, setCopied] = useState(false);
  if (!navigator.clipboard) return null;
  async function copy() {
    await navigator.clipboard.writeText(text);
    setCopied(true);
    setTimeout(() => setCopied(false), COPIED_MILLISECONDS);
  }
  return html`
    <${IconButton}
      icon=${copied ? "check" : "copy"}
      label=${copied ? t("Copied") : t("Copy")}
      data-do="copy"
      onClick=${copy}
    />
  `;
}
