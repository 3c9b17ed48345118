// The learner's own web service: its page, and which node answers.
import { isServiceUrl } from "../actions/drill.js";
import { seconds, t, timeOfDay } from "../state/language.js";
import { useQuery } from "../state/query.js";
import { ofLab } from "../state/server.js";
import { isConcealed, labRuns, state } from "../state/store.js";
import { showView } from "../state/views.js";
import { Button, IconButton, Loading, Notice, Section } from "../ui/controls.js";
import { Toggle } from "../ui/fields.js";
import { html, useEffect, useRef, useState } from "../ui/html.js";
import { Icon } from "../ui/icons.js";
import { Panel } from "../ui/panel.js";
import { Problem } from "../ui/problem.js";
import { paragraph } from "../ui/prose.js";
import { browser, goBack, open, parsedUrl, reload, toggleRepeat } from "./browser.js";
import { ServiceContent } from "./content.js";
import { historyOf, useRequests } from "./history.js";

const UNSEEN_SECONDS = 600; // the requests continue in other views, where the user injects the fault
const REPEATABLE = /^http:[!-~]{1,3995}$/; // the socket refuses what is no Url of web/protocol.py

const failures = () => ({
  refused: t("A node has this address, but nothing listens on the port."),
  unreachable: t("No running node has this address, or a firewall blocks the port."),
  timeout: t("The server accepted the connection, but did not answer in time."),
  closed: t("The server closed the connection before its answer was complete."),
  "not-http": t("The server on this port does not speak HTTP."),
});

export function ServiceView() {
  const visitor = browser();
  const resources = state.live.clusters.flatMap((cluster) => cluster.sides[0]?.resources ?? []);
  const revision = resources.map(({ id, group, clone, nodes }) => [id, group, clone, nodes]);
  const offered = labRuns() && !isConcealed();
  const query = useQuery(offered ? ofLab("service") : null, { revision });
  const services = query.data?.services ?? [];
  const isRepeated = visitor.repeat && REPEATABLE.test(visitor.url);
  useRequests("view", isRepeated ? visitor.url : null, UNSEEN_SECONDS);
  const { periods, latest, problem } = historyOf(visitor.url);
  useReload(isRepeated && latest);
  // Without repeated requests, only the page's own request tells what the service answers.
  const answer = isRepeated ? latest : visitor.failure ? {} : visitor.page?.answer;
  useEffect(() => {
    if (!visitor.url && services.length === 1) open(services[0].url);
  }, [services.length]);

  const hostOf = (url) => parsedUrl(url)?.hostname;
  const service = services.find(({ url }) => hostOf(url) === hostOf(visitor.url));
  const others = services.filter((other) => other !== service);
  return html`
    <${Panel} title=${t("Service")} footer=${visitor.url && Footer({ visitor, service })}>
      <${AddressBar} visitor=${visitor} />
      ${others.length > 0 &&
      html`
        <div class="row wrap">
          ${others.map(
            ({ url, resource }) => html`
              <${Button} data-address=${url} onClick=${() => open(url)}>
                ${resource}: ${parsedUrl(url).host}
              <//>
            `,
          )}
        </div>
      `}
      ${visitor.url
        ? html`
            <${Outcome}
              visitor=${visitor}
              answer=${answer}
              problem=${visitor.problem ?? (isRepeated && problem)}
            />
          `
        : html`
            <${Introduction} query=${offered && query} />
          `}
      <${ServiceContent}
        page=${visitor.page}
        visit=${visitor.visit}
        hidden=${Boolean(visitor.problem) || (answer ? !answer.status : !visitor.page)}
      />
      <${Periods} periods=${periods.toReversed()} />
    <//>
  `;
}

/** Reloads the content for each second of the period, one request at a time unless the answer has changed. */
function useReload(period) {
  const pendingFor = useRef(null);
  useEffect(() => {
    if (!period || document.hidden || pendingFor.current === period.begin) return;
    pendingFor.current = period.begin;
    reload().then(() => pendingFor.current === period.begin && (pendingFor.current = null));
  }, [period?.begin, Math.floor(period?.end)]);
}

function Introduction({ query }) {
  return html`
    <p class="muted">
      ${t("Open your web server as a client in the lab would, and see which node answers during a failover.")}
    </p>
    <${Problem} problem=${query?.problem} />
    ${state.live.has_cluster &&
    query?.data?.services.length === 0 &&
    html`
      <${Notice} data-service="none">
        ${t(
          "No IP address resource was found. Enter the name of a node, or build a web service in the exercise day3/apache.",
        )}
      <//>
    `}
  `;
}

function AddressBar({ visitor }) {
  const [typed, setTyped] = useState(null);
  useEffect(() => setTyped(null), [visitor.visit]);
  function submit(event) {
    event.preventDefault();
    const text = (typed ?? visitor.url).trim();
    const url = text.includes("://") ? text : `http://${text}`;
    open(parsedUrl(url)?.href ?? encodeURI(url));
  }
  return html`
    <form class="row service-address" onSubmit=${submit}>
      <${IconButton}
        icon="forward"
        label=${t("Back")}
        data-do="back"
        disabled=${!visitor.earlier.length}
        onClick=${goBack}
      />
      <input
        type="text"
        name="address"
        required
        maxlength="2000"
        spellcheck=${false}
        aria-label=${t("The service's address")}
        placeholder="http://192.168.90.210/"
        value=${typed ?? visitor.url}
        onInput=${(event) => setTyped(event.target.value)}
      />
      <${Button} type="submit" data-do="open-service">${t("Open")}<//>
    </form>
  `;
}

const toneOf = ({ status, twice }) =>
  !status || (twice && !isConcealed()) ? "bad" : status < 400 ? "good" : "warn";
const nodeOf = ({ node }) => (isConcealed() ? null : node);

function Outcome({ visitor: { failure, repeat }, answer, problem }) {
  if (problem)
    return html`
      <${Problem} problem=${problem} />
    `;
  if (!answer)
    return html`
      <${Loading} />
    `;
  const node = nodeOf(answer);
  const headline = node ? t("{node} answers", { node }) : t("The service answers");
  return html`
    <${Notice}
      tone=${repeat ? toneOf(answer) : "neutral"}
      role="status"
      data-answer=${answer.status ?? failure ?? "none"}
      data-by=${node}
    >
      <p>
        <b>${answer.status ? headline : t("No answer")}</b>
        ${answer.status && ` · HTTP ${answer.status}`}${!repeat && ` · ${t("at the last request")}`}
      </p>
      ${!answer.status && paragraph(failures()[failure])}
    <//>
  `;
}

function Periods({ periods }) {
  if (!periods.length) return null;
  const icons = { good: "done", warn: "alert", bad: "failed" };
  const titleOf = (period) =>
    [
      nodeOf(period),
      (period.status !== 200 || !nodeOf(period)) && `HTTP ${period.status}`,
      period.twice && nodeOf(period) && t("one of two instances"),
    ]
      .filter(Boolean)
      .join(" · ");
  return html`
    <${Section} title=${t("Who answered")}>
      <ol class="service-periods small" tabindex="0">
        ${periods.map(
          (period) => html`
            <li class="row" data-period=${period.status ? (nodeOf(period) ?? "unknown") : "none"}>
              <${Icon} name=${icons[toneOf(period)]} tone=${toneOf(period)} />
              <span class="muted">${timeOfDay(period.begin)}</span>
              <b class="grow">${period.status ? titleOf(period) : t("No answer")}</b>
              <span data-seconds>${seconds(period.end - period.begin)}</span>
            </li>
          `,
        )}
      </ol>
    <//>
  `;
}

function Footer({ visitor, service }) {
  const canDrill = service && isServiceUrl(visitor.url);
  const drill = () => showView("drill", { drillTarget: { resource: service.resource, url: visitor.url } });
  return html`
    <${Toggle} look="row grow small" name="repeat" checked=${visitor.repeat} onChange=${toggleRepeat}>
      ${t("Reload every second")}
    <//>
    ${canDrill &&
    html`
      <${Button} icon="chart" data-do="drill-service" onClick=${drill}>${t("Test it in a drill")}<//>
    `}
  `;
}
