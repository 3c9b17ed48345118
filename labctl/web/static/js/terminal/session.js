// One terminal: an xterm.js instance and its socket. The shell lives in the server and outlasts both.
import { FitAddon } from "../../vendor/addon-fit.js";
import { Unicode11Addon } from "../../vendor/addon-unicode11.js";
import { Terminal } from "../../vendor/xterm.js";
import { ofLab, openSocket, retryDelay } from "../state/server.js";
import { state, update } from "../state/store.js";
import { handledByTerminal } from "./keys.js";
import { LABCTL, targetOf } from "./terminals.js";

const ACK_BYTES = 16 * 1024;
const REFUSED = 4400;
const ENDED = 4410;
const BRACKETED_PASTE_MODE = 2004;
const CLEAR_LINE = "\x05\x15"; // readline's Ctrl+E and Ctrl+U; Ctrl+Y brings the line back
const CONTROL_CHARACTER = /\p{Cc}/u;
const POLL_MILLISECONDS = 50;
const STARTING_MILLISECONDS = 20000; // the wait for a shell's first prompt
const BUSY_MILLISECONDS = 1500; // for a later one; short enough that the click still permits copying
const THEME = {
  background: "#0e131b",
  foreground: "#dde3ee",
  cursor: "#8ab0ff",
  selectionBackground: "#33497a",
  red: "#f07178",
  green: "#5ccf91",
  yellow: "#e5b454",
  blue: "#7aa2f7",
  magenta: "#c2a6ff",
  cyan: "#5fcbd8",
};

export class Session {
  status = "connecting"; // or connected, waiting, exited, ended, refused
  problem = null;
  #socket = null;
  #timer = 0;
  #failures = 0;
  #replayLeft = 0; // bytes of scrollback that have yet to arrive
  #replaying = 0; // chunks of scrollback that xterm.js has yet to parse
  #isShell;
  #hasPrompted = false;
  #waitingText = null;
  #fit = new FitAddon();

  constructor(id, element) {
    this.path = ofLab(`terminals/${id}`);
    this.#isShell = targetOf(id) !== LABCTL;
    this.terminal = new Terminal({
      allowProposedApi: true, // for the Unicode widths
      fontFamily: getComputedStyle(element).getPropertyValue("--mono"),
      fontSize: 13,
      lineHeight: 1.15,
      minimumContrastRatio: 4.5,
      scrollback: 5000,
      theme: THEME,
    });
    this.terminal.loadAddon(this.#fit);
    this.terminal.loadAddon(new Unicode11Addon());
    this.terminal.unicode.activeVersion = "11";
    this.terminal.attachCustomKeyEventHandler((event) => handledByTerminal(event, this.terminal));
    this.terminal.parser.registerCsiHandler({ prefix: "?", final: "h" }, (modes) => {
      this.#hasPrompted ||= modes.includes(BRACKETED_PASTE_MODE);
      return false; // xterm.js sets the mode
    });
    this.terminal.open(element);
    this.fit();
    this.terminal.onData((text) => this.#input(new TextEncoder().encode(text)));
    this.terminal.onBinary((text) => this.#input(Uint8Array.from(text, (byte) => byte.charCodeAt(0))));
    this.terminal.onKey(() => (this.#waitingText = null));
    this.terminal.onResize(() => this.#sendSize());
    this.connect();
  }

  fit() {
    if (this.terminal.element.offsetParent) this.#fit.fit();
  }

  /**
   * Replaces the line at the prompt with the text, without running it. Resolves to false if that is not
   * possible. Another text, or a key that the user presses, ends the wait for a prompt.
   */
  async type(text) {
    // Between the brackets of a paste, a shell takes line breaks and tabs as text.
    if (CONTROL_CHARACTER.test(this.#isShell ? text.replace(/[\n\t]/g, "") : text)) return false;
    const waiting = (this.#waitingText = { since: performance.now() });
    while (!this.#isAtPrompt()) {
      const limit = this.#isStarting() ? STARTING_MILLISECONDS : BUSY_MILLISECONDS;
      if (performance.now() - waiting.since > limit) return false;
      await new Promise((resolve) => setTimeout(resolve, POLL_MILLISECONDS));
      if (this.#waitingText !== waiting) return true;
    }
    this.terminal.input(CLEAR_LINE);
    this.terminal.paste(text);
    return true;
  }

  /** bash enables bracketed paste only while it reads a command. So do editors, but on the alternate screen. */
  #isAtPrompt() {
    const { buffer, modes } = this.terminal;
    const isCurrent = this.status === "connected" && !this.#isCatchingUp();
    return isCurrent && buffer.active.type === "normal" && (modes.bracketedPasteMode || !this.#isShell);
  }

  #isStarting() {
    if (this.status !== "connected") return this.status === "connecting";
    return !this.#hasPrompted || this.#isCatchingUp();
  }

  #isCatchingUp() {
    return this.#replayLeft > 0 || this.#replaying > 0;
  }

  connect() {
    const { cols, rows } = this.terminal;
    const socket = (this.#socket = openSocket(this.path, { cols, rows }));
    const parsed = { bytes: 0 };
    socket.binaryType = "arraybuffer";
    socket.onopen = () => this.#sendSize();
    socket.onmessage = ({ data }) =>
      typeof data === "string"
        ? this.#control(JSON.parse(data))
        : this.#output(new Uint8Array(data), socket, parsed);
    socket.onclose = ({ code }) => {
      this.#setStatus({ [REFUSED]: "refused", [ENDED]: "ended" }[code] ?? "connecting");
      if (this.status === "connecting") this.#reconnectLater();
    };
    this.#setStatus("connecting");
  }

  dispose() {
    this.#waitingText = null;
    clearTimeout(this.#timer);
    this.#socket.onclose = this.#socket.onmessage = null;
    this.#socket.close();
    this.terminal.dispose();
  }

  #reconnectLater() {
    const attempt = () => (state.connection === "open" ? this.connect() : this.#reconnectLater());
    this.#timer = setTimeout(attempt, retryDelay(this.#failures++));
  }

  #setStatus(status) {
    this.status = status;
    this.#hasPrompted &&= status === "connected";
    update();
  }

  #control(message) {
    this.#failures = 0;
    if (message.type === "replay") {
      this.#replayLeft = message.bytes;
      this.terminal.write("\x1bc"); // unlike reset(), it takes effect after the output that is still queued
    } else if (message.type === "status") {
      this.#setStatus(message.state);
    } else if (message.error?.code === "web.input_dropped") {
      update({ toast: { problem: message.error } }); // the shell goes on, so the terminal shows no status
    } else if (message.type === "error") {
      this.problem = message.error;
    }
  }

  #output(bytes, socket, parsed) {
    const scrollback = this.#replayLeft > 0;
    this.#replayLeft = Math.max(0, this.#replayLeft - bytes.length);
    if (scrollback) this.#replaying++;
    this.terminal.write(bytes, () => {
      if (scrollback) this.#replaying--;
      parsed.bytes += bytes.length;
      if (parsed.bytes >= ACK_BYTES && socket === this.#socket) {
        this.#send(JSON.stringify({ type: "ack", bytes: parsed.bytes }));
        parsed.bytes = 0;
      }
    });
  }

  #input(bytes) {
    if (this.#replaying) return; // xterm.js answers the queries in the scrollback again
    const limit = state.session.limits.message_bytes;
    for (let at = 0; at < bytes.length; at += limit) this.#send(bytes.subarray(at, at + limit));
  }

  #sendSize() {
    this.#send(JSON.stringify({ type: "resize", cols: this.terminal.cols, rows: this.terminal.rows }));
  }

  #send(data) {
    if (this.#socket.readyState === WebSocket.OPEN) this.#socket.send(data);
  }
}
