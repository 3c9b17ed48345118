// Displays a service's response. It runs in a sandboxed frame without an origin or a network (web/service.py).
// The frame's policy is the protection; removing active elements only avoids broken remains of them.
const ACTIVE = "script, base, meta, link:not([rel~=stylesheet i]), iframe, frame, object, embed, source";
const CSS_URL =
  /@import\s+(?:url\(\s*)?["']?([^"')\s;]+)[^;]*;|url\(\s*(?:"([^"]*)"|'([^']*)'|([^)\s]*))\s*\)/gi;
const MAX_FILES = 50;
const MAX_IMPORT_DEPTH = 3;

const waiting = new Map();
let files = new Map();
let shown = {};
let root = document.documentElement;
let base = "";
let displayed = 0; // a page that changes every second may overtake one whose files are still loading
let questions = 0;

const tell = (message) => parent.postMessage(message, "*");

function absolute(reference, from = base) {
  try {
    return new URL(reference, from).href;
  } catch {
    return "";
  }
}

/** The page's answer for a style sheet, an image or a font; null if there is none. */
function load(url) {
  const known = files;
  if (!known.has(url) && known.size < MAX_FILES) {
    const id = ++questions;
    known.set(url, new Promise((resolve) => waiting.set(id, resolve)));
    known.get(url).then((file) => file || known.delete(url));
    tell({ type: "load", id, url });
  }
  return known.get(url) ?? null;
}

const mediaType = (file) => file.content_type.match(/^[\w.+-]+\/[\w.+-]+/)?.[0].toLowerCase() ?? "";
const asData = (file) => `data:${mediaType(file)};base64,${file.body}`;

function textOf(file) {
  const raw = atob(file.body);
  const bytes = Uint8Array.from(raw, (character) => character.charCodeAt(0));
  const declared = `${file.content_type} ${raw.slice(0, 1024)}`.match(/charset=["']?([\w-]+)/i)?.[1];
  try {
    return new TextDecoder(declared).decode(bytes);
  } catch {
    return new TextDecoder().decode(bytes);
  }
}

async function dataUrl(reference, from) {
  if (/^(data:|#)/i.test(reference)) return reference;
  const file = await load(absolute(reference, from));
  return file ? asData(file) : "data:,";
}

async function styleSheet(url, depth = 0) {
  const file = depth <= MAX_IMPORT_DEPTH && (await load(url));
  return file ? embeddedCss(textOf(file), url, depth) : "";
}

async function embeddedCss(css, from, depth = 0) {
  const parts = await Promise.all(
    [...css.matchAll(CSS_URL)].map(async ([whole, imported, ...spellings]) => {
      if (imported) return styleSheet(absolute(imported, from), depth + 1);
      const reference = spellings.find(Boolean) ?? "#";
      const data = await dataUrl(reference, from);
      return data === reference ? whole : `url("${data}")`;
    }),
  );
  return css.replace(CSS_URL, () => parts.shift());
}

async function embedFiles(page, from) {
  const changeAll = (selector, change) => Promise.all([...page.querySelectorAll(selector)].map(change));
  await changeAll("style", async (style) => (style.textContent = await embeddedCss(style.textContent, from)));
  await Promise.all([
    changeAll("link", async (link) => {
      const style = Object.assign(document.createElement("style"), { media: link.media });
      style.textContent = await styleSheet(absolute(link.getAttribute("href"), from));
      link.replaceWith(style);
    }),
    changeAll(
      "img[src], input[src]",
      async (image) => (image.src = await dataUrl(image.getAttribute("src"), from)),
    ),
    changeAll("[style*='url(' i]", async (element) =>
      element.setAttribute("style", await embeddedCss(element.getAttribute("style"), from)),
    ),
  ]);
}

function parsed(file) {
  const type = mediaType(file);
  const page = new DOMParser().parseFromString(type.includes("html") ? textOf(file) : "", "text/html");
  const add = (tag, properties) => page.body.append(Object.assign(page.createElement(tag), properties));
  if (type.startsWith("image/")) add("img", { src: asData(file), alt: "" });
  else if (!type.includes("html")) add("pre", { textContent: textOf(file), style: "white-space: pre-wrap" });
  return page;
}

async function show(message) {
  const isNewVisit = message.visit !== shown.visit;
  if (isNewVisit) files = new Map();
  shown = message;
  const page = parsed(message.answer);
  const from = absolute(page.querySelector("base[href]")?.getAttribute("href") ?? "", message.url);
  const hasScripts = Boolean(page.querySelector("script"));
  for (const element of page.querySelectorAll(ACTIVE)) element.remove();
  for (const element of page.querySelectorAll("*"))
    for (const name of Element.prototype.getAttributeNames.call(element))
      if (/^(on|srcset$|autofocus$)/.test(name)) element.removeAttribute(name);
  await embedFiles(page, from);
  if (shown.visit !== message.visit || message.number < displayed) return;
  [base, displayed] = [from, message.number];
  const next = page.documentElement;
  root.replaceWith(next);
  root = next;
  if (isNewVisit) scrollTo(0, 0);
  tell({ type: "shown", hasScripts });
}

addEventListener("click", (event) => {
  const reference = event.target.closest("a[href], area[href]")?.getAttribute("href");
  if (reference === undefined) return;
  event.preventDefault();
  const anchor = CSS.escape(reference.slice(1) || "top");
  if (reference.startsWith("#")) root.querySelector(`#${anchor}, a[name=${anchor}]`)?.scrollIntoView();
  else tell({ type: "open", url: absolute(reference) });
});

addEventListener("submit", (event) => {
  event.preventDefault();
  const attribute = (name) =>
    event.submitter?.getAttribute(`form${name}`) ?? Element.prototype.getAttribute.call(event.target, name);
  const form = new URLSearchParams(new FormData(event.target, event.submitter)).toString();
  const url = absolute(attribute("action") || shown.url);
  if (attribute("method")?.toLowerCase() === "post") tell({ type: "open", url, form });
  else tell({ type: "open", url: `${url.split(/[?#]/)[0]}?${form}` });
});

addEventListener("message", ({ source, data }) => {
  if (source !== parent) return;
  if (data.type === "show") show(data);
  else waiting.get(data.id)?.(data.answer);
  waiting.delete(data.id);
});

tell({ type: "ready" });
