"""Proofs (checks of type `again`): disturb the lab, repeat other checks, and undo the disturbance."""

from __future__ import annotations

import contextlib
import math
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from functools import partial

from labctl.base.context import cancellation
from labctl.base.deadline import Deadline, monotonic, poll_interval, scaled
from labctl.base.errors import ActionFailed, LabError
from labctl.base.not_judged import NotJudged
from labctl.base.paths import for_lab, lab_paths
from labctl.base.text import Joined, ProgressCallback, Text
from labctl.base.threads import in_parallel
from labctl.base.wait import wait_until
from labctl.course.causes.resources import CauseFinder
from labctl.course.causes.shown import with_message
from labctl.course.checks import journal
from labctl.course.checks.evaluate import evaluate
from labctl.course.checks.fact_checks import ExerciseFacts, PointResult, result
from labctl.course.checks.observe import gather_facts
from labctl.course.checks.problem import reason
from labctl.course.checks.quiescence import recovered, waiting
from labctl.course.environment import ExerciseEnv
from labctl.course.files.check_types import Check, CommandCheck, ExerciseService, Proof
from labctl.course.files.exercise import Exercise
from labctl.course.files.roles import with_variables
from labctl.course.proofs.move_check import move_through_nodes
from labctl.course.proofs.proof_progress import reports_progress, run_script
from labctl.course.proofs.service_proof import ServiceProof, TooFewWrites
from labctl.course.proofs.slow_boot import slow_boot
from labctl.course.proofs.slow_fencing import slow_fencing
from labctl.diagnose.checks.cluster import views
from labctl.nodes.engine.flush import flush_system_disks
from labctl.nodes.engine.unsynced_writes import rule_suspended
from labctl.nodes.facts import NodeFacts

BOOT_SECONDS = 180.0
MAX_SHOWN_COMMAND = 80


class LabTooSlow(ActionFailed):
    """A proof has failed while the lab's own fencing or a boot was too slow, so there is no verdict."""

    code = "exercise.lab_too_slow"


class Prover:
    """Runs the proofs of one grading. Call close() at the end.

    before: the lab before the first proof.  again: repeats checks once the lab is stable.
    """

    def __init__(
        self,
        env: ExerciseEnv,
        exercise: Exercise,
        before: ExerciseFacts,
        again: Callable[[Sequence[Check]], list[PointResult]],
        say: ProgressCallback,
    ) -> None:
        self._env = env
        self._exercise = exercise
        self._before = before
        self._evaluate_again = again
        self._lead = ""  # of the first check that has failed when the current proof repeated it
        self._report = say
        self._proofs = [check.id for check in exercise.checks if isinstance(check, Proof)]
        self._number = 0  # of the current proof
        self._disturbed_at = 0.0  # monotonic() when the lab was last known to be stable
        self._cleanup = contextlib.ExitStack()
        self._service: ServiceProof | None = None

    def prove(self, check: Proof) -> PointResult:
        """Run the next proof, once the lab has recovered from the previous one.

        A failure that the lab's own slowness has caused is returned as not judged.
        """
        check = with_variables(check, self._env.variables)
        is_stable, self._lead = True, ""
        if not self._number:
            # A proof may cut the power right after the student's last edit.
            flush_system_disks(self._env.engine, self._env.node_names)
            self._cleanup.enter_context(rule_suspended(lab_paths(self._env.lab.name), self._env.engine))
            self._cleanup.enter_context(journal.excluded(self._env, self._exercise))
            self._cleanup.callback(self._end_service)
        elif not self._continues_service(check):
            self._end_service()
            is_stable = recovered(self._env, self._exercise, self._before, check, self._say)
        if is_stable:
            self._disturbed_at = monotonic()
        self._number = self._proofs.index(check.id) + 1
        if check.service:
            outcome = self._prove_service(check, check.service)
        else:
            outcome = _prove(self._env, self._exercise, check, self._repeat, self._say)
        if outcome.failed and not outcome.not_judged and (slowness := self._slowness()):
            return self._not_judged(check, slowness)
        if outcome.failed and not outcome.not_judged and self._lead:
            return with_message(replace(outcome, lead=self._lead))
        return outcome

    def close(self) -> None:
        self._cleanup.close()

    def _again(self, checks: Sequence[Check]) -> list[PointResult]:
        """Repeat checks, and keep their lead: its evidence may be gone once the lab has been restored."""
        results = self._evaluate_again(checks)
        self._lead = self._lead or next((result.lead for result in results if result.lead), "")
        return results

    def _say(self, message: str) -> None:
        count = len(self._proofs)
        self._report(Joined(" ", [f"[{self._number}/{count}]", message]) if count > 1 else message)

    def _slowness(self) -> LabTooSlow | None:
        """Return an error if there is evidence that the lab's slowness has failed the current proof."""
        cancellation().check()  # an interrupted proof looks like a failed one
        if self._service and self._service.has_lost_writes:
            return None  # no delay explains that
        self._say(Text("the test has failed; checking whether the lab was too slow"))
        for find in (slow_boot, slow_fencing):  # the boot first, because it needs the state at the failure
            if evidence := find(self._env, self._before, self._disturbed_at, self._say):
                message = Text(
                    "The lab was too slow for this test: {evidence}. Try again when the host is less busy.",
                    evidence=evidence,
                )
                return LabTooSlow(message, fix="labctl check")
        return None

    def _not_judged(self, check: Proof, error: LabError) -> PointResult:
        """Return the result of a proof that has no verdict because of this error."""
        error.fix = for_lab(self._before.lab.name, error.fix)
        cause = NotJudged.of(error)
        outcome = result(self._before, check, None, [cause.message])
        return replace(outcome, message=cause.message, hint=cause.fix, not_judged=cause)

    def _continues_service(self, check: Proof) -> bool:
        """Whether the proof tests the same service as the previous one, and so continues its moves."""
        proof = self._service
        return proof is not None and (proof.service, (proof.client_node,)) == (check.service, check.on)

    def _end_service(self) -> None:
        """Bring the service of the previous proofs back to where the student had it."""
        proof, self._service = self._service, None
        if proof is not None:
            proof.close()

    def _prove_service(self, check: Proof, service: ExerciseService) -> PointResult:
        """Run a proof with `service`."""
        before, client = self._before, self._before.targets(check)[0]
        members = [name for name in views(before.lab, before.facts) if name in before.nodes]
        if not members:
            text = Text("no cluster is running on {names}", names=", ".join(before.nodes))
            return result(before, check, None, [text])
        if self._service is None:
            self._service = ServiceProof(
                self._env, service, client, members, fails_finally=self._fails_finally, say=self._say
            )
        try:
            problems = self._service.problems(check, partial(self._recheck, check))
        except TooFewWrites as error:
            return self._not_judged(check, error)
        except LabError as error:
            problems = [Text("the test could not be completed: {reason}", reason=error.message)]
        return result(before, check, None, list(dict.fromkeys(problems)))

    def _recheck(self, proof: Proof, down: Sequence[str]) -> list[str]:
        """Repeat the proof's checks on the nodes that are not down, and return their problems."""
        wanted: list[Check] = []
        for check in self._exercise.checks:
            nodes = tuple(name for name in self._before.targets(check) if name not in down)
            if check.id in proof.checks and nodes:
                wanted.append(check.model_copy(update={"on": nodes}))
        return [] if self._commands_pass(wanted) else _distinct_failures(self._again(wanted))

    def _fails_finally(self, proof: Proof, node: str) -> bool:
        """Whether a command of the proof's checks fails on this node in a way that waiting cannot end."""
        for check in self._exercise.checks:
            is_final = check.id in proof.checks and check.final and isinstance(check, CommandCheck)
            if is_final and node in self._before.targets(check):
                results = evaluate(self._env, self._before, check.model_copy(update={"on": (node,)}))
                # Only a `problem` is certain: a command that times out may just have met a busy node.
                if any(result.failed and not result.is_symptom for result in results):
                    return True
        return False

    def _repeat(self, checks: Sequence[Check]) -> list[PointResult]:
        """Repeat checks after a disturbance. The results may omit checks that pass."""
        # Gathering the facts takes slow nodes ten times as long as the commands.
        if self._env.is_slow and self._commands_pass(checks):
            return []
        return self._again(checks)

    def _commands_pass(self, checks: Sequence[Check]) -> bool:
        """Whether all checks are commands, and pass. They need new facts only to explain a failure."""
        commands = [check for check in checks if isinstance(check, CommandCheck)]
        if len(commands) < len(checks):
            return False
        answers = in_parallel(lambda check: evaluate(self._env, self._before, check), commands)
        return not any(outcome.failed for results in answers for outcome in results)


def _prove(
    env: ExerciseEnv,
    exercise: Exercise,
    check: Proof,
    again: Callable[[Sequence[Check]], list[PointResult]],
    say: ProgressCallback,
) -> PointResult:
    """Run a proof with `reboot`, `run` or `moves`."""
    wanted = [candidate for candidate in exercise.checks if candidate.id in check.checks]
    nodes = check.on or ()
    observed = ExerciseFacts(env.lab, exercise.nodes, {}, env.units)
    try:
        if check.moves is not None:
            problems = list(
                move_through_nodes(env, nodes[0], check.moves, lambda: _distinct_failures(again(wanted)), say)
            )
        else:
            if failure := _disturb_all(env, check, nodes, say):
                symptom = result(observed, check, None, [failure], is_symptom=True)
                return CauseFinder.now(env).explain(symptom)
            say(Text("test: repeating the checks"))
            after = _after(check)
            problems = [Joined(": ", [after, problem]) for problem in _distinct_failures(again(wanted))]
    finally:
        if check.undo:
            say(Text("restoring the lab after the tests"))
            for node in nodes:
                with contextlib.suppress(LabError):
                    env.node(node).run(["bash", "-c", check.undo], timeout=check.timeout)
    return result(observed, check, None, list(dict.fromkeys(problems)))


def _disturb_all(env: ExerciseEnv, check: Proof, nodes: Sequence[str], say: ProgressCallback) -> str:
    """Disturb the nodes in sequence or in parallel. Returns the first problem, or ""."""
    if not check.together:
        return next(filter(None, (_disturb(env, check, node, say) for node in nodes)), "")
    return next(filter(None, in_parallel(lambda node: _disturb(env, check, node, say), nodes)), "")


def _distinct_failures(results: Iterable[PointResult]) -> list[str]:
    """Return each finding once, with its nodes and the expected state. Consequences are left out."""
    nodes: dict[str, list[str]] = {}
    for outcome in results:
        if outcome.failed and not outcome.cause:
            found = Joined("; ", outcome.found)
            message = Text("{found} (expected: {expected})", found=found, expected=outcome.expected)
            nodes.setdefault(message, []).extend([outcome.node] if outcome.node else [])
    return [Joined(": ", [", ".join(on), message]) if on else message for message, on in nodes.items()]


def _disturb(env: ExerciseEnv, check: Proof, node: str, say: ProgressCallback) -> str:
    """Reboot the node, or run the proof's command on it. Returns the problem, or ""."""
    if check.reboot:
        say(Text("test: rebooting {node}", node=node))
        try:
            reboot(env, node, say)
        except LabError as error:
            return Text("{node} did not come back from its reboot: {found}", node=node, found=error.message)
        return ""
    command = check.run or ""
    short = _short(command)
    point = check.point.text
    say(
        Text("test: running {run} on {node}", run=short, node=node)
        if short
        else Text("test: {point}", point=point)
    )
    try:
        answer = run_script(env.node(node), command, say, timeout=check.timeout)
    except LabError as error:
        found = error.message
    else:
        if answer.ok:
            return ""
        found = reason(answer.stderr)
        if answer.timed_out:
            late = Text(
                "it timed out after {seconds:.0f} s",
                seconds=scaled(check.timeout, env.engine),
            )
            found = Joined("; ", [late, found] if found else [late])
    where = [node, ": "] if len(check.on or ()) > 1 else []  # a single node only runs the test
    if check.found is not None:
        said = check.found.text
        return Joined("", [*where, said, *([" (", found, ")"] if found else [])])
    return (
        Text("`{run}` failed on {node}: {found}", run=short, node=node, found=found)
        if short
        else Joined("", [*where, found])
    )


def _short(command: str) -> str:
    """Return the command if it is short enough to show and does not describe its own steps, or else ""."""
    is_short = "\n" not in command and len(command) <= MAX_SHOWN_COMMAND
    return command if is_short and not reports_progress(command) else ""


def _after(check: Proof) -> str:
    """Describe the disturbance as the prefix of a finding, such as "after a reboot of node1"."""
    if check.reboot:
        return Text("after a reboot of {node}", node=", ".join(check.on or ()))
    short = _short(check.run or "")
    return Text("after `{run}`", run=short) if short else Text("after the test")


def reboot(env: ExerciseEnv, node: str, say: ProgressCallback) -> None:
    """Reboot a node cleanly and wait until it has booted. Raises TimedOut."""
    began = monotonic()
    with contextlib.suppress(LabError):  # the connection ends with the node
        env.node(node).run(["systemctl", "reboot"], timeout=20, check=False)
    await_return(env, node, say, since=began)


def await_return(env: ExerciseEnv, node: str, say: ProgressCallback, *, since: float = -math.inf) -> None:
    """Wait until a node has booted. since: monotonic() before it went down. Raises TimedOut."""

    def back() -> bool:
        facts = gather_facts(env, [node])[node]
        return isinstance(facts, NodeFacts) and facts.uptime < monotonic() - since

    say(waiting(Text("{node} has not finished rebooting", node=node)))
    wait_until(
        Text("{node} to come back", node=node),
        back,
        timeout=Deadline(BOOT_SECONDS, env.engine),
        every=poll_interval(0.5, env.engine),
        fix="labctl up",
    )
    say(waiting(Text("{node} is still booting", node=node)))
    await_boot(env, node)


def await_boot(env: ExerciseEnv, node: str) -> None:
    """Wait until systemd has finished starting a node's units, successfully or not."""
    env.node(node).run(["systemctl", "is-system-running", "--wait"], timeout=BOOT_SECONDS, check=False)
