// Copying to the clipboard.
import { t } from "../state/language.js";
import { IconButton } from "./controls.js";
import { html, useEffect, useState } from "./html.js";

const FEEDBACK_MILLISECONDS = 1500;

/** Resolves to whether it has worked. Browsers permit it only for a few seconds after a click or a key. */
export async function copyText(text) {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    return copyByCommand(text);
  }
}

/** navigator.clipboard exists only over TLS and on localhost, and a class may have neither. */
function copyByCommand(text) {
  function provide(event) {
    event.clipboardData.setData("text/plain", text);
    event.preventDefault();
    event.stopPropagation(); // a terminal with the focus would put its selection there
  }
  document.addEventListener("copy", provide, true);
  const isCopied = document.execCommand("copy");
  document.removeEventListener("copy", provide, true);
  return isCopied;
}

/** Returns {isCopied, label} for a moment after copying, otherwise null; and the function that copies. */
export function useCopy(text) {
  const [feedback, setFeedback] = useState(null);
  useEffect(() => {
    const timer = feedback && setTimeout(() => setFeedback(null), FEEDBACK_MILLISECONDS);
    return () => clearTimeout(timer);
  }, [feedback]);
  async function copy() {
    const isCopied = await copyText(text);
    setFeedback({ isCopied, label: isCopied ? t("Copied") : t("The browser refused to copy") });
  }
  return [feedback, copy];
}

export function CopyButton({ text }) {
  const [feedback, copy] = useCopy(text);
  return html`
    <${IconButton}
      icon=${feedback ? (feedback.isCopied ? "check" : "failed") : "copy"}
      label=${feedback?.label ?? t("Copy")}
      data-do="copy"
      onClick=${copy}
    />
  `;
}
