// Requests the service's page every second through the server, and records who answers.
// As in a drill, a request that hangs does not delay the next one, and an outage is a gap between answers.
import { duplicatesOf } from "../picture/words.js";
import { t } from "../state/language.js";
import { RequestError, ofLab, request } from "../state/server.js";
import { serverTime, state, update } from "../state/store.js";

const REPEAT_MS = 1000;
const UNSEEN_MS = 10 * 60 * 1000; // it continues in other views, where the user injects the fault
const MAX_PENDING = 4; // as in web/session.py; a browser has only six connections to the server
const MAX_REDIRECTS = 10;
const MAX_PERIODS = 50;
const MAX_COOKIE_HEADER = 8000; // as in web/service.py

const blank = () => ({
  lab: state.lab,
  url: "", // the address that is repeated
  earlier: [], // for the Back button
  visit: 0, // counts the pages that the user has opened
  repeat: true,
  pending: new Set(), // the requests that are under way: {began, isQuick}
  answeredAt: 0, // when the service last answered
  answer: null, // the latest one
  problem: null, // labctl's own; it says nothing about the service
  page: null, // {url, answer}: what the frame shows, which may be the answer to a form
  periods: [], // newest first: {node, status, from, to, ended, twice}; status is null without an answer
  cookies: new Map(), // by host, then by name; the browser's own cookies are never involved
});

let current = blank();
let timer = 0;
let visits = 0;
let lastSeen = 0;
let repeatedBody;

export function client() {
  if (current.lab !== state.lab) current = blank();
  return current;
}

export function noteSeen() {
  lastSeen = Date.now();
}

const cookieHeader = (jar) => [...jar].map((pair) => pair.join("=")).join("; ");

function keepCookies(jar, headers) {
  for (const header of headers) {
    const [, name, value] = header.match(/^\s*([!-:<>-~]+)=([ -:<-~]*)/) ?? [];
    const expired =
      /;\s*max-age=[0-]/i.test(header) || Date.parse(header.match(/expires=([^;]*)/i)?.[1]) < Date.now();
    if (name) jar.set(name, value);
    if (expired || cookieHeader(jar).length > MAX_COOKIE_HEADER) jar.delete(name);
  }
}

/** Follows redirects, each of which the server checks. Returns {url, answer}; throws RequestError. */
async function follow(first, firstForm, quick = false) {
  const { cookies } = client();
  let [url, form] = [first, firstForm];
  for (let count = 0; count <= MAX_REDIRECTS; count++) {
    const host = parsedUrl(url)?.hostname;
    const jar = cookies.get(host) ?? new Map();
    const cookie = cookieHeader(jar);
    const answer = await request("POST", ofLab("service"), { body: { url, form, cookie, quick } });
    keepCookies(cookies.set(host, jar).get(host), answer.cookies);
    const next =
      [301, 302, 303, 307, 308].includes(answer.status) && answer.location && parsedUrl(answer.location, url);
    if (!next) return { url, answer };
    [url, form] = [next.href, answer.status >= 307 ? form : undefined];
  }
  throw new RequestError(0, { code: "service.redirects", message: t("The service redirects in a loop.") });
}

export function parsedUrl(text, base) {
  try {
    return new URL(text, base);
  } catch {
    return null;
  }
}

/** A style sheet, an image or a font of the displayed page; null if there is none. */
export async function loadFile(url) {
  if (parsedUrl(url)?.protocol !== "http:") return null;
  const { answer } = await follow(url).catch(() => ({}));
  return answer?.status === 200 && answer.body !== null ? answer : null;
}

/** An outage lasts from the last answer, or else from its first request, to the next answer. */
function record(periods, { node, status }, began) {
  const [last] = periods;
  const silentSince = last && !last.ended ? last.to : began;
  const period = {
    node: status && node,
    status,
    from: status ? serverTime() : silentSince,
    to: serverTime(),
  };
  if (last && !last.ended && last.node === period.node && last.status === status) last.to = period.to;
  else {
    if (last && !last.ended) Object.assign(last, { to: period.from, ended: true });
    periods.unshift(period);
    periods.splice(MAX_PERIODS);
  }
  if (status && duplicatesOf(state.live).some(({ nodes }) => nodes.includes(node))) periods[0].twice = true;
}

/** The time without requests belongs to no period. */
function interrupt({ periods }) {
  if (periods.length) periods[0].ended = true;
}

/** Only one request at a time waits long, which a slow service needs. The others give up soon. */
async function ask(visitor, url, form, isRepeated) {
  const { visit, pending } = visitor;
  const isQuick = isRepeated && [...pending].some((other) => !other.isQuick);
  const sent = { began: serverTime(), isQuick };
  pending.add(sent);
  const outcome = await follow(url, form, isQuick).catch(({ problem }) => ({ problem }));
  pending.delete(sent);
  if (visitor !== client() || visitor.visit !== visit) return;
  // A failure says nothing new if the service has answered another request meanwhile, unless a form is lost.
  const isOvertaken = !outcome.answer?.status && sent.began < visitor.answeredAt && form === undefined;
  const isOfFormerPage = isRepeated && url !== visitor.url;
  if (isOvertaken || isOfFormerPage) return;
  receive(visitor, outcome, sent.began);
  const { answer } = outcome;
  // An unchanged page must not replace the answer to a form, or what the user is typing.
  if (answer?.status && (!isRepeated || answer.body !== repeatedBody)) visitor.page = outcome;
  if (answer?.status && form === undefined) repeatedBody = answer.body;
  if (answer && !isRepeated && (form === undefined || outcome.url !== url)) {
    visitor.url = outcome.url;
    repeatedBody = answer.body;
  }
  update();
}

function receive(visitor, { answer = null, problem = null }, began) {
  Object.assign(visitor, { answer, problem });
  if (answer?.status) visitor.answeredAt = serverTime();
  if (answer) record(visitor.periods, answer, began);
  else interrupt(visitor);
}

function repeat(visitor) {
  if (visitor !== client()) return;
  const wanted = visitor.repeat && !document.hidden && Date.now() < lastSeen + UNSEEN_MS;
  if (!wanted || state.connection !== "open") interrupt(visitor);
  else if (visitor.pending.size < MAX_PENDING) ask(visitor, visitor.url, undefined, true);
  timer = setTimeout(repeat, REPEAT_MS, visitor);
}

/** form: URL-encoded, to be posted once. */
export function open(url, form, { remember = true } = {}) {
  const visitor = client();
  clearTimeout(timer);
  if (form === undefined) {
    if (remember && visitor.url && visitor.url !== url)
      visitor.earlier = [...visitor.earlier.slice(-49), visitor.url];
    if (parsedUrl(url)?.host !== parsedUrl(visitor.url)?.host) visitor.periods = [];
    Object.assign(visitor, { url, answer: null, problem: null, page: null });
    repeatedBody = undefined;
  }
  visitor.visit = ++visits;
  noteSeen();
  update();
  ask(visitor, url, form, false);
  timer = setTimeout(repeat, REPEAT_MS, visitor);
}

export const goBack = () => open(client().earlier.pop(), undefined, { remember: false });

export function setRepeat(repeat) {
  client().repeat = repeat;
  update();
}
