// The state of the lab in one sentence, for someone who cannot read the picture yet.
import { t } from "../state/language.js";
import { beingFenced, membersIn } from "./words.js";

const TONES = ["bad", "warn", "info", "neutral", "good"];
// While these run, a cluster that is down or incomplete is no cause for alarm.
const REBUILDING = /^\S+ (up|down|snapshot|exercise|finish)\b/;
const said = (code, tone, text) => ({ code, tone, text });

export function summaryOf(live) {
  if (REBUILDING.test(live.busy?.command))
    return said("busy", "info", t("The lab is being changed. Nodes may stop and start."));
  if (live.problem) return said("problem", "bad", live.problem);
  const all = live.clusters.map((cluster) => ({ ...ofCluster(live, cluster), name: cluster.name }));
  const worst = all.toSorted((a, b) => TONES.indexOf(a.tone) - TONES.indexOf(b.tone))[0];
  if (!worst) return said("none", "neutral", t("The nodes are running, but they do not form a cluster yet."));
  if (worst.tone !== "good")
    return all.length > 1 ? { ...worst, text: `${worst.name}: ${worst.text}` } : worst;
  if (live.faults.length) {
    return said(
      "fault",
      "warn",
      t("All nodes are online, but a fault is active: {fault}", { fault: live.faults[0].arguments }),
    );
  }
  return all.length > 1 ? said("healthy", "good", t("All clusters are healthy.")) : worst;
}

function ofCluster(live, cluster) {
  const [side] = cluster.sides;
  if (!side) {
    return cluster.configured
      ? said("stopped", "warn", t("The cluster is configured, but Pacemaker is not running."))
      : said("none", "neutral", t("The nodes are running, but they do not form a cluster yet."));
  }
  if (cluster.sides.length > 1) {
    return said("split", "bad", t("The cluster is split: its sides cannot reach each other."));
  }
  const list = (names) => ({ names: [...new Set(names)].join(", ") });
  const resources = (test) => side.resources.filter(test).map((one) => one.id);
  const down = live.nodes
    .filter((node) => node.power !== "on" && side.nodes[node.name] === "online")
    .map((node) => node.name);
  // Of several sites, only one runs a resource.
  const running = live.clusters
    .flatMap((one) => one.sides[0]?.resources ?? [])
    .filter((one) => one.nodes.length)
    .map((one) => one.id);
  const broken = cluster.links.filter((link) => link.down.length).map((link) => link.network ?? link.number);
  const found = [
    [
      "fencing",
      "bad",
      beingFenced(cluster),
      (values) => t("The cluster is fencing {names}. Resources move only after that.", values),
    ],
    [
      "inquorate",
      "bad",
      side.quorate ? [] : [""],
      () => t("The cluster has no quorum: too few of its nodes are online."),
    ],
    [
      "unclean",
      "bad",
      membersIn(side, "unclean"),
      (values) => t("The cluster has lost {names} and must fence it before resources can move.", values),
    ],
    ["unnoticed", "bad", down, (values) => t("{names} has failed. The cluster has not noticed yet.", values)],
    [
      "failed",
      "bad",
      resources((one) => one.failed || one.blocked),
      (values) => t("Failed or blocked: {names}. Select a resource to see why.", values),
    ],
    [
      "offline",
      "warn",
      membersIn(side, "offline", "pending"),
      (values) => t("The cluster works without {names}.", values),
    ],
    [
      "link",
      "warn",
      broken,
      (values) => t("Some nodes cannot reach each other over this Corosync link: {names}.", values),
    ],
    [
      "maintenance",
      "warn",
      side.maintenance ? [""] : [],
      () => t("The cluster is in maintenance mode and does not act on failures."),
    ],
    [
      "standby",
      "warn",
      membersIn(side, "standby", "maintenance"),
      (values) => t("In standby or maintenance: {names}.", values),
    ],
    [
      "idle",
      "warn",
      resources((one) => !one.disabled && !running.includes(one.id)),
      (values) => t("Not running: {names}. Select a resource to see why.", values),
    ],
  ].find(([, , names]) => names.length);
  if (found) return said(found[0], found[1], found[3](list(found[2])));
  return said(
    "healthy",
    "good",
    t("The cluster is healthy. All {count} nodes are online.", { count: Object.keys(side.nodes).length }),
  );
}
