// The headline: the lab's most serious state in one sentence, for someone who cannot read the picture yet.
import { t } from "../state/language.js";
import { beingFenced, formedSides, isSplit, membersIn } from "./words.js";

// While these run, a cluster that is down or incomplete is no cause for alarm.
const REBUILDING = /^\S+ (up|down|snapshot|exercise(?! predict)|finish)\b/;

/** Each state's tone and sentence, the most serious first. */
const states = (values) => ({
  twice: ["bad", t("Running twice: {names}, on {nodes}. This can destroy data.", values)],
  split: ["bad", t("The cluster is split: its sides cannot reach each other.")],
  fencing: ["bad", t("The cluster is fencing {names}. Resources move only after that.", values)],
  inquorate: ["bad", t("The cluster has no quorum: too few of its nodes are online.")],
  unfenceable: ["bad", t("The cluster must fence {names}, but has no fence device.", values)],
  unfenced: ["bad", t("The cluster has failed to fence {names}, so resources cannot move.", values)],
  unclean: ["bad", t("The cluster must fence {names} before resources can move.", values)],
  unnoticed: ["bad", t("Powered off or frozen, but still online for the cluster: {names}.", values)],
  failed: ["bad", t("Failed or blocked: {names}. Select a resource to see why.", values)],
  electing: ["warn", t("The cluster is electing a DC, the node that makes its decisions.")],
  idle: ["warn", t("Not running: {names}. Select a resource to see why.", values)],
  stopped: ["warn", t("The cluster is configured, but Pacemaker is not running.")],
  offline: ["warn", t("The cluster works without {names}.", values)],
  pending: ["warn", t("Corosync runs on {names}, but Pacemaker is not ready there.", values)],
  joining: ["warn", t("Corosync runs on {names}, but the cluster does not list it yet.", values)],
  off: ["warn", t("Powered off or frozen: {names}.", values)],
  link: ["warn", t("Some nodes cannot reach each other over this Corosync link: {names}.", values)],
  maintenance: ["warn", t("The cluster is in maintenance mode and does not act on failures.")],
  unmanaged: ["warn", t("In maintenance: {names}. The cluster leaves the resources there alone.", values)],
  standby: ["warn", t("In standby: {names}. Resources run only on the other nodes.", values)],
  devices: ["warn", t("Fence devices that are not running: {names}.", values)],
  silent: ["warn", t("Waiting for an answer from {names}…", values)],
  fault: ["warn", t("A fault is active: {names}", values)],
  starting: ["info", t("The cluster is starting.")],
  none: ["neutral", t("The nodes are running, but they do not form a cluster yet.")],
  healthy: ["good", healthyText(values)],
  running: ["good", t("All nodes are running.")],
});

/** A first cluster has no fencing yet. That is no fault, but it is not all well either. */
function healthyText(values) {
  if (values.fencing === "off") return t("All {count} nodes are online. Fencing is off.", values);
  if (values.fencing === "no device")
    return t("All {count} nodes are online. Resources can start once there is a fence device.", values);
  return t("The cluster is healthy. All {count} nodes are online.", values);
}

const said = (code, tone, text) => ({ code, tone, text });

/** connected: whether `live` is current.  concealed: the learner has to find out the state. */
export function summaryOf(live, { connected = true, concealed = false } = {}) {
  if (connected && REBUILDING.test(live.busy?.command))
    return said("busy", "info", t("The lab is being changed. Nodes may stop and start."));
  if (connected && live.problem) return said("problem", "bad", live.problem);
  if (!connected || live.connecting) return said("connecting", "info", t("Connecting to the lab…"));
  if (concealed)
    return said("concealed", "neutral", t("In this exercise, you find out the cluster's state yourself."));

  const all = live.clusters.map((cluster) => ({ cluster, facts: factsOf(live, cluster) }));
  all.push({ facts: { fault: live.faults.slice(0, 1).map((fault) => fault.arguments) } });
  if (live.has_cluster && !live.clusters.length) all.push({ facts: { none: true } });
  if (!live.has_cluster) all.push({ facts: { ...troubleOf(live.nodes), running: true } });
  for (const code of Object.keys(states({}))) {
    const { cluster, facts } =
      all.find((candidate) => candidate.facts[code] === true || candidate.facts[code]?.length) ?? {};
    if (!facts) continue;
    const several = cluster && live.clusters.length > 1;
    if (several && code === "healthy") return said(code, "good", t("All clusters are healthy."));
    const names = facts[code] === true ? "" : [...new Set(facts[code])].join(", ");
    const [tone, text] = states({
      names,
      nodes: facts.twiceOn,
      count: facts.count,
      fencing: facts.protection,
    })[code];
    return said(code, tone, several ? `${cluster.name}: ${text}` : text);
  }
}

/** The names of the nodes that are off, and of those that are on but do not answer. */
function troubleOf(nodes) {
  const names = (test) => nodes.filter(test).map((node) => node.name);
  return {
    off: names((node) => node.power !== "on"),
    silent: names((node) => node.power === "on" && !node.responding),
  };
}

/** By the code of a state: whether it holds, or the names for which it does. */
function factsOf(live, cluster) {
  const members = live.nodes.filter((node) => cluster.nodes.includes(node.name));
  const nodes = (test) => members.filter(test).map((node) => node.name);
  const { off, silent } = troubleOf(members);
  const [side] = formedSides(cluster);
  if (!side) {
    if (cluster.sides.length) return { starting: true };
    // A node that does not answer may run a cluster, and one that is off may have its configuration.
    return silent.length ? { silent } : { stopped: cluster.configured, off, none: true };
  }

  const resources = (test) => side.resources.filter(test).map((resource) => resource.id);
  // Of several sites, only one runs a resource.
  const running = live.clusters
    .flatMap((site) => site.sides[0]?.resources ?? [])
    .filter((resource) => resource.nodes.length)
    .map((resource) => resource.id);
  const isIdle = (resource) => !resource.disabled && !running.includes(resource.id);
  const hasFailed = (resource) => side.failures.some((failure) => failure.resource === resource.id);
  const unclean = side.fencing_enabled && side.dc ? membersIn(side, "unclean") : [];
  const hasDevice = side.resources.some((resource) => resource.fence_device);
  const lastFencing = (name) => side.fencing.findLast((event) => event.target === name);
  return {
    twice: cluster.duplicates.map(({ resource: name, promoted }) =>
      promoted ? t("{name} (promoted)", { name }) : name,
    ),
    twiceOn: [...new Set(cluster.duplicates.flatMap((duplicate) => duplicate.nodes))].join(", "),
    split: isSplit(cluster),
    fencing: beingFenced(cluster),
    inquorate: !side.quorate,
    unfenceable: hasDevice ? [] : unclean,
    unfenced: unclean.filter((name) => lastFencing(name)?.status === "failed"),
    unclean,
    unnoticed: off.filter((name) => membersIn(side, "online", "standby", "maintenance").includes(name)),
    failed: resources(
      (resource) => resource.failed || resource.blocked || (isIdle(resource) && hasFailed(resource)),
    ),
    electing: !side.dc,
    idle: resources((resource) => isIdle(resource) && !resource.fence_device),
    offline: membersIn(side, "offline", "unclean"),
    pending: membersIn(side, "pending"),
    joining: nodes((node) => node.corosync && node.power === "on" && !(node.name in side.nodes)),
    // A node is in corosync.conf before it starts, and a moment after it has been removed.
    link: cluster.links
      .filter((link) => link.down.some((pair) => pair.every((name) => name in side.nodes)))
      .map((link) => link.network ?? link.number),
    maintenance: side.maintenance,
    unmanaged: membersIn(side, "maintenance").filter((name) => !live.intended_maintenance?.includes(name)),
    standby: membersIn(side, "standby").filter((name) => !live.intended_standby?.includes(name)),
    devices: resources((resource) => isIdle(resource) && resource.fence_device),
    silent,
    healthy: true,
    count: Object.keys(side.nodes).length,
    // With a watchdog, resources run without a device.
    protection: !side.fencing_enabled ? "off" : hasDevice || side.resources.length ? "on" : "no device",
  };
}
