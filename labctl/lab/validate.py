"""`labctl validate`: every check of a running lab, including real logins."""

from __future__ import annotations

from contextlib import closing, suppress

from labctl.bubble.start import Bubble
from labctl.checks.result import CheckResult
from labctl.errors import LabError
from labctl.lab import pcsd, resolved, waits
from labctl.lab.engine import engine_of
from labctl.lab.examine import examine
from labctl.lab.logins import Logins
from labctl.lab.plan import Until
from labctl.paths import LabPaths


def validate_lab(paths: LabPaths, bubble: Bubble) -> list[CheckResult]:
    """The results of all checks. Waits for a pcsd that is still starting. Raises BadFile, ActionFailed."""
    known = resolved.known(paths)
    with closing(engine_of(paths, known)) as engine:
        if known.machines and known.until is not Until.NODES:
            pcsd.await_answers(engine, known.lab, waits.BOOT_SECONDS, known.pace)
        elif paths.pcsd_starts.exists():
            with suppress(LabError):  # the checks report what does not answer
                pcsd.settle(paths, known.lab, engine)
        seen = examine(engine, known, try_it=True)
        return [*seen.results, *Logins(known.lab, paths, bubble, engine, seen.facts).check()]
