"""The CPU time that an open page adds to the default drill, in a lab with 40 resources."""

from __future__ import annotations

from collections.abc import Generator, Sequence

import psutil

from ci.benchmarks import bench_scale, bench_table
from ci.benchmarks.bench_subject import Subject, disable_command_server
from labctl import Lab
from tests.rig.web import healthy, serving

LAB = "bench-page"
RESOURCES, NODES = 40, 4
SECONDS = 600
GOAL = 1.2
CLOSED, OPEN, SERVER = "drill without a page", "drill with a page", "of that, the web server"

Round = dict[str, float]  # CPU seconds


def measure(subject: Subject, family: str, rounds: int) -> Generator[Round]:
    """Yield each round. Its two drills change their order in the next one."""
    disable_command_server()
    with subject.own_lab():
        subject.on_lab("up", "--nodes", str(NODES), "--family", family, "--no-snapshot")
        lab = Lab.open(subject.lab)
        load = ("cibadmin", "--modify", "--allow-create", "--xml-pipe")
        lab.node("node1").run(*load, stdin=bench_scale.configuration(RESOURCES, NODES), timeout=SECONDS)
        drills = [_without_page, _with_page]
        for _ in range(rounds):
            figures: Round = {}
            for drill in drills:
                lab.wait_for_idle(timeout=SECONDS)
                figures |= drill(subject)
            yield figures
            drills.reverse()


def _drill(subject: Subject) -> float:
    """The CPU seconds of the command and of the lab."""
    before = subject.cpu()
    subject.on_lab("drill failover")
    return subject.cpu() - before


def _without_page(subject: Subject) -> Round:
    return {CLOSED: _drill(subject)}


def _with_page(subject: Subject) -> Round:
    """A WebSocket client takes the place of the tab, so the browser's drawing does not count."""
    with serving(subject.lab) as client, client.events() as events:
        events.until("state", lambda state: healthy(state) and not state["connecting"])
        server = psutil.Process(client.process.pid)
        before = sum(server.cpu_times()[:4])  # with its children's
        drill = _drill(subject)
        served = sum(server.cpu_times()[:4]) - before
    return {OPEN: drill + served, SERVER: served}


def tables(rounds: Sequence[Round]) -> str:
    """The ratio with its goal, and the seconds."""
    ratios = [figures[OPEN] / figures[CLOSED] for figures in rounds]
    goal = bench_table.goal_row("CPU time of a drill, with a page / without", ratios, GOAL)
    rows = [
        [name, bench_table.spread([figures[name] for figures in rounds])] for name in (CLOSED, OPEN, SERVER)
    ]
    seconds = bench_table.table(["", "CPU seconds"], rows)
    return f"{bench_table.table(bench_table.GOAL_HEAD, [goal])}\n\n{seconds}"
