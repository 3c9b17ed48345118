"""labctl drill: failover, split-brain, cts, random."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import compress
from typing import TYPE_CHECKING, Annotated, Unpack

import typer

from labctl.base.errors import FAILED, INTERRUPTED, OK
from labctl.base.paths import DEFAULT_LAB, lab_flag
from labctl.base.text import Joined, Text
from labctl.cli.output import console
from labctl.cli.parsing.help import add, add_group
from labctl.cli.parsing.options import (
    JsonOption,
    JunitOption,
    LabOption,
    WaitOption,
    open_lab,
    showing_progress,
)

if TYPE_CHECKING:
    from labctl.api.trials.drill_result import DrillFault, DrillFigure
    from labctl.api.trials.drills import DrillName, DrillOptions

ResourceOption = Annotated[
    str | None,
    typer.Option(
        "--resource",
        metavar="NAME",
        help="Test this resource, group or clone instead of the built-in test service.",
    ),
]
ProbeOption = Annotated[
    str | None,
    typer.Option(
        "--probe",
        metavar="COMMAND",
        help="Command that exits with 0 while the resource works. It runs on the host, in the lab's network.",
    ),
]
SeedOption = Annotated[
    int | None,
    typer.Option(
        "--seed", metavar="NUMBER", min=0, help="Random seed. The same seed repeats the same faults."
    ),
]
FAULTS = typer.Option("--faults", metavar="COUNT", min=1, max=1000, help="Number of faults to inject.")
FIRST = typer.Option(
    "--from",
    metavar="NUMBER",
    min=1,
    help="Start at this fault number, to resume a drill with the same seed.",
)
TIME_LIMIT = "Inject no new fault after this many minutes."
PROMOTED = Text("promoted")
COLUMNS = (
    "",
    Text("fault"),
    Text("affected"),
    Text("detected"),
    Text("fenced"),
    PROMOTED,
    Text("outage"),
    Text("healthy"),
)


def register(app: typer.Typer) -> None:
    group = add_group(app, "drill", "Inject faults under load and measure how the cluster recovers.")
    own_service = "labctl drill failover --resource web --probe 'curl -sf http://192.168.90.210/'"
    for name, command, examples in (
        ("failover", failover, ["labctl drill failover", own_service]),
        ("split-brain", split_brain, ["labctl drill split-brain --junit drill.xml"]),
        ("cts", cts, ["labctl drill cts --faults 100 --seed 7"]),
        ("random", random_, ["labctl drill random --minutes 30"]),
    ):
        add(group, name, command, result="labctl.api.trials.drill_result:DrillResult", examples=examples)


def failover(
    lab: LabOption = DEFAULT_LAB,
    resource: ResourceOption = None,
    probe: ProbeOption = None,
    as_json: JsonOption = False,
    junit: JunitOption = None,
    wait: WaitOption = 0,
) -> int:
    """Power off the node that runs a service, and measure the failover."""
    return _run("failover", lab, as_json, resource=resource, probe=probe, junit=junit, lock_timeout=wait)


def split_brain(
    lab: LabOption = DEFAULT_LAB,
    resource: ResourceOption = None,
    probe: ProbeOption = None,
    as_json: JsonOption = False,
    junit: JunitOption = None,
    wait: WaitOption = 0,
) -> int:
    """Isolate the node that runs a service, and check that the service never runs twice."""
    return _run("split-brain", lab, as_json, resource=resource, probe=probe, junit=junit, lock_timeout=wait)


def cts(
    lab: LabOption = DEFAULT_LAB,
    faults: Annotated[int, FAULTS] = 17,
    seed: SeedOption = None,
    first: Annotated[int, FIRST] = 1,
    minutes: Annotated[
        float | None, typer.Option("--minutes", metavar="MINUTES", min=0.1, help=TIME_LIMIT)
    ] = None,
    resource: ResourceOption = None,
    probe: ProbeOption = None,
    as_json: JsonOption = False,
    junit: JunitOption = None,
    wait: WaitOption = 0,
) -> int:
    """Run the scenarios of Pacemaker's Cluster Test Suite (CTS) in random order."""
    return _run(
        "cts", lab, as_json, faults=faults, seed=seed, first=first, minutes=minutes,
        resource=resource, probe=probe, junit=junit, lock_timeout=wait,
    )  # fmt: skip


def random_(
    lab: LabOption = DEFAULT_LAB,
    minutes: Annotated[
        float, typer.Option("--minutes", metavar="MINUTES", min=0.1, max=300, help=TIME_LIMIT)
    ] = 10,
    seed: SeedOption = None,
    resource: ResourceOption = None,
    probe: ProbeOption = None,
    as_json: JsonOption = False,
    junit: JunitOption = None,
    wait: WaitOption = 0,
) -> int:
    """Inject randomly chosen faults, one at a time, for a given number of minutes."""
    return _run(
        "random", lab, as_json, seed=seed, minutes=minutes,
        resource=resource, probe=probe, junit=junit, lock_timeout=wait,
    )  # fmt: skip


def _run(name: DrillName, lab: str, as_json: bool, **options: Unpack[DrillOptions]) -> int:
    from labctl.api.trials.drills import run_drill

    with showing_progress(f"labctl drill {name}{lab_flag(lab)}") as context:
        result = run_drill(open_lab(lab, context), name, **options)
    if as_json:
        console.document(result.document())
    else:
        codes = list(dict.fromkeys(warning.code for warning in result.warnings))
        console.table(*table(result.faults, codes))
        for warning in result.warnings:
            console.line(Joined(" ", [f"[{codes.index(warning.code) + 1}]", warning.message]))
        console.report(result)
    if result.interrupted:
        return INTERRUPTED
    return OK if result.ok else FAILED


def table(faults: Sequence[DrillFault], codes: Sequence[str] = ()) -> tuple[list[str], list[list[str]]]:
    """The headings and rows. The column of promotions appears only if there were any.

    codes: of a twin's warnings, in the order of their footnotes.
    """
    has_promotions = any(fault.promoted is not None for fault in faults)
    shown = [has_promotions or column is not PROMOTED for column in COLUMNS]
    return list(compress(COLUMNS, shown)), [list(compress(_row(fault, codes), shown)) for fault in faults]


def _row(fault: DrillFault, codes: Sequence[str]) -> list[str]:
    fenced = f"{_seconds(fault.fencing)} {','.join(fault.fenced)}".strip()
    node = next((promotion.node for promotion in fault.promotions if promotion.seconds == fault.promoted), "")
    promoted = f"{_seconds(fault.promoted)} {node}".strip()
    cells: dict[DrillFigure, str] = {
        "noticed": _seconds(fault.noticed),
        "fencing": fenced,
        "promoted": promoted,
        "gap": Text("ran twice") if fault.twice or fault.overpromoted else _seconds(fault.gap),
        "whole": _seconds(fault.whole),
    }
    for figure, affecting in fault.warnings.items():
        footnotes = ",".join(str(codes.index(code) + 1) for code in affecting)
        cells[figure] = Joined(" ", [cells[figure], f"[{footnotes}]"])
    return [str(fault.number), fault.test, fault.where, *cells.values()]


def _seconds(seconds: float | None) -> str:
    return "" if seconds is None else f"{seconds:.1f} s"
