"""Checks of the cluster's settings: its properties, and the files that all nodes must share."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from functools import lru_cache

from labctl.base.text import Text
from labctl.diagnose.checks.causes import of_machine
from labctl.diagnose.checks.cluster import NO_CLUSTER
from labctl.diagnose.checks.result import CheckProblem, CheckResult, in_node, judged, skipped
from labctl.diagnose.checks.roster import Roster
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.labfile.parser.properties import unparsable_values, wrong_properties
from labctl.nodes.facts import Facts, NodeFacts
from labctl.pacemaker.corosync_conf import COROSYNC_CONF, significant_lines

COROSYNC_FILES = (COROSYNC_CONF, "/etc/corosync/authkey")  # corosync does not start if one is empty
PACEMAKER_KEY = "/etc/pacemaker/authkey"


def empty_file(path: str) -> str:
    return Text("{path} is empty, as a new file can be after a power loss", path=path)


def emptied(
    facts: Facts, node: NodeSpec, peers: Sequence[NodeSpec], answer: NodeFacts, *, labs_own: bool
) -> CheckResult:
    """corosync.conf, for a node on which that file or an authkey is empty.

    peers: the nodes of its cluster.  labs_own: labctl has set the cluster up, so `up` repairs it.
    """
    problems = []
    for path in answer.empty_files:
        breaks = of_machine(node.name, "files") if path in COROSYNC_FILES else frozenset()
        problems.append(CheckProblem(empty_file(path), breaks))
    hint = "labctl up" if labs_own else _copy_from_peer(facts, node, peers, answer.empty_files)
    return judged("corosync.conf", node.name, problems, good="", hint=hint)


def _copy_from_peer(facts: Facts, node: NodeSpec, peers: Sequence[NodeSpec], paths: Sequence[str]) -> str:
    """Return the command that copies the files from an intact peer, or else one that shows them."""
    for peer in peers:
        answer = facts.get(peer.name)
        if isinstance(answer, NodeFacts) and answer.conf and not answer.empty_files:
            commands = [f"labctl cp {peer.name}:{path} {node.name}:{path}" for path in paths]
            if PACEMAKER_KEY in paths:  # the copy belongs to root, but Pacemaker's daemons must read it
                commands.append(in_node(node.name, "chown", "hacluster:haclient", PACEMAKER_KEY))
            return " && ".join(commands)
    return in_node(node.name, "ls", "-l", *paths)


def corosync_conf(lab: LabSpec, facts: Facts, node: NodeSpec) -> CheckResult:
    """corosync.conf: the node's file matches that of most nodes; in a tie, that of the first ones.

    corosync reads the file at its next start, so a difference may cause trouble much later.
    """
    known = {spec.name: _settings(fact.conf) for spec in lab.nodes
             if isinstance(fact := facts.get(spec.name), NodeFacts) and fact.conf}  # fmt: skip
    mine, problems, like = known.get(node.name, ()), [], [node.name]
    if mine and mine != (usual := Counter(known.values()).most_common(1)[0][0]):
        like = [name for name, settings in known.items() if settings == usual]
        lines = [line for line in (*mine, *usual) if (line in mine) != (line in usual)]
        values = {"nodes": ", ".join(like), "lines": ", ".join(dict.fromkeys(lines))}
        problems.append(
            Text("corosync.conf differs from the copy on {nodes} in these lines: {lines}", **values)
        )
    hint = in_node(like[0], "pcs", "cluster", "sync", "corosync")
    good = Text("corosync.conf is the same on all nodes that have one.")
    return judged("corosync.conf", node.name, problems, good=good, hint=hint)


@lru_cache(maxsize=8)
def _settings(conf: str) -> tuple[str, ...]:
    """Its lines without comments and white space."""
    return tuple(" ".join(line.split()) for line in significant_lines(conf))


def properties(roster: Roster, facts: Facts) -> CheckResult:
    """cluster.properties: all names and values are valid, so Pacemaker does not fall back to a default.

    An unreadable value of the lab file is named by `up`, and is no fault of the cluster.
    """
    check, asked = "cluster.properties", roster.reference or ""
    if not isinstance(answer := facts.get(asked), NodeFacts) or answer.configuration is None:
        return skipped(check, None, NO_CLUSTER)
    have, file = answer.configuration.properties, roster.lab.cluster.properties
    wrong = [(str(path[-1]), problem) for path, _, problem in wrong_properties(have)]
    wrong += unparsable_values({name: value for name, value in have.items() if file.get(name) != value})
    problems = [Text("{name}: {problem}", name=name, problem=problem) for name, problem in wrong]
    hint = in_node(asked, "pcs", "property", "unset", *(name for name, _ in wrong))
    return judged(
        check, None, problems, good=Text("All cluster properties have valid names and values."), hint=hint
    )
