// One terminal: an xterm.js instance and its socket. The shell lives in the server and outlasts both.
import { FitAddon } from "../../vendor/addon-fit.js";
import { Unicode11Addon } from "../../vendor/addon-unicode11.js";
import { Terminal } from "../../vendor/xterm.js";
import { ofLab, openSocket, retryDelay } from "../state/server.js";
import { state, update } from "../state/store.js";
import { handledByTerminal } from "./keys.js";

const ACK_BYTES = 16 * 1024;
const REFUSED = 4400;
const ENDED = 4410;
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
  #typeAhead = [];
  #fit = new FitAddon();

  constructor(id, element) {
    this.path = ofLab(`terminals/${id}`);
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
    this.terminal.open(element);
    this.fit();
    this.terminal.onData((text) => this.#input(new TextEncoder().encode(text)));
    this.terminal.onBinary((text) => this.#input(Uint8Array.from(text, (byte) => byte.charCodeAt(0))));
    this.terminal.onResize(() => this.#sendSize());
    this.connect();
  }

  fit() {
    if (this.terminal.element.offsetParent) this.#fit.fit();
  }

  /** Types the text as soon as there is a shell. */
  type(text) {
    if (this.status === "connected" && !this.#replayLeft && !this.#replaying) this.terminal.paste(text);
    else this.#typeAhead = [text];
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
    this.#flushTypeAhead();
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
      this.#flushTypeAhead();
    });
  }

  #flushTypeAhead() {
    for (const text of this.#typeAhead.splice(0)) this.type(text);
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
