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


def check_empty_files(
    facts: Facts, node: NodeSpec, peers: Sequence[NodeSpec], answer: NodeFacts, *, labs_own: bool
) -> CheckResult:
    """corosync.conf: report a node's empty corosync.conf or authkey. Call it only if there is such a file.

    peers: the nodes of its cluster, from which the files could be copied.
    answer: the facts of `node`.
    labs_own: labctl has set the cluster up, so `up` repairs the files.
    """
    problems = []
    for path in answer.empty_files:
        # corosync cannot start without its files, so this problem explains the later checks that need them.
        breaks = of_machine(node.name, "files") if path in COROSYNC_FILES else frozenset()
        problems.append(CheckProblem(empty_file(path), breaks))
    hint = "labctl up" if labs_own else _copy_from_peer(facts, node, peers, answer.empty_files)
    return judged("corosync.conf", node.name, problems, good="", hint=hint)


def _copy_from_peer(facts: Facts, node: NodeSpec, peers: Sequence[NodeSpec], paths: Sequence[str]) -> str:
    """Return a command that copies the files from an intact peer. Without such a peer, it only lists them."""
    for peer in peers:
        peer_facts = facts.get(peer.name)
        if isinstance(peer_facts, NodeFacts) and peer_facts.conf and not peer_facts.empty_files:
            commands = [f"labctl cp {peer.name}:{path} {node.name}:{path}" for path in paths]
            if PACEMAKER_KEY in paths:  # the copy belongs to root, but Pacemaker's daemons must read it
                commands.append(in_node(node.name, "chown", "hacluster:haclient", PACEMAKER_KEY))
            return " && ".join(commands)
    return in_node(node.name, "ls", "-l", *paths)


def corosync_conf(lab: LabSpec, facts: Facts, node: NodeSpec) -> CheckResult:
    """corosync.conf: the node's file matches that of most nodes; in a tie, that of the first ones.

    corosync reads the file at its next start, so a difference may cause trouble much later.
    """
    settings_by_node = {
        peer.name: _normalised_lines(peer_facts.conf)
        for peer in lab.nodes
        if isinstance(peer_facts := facts.get(peer.name), NodeFacts) and peer_facts.conf
    }
    node_settings = settings_by_node.get(node.name, ())
    problems = []
    sync_source = node.name
    if node_settings:
        majority_settings, _count = Counter(settings_by_node.values()).most_common(1)[0]
        if node_settings != majority_settings:
            majority = [name for name, settings in settings_by_node.items() if settings == majority_settings]
            sync_source = majority[0]
            here, there = Counter(node_settings), Counter(majority_settings)
            differing_lines = dict.fromkeys([*(here - there), *(there - here)]) or dict.fromkeys(
                line for line, other in zip(node_settings, majority_settings, strict=True) if line != other
            )  # the same lines in another order
            values = {"nodes": ", ".join(majority), "lines": ", ".join(differing_lines)}
            problems.append(
                Text("corosync.conf differs from the copy on {nodes} in these lines: {lines}", **values)
            )
    hint = in_node(sync_source, "pcs", "cluster", "sync", "corosync")
    good = Text("corosync.conf is the same on all nodes that have one.")
    return judged("corosync.conf", node.name, problems, good=good, hint=hint)


@lru_cache(maxsize=8)
def _normalised_lines(conf: str) -> tuple[str, ...]:
    """Return the lines of a corosync.conf without comments, and with white space normalised."""
    return tuple(" ".join(line.split()) for line in significant_lines(conf))


def check_properties(roster: Roster, facts: Facts) -> CheckResult:
    """cluster.properties: all names and values are valid, so Pacemaker does not fall back to a default.

    An unparsable value that comes from the lab file is not reported here, because `up` warns about it.
    """
    check = "cluster.properties"
    reference = roster.reference or ""  # the node whose view of the cluster is used
    reference_facts = facts.get(reference)
    if not isinstance(reference_facts, NodeFacts) or reference_facts.configuration is None:
        return skipped(check, None, NO_CLUSTER)
    in_cluster = reference_facts.configuration.properties
    in_lab_file = roster.lab.cluster.properties
    # Collect pairs of a name and its problem. wrong_properties() gives a key path, which ends with the name.
    wrong = [(str(path[-1]), problem) for path, _, problem in wrong_properties(in_cluster)]
    not_from_lab_file = {name: value for name, value in in_cluster.items() if in_lab_file.get(name) != value}
    wrong += unparsable_values(not_from_lab_file)
    problems = [Text("{name}: {problem}", name=name, problem=problem) for name, problem in wrong]
    hint = in_node(reference, "pcs", "property", "unset", *(name for name, _ in wrong))
    return judged(
        check, None, problems, good=Text("All cluster properties have valid names and values."), hint=hint
    )
