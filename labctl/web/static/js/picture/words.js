// The word, icon and tone for each state of a node, a resource and a side of the cluster.
import { t } from "../state/language.js";

const look = (state, tone, icon, text) => ({ state, tone, icon, text });

/** Pacemaker's state of a member. */
export function memberLook(state) {
  return {
    online: look(state, "good", "done", t("online")),
    offline: look(state, "warn", "stop", t("offline")),
    standby: look(state, "warn", "pause", t("standby")),
    maintenance: look(state, "warn", "wrench", t("maintenance")),
    pending: look(state, "info", "clock", t("pending")),
    unclean: look(state, "bad", "alert", "unclean"),
  }[state];
}

/** side: the side whose view of the node counts, if there is one. */
export function nodeLook(node, side) {
  if (node.power === "off") return look("off", "bad", "power", t("powered off"));
  if (node.power === "missing") return look("missing", "bad", "failed", t("missing"));
  if (node.power === "frozen") return look("frozen", "bad", "pause", t("frozen"));
  const member = memberLook(side && memberState(side, node.name));
  if (member) return member;
  if (!node.responding) return look("silent", "warn", "clock", t("not responding"));
  return look("on", "neutral", "power", t("powered on"));
}

export const duplicatesOf = (live) => live.clusters.flatMap((cluster) => cluster.duplicates);

export const runsTwice = (cluster, id, node) =>
  cluster.duplicates.some(({ resource, nodes }) => resource === id && nodes.includes(node));

export const twiceLook = () => look("twice", "bad", "alert", t("running twice"));

/** unconfirmed: the cluster has lost the node on which it last saw the resource. */
export function resourceLook(resource, unconfirmed = false) {
  const role = resource.role.toLowerCase();
  if (resource.failed) return look("failed", "bad", "failed", t("failed"));
  if (resource.blocked) return look("blocked", "bad", "alert", t("blocked"));
  if (unconfirmed) return look("unconfirmed", "warn", "help", t("last seen here"));
  if (!resource.nodes.length) {
    return look(
      "stopped",
      resource.disabled ? "neutral" : "warn",
      "stop",
      resource.disabled ? t("disabled") : t("stopped"),
    );
  }
  const changing = {
    starting: t("starting"),
    stopping: t("stopping"),
    promoting: t("promoting"),
    demoting: t("demoting"),
    migrating: t("migrating"),
  };
  const change = changing[role] ?? changing[resource.pending?.toLowerCase()];
  if (change) return look("changing", "info", "clock", change);
  if (!resource.managed) return look("unmanaged", "warn", "wrench", t("unmanaged"));
  if (["promoted", "master"].includes(role)) return look("promoted", "good", "star", t("promoted"));
  if (resource.fence_device) return look("started", "neutral", "shield", t("fence device"));
  return look(
    "started",
    "good",
    "play",
    ["unpromoted", "slave"].includes(role) ? t("unpromoted") : t("running"),
  );
}

export function quorumLook(side) {
  if (isForming(side)) return look("forming", "info", "clock", t("starting"));
  const { quorate, votes } = side;
  const word = quorate ? t("quorum") : t("no quorum");
  const text = votes ? `${word} ${votes.total}/${votes.expected}` : word;
  return quorate ? look("quorate", "good", "done", text) : look("inquorate", "bad", "alert", text);
}

export const beingFenced = (cluster) =>
  cluster.sides.flatMap((side) =>
    side.fencing.filter((event) => event.status === "pending").map((event) => event.target),
  );

/** Whether the side's Pacemaker has just started: it has no DC, and has seen no node online. */
export const isForming = (side) => side.phase === "forming";

export const formedSides = ({ sides }) => sides.filter((side) => side.phase === "formed");

export const isSplit = (cluster) => formedSides(cluster).length > 1;

/** A new Pacemaker calls every node unclean of which it has no record, itself included. */
export function memberState(side, name) {
  if (!isForming(side) || !(name in side.nodes)) return side.nodes[name];
  return side.observers.includes(name) ? "pending" : "offline";
}

export const membersIn = (side, ...states) =>
  Object.keys(side.nodes).filter((name) => states.includes(memberState(side, name)));

/** The sides in the order of their nodes, so that they keep their numbers when quorum moves. */
export function numberedSides(cluster) {
  const first = (side) => Math.min(...side.observers.map((name) => cluster.nodes.indexOf(name)));
  return cluster.sides
    .toSorted((a, b) => first(a) - first(b))
    .map((side, index) => ({ side, number: index + 1 }));
}
