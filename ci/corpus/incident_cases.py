"""The kinds of generated incident, and the scores of the answers about one. No I/O."""

from __future__ import annotations

import random
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Literal, NamedTuple

from ci.corpus.random_clusters import RandomCluster, random_cluster
from labctl.base.host_names import short
from labctl.base.times import epoch

Score = Literal["right", "unknown", "wrong"]
Document = Mapping[str, Any]
FORMAT = 1  # of case.json


class IncidentKind(NamedTuple):
    """code: of the right cause.  subject: what that must name: the resource, the node, both or neither.

    trace: what `status` must name afterwards; empty if the cluster is healthy again.
    obstacle: the cause that `why RESOURCE` must give, if the resource stays down.
    vaguer: codes that are true of the incident, but say less.  nodes: the size of the lab.
    """

    code: str
    subject: str
    trace: str = ""
    obstacle: str = ""
    vaguer: tuple[str, ...] = ()
    nodes: int = 3


KINDS = {
    "monitor-failure": IncidentKind("operation-failed", "resource node", "resource"),
    "power-off": IncidentKind("node-lost", "node", "node", vaguer=("node-left",)),
    "standby": IncidentKind("standby", "node", "node"),
    "stop-failure": IncidentKind("operation-failed", "resource node", "resource"),  # the ban remains
    "cut": IncidentKind("split", "node", "node", vaguer=("node-lost", "node-left")),
    "controller-crash": IncidentKind("daemon-crashed", "node"),
    "start-failure": IncidentKind("operation-failed", "resource", "resource", "failed"),
    "failed-fencing": IncidentKind("node-lost", "node", "node", "unfenced", ("node-left",)),
    "ban": IncidentKind("ban", "node", "resource"),
    "corosync-crash": IncidentKind("daemon-crashed", "node", vaguer=("node-lost", "node-left")),
    "monitor-timeout": IncidentKind("operation-timeout", "resource node", "resource"),
    "fence-request": IncidentKind("fence-requested", "node"),
    "disable": IncidentKind("disabled", "resource", obstacle="disabled"),
    "shutdown": IncidentKind("shutdown", "node", "node", vaguer=("node-left",)),
    "stop-timeout": IncidentKind("operation-timeout", "resource node", "resource"),
    "reconfigure": IncidentKind("reconfigured", "resource"),
    "quorum-loss": IncidentKind("node-lost", "", "node", "quorum", ("isolated",)),
    "crash": IncidentKind("node-lost", "node", vaguer=("node-left", "node-restarted")),
    "fence-race": IncidentKind("split", "", vaguer=("node-lost",), nodes=2),
    "failed-unfencing": IncidentKind("unfencing-failed", "", "node"),
    "fence-loop": IncidentKind("split", "", vaguer=("node-lost",), nodes=2),
}


@dataclass(frozen=True)
class IncidentCase:
    """resource: a primitive outside the clones; the incident hits it, or the node that runs it.

    has_log_files: the report has pacemaker.log and corosync.log besides the journal.
    """

    kind: str
    resource: str
    cluster: RandomCluster
    has_log_files: bool


def kind_of(seed: int, number: int) -> str:
    """The kinds take turns."""
    return list(KINDS)[(seed - 1 + number) % len(KINDS)]


def make_case(seed: int, number: int, nodes: Sequence[str]) -> IncidentCase:
    """Each case depends only on the seed and its number."""
    chance = random.Random(f"{seed}/{number}")  # noqa: S311
    cluster, kind = random_cluster(chance, nodes), kind_of(seed, number)
    resource = chance.choice(cluster.plain)
    # Only the operation that is to fail has short timers, so a busy host causes no other failure.
    if kind.startswith("monitor-"):
        cluster.operation(resource, "monitor").set("interval", "2s")
    if kind.endswith("-timeout"):
        cluster.operation(resource, kind.removesuffix("-timeout")).set("timeout", "4s")
    return IncidentCase(kind, resource, cluster, has_log_files=chance.random() < 0.5)


def score_incidents(case: Document, overview: Document) -> Score:
    """case: the content of case.json.  overview: the document of `why` without a name.

    The right answer has exactly one incident in the case's time.
    """
    kind = KINDS[case["kind"]]
    incidents = overview.get("incidents", ())
    causes = [own["cause"] for own in incidents if case["began"] <= epoch(own["time"]) <= case["asked"]]
    if case["kind"] == "failed-fencing":  # the monitor of the unreachable BMC may fail, too
        causes = [cause for cause in causes if cause["resource"] != f"fence-{short(case['node'])}"]

    def score(cause: Document) -> Score:
        if cause["code"] == "unknown":
            return "unknown"
        if any(cause[key] != case[key] for key in kind.subject.split()):
            return "wrong"
        return (
            "right" if cause["code"] == kind.code else "unknown" if cause["code"] in kind.vaguer else "wrong"
        )

    scores = list(map(score, causes))
    return "wrong" if "wrong" in scores else "right" if scores == ["right"] else "unknown"


def score_resource(case: Document, explanation: Document) -> Score | None:
    """Of `why RESOURCE`; None unless the resource stays down."""
    obstacle = KINDS[case["kind"]].obstacle
    codes = {cause["code"] for cause in explanation.get("causes", ())} - {"unknown", "not-examined"}
    if not obstacle:
        return None
    return "right" if obstacle in codes else "wrong" if codes else "unknown"


def score_status(case: Document, status: Document) -> Score:
    """A problem that follows from no other must name the trace."""
    trace = KINDS[case["kind"]].trace
    if "problems" not in status:
        return "unknown"
    roots = [f"{own['node']} {own['message']}" for own in status["problems"] if not own.get("caused_by")]
    if case["kind"] == "disable" and roots:  # its dependents have stopped, too
        trace = "resource"
    if not trace:
        return "wrong" if roots else "right"
    name = case["resource"] if trace == "resource" else short(case["node"])
    return "right" if re.search(rf"\b{name}\b", " ".join(roots)) else "wrong" if roots else "unknown"
