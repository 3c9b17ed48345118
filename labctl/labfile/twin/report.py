"""The differences between a cluster and its twin."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Literal

from pydantic import Field

from labctl.base.result_model import Message, Result
from labctl.base.text import printable

Kind = Literal[
    "schema", "node", "node-id", "corosync", "property", "agent", "fence-device", "parameter", "password",
    "alert", "recipient", "rule", "attribute", "status", "bundle",
]  # fmt: skip
DrillFigure = Literal["noticed", "fencing", "promoted", "gap", "whole"]


class Substitution(Result):
    """One difference between the cluster and its twin."""

    kind: Kind
    subject: str
    before: str = Field(description="Empty if there was nothing, or if the value may be secret.")
    after: str = Field(description="Empty if it was dropped.")

    @property
    def line(self) -> str:
        change = " → ".join(filter(None, (self.before, self.after or "dropped")))
        return f"{self.kind:<12}  {self.subject}: {change}"


class TwinWarning(Result):
    code: str
    message: Message
    affects: list[DrillFigure] = Field(
        default_factory=list, description="The figures of a drill that can differ from production's."
    )


@dataclass
class TwinReport:
    """Collects the changes that the conversion makes.

    warnings: the things that the twin cannot reproduce, or that may keep it from working.
    """

    substitutions: list[Substitution] = field(default_factory=list)
    warnings: list[TwinWarning] = field(default_factory=list)

    def add(self, kind: Kind, subject: str, before: str = "", after: str = "") -> None:
        subject, before, after = map(printable, (subject, before, after))
        self.substitutions.append(Substitution(kind=kind, subject=subject, before=before, after=after))

    def warn(self, code: str, message: str) -> None:
        self.warnings.append(TwinWarning(code=code, message=message))
