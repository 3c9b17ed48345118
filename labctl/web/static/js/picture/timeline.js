// The phases of the last incidents, and the cluster's events.
import { seconds, t, timeOfDay } from "../state/language.js";
import { serverTime, state } from "../state/store.js";
import { Axis, timeScale } from "../ui/axis.js";
import { Notice, Section } from "../ui/controls.js";
import { html, useEffect, useState } from "../ui/html.js";
import { Icon } from "../ui/icons.js";
import { useSize } from "../ui/size.js";
import { Beliefs } from "./beliefs.js";
import { Enlarge } from "./enlarge.js";
import { isSplit } from "./words.js";

const SHOWN_EVENTS = 60;
const ROW = 20;
const COUNT_UP_SECONDS = 600; // a blocked failover never ends, and must not keep a timer running

const EVENT_ICONS = {
  started: ["play", "good"],
  stopped: ["stop", "neutral"],
  promoted: ["star", "good"],
  demoted: ["stop", "neutral"],
  failed: ["failed", "bad"],
  joined: ["done", "good"],
  left: ["alert", "warn"],
  "quorum-lost": ["alert", "bad"],
  "to-fence": ["shield", "warn"],
  fenced: ["shield", "bad"],
  "not-fenced": ["failed", "bad"],
  "power-off": ["power", "bad"],
  "power-on": ["power", "good"],
  frozen: ["pause", "bad"],
  thawed: ["play", "good"],
  twice: ["alert", "bad"],
  fault: ["bolt", "warn"],
  healed: ["wrench", "good"],
};

export function Timeline() {
  const { events = [], failovers = [] } = state.timeline ?? {};
  const [last, ...earlier] = failovers.toReversed();
  return html`
    <aside
      class="details scroll stack loose"
      tabindex="0"
      aria-label=${t("Timeline")}
      data-details="timeline"
    >
      <header class="row">
        <h3 class="grow">${t("Timeline")}</h3>
        <${Enlarge} />
      </header>
      ${state.live.clusters.filter(isSplit).map(
        (cluster) => html`
          <${Beliefs} cluster=${cluster} />
        `,
      )}
      ${!last &&
      html`
        <${Notice}>
          <p class="small">${t("Select a node or a resource in the picture for details and actions.")}</p>
        <//>
      `}
      <${Section} title=${t("Last incident")}>
        ${last
          ? html`
              <${Failover} failover=${last} />
            `
          : html`
              <p class="small muted">
                ${state.live.has_cluster
                  ? t(
                      "None yet. When a node or a resource fails, this shows how long each step of the recovery takes.",
                    )
                  : t("Recoveries are measured only in a Pacemaker cluster.")}
              </p>
            `}
        ${earlier.length > 0 &&
        html`
          <details>
            <summary class="small muted">${t("Earlier incidents")}</summary>
            <div class="stack loose">
              ${earlier.map(
                (earlier) => html`
                  <${Failover} key=${earlier.start} failover=${earlier} />
                `,
              )}
            </div>
          </details>
        `}
      <//>
      ${events.length > 0 &&
      html`
        <${Section} title=${t("Events")}><${Events} events=${events} /><//>
      `}
    </aside>
  `;
}

/** events: oldest first, with `at` in epoch seconds. */
export function Events({ events }) {
  return html`
    <ol class="events">
      ${events
        .slice(-SHOWN_EVENTS)
        .toReversed()
        .map(({ at, kind, message }) => {
          const [name, tone] = EVENT_ICONS[kind] ?? ["info", "neutral"];
          return html`
            <li class="row top" data-event=${kind}>
              <${Icon} name=${name} tone=${tone} />
              <span class="grow">
                ${message}
                <time class="muted">${timeOfDay(at)}</time>
              </span>
            </li>
          `;
        })}
    </ol>
  `;
}

/** Seconds since the failover began; the component is drawn again each second while it lasts. */
function useElapsed({ start, done, seconds: total }) {
  const [, setTick] = useState(0);
  const elapsed = done ? total : Math.max(0, Math.min(serverTime() - start, COUNT_UP_SECONDS));
  useEffect(() => {
    if (done || elapsed >= COUNT_UP_SECONDS) return undefined;
    const timer = setTimeout(() => setTick(elapsed), 1000);
    return () => clearTimeout(timer);
  });
  return elapsed;
}

/** The outcome and its one figure. Only a finished recovery can be called a failover. */
function headingOf({ outcome, done, twice, outage }, elapsed) {
  if (outcome === "twice") return t("Started twice: {names}", { names: twice.join(", ") });
  if (!done) return `${elapsed >= COUNT_UP_SECONDS ? "> " : ""}${seconds(elapsed)}…`;
  const name = {
    failover: t("Failover"),
    move: t("Move"),
    restart: t("Restart"),
    stop: t("Resources stopped"),
    other: t("No resource moved"),
  }[outcome];
  return outage === null ? name : t("{outcome}: {time} outage", { outcome: name, time: seconds(outage) });
}

/** Where the figure comes from. */
function remarkOf({ outcome, outage, measured }) {
  if (outcome === "twice")
    return t("The first instance was still running. Nothing had made sure that it was off.");
  if (outage === null) return "";
  if (!measured) return t("The longest time that a resource was down. No client measured this outage.");
  return t("The lesson or drill measured this outage at the service.");
}

/** The heading's figure, at its place among the steps. */
function OutageBar({ failover, scale, y, width }) {
  const start = failover.outage_start ?? 0;
  return html`
    <g transform="translate(0 ${y})" role="listitem" data-bar="outage">
      <text class="label" y="15">${t("Outage")}</text>
      <rect
        class="outage"
        x=${scale.x(start)}
        y="4"
        height="14"
        rx="3"
        width=${Math.max(3, scale.x(start + failover.outage) - scale.x(start))}
      />
      <text class="value" x=${width} y="15">${seconds(failover.outage)}</text>
    </g>
  `;
}

function Failover({ failover }) {
  const [element, { width }] = useSize();
  const elapsed = useElapsed(failover);
  const names = {
    detect: t("Detect"),
    fence: t("Fence"),
    stop: t("Stop"),
    start: t("Start up"),
    promote: t("Promote"),
  };
  const phases = failover.phases.map((phase) => ({
    ...phase,
    until: Math.max(phase.start, phase.end ?? elapsed),
  }));
  const outageEnd = (failover.outage_start ?? 0) + (failover.outage ?? 0);
  const last = Math.max(elapsed, outageEnd, ...phases.map((phase) => phase.until));
  const scale = timeScale(last, 60, width - 50);
  const isRecovery = failover.outcome !== "twice"; // with its steps, it would look like one
  const time = timeOfDay(failover.start);
  const hasOutage = failover.outage !== null;
  const bottom = (phases.length + (hasOutage ? 1 : 0)) * ROW + 2;
  return html`
    <figure
      class="stack"
      ref=${element}
      data-failover
      data-done=${failover.done}
      data-seconds=${failover.seconds}
      data-outcome=${failover.outcome}
      data-outage=${failover.outage}
    >
      <figcaption class="small">
        <b class="total ${failover.outcome}">${headingOf(failover, elapsed)}</b>
        <p>${failover.cause}</p>
        <p class="muted">${isRecovery ? t("Began at {time}. The duration of each step:", { time }) : time}</p>
      </figcaption>
      ${width > 0 &&
      isRecovery &&
      html`
        <svg class="chart" width=${width} height=${bottom + 15} role="list">
          <g aria-hidden="true"><${Axis} scale=${scale} bottom=${bottom} /></g>
          ${phases.map(({ kind, start, end, until, message }, index) => {
            const description = t("{message} (this step took {time})", {
              message,
              time: seconds(until - start),
            });
            return html`
              <g
                transform="translate(0 ${index * ROW})"
                role="listitem"
                aria-label=${description}
                data-phase=${kind}
              >
                <title>${description}</title>
                <text class="label" y="15">${names[kind]}</text>
                <rect
                  class="phase ${kind} ${end === null ? "open" : ""}"
                  x=${scale.x(start)}
                  y="4"
                  height="14"
                  rx="3"
                  width=${Math.max(3, scale.x(until) - scale.x(start))}
                />
                <text class="value" x=${width} y="15">${seconds(until - start)}</text>
              </g>
            `;
          })}
          ${hasOutage &&
          html`
            <${OutageBar} failover=${failover} scale=${scale} y=${phases.length * ROW} width=${width} />
          `}
        </svg>
      `}
      <p class="small muted">${remarkOf(failover)}</p>
    </figure>
  `;
}
