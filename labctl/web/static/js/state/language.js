// The page's own texts are English templates in the source; ko.json translates them.
import { preferences } from "./preferences.js";
import { state } from "./store.js";

const KOREAN = await (await fetch("ko.json")).json();

export function language() {
  const korean = state.session?.language === "ko" || navigator.language.startsWith("ko");
  return preferences.language ?? (korean ? "ko" : "en");
}

/** The template must be a string literal, so that the catalogue's test finds it. */
export function t(template, values = {}) {
  const translated = (language() === "ko" && KOREAN[template]) || template;
  return translated.replace(/\{(\w+)\}/g, (_, name) => values[name]);
}

export const seconds = (value) => t("{seconds} s", { seconds: value.toFixed(1) });

export const timeOfDay = (epoch) => new Date(epoch * 1000).toLocaleTimeString("en-GB");

/** time: in ISO 8601, or in milliseconds since the epoch. */
export const dateAndTime = (time) =>
  new Date(time).toLocaleString(language(), { dateStyle: "medium", timeStyle: "short" });

export function bytes(size) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(size, 1)) / 10));
  return `${Number((size / 1024 ** power).toFixed(1))} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}
