"""The file in which a user accepts findings."""

from __future__ import annotations

from fnmatch import fnmatchcase
from pathlib import Path
from typing import Annotated, Literal

from pydantic import BaseModel, ConfigDict, StringConstraints

from labctl.base.errors import BadFile, did_you_mean
from labctl.base.text import Text
from labctl.base.yamlfile.validate import load
from labctl.diagnose.audit.weaknesses import BY_HARM, RULES, Weakness


class Waiver(BaseModel):
    """subject, failure: patterns as in a shell."""

    model_config = ConfigDict(frozen=True, extra="forbid")

    id: str
    reason: Annotated[str, StringConstraints(strip_whitespace=True, min_length=1)]
    subject: str = "*"
    failure: str = "*"

    def covers(self, weakness: Weakness) -> bool:
        """Tell whether a weakness has this waiver's id, and matches its patterns for subject and failure.

        A waiver for a failure also covers the same failure after a failover.
        """
        key_without_failover = weakness.scenario.key_without_failover if weakness.scenario else ""
        failure_keys = (weakness.failure, key_without_failover)
        return (
            self.id == weakness.id
            and fnmatchcase(weakness.subject, self.subject)
            and any(fnmatchcase(key, self.failure) for key in failure_keys)
        )


class WaiverFile(BaseModel):
    model_config = ConfigDict(frozen=True, extra="forbid")

    version: Literal[1] = 1
    waivers: tuple[Waiver, ...]


def read_waivers(path: Path) -> tuple[Waiver, ...]:
    """Read a file of waivers. Raises BadFile if it is invalid, or names a finding that does not exist."""
    waivers = load(path, WaiverFile).waivers
    known_ids = [*BY_HARM, *(rule.id for rule in RULES)]
    for waiver in waivers:
        if waiver.id not in known_ids:
            raise BadFile(
                Text(
                    "{path} waives the unknown finding {name!r}{nearest}.",
                    path=path,
                    name=waiver.id[:100],
                    nearest=did_you_mean(waiver.id, known_ids),
                ),
                details=Text("Available: {names}", names=", ".join(known_ids)),
                fix=Text("Correct the id."),
                code="audit.unknown_finding",
            )
    return waivers
