"""The results that several commands share."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any, Literal, Self

from labctl.base.not_judged import NotJudged
from labctl.base.result_model import Message, Result, internal, optional

if TYPE_CHECKING:
    from labctl.diagnose.checks.result import CheckResult

__all__ = [
    "Check",
    "CheckCause",
    "CheckReport",
    "ForwardedPort",
    "Message",
    "Result",
    "Stage",
    "internal",
    "optional",
    "stages",
]


class CheckCause(Result):
    """Names another check of the same document."""

    id: str
    node: str | None
    cluster: str | None = optional()


class Check(Result):
    """One check of one node, or of the whole lab if `node` is null."""

    id: str
    node: str | None
    status: Literal["passed", "failed", "skipped"]
    message: Message
    hint: Message
    cluster: str | None = optional(description="Only in a lab with several clusters.")
    caused_by: CheckCause | None = optional(
        description="Only if this failure follows from another: the root cause."
    )
    expected: Message | None = optional(
        description="Only if a check of an exercise failed: the required state."
    )
    found: list[Message] | None = optional(description="With `expected`: the differences from it.")
    lead: Message | None = optional(
        description="With `found`: a possible cause, if there is evidence of one."
    )
    not_judged: NotJudged | None = optional(description="Only if labctl could not evaluate the check.")

    @classmethod
    def of(cls, result: CheckResult) -> Self:
        """Convert a check's internal result to its public form, in which an empty optional field is None."""
        root = result.cause
        return cls(
            caused_by=CheckCause(id=root.id, node=root.node, cluster=root.cluster or None) if root else None,
            id=result.id,
            node=result.node,
            status=result.status.value,
            message=result.message,
            hint=result.hint,
            cluster=result.cluster or None,
            expected=result.expected if result.found else None,
            found=list(result.found) or None,
            lead=result.lead or None,
            not_judged=result.not_judged,
        )

    def explains(self, other: Check) -> bool:
        """Whether this failed check is the root cause of the other."""
        return other.caused_by == CheckCause(id=self.id, node=self.node, cluster=self.cluster)


class CheckReport(Result):
    """Checks, and their number by status."""

    passed: int
    failed: int
    skipped: int
    checks: list[Check]
    not_judged: NotJudged | None = optional(
        description="Only if there is no verdict. The checks that were not judged count as `failed`."
    )

    @property
    def ok(self) -> bool:
        """Whether no check failed."""
        return not self.failed

    @classmethod
    def of(cls, results: Iterable[CheckResult], **fields: Any) -> Self:
        """Count the results. fields: those that a subclass adds."""
        checks = [Check.of(result) for result in results]
        counts = Counter(check.status for check in checks)
        return cls(
            passed=counts["passed"],
            failed=counts["failed"],
            skipped=counts["skipped"],
            checks=checks,
            not_judged=next((check.not_judged for check in checks if check.not_judged), None),
            **fields,
        )


class Stage(Result):
    """The duration of one stage of `up` or of a restore."""

    name: Message
    seconds: float


def stages(times: Mapping[str, float]) -> list[Stage]:
    return [Stage(name=name, seconds=round(seconds, 3)) for name, seconds in times.items()]


class ForwardedPort(Result):
    """A port of 127.0.0.1 that leads into the lab. `requested` is None if any free port was acceptable."""

    host_port: int
    requested: int | None
    address: str
    port: int

    @classmethod
    def of(cls, host_port: int, requested: int, address: str, port: int) -> Self:
        from labctl.labfile.values import ANY_PORTS

        # A request for any free port is recorded as the first port of the range ANY_PORTS.
        is_any_port = requested == ANY_PORTS[0]
        return cls(
            host_port=host_port, requested=None if is_any_port else requested, address=address, port=port
        )

    @property
    def is_pcsd(self) -> bool:
        from labctl.nodes.cluster.pcs import PCSD_PORT

        return self.port == PCSD_PORT
