"""Running a drill (docs/how-to/drills.md)."""

from __future__ import annotations

import math
import secrets
import shlex
import shutil
from collections.abc import Iterable, Sequence
from itertools import islice, takewhile
from pathlib import Path
from typing import Literal, TypedDict, Unpack

from labctl.api.common.exam_rules import refuse_after_submission
from labctl.api.common.handle import LabHandle, operation
from labctl.api.trials.drill_result import DrillFault, DrillResult, FaultMeasured
from labctl.base import output_file
from labctl.base.deadline import Deadline
from labctl.base.errors import UsageError, unknown
from labctl.base.text import Text
from labctl.diagnose.checks.report import write_junit
from labctl.lab import lock
from labctl.labfile.twin.limits import limits
from labctl.pacemaker.cib.configuration import read_configuration
from labctl.trials.drills import plan, preflight, service
from labctl.trials.drills.actions import ClusterActions
from labctl.trials.drills.drill import DrillRun
from labctl.trials.drills.members import Members
from labctl.trials.drills.rounds import Round
from labctl.trials.drills.verdict import verdict

DrillName = Literal["failover", "split-brain", "cts", "random"]
RANDOM_MINUTES = 10.0
PROBE_EXAMPLE = "labctl drill failover --resource web --probe 'curl -sf http://192.168.90.210/'"
# The options that only some drills accept.
SEQUENCE_OPTIONS: dict[str, set[str]] = {
    "failover": set(),
    "split-brain": set(),
    "cts": {"seed", "minutes", "faults", "first"},
    "random": {"seed", "minutes"},
}
COMMON_OPTIONS = {"resource", "probe", "junit", "lock_timeout"}


class DrillOptions(TypedDict, total=False):
    """The options of `labctl drill`. first is --from; probe is a command line or an argv list."""

    resource: str | None
    probe: str | Sequence[str] | None
    seed: int | None
    minutes: float | None
    faults: int
    first: int
    junit: Path | str | None
    lock_timeout: float


@operation
def run_drill(lab: LabHandle, name: DrillName, **options: Unpack[DrillOptions]) -> DrillResult:
    """Run a drill. A cluster that does not survive it gives failed checks, not an exception.

    Ctrl-C ends it early, with `interrupted` set. Raises UsageError, Busy or ActionFailed if it cannot start.
    """
    refuse_after_submission(lab)
    _check_options(name, options)
    resource = options.get("resource")
    probe = _probe_argv(options.get("probe"), resource)
    if junit := options.get("junit"):
        output_file.require_paths(Path(junit))
    seed = options.get("seed")
    if seed is None and "seed" in SEQUENCE_OPTIONS[name]:  # this drill makes random choices
        seed = secrets.randbelow(1_000_000)
    lab.require_cluster()
    bubble = lab.require_running()  # the namespaces in which the lab's processes run
    context = lab.context
    command = f"labctl drill {name}{lab.flag}"
    lock_timeout = options.get("lock_timeout", 0)
    with (
        lock.held(lab.name, command, lock_timeout=lock_timeout, on_wait=context.note),
        lab.engine() as engine,
    ):
        if seed is not None:
            context.note(Text("random seed: {seed}", seed=seed))
        resolved = lab.resolved()
        # Check that the lab is healthy, and reserve it for this drill.
        preflight.claim(Members(engine, resolved.lab), lab.paths, resolved, context.say)
        # The members are looked up again, because claim() may have cleaned up after an interrupted drill.
        members = Members(engine, resolved.lab)
        # A lab with its own CIB imitates a production cluster. The warnings say which figures may differ.
        twin_cib = read_configuration(service.configuration(members)) if resolved.lab.cib_text else None
        warnings = limits(twin_cib) if twin_cib else []

        def report_fault(measured: Round, summary: str) -> None:
            context.emit(FaultMeasured(summary, DrillFault.of(measured, warnings)))

        drill = DrillRun(
            members, lab.paths, bubble, context.say, resource or "", probe, on_round=report_fault
        )
        outcome = drill.run(lambda actions: _drill_steps(name, actions, seed or 0, options))
    if junit:
        write_junit(verdict(outcome), Path(junit), f"labctl drill {name}")
    return DrillResult.of_outcome(outcome, drill=name, seed=seed, warnings=warnings)


def _drill_steps(
    name: str, actions: ClusterActions, seed: int, options: DrillOptions
) -> Iterable[plan.DrillStep]:
    """Return the faults that a drill injects, in order. They end early when its time limit has passed."""
    minutes = options.get("minutes")
    steps: Iterable[plan.DrillStep]
    if name == "cts":  # the tests of Pacemaker's Cluster Test Suite, by default each once
        endless = plan.cts(actions.nodes, seed, options.get("first", 1))
        steps = islice(endless, options.get("faults", len(plan.CTS)))
    elif name == "random":
        steps = plan.random_steps(actions.nodes, seed, actions.possible())
        minutes = minutes or RANDOM_MINUTES
    else:  # the other drills inject one fault, on the node that runs the service
        steps = [plan.DrillStep(1, name, at_service=True)]
    deadline = Deadline.fixed(minutes * 60 if minutes else math.inf)
    return takewhile(lambda _: not deadline.expired, steps)


def _check_options(name: str, options: DrillOptions) -> None:
    """Refuse an unknown drill, an option that this drill does not have, and a number that is not positive."""
    if name not in SEQUENCE_OPTIONS:
        raise unknown(Text("drill"), name, SEQUENCE_OPTIONS, code="drill.unknown")
    if unexpected := sorted(options.keys() - COMMON_OPTIONS - SEQUENCE_OPTIONS[name]):
        raise TypeError(f"drill {name} got an unexpected keyword argument {unexpected[0]!r}")
    numbers = {key: options.get(key) for key in ("minutes", "faults", "first")}
    for key, value in numbers.items():
        if isinstance(value, int | float) and not value > 0:
            raise UsageError(
                Text("{option} must be greater than 0.", option=key), code="drill.invalid_option"
            )


def _probe_argv(probe: str | Sequence[str] | None, resource: str | None) -> list[str]:
    """Check the options --probe and --resource, and return the probe's command; empty without a probe.

    Empty values are refused, so that an unset shell variable does not select the built-in service.
    Raises UsageError.
    """
    if resource is not None and not resource.strip():
        raise _invalid(Text("{option} must not be empty.", option="--resource"))
    if probe is None:
        return []
    if resource is None:
        raise _invalid(Text("{option} requires {other}.", option="--probe", other="--resource"))
    try:
        argv = shlex.split(probe) if isinstance(probe, str) else list(probe)
    except ValueError as error:
        raise _invalid(
            Text("Cannot parse the command {command!r}: {error}", command=probe, error=error)
        ) from None
    if not argv:
        raise _invalid(Text("{option} must not be empty.", option="--probe"))
    if "=" not in argv[0] and shutil.which(argv[0]) is None:  # NAME=value may come first, as in a shell
        raise _invalid(Text("The program {program!r} was not found on this host.", program=argv[0]))
    return argv


def _invalid(message: str) -> UsageError:
    return UsageError(message, fix=PROBE_EXAMPLE, code="drill.invalid_option")
