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
from labctl.places import LabPlaces


def validate_lab(places: LabPlaces, bubble: Bubble) -> list[CheckResult]:
    """The results of all checks. Waits for a pcsd that is still starting. Raises BadFile, ActionFailed."""
    known = resolved.known(places)
    with closing(engine_of(places, known)) as engine:
        if known.machines and known.until is not Until.NODES:
            pcsd.await_answers(engine, known.lab, waits.BOOT_SECONDS, known.pace)
        elif places.pcsd_starts.exists():
            with suppress(LabError):  # the checks report what does not answer
                pcsd.settle(places, known.lab, engine)
        seen = examine(engine, known, try_it=True)
        return [*seen.results, *Logins(known.lab, places, bubble, engine, seen.facts).check()]
