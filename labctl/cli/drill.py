"""What a cluster survives, proven with figures: drill."""

from __future__ import annotations

import math
import secrets
import shlex
import shutil
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import closing
from itertools import islice, takewhile
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from labctl import console
from labctl.cli.frame import JsonOption, LabOption, WaitOption, require_root, require_running
from labctl.cli.helping import Group, add
from labctl.errors import FAILED, INTERRUPTED, OK, UsageError
from labctl.paths import DEFAULT_LAB, lab_flag, require_output_path
from labctl.text import Text

if TYPE_CHECKING:
    from labctl.drills.actions import ClusterActions
    from labctl.drills.plan import Step

JunitOption = Annotated[
    Path | None, typer.Option("--junit", metavar="FILE", help="Also write the verdict as JUnit XML.")
]
ResourceOption = Annotated[
    str | None,
    typer.Option("--resource", metavar="NAME", help="A service of your own, instead of the drill's."),
]
ProbeOption = Annotated[
    str | None,
    typer.Option(
        "--probe",
        metavar="COMMAND",
        help="Ends with 0 while that works; run on this host, in the lab's network.",
    ),
]
SeedOption = Annotated[
    int | None, typer.Option("--seed", metavar="NUMBER", min=0, help="The same faults in the same order.")
]


def register(app: typer.Typer) -> None:
    """Add these commands to the app."""
    group = typer.Typer(cls=Group, help="Prove with figures what the cluster survives.", no_args_is_help=True)
    add(group, "failover", failover)
    add(group, "split-brain", split_brain)
    add(group, "cts", cts)
    add(group, "random", random_)
    app.add_typer(group, name="drill")


def failover(
    lab: LabOption = DEFAULT_LAB,
    resource: ResourceOption = None,
    probe: ProbeOption = None,
    as_json: JsonOption = False,
    junit: JunitOption = None,
    wait: WaitOption = 0,
) -> int:
    """The node that runs a service loses its power."""
    return _drill("failover", lab, resource, probe, as_json, junit, wait)


def split_brain(
    lab: LabOption = DEFAULT_LAB,
    resource: ResourceOption = None,
    probe: ProbeOption = None,
    as_json: JsonOption = False,
    junit: JunitOption = None,
    wait: WaitOption = 0,
) -> int:
    """The node that runs a service is cut off from the others."""
    return _drill("split-brain", lab, resource, probe, as_json, junit, wait)


def cts(
    lab: LabOption = DEFAULT_LAB,
    faults: Annotated[
        int, typer.Option("--faults", metavar="COUNT", min=1, max=1000, help="How many, one after the other.")
    ] = 17,
    seed: SeedOption = None,
    first: Annotated[
        int, typer.Option("--from", metavar="NUMBER", min=1, help="Continue a drill of this seed here.")
    ] = 1,
    minutes: Annotated[
        float | None, typer.Option("--minutes", metavar="MINUTES", min=0.1, help="No new fault after these.")
    ] = None,
    resource: ResourceOption = None,
    probe: ProbeOption = None,
    as_json: JsonOption = False,
    junit: JunitOption = None,
    wait: WaitOption = 0,
) -> int:
    """The faults of ClusterLabs' own test suite, in a random order."""
    chosen = _seed(seed)

    def steps(actions: ClusterActions) -> Iterable[Step]:
        from labctl.drills import plan

        return _until(minutes, islice(plan.cts(actions.nodes, chosen, first), faults))

    return _drill("cts", lab, resource, probe, as_json, junit, wait, steps=steps, seed=chosen)


def random_(
    lab: LabOption = DEFAULT_LAB,
    minutes: Annotated[
        float,
        typer.Option("--minutes", metavar="MINUTES", min=0.1, max=300, help="No new fault after these."),
    ] = 10,
    seed: SeedOption = None,
    resource: ResourceOption = None,
    probe: ProbeOption = None,
    as_json: JsonOption = False,
    junit: JunitOption = None,
    wait: WaitOption = 0,
) -> int:
    """Any faults that the lab can have, one after the other."""
    chosen = _seed(seed)

    def steps(actions: ClusterActions) -> Iterable[Step]:
        from labctl.drills import plan

        return _until(minutes, plan.random_steps(actions.nodes, chosen, actions.possible()))

    return _drill("random", lab, resource, probe, as_json, junit, wait, steps=steps, seed=chosen)


def _until(minutes: float | None, steps: Iterable[Step]) -> Iterator[Step]:
    """These steps, and no new one when the time is over."""
    outcome = time.monotonic() + minutes * 60 if minutes else math.inf
    return takewhile(lambda _: time.monotonic() < outcome, steps)


def _seed(given: int | None) -> int:
    return secrets.randbelow(1_000_000) if given is None else given


def _drill(
    name: str,
    lab: str,
    resource: str | None,
    probe: str | None,
    as_json: bool,
    junit: Path | None,
    wait: float,
    *,
    steps: Callable[[ClusterActions], Iterable[Step]] | None = None,
    seed: int | None = None,
) -> int:
    """One drill, from the command line to its exit code."""
    require_root(f"drill {name}")
    command = f"labctl drill {name}{lab_flag(lab)}"
    words = _words(probe, resource)
    if junit:
        require_output_path(junit)
    paths, bubble = require_running(lab)
    from labctl.checks.report import write_junit
    from labctl.drills import drill, preflight, report
    from labctl.drills.members import Members
    from labctl.drills.plan import Step
    from labctl.drills.verdict import verdict
    from labctl.lab import lock, resolved
    from labctl.lab.engine import engine_of

    known = resolved.known(paths)
    with (
        lock.held(lab, command, lock_timeout=wait, on_wait=console.note),
        console.Steps(command) as shown,
        closing(engine_of(paths, known)) as engine,
    ):
        if seed is not None:
            console.note(Text("seed {seed}", seed=seed))
        members = Members(engine, known.lab)
        preflight.claim(members, paths, known, shown.say)
        one = drill.Drill(members, paths, bubble, shown.say, resource or "", words)
        outcome = one.run(steps or (lambda _: [Step(1, name, at_service=True)]))
    results = verdict(outcome)
    if junit:
        write_junit(results, junit, f"labctl drill {name}")
    if as_json:
        console.document(report.document(outcome, results, drill=name, seed=seed))
    else:
        console.table(report.COLUMNS, [report.row(each) for each in outcome.rounds])
        console.checks(results)
    if outcome.interrupted:
        return INTERRUPTED
    return FAILED if any(result.failed for result in results) else OK


def _words(probe: str | None, resource: str | None) -> list[str]:
    """The probe's command. Raises UsageError."""
    example = "labctl drill failover --resource web --probe 'curl -sf http://192.168.90.210/'"
    if resource is not None and not resource.strip():
        raise UsageError(Text("{option} is empty.", option="--resource"), fix=example)
    if probe is None:
        return []
    if resource is None:
        raise UsageError(Text("{option} needs {other}.", option="--probe", other="--resource"), fix=example)
    try:
        words = shlex.split(probe)
    except ValueError as error:
        raise UsageError(
            Text("{command!r} is no command: {error}", command=probe, error=error), fix=example
        ) from None
    if not words:
        raise UsageError(Text("{option} is empty.", option="--probe"), fix=example)
    if "=" not in words[0] and shutil.which(words[0]) is None:  # NAME=value may come first, as in a shell
        raise UsageError(Text("There is no program {program!r} on this host.", program=words[0]), fix=example)
    return words
