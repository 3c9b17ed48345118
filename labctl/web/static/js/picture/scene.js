// Turns the lab's state into what the picture shows: frames of nodes, their resources and their links.
import { t } from "../state/language.js";
import {
  beingFenced,
  duplicatesOf,
  formedSides,
  isForming,
  isSplit,
  memberLook,
  memberState,
  nodeLook,
  numberedSides,
  quorumLook,
  resourceLook,
  runsTwice,
  twiceLook,
} from "./words.js";

export function sceneOf(live) {
  const frames = live.clusters.flatMap((cluster) => framesOf(live, cluster));
  const framed = new Set(frames.flatMap((frame) => frame.cards.map((card) => card.name)));
  const rest = live.nodes.filter((node) => !framed.has(node.name));
  if (rest.length) {
    const cards = rest.map((node) =>
      cardOf(
        live,
        node,
        live.clusters.find((candidate) => candidate.nodes.includes(node.name)),
      ),
    );
    const text = live.has_cluster ? t("others") : t("Nodes");
    frames.push({ key: "", tone: "neutral", labels: [{ text }], cards });
  }
  const stopped = live.clusters.flatMap((cluster) => stoppedOf(live, cluster));
  assignKeys([...frames.flatMap((frame) => frame.cards.flatMap((card) => card.chips)), ...stopped]);
  return {
    frames: frames.filter((frame) => frame.cards.length),
    stopped,
    buses: busesOf(live),
    storage: storageOf(live),
  };
}

/** A node belongs to the side that it reports; a remote node to the side that is connected to it. */
function sideOf(cluster, node) {
  const sides = cluster?.sides ?? [];
  const remote = node.member_kind === "remote" || node.member_kind === "guest";
  const connected = (side) => remote && !["offline", "unclean", undefined].includes(side.nodes[node.name]);
  return sides.find((side) => side.observers.includes(node.name)) ?? sides.find(connected);
}

function framesOf(live, cluster) {
  const nodes = live.nodes.filter((node) => cluster.nodes.includes(node.name));
  const cards = (some) => some.map((node) => cardOf(live, node, cluster));
  const frame = { key: cluster.name, cluster: cluster.name };
  const name = { text: cluster.name, strong: true };
  if (!cluster.sides.length) {
    const known = nodes.every((node) => node.responding);
    const text = cluster.configured ? t("the cluster is not running") : t("no cluster yet");
    return [
      {
        ...frame,
        tone: "neutral",
        labels: [...(cluster.configured ? [name] : []), ...(known ? [{ text }] : [])],
        cards: cards(nodes),
      },
    ];
  }
  if (!isSplit(cluster)) {
    const [side] = [...formedSides(cluster), ...cluster.sides];
    const labels = [name, quorumLook(side), ...settingsOf(side)];
    return [
      {
        ...frame,
        tone: side.quorate || isForming(side) ? "neutral" : "bad",
        quorate: side.quorate,
        labels,
        cards: cards(nodes),
      },
    ];
  }
  return numberedSides(cluster).map(({ side, number }) => ({
    ...frame,
    key: `${cluster.name}/${number}`,
    side: number,
    quorate: side.quorate,
    tone: side.quorate && !cluster.duplicates.length ? "good" : "bad",
    labels: [
      { text: t("Side {number}", { number }), strong: true },
      quorumLook(side),
      ...(side.fencing_enabled ? [] : [fencingLabel(side)]),
      ...(live.clusters.length > 1 ? [name] : []),
    ],
    cards: cards(nodes.filter((node) => sideOf(cluster, node) === side)),
  }));
}

function settingsOf(side) {
  return [
    ...side.tickets.map((ticket) => ({ tone: "info", icon: "ticket", text: ticket })),
    side.maintenance && { tone: "warn", icon: "wrench", text: t("maintenance") },
    fencingLabel(side),
  ].filter(Boolean);
}

function fencingLabel(side) {
  if (!side.fencing_enabled) return { tone: "warn", icon: "alert", text: t("fencing off") };
  return side.resources.some((resource) => resource.fence_device)
    ? { icon: "shield", text: t("fencing on") }
    : { icon: "info", text: t("no fence device") };
}

function cardOf(live, node, cluster) {
  const { name } = node;
  const nodeSide = sideOf(cluster, node);
  const side = nodeSide ?? cluster?.sides[0];
  const look = nodeLook(node, side);
  const unconfirmed = node.power !== "on" || look.state === "unclean";
  const chips = (side?.resources ?? [])
    .filter((resource) => resource.nodes.includes(name))
    .map((resource) => chipOf(cluster, resource, name, unconfirmed))
    .sort((a, b) => a.fenceDevice - b.fenceDevice);
  return {
    name,
    look,
    dc: side?.dc === name && !unconfirmed,
    remark: remarkOf(live, node, cluster, look),
    chips,
    ports: Object.fromEntries(
      live.networks.map((network) => [network.name, portOf(live, node, cluster, network)]),
    ),
  };
}

/** The card's second line: what is unusual about the node, or else its address. */
function remarkOf(live, node, cluster, look) {
  const { name } = node;
  if (cluster && beingFenced(cluster).includes(name))
    return { tone: "bad", icon: "bolt", text: t("being fenced") };
  // The side with quorum judges the nodes. Of equal sides, each judges the other.
  const [first] = cluster?.sides ?? [];
  const rival =
    cluster &&
    isSplit(cluster) &&
    formedSides(cluster).find((side) => side.quorate === first.quorate && !side.observers.includes(name));
  const judge = rival || first;
  const seen = memberLook(judge && memberState(judge, name));
  if (seen && seen.state !== look.state)
    return { tone: seen.tone, text: t("seen as {state}", { state: seen.text }) };
  const fault = live.faults.find((candidate) => candidate.nodes.includes(name));
  if (fault) return { tone: "warn", icon: "bolt", text: fault.kind };
  if (node.member_kind === "remote") return { text: t("remote node") };
  if (node.member_kind === "guest") return { text: t("guest node") };
  return {
    text:
      node.addresses[cluster?.links[0]?.network] ??
      node.addresses.internal ??
      Object.values(node.addresses)[0] ??
      "",
  };
}

function chipOf(cluster, resource, node, unconfirmed) {
  const look = runsTwice(cluster, resource.id, node) ? twiceLook() : resourceLook(resource, unconfirmed);
  const { id, clone } = resource;
  return {
    id,
    label: id,
    node,
    look,
    cluster: cluster.name,
    clone: Boolean(clone),
    fenceDevice: resource.fence_device,
  };
}

/** A side still lists the resources of the nodes that it has lost, so each node's own side counts. */
function stoppedOf(live, cluster) {
  const resources = cluster.sides[0]?.resources ?? [];
  const sideOfNode = (name) =>
    sideOf(cluster, live.nodes.find((node) => node.name === name) ?? { name }) ?? cluster.sides[0];
  const running = new Set(
    cluster.sides
      .flatMap((side) =>
        side.resources.filter(({ nodes }) => nodes.some((name) => sideOfNode(name) === side)),
      )
      .map(({ id }) => id),
  );
  const stopped = new Map(
    resources
      .filter(({ id }) => !running.has(id))
      .map((resource) => [resource.id, { ...resource, nodes: [] }]),
  );
  return [...stopped.values()].map((resource) => ({
    ...chipOf(cluster, resource, null, false),
    ...(live.clusters.length > 1 && { label: `${cluster.name}: ${resource.id}` }),
  }));
}

/** A resource keeps its key when it moves, so that the picture can move it. Further copies add their node. */
function assignKeys(chips) {
  const taken = new Set();
  for (const chip of chips) {
    chip.key = `${chip.cluster}/${chip.id}`;
    if (chip.clone) chip.key += `@${chip.node}`;
    while (taken.has(chip.key)) chip.key += "+";
    taken.add(chip.key);
  }
}

/** up, partial (some peers are unreachable), down, off, or null if the node is not in the network. */
function portOf(live, node, cluster, network) {
  const { name } = node;
  if (!(name in network.interfaces)) return null;
  if (node.power === "off" || node.power === "missing") return "off";
  const cuts = cutsOf(live, network);
  if (
    network.interfaces[name] === "down" ||
    cuts.some((fault) => !fault.between && fault.nodes.includes(name))
  )
    return "down";
  // Until a cut between groups has split the cluster, it is marked at the smaller group.
  const smallest = (between) =>
    between
      .split("/")
      .map((group) => group.split(","))
      .sort((a, b) => a.length - b.length)[0];
  const split = cluster && isSplit(cluster);
  if (!split && cuts.some((fault) => fault.between && smallest(fault.between).includes(name)))
    return "partial";
  const link = cluster?.links.find((candidate) => candidate.network === network.name);
  const running = live.nodes.filter(
    (machine) => machine.corosync && machine.power === "on" && cluster?.nodes.includes(machine.name),
  );
  if (!link || !running.includes(node)) return "up";
  const peers = (machine) => running.filter((other) => other !== machine);
  const apart = (a, b) => link.down.some((pair) => pair.includes(a.name) && pair.includes(b.name));
  const isolated = (machine) =>
    peers(machine).length > 0 && peers(machine).every((other) => apart(machine, other));
  if (isolated(node) && !split) return "down";
  // The picture shows an isolated peer at that peer, and a split between the sides.
  const unexplained = (other) =>
    apart(node, other) && !isolated(other) && sideOf(cluster, other) === sideOf(cluster, node);
  return peers(node).some(unexplained) ? "partial" : "up";
}

const affects = (fault, network) => !fault.networks.length || fault.networks.includes(network.name);
const cutsOf = (live, network) =>
  live.faults.filter((fault) => fault.breaks === "links" && affects(fault, network));

function busesOf(live) {
  return live.networks.map((network) => {
    const link = live.clusters
      .flatMap((cluster) => cluster.links)
      .find((candidate) => candidate.network === network.name);
    const kind = link ? "corosync" : network.name === "storage" ? "storage" : "plain";
    const cut = cutsOf(live, network).some((fault) => fault.between);
    return {
      name: network.name,
      subnet: network.subnet,
      kind,
      link: link?.number,
      splits: Boolean(link) || cut,
    };
  });
}

function storageOf(live) {
  const { storage, faults } = live;
  // The early exercises start from a lab that has no target yet.
  if (!storage?.disks.length || storage.target === "missing") return null;
  const reachable = storage.target === "on" && !faults.some((fault) => fault.breaks === "target");
  const disks = storage.disks.map((disk) => ({
    ...disk,
    gone: !reachable || faults.some((fault) => fault.breaks === "disk" && fault.disk === disk.name),
    users: Object.keys(disk.mounts).filter((node) => disk.mounts[node].length),
  }));
  return { reachable, endangered: duplicatesOf(live).length > 0, disks };
}
