"""States for the page that would take a large lab or a rare moment, built from the protocol's models."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence
from typing import Any

from labctl.api.watching import cluster_picture as picture
from labctl.api.watching import live_result as live
from labctl.api.watching.live_state import with_diagnosis
from labctl.diagnose.checks.duplicates import Duplicate
from labctl.web.protocol import encoded

NETWORKS = {"default": "192.168.122", "internal": "192.168.90", "storage": "192.168.100"}
NOW = 1_800_000_000.0


def message(state: live.LiveState) -> str:
    """The state as the server sends it to a page."""
    return encoded({"type": "state", "state": state}, "en")


def show(tab, server, state, path="/"):
    """Open the page with this state instead of the lab's. Returns the addresses of its sockets."""
    opened = []

    def feed(socket):
        opened.append(socket.url)
        if "/events" in socket.url:
            socket.send(json.dumps({"type": "hello", "now": NOW, "server": "generated"}))
            socket.send(message(state))

    tab.page.route_web_socket(re.compile(""), feed)
    tab.open(server.address(f"{path}#token={server.token}"))
    return opened


def names(count: int, first: int = 1) -> list[str]:
    return [f"node{number}" for number in range(first, first + count)]


def resource(name: str, *nodes: str, **changes: Any) -> picture.LiveResource:
    fields = {
        "id": name, "agent": "ocf:pacemaker:Dummy", "role": "Started" if nodes else "Stopped",
        "nodes": nodes, "group": None, "clone": None, "pending": "", "managed": True, "failed": False,
        "disabled": False, "blocked": False, "fence_device": False,
    }  # fmt: skip
    return picture.LiveResource(**fields | changes)


def fence_devices(nodes: Sequence[str]) -> list[picture.LiveResource]:
    return [
        resource(f"fence-{target}", host, agent="stonith:fence_ipmilan", fence_device=True)
        for target, host in zip(nodes, [*nodes[1:], nodes[0]], strict=True)
    ]


def side(
    members: Sequence[str],
    resources: Sequence[picture.LiveResource],
    *,
    lost: Sequence[str] = (),
    **changes: Any,
) -> picture.Side:
    """The view of the members that are not lost."""
    here = [name for name in members if name not in lost]
    needed = len(members) // 2 + 1
    fields = {
        "observers": here, "quorate": len(here) >= needed, "dc": here[0], "fencing_enabled": True,
        "votes": picture.Votes(total=len(here), expected=len(members), needed=needed, device=False),
        "nodes": {name: "unclean" if name in lost else "online" for name in members},
        "resources": [*resources, *fence_devices(members)],
        "maintenance": False, "failures": [], "fencing": [], "tickets": [],
    }  # fmt: skip
    return picture.Side(**fields | changes)


def cluster(
    name: str,
    members: Sequence[str],
    *sides: picture.Side,
    down: Sequence[tuple[str, str]] = (),
    **changes: Any,
) -> picture.LiveCluster:
    links = [picture.Link(number=0, network="internal", down=down)] if sides else []
    return picture.LiveCluster(
        name=name, configured=bool(sides), nodes=members, links=links, sides=sides, **changes
    )


def lab(
    *clusters: picture.LiveCluster,
    others: Sequence[str] = (),
    off: Sequence[str] = (),
    mounts: Mapping[str, Mapping[str, list[str]]] | None = None,
    **changes: Any,
) -> live.LiveState:
    """others: machines outside the clusters.  mounts: by disk; None for a lab without shared disks."""
    homes = {name: cluster for cluster in clusters for name in cluster.nodes} | dict.fromkeys(others)
    nodes = [
        live.LiveNode(
            name=name, hostname=f"{name}.example.com", mode="container", role="member" if home else "plain",
            power="off" if name in off else "on", responding=name not in off,
            addresses={network: f"{prefix}.{110 + index}" for network, prefix in NETWORKS.items()},
            cluster=home and home.name, member_name=home and name, member_kind=home and "member",
            corosync=bool(home and home.sides) and name not in off,
            pacemaker=bool(home and home.sides) and name not in off,
        )
        for index, (name, home) in enumerate(homes.items())
    ]  # fmt: skip
    networks = [
        live.LiveNetwork(name=name, subnet=f"{prefix}.0/24", interfaces=dict.fromkeys(homes, "up"))
        for name, prefix in NETWORKS.items()
    ]
    storage = mounts and live.LiveStorage(
        driver="userspace",
        target="on",
        portal=f"{NETWORKS['storage']}.2:3260",
        disks=[
            live.LiveDisk(name=name, size=1 << 30, nodes=list(homes), mounts=mounts[name]) for name in mounts
        ],
    )
    fields = {
        "lab": "generated", "phase": "running", "busy": None, "health": "up", "family": "debian",
        "problem": None, "snapshots": [], "nodes": nodes, "networks": networks, "clusters": clusters,
        "storage": storage, "faults": [],
    }  # fmt: skip
    return with_diagnosis(live.LiveState(**fields | changes))


DISKS = {"sdb": {"node2": ["/var/www"]}, "sdc": {}, "sdd": {}}


def sixteen_nodes() -> live.LiveState:
    members = names(16)
    resources = [
        *(resource(name, "node2", group="site") for name in ("webfs", "vip")),
        resource("db", "node11", role="Promoted", clone="db-clone"),
        resource("db", "node12", role="Unpromoted", clone="db-clone"),
        resource("a-resource-with-a-very-long-name", "node5"),
        resource("mail", "node14", failed=True, role="FAILED"),
        resource("backup", disabled=True),
    ]
    view = side(members, resources, lost=["node7"])
    return lab(cluster("big", members, view), off=["node7"], mounts=DISKS)


def two_sites() -> live.LiveState:
    first, second = names(2), names(2, first=3)
    return lab(
        cluster("siteA", first, side(first, [resource("web", "node1")], tickets=["web-ticket"])),
        cluster("siteB", second, side(second, [resource("web")])),
        others=["arbitrator"],
    )


def split_brain() -> live.LiveState:
    """Without fencing, both sides run the same resource."""
    members = names(4)
    left, right = members[:2], members[2:]
    sides = [
        side(members, [resource("vip", near[0])], lost=other, fencing_enabled=False, quorate=near is left)
        for near, other in ((left, right), (right, left))
    ]
    down = [pair for a in left for b in right for pair in ((a, b), (b, a))]
    twice = [Duplicate(resource="vip", nodes=["node1", "node3"], promoted=False)]
    return lab(cluster("ha_cluster_lab", members, *sides, down=down, duplicates=twice), mounts=DISKS)


def tie() -> live.LiveState:
    """No side has quorum. One has stopped vip, and the other still lists it on a node that it has lost."""
    members = names(4)
    first = side(members, [resource("vip", "node3")], lost=members[2:])
    second = side(members, [resource("vip")], lost=members[:2])
    return lab(cluster("ha_cluster_lab", members, first, second))


def one_link_down() -> live.LiveState:
    members = names(4)
    down = [pair for peer in members[:3] for pair in (("node4", peer), (peer, "node4"))]
    two_links = cluster("ha_cluster_lab", members, side(members, []), down=down)
    links = [*two_links.links, picture.Link(number=1, network="storage", down=[("node1", "node2")])]
    return lab(two_links.model_copy(update={"links": links}), mounts=DISKS)


def with_markup(markup: str) -> live.LiveState:
    members = names(2)
    view = side(members, [resource(markup, "node1", agent=markup, group=markup)], tickets=[markup])
    return lab(cluster(markup, members, view), mounts={"sdb": {"node1": [markup]}})


def without_cluster() -> live.LiveState:
    return lab(cluster("ha_cluster_lab", names(4)), mounts={"sdb": {}}, health="nodes")


def absent(**changes: Any) -> live.LiveState:
    return lab(phase="absent", health="absent", networks=[], **changes)


def starting() -> live.LiveState:
    return absent(busy=live.LockHolder(command="labctl up", since=NOW))


def stopped() -> live.LiveState:
    return lab(cluster("ha_cluster_lab", names(4)), off=names(4), phase="stopped", health="stopped")
