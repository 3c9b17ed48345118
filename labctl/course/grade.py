"""Grading: look, judge, wait while the lab is still busy, then the proofs."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

from labctl.checks.result import CheckResult, Status, skipped
from labctl.course.ask import ask
from labctl.course.exercise import Exercise
from labctl.course.judge import Scene, judge, with_lab
from labctl.course.kinds import Asked, Check, ClusterCheck, Proof
from labctl.course.look import observe, pause
from labctl.course.place import Place
from labctl.course.prove import prove
from labctl.course.rest import recovered, too_slow, unsettled
from labctl.errors import TimedOut
from labctl.text import Joined, MappedText, ProgressCallback, Text
from labctl.wait import wait_until

SETTLE_SECONDS, SETTLE_AT_MOST = 150.0, 600.0

AT_ONCE = 6
# How often a node is asked again if its tools do not answer in time.
AGAIN = 3


def grade(
    place: Place,
    exercise: Exercise,
    *,
    proofs: bool = True,
    patient: bool = True,
    say: ProgressCallback = lambda _: None,
) -> list[CheckResult]:
    """Every check's results, in the exercise's order.

    proofs: also do what changes the lab for a while (reboots); they are skipped while a check that
    they require fails.  patient: wait for a lab that is still busy before calling it wrong.
    """
    say(Text("looking at the lab"))
    plain = [check for check in exercise.checks if not isinstance(check, Proof)]
    scene, found = _settled(place, exercise, plain, say) if patient else _once(place, exercise, plain)
    results: list[CheckResult] = []
    disturbed = False
    for check in exercise.checks:
        if not isinstance(check, Proof):
            results += [one for one in found if one.id == check.id]
        elif missing := _missing(results, (*check.requires, *check.checks)):
            results.append(
                skipped(
                    check.id, None, Text("Not tried yet; it requires: {names}.", names=", ".join(missing))
                )
            )
        elif not proofs:
            results.append(skipped(check.id, None, Text("Left out for now: it would change the lab.")))
        else:
            if disturbed:
                recovered(place, exercise, scene, check, say)
            disturbed = True
            results.append(
                prove(place, exercise, check, lambda wanted: _settled(place, exercise, wanted, say)[1], say)
            )
    tasks = {check.id: check.task for check in exercise.checks}
    return [_told(place, one, tasks[one.id]) for one in results]


def _told(place: Place, one: CheckResult, task: int | None) -> CheckResult:
    """The result with the number of its task. Point, `found` and `look` may name variables."""
    message = MappedText(one.message, lambda words: with_lab(place.fill(words, shell=False), place.lab.name))
    numbered = Joined("", [f"{task}. ", message]) if task else message
    return replace(one, message=numbered, hint=place.fill(one.hint, shell=False))


def all_passed(results: Iterable[CheckResult]) -> bool:
    """Whether the exercise is done: nothing failed, and nothing was left out."""
    return all(one.status is Status.PASSED for one in results)


def _missing(results: list[CheckResult], names: Iterable[str]) -> list[str]:
    bad = {one.id for one in results if one.status is not Status.PASSED}
    return [name for name in dict.fromkeys(names) if name in bad]


def _once(place: Place, exercise: Exercise, checks: Sequence[Check]) -> tuple[Scene, list[CheckResult]]:
    """Look, and judge every check once: together all whose required ones are judged, then the next."""
    scene = observe(place, exercise)
    found: dict[str, list[CheckResult]] = {}
    left = list(checks)
    with ThreadPoolExecutor(AT_ONCE) as pool:
        while left:
            waited_for = {check.id for check in left}
            ready = [check for check in left if not waited_for.intersection(check.requires)]
            known = [one for results in found.values() for one in results]
            judged = pool.map(lambda check, known=known: _one(place, scene, check, known), ready)
            found |= dict(zip((check.id for check in ready), judged, strict=True))
            left = [check for check in left if check.id not in found]
    return scene, [one for check in checks for one in found[check.id]]


def _one(place: Place, scene: Scene, check: Check, known: list[CheckResult]) -> list[CheckResult]:
    if missing := _missing(known, check.requires):
        return [
            skipped(check.id, None, Text("Not tried yet; it requires: {names}.", names=", ".join(missing)))
        ]
    if isinstance(check, Asked):
        return ask(place, scene, check)
    if isinstance(check, ClusterCheck) and check.name is not None:
        check = check.model_copy(update={"name": place.fill(check.name, shell=False)})
    return [] if isinstance(check, Proof) else judge(scene, check)


def _settled(
    place: Place, exercise: Exercise, checks: Sequence[Check], say: ProgressCallback
) -> tuple[Scene, list[CheckResult]]:
    """Judge until all is right, or until nothing is changing any more."""
    scene = Scene(place.lab, exercise.nodes, {}, place.units)
    results: list[CheckResult] = []
    said = ""
    asked_again = 0

    def at_rest() -> bool:
        nonlocal scene, results, said, asked_again
        scene, results = _once(place, exercise, checks)
        wrong = {one.id for one in results if one.failed}
        reason = ""
        failing = [check for check in checks if check.id in wrong]
        if failing and not any(check.final for check in failing):
            reason = unsettled(scene, failing)
            if not reason and asked_again < AGAIN and (slow := too_slow(scene)):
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
            timeout=min(SETTLE_SECONDS * place.engine.pace, SETTLE_AT_MOST),
            every=pause(place, 0.3),
        )
    return scene, results
