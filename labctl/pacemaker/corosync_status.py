"""What corosync says of itself: corosync-cfgtool(8) -s, corosync-quorumtool(8) -s, corosync-cmapctl(8)."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field, replace

from labctl.pacemaker.corosync_conf import nodelist_entry


@dataclass(frozen=True)
class CorosyncLink:
    """One link: its number, the node's own address or name, and the state of each peer by node id.

    States are corosync's words: "localhost", "connected", "disconnected".
    """

    number: int
    address: str
    peers: Mapping[int, str]


@dataclass(frozen=True)
class Corosync:
    """A node's view of the membership.

    quorate: None if not reported.  members: node id → name of those present.
    nodelist: node id → (name, addresses by link) as configured in the running daemon.
    needed: the votes that make a quorum.  flags: votequorum's words, such as "WaitForAll" (votequorum(5)).
    device: the model of the quorum device in the running daemon's configuration, "" without one.
    id: this node's.  votes: the sum of the nodelist's quorum_votes.
    """

    links: tuple[CorosyncLink, ...] = ()
    quorate: bool | None = None
    expected_votes: int = 0
    total_votes: int = 0
    members: Mapping[int, str] = field(default_factory=dict)
    nodelist: Mapping[int, tuple[str, tuple[str, ...]]] = field(default_factory=dict)
    cluster_name: str = ""
    needed: int = 0
    flags: frozenset[str] = frozenset()
    device: str = ""
    id: int = 0
    votes: int = 0

    @property
    def waits_for_all(self) -> bool:
        """Whether only wait_for_all holds the cluster back, until every node has been there."""
        return self.quorate is False and "WaitForAll" in self.flags and self.total_votes >= self.needed > 0


def parse_corosync(links: str, quorum: str, cmap: str) -> Corosync | None:
    """None when not one of the three tools got an answer from the daemon."""
    if not (links.strip() or "Node ID:" in quorum or cmap.strip()):
        return None
    values = _cmap_values(cmap)
    entries = [nodelist_entry(node) for node in _numbered(values, "nodelist.node")]
    nodelist = {node.id: (node.node_name, node.addresses) for node in entries}
    fields = dict(re.findall(r"^([A-Z][\w ]+): +(.*?) *$", quorum, re.MULTILINE))
    local_id, own_links = _number(fields.get("Node ID", "")), _links(links)
    if re.search(r"transport udpu?$", links, re.MULTILINE):
        # These report a peer's address as their link's (exec/totemudpu.c, totemudpu_nodestatus_get).
        rings = nodelist.get(local_id, ("", ()))[1]
        own_links = tuple(replace(link, address=rings[0] if rings else "") for link in own_links)
    return Corosync(
        links=own_links,
        quorate={"Yes": True, "No": False}.get(fields.get("Quorate", "")),
        expected_votes=_number(fields.get("Expected votes", "")),
        total_votes=_number(fields.get("Total votes", "")),
        members=_members(quorum),
        nodelist=nodelist,
        cluster_name=values.get("totem.cluster_name", ""),
        needed=_number(fields.get("Quorum", "")),
        flags=frozenset(fields.get("Flags", "").split()),
        device=values.get("quorum.device.model", ""),
        id=local_id,
        votes=sum(node.votes for node in entries),
    )


def member_states(cmap: str) -> dict[str, bool]:
    """Addresses of the nodes that are or were members, and whether they are now.

    From `corosync-cmapctl runtime.members.`, whose lines look like
    `runtime.members.2.ip (str) = r(0) ip(192.168.90.120)` and
    `runtime.members.2.status (str) = joined` (cmap_keys(7)).
    """
    states: dict[str, bool] = {}
    for member in _numbered(_cmap_values(cmap), "runtime.members"):
        for address in re.findall(r"\bip\((\S+)\)", member.get("ip", "")):
            states[address] = member.get("status") == "joined" or states.get(address, False)
    return states


def loss_detection_seconds(cmap: str) -> float | None:
    """The time after which a silent node is no member any more; None if the output does not tell.

    It is the token timeout and then the consensus timeout, from `corosync-cmapctl runtime.config.totem.`.
    """
    values = _cmap_values(cmap)
    timeouts_ms = [values.get(f"runtime.config.totem.{name}", "") for name in ("token", "consensus")]
    if not all(timeout.isdecimal() for timeout in timeouts_ms):
        return None
    return sum(map(int, timeouts_ms)) / 1000


def _cmap_values(cmap: str) -> dict[str, str]:
    return dict(re.findall(r"^(\S+) \(\w+\) = (.*)$", cmap, re.MULTILINE))


def _numbered(values: Mapping[str, str], prefix: str) -> list[dict[str, str]]:
    """The keys PREFIX.NUMBER.KEY as one dictionary for each number, in their order."""
    groups: dict[int, dict[str, str]] = {}
    for path, value in values.items():
        if parts := re.fullmatch(rf"{re.escape(prefix)}\.(\d+)\.(.+)", path):
            groups.setdefault(int(parts[1]), {})[parts[2]] = value
    return [groups[number] for number in sorted(groups)]


def _links(text: str) -> tuple[CorosyncLink, ...]:
    links = []
    # "LINK ID 0 udp" starts a link; older releases leave the transport out.
    for part in re.split(r"^LINK ID ", text, flags=re.MULTILINE)[1:]:
        address = re.search(r"addr\s*=\s*(\S+)", part)
        rows = re.findall(r"nodeid:\s*(\d+):\s*([a-z ]+?)\s*$", part, re.MULTILINE)
        peers = {int(node): state for node, state in rows}
        links.append(CorosyncLink(_number(part), address[1] if address else "", peers))
    return tuple(links)


def _members(quorum: str) -> dict[int, str]:
    """The table under "Membership information": Nodeid, Votes, perhaps Qdevice, Name (local).

    The quorum device itself is node 0 there, and may add words about a node in square brackets.
    """
    table = quorum.partition("Membership information")[2]
    device = r"(?:(?:N?A,N?V,N?MW|NR) +)?"
    more = r"(?: \[.*\])?(?: \(local\))?"
    rows = re.findall(rf"^ +(\d+) +\d+ +{device}(\S+){more}\s*$", table, re.MULTILINE)
    return {int(number): name for number, name in rows if number != "0"}


def _number(text: str) -> int:
    leading = re.match(r"\s*(\d+)", text)
    return int(leading[1]) if leading else 0
