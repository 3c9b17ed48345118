/** Whether a key goes to the shell. The browser gets the keys that leave the terminal, copy and paste. */
export function handledByTerminal(event, terminal) {
  if (event.key === "Tab" && event.shiftKey) return false;
  if (!event.ctrlKey || event.altKey) return true;
  // With a Korean layout, `key` is a jamo; `keyCode` is the Latin letter in every layout.
  const letter = String.fromCharCode(event.keyCode);
  if (letter === "V") return false;
  if (letter !== "C" || !(event.shiftKey || terminal.hasSelection())) return true;
  if (event.type === "keydown") {
    event.preventDefault();
    document.execCommand("copy"); // unlike navigator.clipboard, it needs no secure context
    terminal.clearSelection(); // the next Ctrl+C interrupts
  }
  return false;
}
