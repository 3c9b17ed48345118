"""The ranked list of problems, from which `status`, `validate`, `why` and the page take their first line."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Literal, get_args

from pydantic import Field

from labctl.base.result_model import Message, Result, optional
from labctl.base.text import Text

# The worst first. A weakness does no harm yet; the cluster has recovered from what is past.
Urgency = Literal["data-at-risk", "recovery-blocked", "service-down", "degraded", "weakness", "past"]
URGENCIES: tuple[Urgency, ...] = get_args(Urgency)


class RankedProblem(Result):
    """Something that is wrong now, or the trace of an earlier failure."""

    urgency: Urgency
    code: str
    message: Message = Field(description="The state, in one sentence.")
    cluster: str | None = optional(description="Only in a lab with several clusters.")
    nodes: list[str] = Field(default=[])
    resources: list[str] = Field(default=[])
    cause: Message = Field(default="", description="Empty if it is unknown, or was not examined.")
    hint: Message = Field(default="", description="The next step, usually a command; may be empty.")

    def lines(self) -> Iterator[str]:
        """The state, and below it the cause and the next step."""
        yield self.message
        if self.cause:
            yield Text("  Cause: {cause}", cause=self.cause)
        if self.hint:
            yield Text("  → {advice}", advice=self.hint)


def ranked(problems: Iterable[RankedProblem]) -> list[RankedProblem]:
    """Sort problems by urgency, and drop repetitions. Those of equal urgency keep their order."""
    by_message: dict[str, RankedProblem] = {}
    for problem in sorted(problems, key=lambda problem: URGENCIES.index(problem.urgency)):
        by_message.setdefault(problem.message, problem)
    return list(by_message.values())


def present(problems: Iterable[RankedProblem]) -> list[RankedProblem]:
    """Select the problems that are not over."""
    return [problem for problem in problems if problem.urgency != "past"]
