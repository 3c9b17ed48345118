"""The differences between a cluster and its twin."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Literal

from labctl.text import printable

Kind = Literal[
    "schema", "node", "node-id", "corosync", "property", "agent", "fence-device", "parameter", "password",
    "alert", "recipient", "rule", "attribute", "status",
]  # fmt: skip


@dataclass(frozen=True)
class Substitution:
    """before: empty for something that was added, and for a secret.  after: empty for what was dropped."""

    kind: Kind
    subject: str
    before: str
    after: str


@dataclass
class Report:
    """warnings: (code, message) for the things that may keep the twin from working."""

    substitutions: list[Substitution] = field(default_factory=list)
    warnings: list[tuple[str, str]] = field(default_factory=list)

    def add(self, kind: Kind, subject: str, before: str = "", after: str = "") -> None:
        self.substitutions.append(Substitution(kind, printable(subject), printable(before), printable(after)))

    def warn(self, code: str, message: str) -> None:
        self.warnings.append((code, message))
