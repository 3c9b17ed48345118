"""Grading: look, judge, wait while the lab is still busy, then the proofs."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Sequence
from dataclasses import replace

from labctl.checks.result import Status
from labctl.course.check_types import Check, ClusterCheck, Proof, QueryCheck
from labctl.course.environment import ExerciseEnv
from labctl.course.exercise import Exercise
from labctl.course.fact_checks import Observation, PointResult, judge, skipped
from labctl.course.observe import observe, pause
from labctl.course.proofs import prove
from labctl.course.query_checks import ask
from labctl.course.quiescence import recovered, too_slow, unsettled
from labctl.errors import TimedOut
from labctl.text import Joined, ProgressCallback, Text
from labctl.threads import ThreadPool
from labctl.wait import wait_until

SETTLE_SECONDS, SETTLE_AT_MOST = 150.0, 600.0

AT_ONCE = 6
# How often a node is asked again if its tools do not answer in time.
AGAIN = 3


def grade(
    env: ExerciseEnv,
    exercise: Exercise,
    *,
    proofs: bool = True,
    wait: bool = True,
    say: ProgressCallback = lambda _: None,
) -> list[PointResult]:
    """Every check's results, in the exercise's order.

    proofs: also do what changes the lab for a while (reboots); they are skipped while a check that
    they require fails.  wait: wait for a lab that is still busy before calling it wrong.
    """
    say(Text("looking at the lab"))
    plain = [check for check in exercise.checks if not isinstance(check, Proof)]
    observed, found = _settled(env, exercise, plain, say) if wait else _once(env, exercise, plain)
    results: list[PointResult] = []
    disturbed = False
    for check in exercise.checks:
        if not isinstance(check, Proof):
            results += [one for one in found if one.id == check.id]
        elif missing := _missing(results, (*check.requires, *check.checks)):
            results.append(_blocked(check, missing))
        elif not proofs:
            results.append(skipped(check, Text("Skipped in a quick check because it changes the lab.")))
        else:
            if disturbed:
                recovered(env, exercise, observed, check, say)
            disturbed = True
            results.append(
                prove(env, exercise, check, lambda wanted: _settled(env, exercise, wanted, say)[1], say)
            )
    return [_filled(env, one) for one in results]


def _blocked(check: Check, missing: list[str]) -> PointResult:
    return skipped(check, Text("Skipped until these checks pass: {names}.", names=", ".join(missing)))


def _filled(env: ExerciseEnv, one: PointResult) -> PointResult:
    """The result with its variables filled in, and its message prefixed with the number of its task."""
    message = env.fill_text(one.message)
    return replace(
        one,
        message=Joined("", [f"{one.task}. ", message]) if one.task else message,
        hint=env.fill(one.hint, shell=False),
        expected=env.fill_text(one.expected),
        found=tuple(map(env.fill_text, one.found)),
    )


def _missing(results: list[PointResult], names: Iterable[str]) -> list[str]:
    bad = {one.id for one in results if one.status is not Status.PASSED}
    return [name for name in dict.fromkeys(names) if name in bad]


def _once(
    env: ExerciseEnv, exercise: Exercise, checks: Sequence[Check]
) -> tuple[Observation, list[PointResult]]:
    """Look, and judge every check once: together all whose required ones are judged, then the next."""
    observed = observe(env, exercise)
    found: dict[str, list[PointResult]] = {}
    left = list(checks)
    with ThreadPool(AT_ONCE) as pool:
        while left:
            waited_for = {check.id for check in left}
            ready = [check for check in left if not waited_for.intersection(check.requires)]
            known = [one for results in found.values() for one in results]
            judged = pool.map(lambda check, known=known: _one(env, observed, check, known), ready)
            found |= dict(zip((check.id for check in ready), judged, strict=True))
            left = [check for check in left if check.id not in found]
    return observed, [one for check in checks for one in found[check.id]]


def _one(
    env: ExerciseEnv, observed: Observation, check: Check, known: list[PointResult]
) -> list[PointResult]:
    if missing := _missing(known, check.requires):
        return [_blocked(check, missing)]
    if isinstance(check, QueryCheck):
        return ask(env, observed, check)
    if isinstance(check, ClusterCheck) and check.name is not None:
        check = check.model_copy(update={"name": env.fill(check.name, shell=False)})
    return [] if isinstance(check, Proof) else judge(observed, check)


def _settled(
    env: ExerciseEnv, exercise: Exercise, checks: Sequence[Check], say: ProgressCallback
) -> tuple[Observation, list[PointResult]]:
    """Judge until all is right, or until nothing is changing any more."""
    observed = Observation(env.lab, exercise.nodes, {}, env.units)
    results: list[PointResult] = []
    said = ""
    asked_again = 0

    def at_rest() -> bool:
        nonlocal observed, results, said, asked_again
        observed, results = _once(env, exercise, checks)
        wrong = {one.id for one in results if one.failed}
        reason = ""
        failing = [check for check in checks if check.id in wrong]
        if failing and not any(check.final for check in failing):
            reason = unsettled(observed, failing)
            if not reason and asked_again < AGAIN and (slow := too_slow(observed)):
                asked_again += 1
                reason = Text("slow to answer: {node}", node=", ".join(slow))
        if reason and reason != said:
            say(Text("waiting: {reason}", reason=reason))
            said = reason
        return not reason

    with contextlib.suppress(TimedOut):  # then it is judged as it is
        wait_until(
            "the lab to come to rest",
            at_rest,
            timeout=min(SETTLE_SECONDS * env.engine.pace, SETTLE_AT_MOST),
            every=pause(env, 0.3),
        )
    return observed, results
