"""The nodes that the commands of a pcs script name."""

from __future__ import annotations

import itertools
from collections.abc import Sequence
from dataclasses import replace

from labctl.pacemaker.cibfile.pcs_syntax import PcsCall

SETUP_KEYWORDS = ("transport", "totem", "quorum")


def of_setup(setup: PcsCall) -> list[str]:
    """The nodes that `pcs cluster setup` names."""
    return [word for word in _node_arguments(setup) if "=" not in word]


def required_by(calls: Sequence[PcsCall]) -> list[str]:
    """The nodes that must be in the CIB for pcs to apply these calls, sorted."""
    names = set()
    for call in calls:
        match call.words:
            case ["node", "attribute" | "utilization", node, *_]:
                names.add(node)
            case ["node", _, *nodes]:
                names.update(nodes)
            case ["resource", "ban" | "move-with-constraint", _, node, *_] if "=" not in node:
                names.add(node)
    return sorted(names)


def with_node(setup: PcsCall, node_arguments: Sequence[str]) -> PcsCall:
    """Extend `pcs cluster setup` with the node of a later `pcs cluster node add`."""
    end = len(["cluster", "setup", "NAME"]) + len(_node_arguments(setup))
    return replace(setup, words=(*setup.words[:end], *node_arguments, *setup.words[end:]))


def _node_arguments(setup: PcsCall) -> list[str]:
    """The names and addresses that follow `cluster setup NAME`."""
    return list(itertools.takewhile(lambda word: word not in SETUP_KEYWORDS, setup.words[3:]))
