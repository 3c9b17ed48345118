"""Runs the experiment of a lesson: starts the customers, injects the fault, and measures its effect."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import Final

from labctl.api import faults
from labctl.api.common.exercise_env import connected
from labctl.api.common.handle import LabHandle
from labctl.base import files, internal_failures
from labctl.base.deadline import Deadline, scaled
from labctl.base.errors import ActionFailed, Busy, LabError, TimedOut
from labctl.base.host_names import short
from labctl.base.text import Joined, Text
from labctl.base.threads import in_parallel
from labctl.base.wait import wait_until
from labctl.course import attempt_notes, shop
from labctl.course.checks import event_checks, journal
from labctl.course.checks.journal import ExerciseEvent
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import Exercise, ExerciseStep
from labctl.course.files.experiment import OBSERVED_FILE, Experiment, LessonObservation, Measurements
from labctl.course.records.exam_record import StoredText
from labctl.course.shop import ShopRecords
from labctl.course.steps import run_steps
from labctl.diagnose.checks.timeline import event_sentence
from labctl.diagnose.incidents.recoveries import FaultReaction, reaction_to_fault
from labctl.lab import lock
from labctl.nodes import fault_history
from labctl.nodes.fault_history import MeasuredOutage
from labctl.pacemaker.log_events import LogEvent

OPENING_SECONDS: Final = 30.0
STATE_DESCRIPTIONS: Final = {
    "stays": Text("the shop answers from its first node"),
    "moves": Text("the shop answers from another node"),
    "stops": Text("the shop does not answer"),
    "loses-orders": Text("confirmed orders are missing from the disk"),
}


@contextlib.contextmanager
def lesson_locked(lab: LabHandle) -> Iterator[None]:
    """Hold the lesson's lock during the block. Raises Busy.

    Without the lock, a second `labctl exercise predict` would mistake the running experiment for an
    interrupted one, and reset the lab.
    """
    with contextlib.ExitStack() as stack:
        try:
            stack.enter_context(files.locked(lab.paths.logs / ".lesson.lock", Text("the lesson"), timeout=0))
        except TimedOut:
            raise Busy(
                Text("The experiment in lab {lab} is already running.", lab=lab.name),
                fix=f"labctl status --watch{lab.flag}",
                code="lesson.busy",
            ) from None
        yield


def run(lab: LabHandle, exercise: Exercise, experiment: Experiment, prediction: int) -> None:
    """Run a lesson's experiment, and store the prediction and the observation in the attempt's notes.

    The fault stays active, so that the learner can look around. Raises ActionFailed if the lab does not
    behave as the lesson would explain it.
    prediction: the number of the outcome that the learner has chosen.
    """
    with (
        lock.held(lab.name, f"labctl exercise predict{lab.flag}"),
        internal_failures.raising(lab.paths),  # a failure of labctl itself replaces any other result
        connected(lab) as env,
    ):
        attempt_notes.update(lab.paths, prediction=prediction)
        try:
            observation = _observe(lab, env, exercise, experiment)
        except ActionFailed as error:
            lab.context.cancel.check()  # an interruption must not be reported as the lab's misbehaviour
            raise ActionFailed(
                Text("The lab did not behave as this lesson describes. Another try resets it first."),
                details=Joined("\n", filter(None, [error.message, error.details])),
                fix=f"labctl exercise predict {prediction}{lab.flag}",
                code="lesson.unexpected_outcome",
            ) from error
        # Create the file that the lesson's check looks for, and stop the customers. Some nodes may be off.
        command = f"touch {OBSERVED_FILE}; systemctl stop customer"
        steps = (ExerciseStep(on=(node,), run=command, timeout=10) for node in exercise.nodes)
        run_steps(env, exercise, steps, keep_going=True)
        lab.context.cancel.check()
        attempt_notes.update(lab.paths, observation=observation)


def _observe(
    lab: LabHandle, env: ExerciseEnv, exercise: Exercise, experiment: Experiment
) -> LessonObservation:
    """Start the customers, inject the fault, and watch the shop until the lesson's outcome has occurred.

    That outcome must last for `experiment.hold` seconds, and the journals must show the expected events.
    Raises ActionFailed if this does not happen in time.
    """
    max_seconds = experiment.timeout + experiment.hold
    _start_customers(lab, env, exercise, max_seconds)
    clock_offset = _clock_offset(env)
    fault_time = _inject_fault(lab, experiment) + clock_offset  # by the nodes' clock

    deadline = Deadline(max_seconds, env.engine)
    state = "stays"  # the shop still answers from its first node
    state_since = fault_time
    while True:
        lab.context.cancel.sleep(1)
        records = _read_and_show(lab, env, fault_time)
        if records.outcome != state:
            state = records.outcome
            state_since = records.now
            lab.context.note(Text("Now {state}.", state=STATE_DESCRIPTIONS[state]))
        missing_evidence = ""
        has_lasting_outcome = state == experiment.outcome and records.now - state_since >= experiment.hold
        if has_lasting_outcome:
            events, reaction = _read_journals(env, exercise, experiment, fault_time)
            observation = observation_of(records, events, reaction, fault_time)
            missing_evidence = _missing_evidence(experiment, events, observation)
            if not missing_evidence:
                break
        if deadline.expired:
            raise ActionFailed(missing_evidence or STATE_DESCRIPTIONS[state])
    if state == "moves":
        # Store the outage by the host's clock, so that the web page's timeline agrees with the lesson.
        gap = records.outage(fault_time)
        outage = MeasuredOutage(shop.RESOURCE, gap.begin - clock_offset, gap.end - clock_offset)
        fault_history.append(lab.paths, outage)
    return observation


def _start_customers(lab: LabHandle, env: ExerciseEnv, exercise: Exercise, seconds: float) -> None:
    """Start the simulated customers of the lesson's web shop, and wait until each has had a reply.

    seconds: the length of the experiment. The customers keep ordering for somewhat longer.
    """
    lab.context.say(Text("customers are ordering"))
    run_steps(env, exercise, shop.customers(scaled(2 * OPENING_SECONDS + seconds, env.engine)))
    wait_until(
        Text("a reply from the service"),
        lambda: all(_read_and_show(lab, env, fault_time=None).receipts),
        timeout=Deadline(OPENING_SECONDS, env.engine),
        every=1,
    )


def _inject_fault(lab: LabHandle, experiment: Experiment) -> float:
    """Inject the lesson's fault, and return when it took effect, by the host's clock."""
    options = experiment.fault.model_dump(exclude={"kind", "nodes"})
    requested_at = time.time()
    fault = faults.inject(lab, experiment.fault.kind, *experiment.fault.nodes, **options).fault
    lab.context.note(Text("The fault is active: {fault}", fault=fault.arguments))
    for event in fault_history.read(lab.paths).events:
        if event.about == fault.id:
            return event.at
    return requested_at  # the history lacks the exact time


def _missing_evidence(
    experiment: Experiment, events: Sequence[ExerciseEvent], observation: LessonObservation
) -> str:
    """Name the first event or measurement that the lesson's explanation needs but lacks, or return ""."""
    # The expected events name their resources directly, so each name resolves to itself.
    problems = list(
        event_checks.differences(
            events, happened=experiment.events, never=(), resolve=lambda name: frozenset({name})
        )
    )
    unmeasured = experiment.unmeasured(observation.measured)
    problems += [Text("the explanation uses {name}, which did not occur", name=name) for name in unmeasured]
    return problems[0] if problems else ""


def _read_and_show(lab: LabHandle, env: ExerciseEnv, fault_time: float | None) -> ShopRecords:
    """Read the records of the lesson's shop, save a view of them for the web page, and return them.

    fault_time: when the fault took effect; None before it is injected.
    """
    records = shop.read(env)
    powered_off_nodes = []
    with contextlib.suppress(LabError):  # the power states are only for display
        powered_off_nodes = [node for node in shop.CUSTOMERS if not env.engine.is_on(node)]
    shop.save_view(lab.paths, shop.view_of(records, fault_time, powered_off_nodes))
    return records


def _clock_offset(env: ExerciseEnv) -> float:
    """Return the seconds by which the nodes' clock is ahead of the host's. It is 0 in containers."""
    before = time.time()
    on_nodes = shop.read(env).now
    after = time.time()
    # The nodes have read their clock at some moment between `before` and `after`. A reading within that range
    # shows no offset; otherwise the offset is the distance to the nearer end.
    nearest_on_host = min(max(on_nodes, before), after)
    return on_nodes - nearest_on_host


def _read_journals(
    env: ExerciseEnv, exercise: Exercise, experiment: Experiment, began: float
) -> tuple[list[ExerciseEvent], FaultReaction]:
    """Return the events in the journals of the nodes that still respond, since the time `began`."""
    programs = {pattern.program for pattern in experiment.events if pattern.program}

    def lines_of(node: str) -> list[str]:
        with contextlib.suppress(LabError):  # the fault or the fencing may have powered the node off
            return journal.lines_of(env, node, programs)
        return []

    journals = dict(zip(exercise.nodes, in_parallel(lines_of, exercise.nodes), strict=True))
    names_by_id = {node.node_id or node.index: node.hostname for node in env.lab.nodes}
    members_by_node = dict.fromkeys(journals, names_by_id)  # all nodes are in the same cluster
    records = journal.records(journals, members_by_node, programs)
    by_hostname = {env.lab.node(node).hostname: lines for node, lines in journals.items()}
    reaction = reaction_to_fault(by_hostname, names_by_id, began)
    return [record for record in records if record.event.at >= began], reaction


def observation_of(
    records: ShopRecords, events: Sequence[ExerciseEvent], reaction: FaultReaction, began: float
) -> LessonObservation:
    """Summarize an experiment as measurements and a timeline. began: the time of the fault."""
    outage = records.outage(began)
    measured = Measurements(
        before=records.servers[0],
        after=records.servers[-1],
        detected=reaction.detected,
        fenced=max(reaction.fencings, default=None),
        outage=round(outage.seconds, 1),
        confirmed=len(records.confirmed),
        lost=records.lost,
    )
    timeline = [
        *_cluster_steps([record.event for record in events], records, began),
        *_first_answers(records, began),
    ]
    if measured.detected is not None:
        timeline.insert(0, (measured.detected, Text("the cluster noticed the failure")))
    timeline.sort(key=lambda entry: entry[0])
    return LessonObservation(
        measured=measured, events=tuple((seconds, StoredText.of(text)) for seconds, text in timeline)
    )


def _cluster_steps(
    events: Sequence[LogEvent], records: ShopRecords, fault_time: float
) -> Iterator[tuple[float, str]]:
    """Yield the cluster's part of the timeline: the loss of quorum, fencing, and the shop's actions.

    Each entry is the seconds since the fault, and a sentence.
    """
    if quorum_losses := [event for event in events if event.kind == "quorum-lost"]:
        nodes = ", ".join(sorted({short(event.about) for event in quorum_losses}))
        yield round(quorum_losses[0].at - fault_time, 1), Text("{node} lost quorum", node=nodes)
    later_servers = records.servers[1:]  # the first one has served the shop before the fault
    for event in events:
        # For a node that has taken over the shop, the timeline has its first answer instead of the start,
        # which Pacemaker reports up to two seconds later.
        is_takeover = event.kind == "started" and short(event.node) in later_servers
        if is_takeover:
            continue
        is_fencing = event.kind in ("fenced", "not-fenced")
        is_shop_action = event.kind != "logged" and event.about == shop.RESOURCE
        if is_fencing or is_shop_action:
            yield round(event.at - fault_time, 1), event_sentence(event)


def _first_answers(records: ShopRecords, fault_time: float) -> Iterator[tuple[float, str]]:
    """Yield a timeline entry for each node that has taken over the shop, at the time of its first answer.

    Each entry is the seconds since the fault, and a sentence.
    """
    for previous_node, node in pairwise(records.servers):
        # Prefer an answer to the last customer, where the outage is measured. Otherwise take any customer's.
        receipts_of_last_customer = records.receipts[-1]
        receipts = (*receipts_of_last_customer, *records.confirmed)
        first_answer_at = next(receipt.at for receipt in receipts if receipt.node == node)
        if any(receipt.node == previous_node and receipt.at > first_answer_at for receipt in receipts):
            text = Text(
                "a second shop answered from {node}, while {other} kept answering",
                node=node,
                other=previous_node,
            )
        else:
            text = Text("the shop answered again, from {node}", node=node)
        yield round(first_answer_at - fault_time, 1), text
