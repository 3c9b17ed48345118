"""Judges the answers of the service that x-lab.workload describes. Pure: no I/O."""

from __future__ import annotations

import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from labctl.base.password_mask import PasswordMask
from labctl.base.paths import for_lab
from labctl.base.run import RunResult
from labctl.base.text import Joined, Text
from labctl.base.workload_options import OptionKind
from labctl.client.command_output import describe_output
from labctl.client.printed import first_non_number, printed_leaders
from labctl.diagnose.checks.result import CheckResult, failed, passed, skipped
from labctl.diagnose.ranking import RankedProblem, Urgency
from labctl.labfile.model import LabSpec

ANSWERS, LEADER, HEALTHY = "workload.answers", "workload.leader", "workload.healthy"
URGENCIES: Final[Mapping[str, Urgency]] = {
    ANSWERS: "service-down",
    LEADER: "service-down",
    HEALTHY: "degraded",
}
QUOTED_CHARACTERS = 240  # a headline has room for this much
MAX_HINT_CHARACTERS = 300


class WorkloadRequest(NamedTuple):
    """One key of the workload, run in one node. node: "" for labctl's own request to a URL."""

    key: str
    node: str


@dataclass(frozen=True)
class WorkloadAnswers:
    """results: None for a request that was still running after `seconds`.

    off: the nodes that were not asked, because they are off or frozen.
    """

    results: Mapping[WorkloadRequest, RunResult | None] = field(default_factory=dict)
    off: frozenset[str] = frozenset()
    seconds: float = 0.0


def workload_requests(lab: LabSpec) -> list[WorkloadRequest]:
    """Return the requests that show whether the service works. None of them writes."""
    values = lab.workload.values()
    of_client = [WorkloadRequest(key, values.get("client", "")) for key in ("probe", "read", "leader")]
    servers = [node.name for node in lab.servers(values.get("client", ""))]
    of_servers = [WorkloadRequest(key, node) for key in ("is_leader", "healthy") for node in servers]
    return [request for request in (*of_client, *of_servers) if request.key in values]


def workload_mask(lab: LabSpec) -> PasswordMask:
    """Return a mask that knows the passwords in the commands, because their output may repeat one."""
    return PasswordMask(lab.workload.passwords(), [node.name for node in lab.nodes])


def check_workload(lab: LabSpec, answers: WorkloadAnswers, *, has_faults: bool) -> list[CheckResult]:
    """has_faults: an injected fault is active, which is then the first thing to undo."""
    judge, requests = _Judge(lab, answers, has_faults=has_faults), workload_requests(lab)
    of_leader = [request for request in requests if request.key in ("leader", "is_leader")]
    return [
        *(judge.answers(request) for request in requests if request.key in ("probe", "read")),
        *([judge.leader(of_leader)] if of_leader else []),
        *(judge.healthy(request) for request in requests if request.key == "healthy"),
    ]


def workload_problem(result: CheckResult) -> RankedProblem:
    """Return a failed check of this module as an entry of the diagnosis."""
    nodes = [result.node] if result.node else []
    return RankedProblem(
        urgency=URGENCIES[result.id], code=result.id, message=result.message, nodes=nodes, hint=result.hint
    )


class _Judge:
    def __init__(self, lab: LabSpec, answers: WorkloadAnswers, *, has_faults: bool) -> None:
        self._lab, self._answers, self._has_faults = lab, answers, has_faults
        self._values, self._mask = lab.workload.values(), workload_mask(lab)

    def answers(self, request: WorkloadRequest) -> CheckResult:
        if request.node in self._answers.off:
            return self._without_client(ANSWERS, request)
        result = self._answers.results[request]
        if result is None or not result.ok:
            message = Text("The service does not answer: {answer}", answer=self._quoted(request))
        elif request.key == "read" and first_non_number(result.stdout):
            # Some clients exit with 0 after an error.
            message = Text(
                "The service answers with more than numbers: {answer}", answer=self._quoted(request)
            )
        else:
            return passed(ANSWERS, None, Text("The service answers."))
        return failed(ANSWERS, None, message, self._hint(request))

    def leader(self, requests: Sequence[WorkloadRequest]) -> CheckResult:
        asked = [request for request in requests if request.node not in self._answers.off]
        if not asked and requests[0].key == "leader":
            return self._without_client(LEADER, requests[0])
        leaders = [name for request in asked for name in self._leaders(request)]
        if len(leaders) == 1:
            return passed(LEADER, None, Text("{node} leads the service.", node=leaders[0]))
        if leaders:
            message = Text("Several nodes lead the service: {nodes}.", nodes=", ".join(leaders))
        else:
            message = Text(
                "The service has no leader, according to {key}: {answer}",
                key=f"x-lab.workload.{requests[0].key}",
                answer=self._quoted_all(asked),
            )
        return failed(LEADER, None, message, self._hint(asked[0] if asked else requests[0]))

    def healthy(self, request: WorkloadRequest) -> CheckResult:
        node = request.node
        if node in self._answers.off:
            return skipped(HEALTHY, node, Text("{node} is not running.", node=node))
        if (result := self._answers.results[request]) and result.ok:
            return passed(HEALTHY, node, Text("The server is healthy."))
        message = Text("{node} is not healthy: {answer}", node=node, answer=self._quoted(request))
        return failed(HEALTHY, node, message, self._hint(request))

    def _leaders(self, request: WorkloadRequest) -> tuple[str, ...]:
        result = self._answers.results[request]
        if result is None:
            return ()
        if request.key == "leader":
            return printed_leaders(result, self._lab.servers(request.node))
        return (request.node,) if result.ok else ()

    def _without_client(self, check: str, request: WorkloadRequest) -> CheckResult:
        reason = Text(
            "The service was not asked, because its client {node} is not running.", node=request.node
        )
        return skipped(check, None, reason)

    def _quoted(self, request: WorkloadRequest) -> str:
        result = self._answers.results[request]
        if result is None:
            return Text("no reply within {seconds:.0f} s", seconds=self._answers.seconds)
        return describe_output(result, self._mask, QUOTED_CHARACTERS)

    def _quoted_all(self, requests: Sequence[WorkloadRequest]) -> str:
        """Quote each different answer once, with the nodes that gave it."""
        nodes_by_answer: dict[str, list[str]] = {}
        for request in requests:
            nodes_by_answer.setdefault(self._quoted(request), []).append(request.node)
        quotes = [Joined(": ", [", ".join(nodes), answer]) for answer, nodes in nodes_by_answer.items()]
        return Joined("; ", quotes) or Text("no server is running")

    def _is_url(self, request: WorkloadRequest) -> bool:
        return request.key == "probe" and "probe" not in self._lab.workload.commands(
            OptionKind.CLIENT_COMMAND
        )

    def _hint(self, request: WorkloadRequest) -> str:
        """Return the command that repeats the request, if that is one short line. A password is masked."""
        text = self._mask(self._values[request.key].strip())
        is_printable = text.isprintable() and len(text) <= MAX_HINT_CHARACTERS
        if self._has_faults:
            return for_lab(self._lab.name, "labctl fault heal")
        if self._is_url(request) or not is_printable or request.node in self._answers.off:
            return for_lab(self._lab.name, "labctl logs")
        return f"{for_lab(self._lab.name, f'labctl exec {request.node}')} -- sh -c {shlex.quote(text)}"
