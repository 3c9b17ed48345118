"""Checks of the cluster's settings: its properties, and one corosync.conf for all nodes."""

from __future__ import annotations

from collections import Counter
from functools import lru_cache

from labctl.base.text import Text
from labctl.diagnose.checks.cluster import NO_CLUSTER
from labctl.diagnose.checks.result import CheckResult, in_node, judged, skipped
from labctl.diagnose.checks.roster import Roster
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.labfile.parser.properties import unparsable_values, wrong_properties
from labctl.nodes.facts import Facts, NodeFacts
from labctl.pacemaker.corosync_conf import significant_lines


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
