"""`labctl validate`: every check of a running lab, including real logins."""

from __future__ import annotations

from contextlib import closing
from dataclasses import replace

from labctl.base import internal_failures
from labctl.base.errors import LabError
from labctl.base.paths import LabPaths
from labctl.bubble.start import Bubble
from labctl.diagnose.checks.causes import with_root_causes
from labctl.diagnose.checks.result import CheckResult, after_internal_failure
from labctl.lab import resolved
from labctl.lab.engine import engine_of
from labctl.lab.examine import Examined, examine, warn_of_restart
from labctl.lab.logins import Logins
from labctl.nodes.cluster.pcs import await_pcsd
from labctl.nodes.engine.base import Engine
from labctl.nodes.facts import Facts, NodeFacts, StorageFacts
from labctl.nodes.storage.base import NONE


def validate_lab(paths: LabPaths, bubble: Bubble) -> Examined:
    """Run all checks of a running lab, including real logins, and return their results with the facts.

    If pcsd is still starting, this waits for it and checks again. A failure of labctl itself is among the
    results. bubble: the lab's running namespaces. Raises BadFile, ActionFailed.
    """
    known = resolved.known(paths)
    examined = Examined({}, {}, StorageFacts(NONE), results=())
    results: list[CheckResult] = []
    warn_of_restart(paths)
    with internal_failures.watching(paths) as watch, closing(engine_of(paths, known)) as engine:
        examined = examine(engine, known, active_tests=True)
        if known.lab.cluster.enabled and _wait_for_starting_pcsd(engine, examined.facts):
            examined = examine(engine, known, active_tests=True)
        login_results = Logins(known.lab, paths, bubble, engine, examined.facts).check()
        # Give each failure that merely follows from another one a link to its root cause.
        results = with_root_causes([*examined.results, *login_results])
    return replace(examined, results=tuple(after_internal_failure(results, watch.failure())))


def _wait_for_starting_pcsd(engine: Engine, facts: Facts) -> bool:
    """Wait for pcsd on nodes that have just booted. Returns whether the facts are out of date."""
    waited = False
    for name, answer in facts.items():
        # `silent` lists the queries that failed; without "units", the state of pcsd is unknown.
        if isinstance(answer, NodeFacts) and "units" not in answer.tool_errors and not answer.runs("pcsd"):
            try:
                waited |= await_pcsd(engine.node(name))
            except LabError:  # the checks report it
                waited = True
    return waited
