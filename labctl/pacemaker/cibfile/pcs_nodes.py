"""Finds the cluster's nodes for a script of pcs commands. Each function gives their ids by name."""

from __future__ import annotations

import itertools
import re
from collections.abc import Iterable, Sequence
from dataclasses import replace

from labctl.pacemaker.cibfile.pcs_syntax import PcsCall
from labctl.pacemaker.corosync_conf import parse_corosync_conf

SETUP_KEYWORDS = ("transport", "totem", "quorum")


def of_setup(setup: PcsCall) -> dict[str, str]:
    """The nodes that `pcs cluster setup` names."""
    return _numbered(word for word in _node_arguments(setup) if "=" not in word)


def of_corosync_conf(text: str) -> dict[str, str]:
    """The nodes of a corosync.conf. One without a name is called by its first address."""
    nodes = {}
    for number, entry in enumerate(parse_corosync_conf(text).nodelist, 1):
        first_address = entry.addresses[0] if entry.addresses else ""
        nodes[entry.name or first_address] = str(entry.id or number)
    return nodes


def mentioned(calls: Sequence[PcsCall]) -> dict[str, str]:
    """The nodes that constraints, fence devices and the like refer to, except remote nodes."""
    names = set()
    resources = set()
    for call in calls:
        names.update(_nodes_in_arguments(call), _nodes_in_parameters(call))
        match call.words:
            case [_, "create", resource, *_]:
                resources.add(resource)
    return _numbered(sorted(names - resources - {""}))


def with_node(setup: PcsCall, node_arguments: Sequence[str]) -> PcsCall:
    """Extend `pcs cluster setup` with the node of a later `pcs cluster node add`."""
    end = len(["cluster", "setup", "NAME"]) + len(_node_arguments(setup))
    return replace(setup, words=(*setup.words[:end], *node_arguments, *setup.words[end:]))


def _node_arguments(setup: PcsCall) -> list[str]:
    """The names and addresses that follow `cluster setup NAME`."""
    return list(itertools.takewhile(lambda word: word not in SETUP_KEYWORDS, setup.words[3:]))


def _nodes_in_arguments(call: PcsCall) -> list[str]:
    """The nodes that a location constraint, a node command or a fencing level names."""
    match call.words:
        case ["constraint", "location", _, "prefers" | "avoids", *nodes]:
            return [node.partition("=")[0] for node in nodes]
        case ["constraint", "location", "add", _, _, node, *_] | ["node", _, node, *_]:
            return [node]
        case ["stonith", "level", "add", _, node, *_] if not node.startswith(("regexp%", "attrib%")):
            return [node.removeprefix("node%")]
    return []


def _nodes_in_parameters(call: PcsCall) -> list[str]:
    """The nodes in the host lists of a fence device or a resource."""
    nodes = []
    for word in call.words:
        name, _, value = word.partition("=")
        if name in ("pcmk_host_list", "node_list"):
            nodes += re.split(r"[\s,;]+", value)
        elif name == "pcmk_host_map":
            nodes += re.findall(r"(?:^|[\s;])([^\s;:=]+)[:=]", value)
    return nodes


def _numbered(names: Iterable[str]) -> dict[str, str]:
    return {name: str(number) for number, name in enumerate(names, 1)}
