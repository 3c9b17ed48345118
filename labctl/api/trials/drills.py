"""Running a drill (docs/reference/drills.md)."""

from __future__ import annotations

import math
import secrets
from collections.abc import Iterable
from dataclasses import replace
from functools import partial
from itertools import islice, takewhile
from typing import Unpack, cast

from labctl.api import evidence
from labctl.api.common.active_workload import active_workload
from labctl.api.common.exam_rules import refuse_after_submission
from labctl.api.common.handle import LabHandle, operation
from labctl.api.trials import drill_files, earlier_result
from labctl.api.trials.chosen_fault import chosen_step, require_servers
from labctl.api.trials.drill_options import (
    SEQUENCE_OPTIONS,
    DrillName,
    DrillOptions,
    check_options,
)
from labctl.api.trials.drill_record import DrillRecord
from labctl.api.trials.drill_result import DrillFault, DrillResult, FaultMeasured
from labctl.api.trials.workload_settings import settings_of, with_workload
from labctl.base import output_file
from labctl.base.deadline import Deadline
from labctl.base.text import Text
from labctl.diagnose.service_requests import derived_requests
from labctl.guest.scripts import drill_log
from labctl.lab import lock
from labctl.labfile.twin.limits import limits
from labctl.labfile.twin.report import TwinWarning
from labctl.pacemaker.cib.configuration import read_configuration
from labctl.trials.drills import plan, preflight, service
from labctl.trials.drills.actions import ClusterActions
from labctl.trials.drills.drill import DrillRun, StepSource
from labctl.trials.drills.members import Members
from labctl.trials.drills.outcome import DrillOutcome
from labctl.trials.drills.rounds import Round
from labctl.trials.drills.settings import DrillSettings
from labctl.trials.drills.verdict import verdict

__all__ = ["SEQUENCE_OPTIONS", "DrillName", "DrillOptions", "run_drill"]

RANDOM_MINUTES = 10.0


@operation
def run_drill(lab: LabHandle, name: DrillName, **options: Unpack[DrillOptions]) -> DrillResult:
    """Run a drill. A cluster that does not survive it gives failed checks, not an exception.

    Ctrl-C ends it early, with `interrupted` set. Raises UsageError, Busy or ActionFailed if it cannot start.
    """
    refuse_after_submission(lab)
    check_options(name, options)
    output_file.require_paths(options.get("junit"), options.get("html"), inputs=[options.get("against")])
    against = earlier_result.read(options.get("against"))
    evidence.require_absolute(options.get("collect") or ())
    seed = options.get("seed")
    if seed is None and "seed" in SEQUENCE_OPTIONS[name]:  # this drill makes random choices
        seed = secrets.randbelow(1_000_000)
    description, given = lab.description(), {**options, "seed": seed}
    workload = active_workload(lab, lab.resolved())
    options = cast("DrillOptions", options | with_workload(options, workload, lab.context.note))
    settings = settings_of(name, options, description)
    daemon = settings.daemon or (drill_log.DAEMON if settings.is_built_in else "")
    chosen = (
        chosen_step(options, description, daemon) if name == "fault" else plan.DrillStep(1, name, on="leader")
    )
    lab.require_running()
    context, command = lab.context, f"labctl drill {name}{lab.flag}"
    lock_timeout = options.get("lock_timeout", 0)
    with lock.held(
        lab.name, command, lock_timeout=lock_timeout, on_wait=context.note, reentrant=name == "all"
    ):
        if seed is not None:
            context.note(Text("random seed: {seed}", seed=seed))
        settings, warnings = _claim(lab, settings, chosen)
        arguments = chosen.arguments if name == "fault" else [name]
        try:
            record = DrillRecord(lab, arguments, given, options, settings)
        except BaseException:
            lab.paths.drill.unlink(missing_ok=True)  # the claim
            raise

        def report_fault(members: Members, measured: Round, summary: str, is_failed: bool) -> None:
            record.add(measured, members, is_failed=is_failed)
            context.emit(FaultMeasured(summary, DrillFault.of(measured, warnings)))

        def run(steps: StepSource, earlier: DrillOutcome | None = None) -> DrillOutcome:
            with lab.engine() as engine:  # a restore replaces the engine's service
                members = Members(engine, lab.resolved().lab, settings.client)
                drill = DrillRun(
                    members,
                    lab.paths,
                    lab.require_running(),
                    context.say,
                    settings,
                    on_round=partial(report_fault, members),
                    save_evidence=record.save_evidence,
                    is_series=name == "all",
                    earlier=earlier,
                )
                return drill.run(steps)

        if name == "all":
            from labctl.api.trials.drill_all import run_all  # its restore loads all of `up`

            outcome = run_all(lab, lambda steps, earlier: run(lambda _: steps, earlier), daemon)
        elif seed is not None:
            outcome = run(partial(_seeded_steps, name, seed, options, daemon))
        else:
            outcome = run(lambda _: [chosen])
            if refusal := next((failure.error for failure in outcome.untried), None):
                raise refusal
    result = DrillResult.of_outcome(
        outcome, drill=name, seed=seed, warnings=warnings, command_of=record.command_of
    )
    result = earlier_result.beside(record.added_to(result), against)
    drill_files.write(result, verdict(outcome), options, record.mask, context)
    return result


def _claim(
    lab: LabHandle, settings: DrillSettings, chosen: plan.DrillStep
) -> tuple[DrillSettings, list[TwinWarning]]:
    """Check that the lab is healthy, and reserve it. Return the complete settings, and a twin's warnings."""
    with lab.engine() as engine:
        resolved = lab.resolved()
        members = Members(engine, resolved.lab, settings.client)
        if chosen.nodes:
            require_servers(chosen, members)
        facts = preflight.claim(members, lab.paths, resolved, lab.context)
        # The members are looked up again, because claim() may have cleaned up after an interrupted drill.
        members = Members(engine, resolved.lab, settings.client)
        if settings.resource and not (settings.probe or settings.url or settings.write):
            settings = replace(
                settings, url=derived_requests(members.roster, facts).get(settings.resource, "")
            )
        # A lab with its own CIB imitates a production cluster. The warnings say which figures may differ.
        twin_cib = read_configuration(service.configuration(members)) if resolved.lab.cib_text else None
        return settings, limits(twin_cib) if twin_cib else []


def _seeded_steps(
    name: str, seed: int, options: DrillOptions, daemon: str, actions: ClusterActions
) -> Iterable[plan.DrillStep]:
    """Return the faults of `cts` or `random`, in order. They end early when the time limit has passed."""
    minutes = options.get("minutes")
    steps: Iterable[plan.DrillStep]
    if name == "cts":  # the tests of Pacemaker's Cluster Test Suite, by default each once
        endless = plan.cts(actions.nodes, seed, options.get("first", 1))
        steps = islice(endless, options.get("faults", len(plan.CTS)))
    else:
        has_pacemaker = actions.members.has_pacemaker
        steps = plan.random_steps(
            actions.nodes, seed, actions.possible(), has_pacemaker=has_pacemaker, daemon=daemon
        )
        minutes = minutes or RANDOM_MINUTES
    deadline = Deadline.fixed(minutes * 60 if minutes else math.inf)
    return takewhile(lambda _: not deadline.expired, steps)
