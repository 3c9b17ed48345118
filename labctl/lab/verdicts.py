"""The results of acceptance tests of node images: one JSON file for each tested combination."""

from __future__ import annotations

import hashlib
import platform
from pathlib import Path
from typing import Literal

from pydantic import Field

import labctl
from labctl.base import dependencies
from labctl.base.paths import state_root
from labctl.base.stored_file import StoredFile
from labctl.labfile.sections import Frozen

JUDGES = ("trials/acceptance", "diagnose/checks")  # the packages whose code decides a verdict


def directory() -> Path:
    return state_root() / "acceptance"


class Combination(Frozen):
    """Everything that a verdict depends on.

    image: id of the node image.  vm_image: id of the prepared cloud image, if any.
    """

    family: str
    image: str
    driver: str
    mode: str
    vm_image: str = ""
    libvirt_uri: str = ""
    kernel: str = Field(default_factory=platform.release)
    version: str = labctl.__version__
    libraries: tuple[str, ...] = Field(default_factory=dependencies.installed)

    @property
    def file(self) -> Path:
        return directory() / f"{hashlib.sha256(self.model_dump_json().encode()).hexdigest()[:16]}.json"

    @property
    def logs(self) -> Path:
        """The logs of the latest failure. They replace those of an older image or kernel."""
        return directory() / "logs" / f"{self.family}-{self.driver}-{self.mode}"


def judge_digest(package: Path = Path(labctl.__file__).parent) -> str:
    """A hash of the code that judges a lab in the acceptance test."""
    sources = sorted(path for name in JUDGES for path in (package / name).glob("*.py"))
    return hashlib.sha256(b"".join(path.read_bytes() for path in sources)).hexdigest()[:16]


class AcceptanceVerdict(Frozen):
    """check, reason: the id and the message of the first failed check.

    tolerated_units: systemd units that failed in a test that passed, because the lab does not need them.
    judge: see judge_digest().
    """

    format: Literal[1] = 1
    combination: Combination
    passed: bool
    check: str = ""
    reason: str = ""
    tolerated_units: tuple[str, ...] = ()
    judge: str = Field(default_factory=judge_digest)


FILE = StoredFile(AcceptanceVerdict.model_validate, is_cache=True)


def load(combination: Combination) -> AcceptanceVerdict | None:
    """Return the cached result of an image's acceptance test; None if it is missing, unreadable or expired.

    A pass is valid for all commits of a version. A failure expires when the code of the checks changes
    (`judge` is its hash): the change may have fixed it, and otherwise `auto` would never try the combination
    again.
    """
    verdict = FILE.read(combination.file)
    return verdict if verdict and (verdict.passed or verdict.judge == judge_digest()) else None


def load_all() -> list[AcceptanceVerdict]:
    return [verdict for path in sorted(directory().glob("*.json")) if (verdict := FILE.read(path))]


def latest_passed() -> list[AcceptanceVerdict]:
    """Return the newest passed acceptance test for each distribution family and mode (container or VM)."""
    try:
        oldest_first = sorted(directory().glob("*.json"), key=lambda path: path.stat().st_mtime_ns)
    except OSError:  # `doctor` also runs without root
        return []
    latest: dict[tuple[str, str], AcceptanceVerdict] = {}
    for path in oldest_first:
        verdict = FILE.read(path)
        if verdict and verdict.passed:
            latest[verdict.combination.family, verdict.combination.mode] = verdict
    return list(latest.values())


def tolerated_units(image: str) -> frozenset[str]:
    """Return the units that may fail in nodes of this image.

    All verdicts for the image count, because a lab outlives the kernel and the labctl that tested it.
    """
    tests = [verdict for verdict in load_all() if verdict.combination.image == image]
    return frozenset(unit for verdict in tests for unit in verdict.tolerated_units)


def save(verdict: AcceptanceVerdict) -> None:
    directory().mkdir(parents=True, exist_ok=True)
    FILE.write(verdict.combination.file, verdict.model_dump(mode="json"))
