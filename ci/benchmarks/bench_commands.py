"""The CPU time of each everyday command through the CLI, the API and the page, at two sizes of a lab."""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from functools import partial
from itertools import product
from typing import Any

import psutil

from ci.benchmarks import bench_scale, bench_table
from ci.benchmarks.bench_subject import Subject
from labctl import Lab
from labctl.host.cgroups import cgroup2_mounts
from tests.rig.web import serving

RESOURCES, SNAPSHOTS = 40, 10  # the default lab has four fence devices and one snapshot
EXERCISE = "day2/first-resource"
SECONDS, MAX_REST_SECONDS = 600, 10
AT_REST = 0.3  # processors

Seconds = dict[str, float]  # by command
Meter = Callable[[], float]  # processor seconds so far


@dataclass(frozen=True)
class Command:
    """query, action: what the page sends for it, if it has this command."""

    words: str
    call: Callable[[Lab], object]
    query: str = ""
    action: dict[str, Any] = field(default_factory=dict)


COMMANDS = (
    Command("status", lambda lab: lab.status()),
    Command("validate", lambda lab: lab.validate(), action={"action": "validate"}),
    Command("why", lambda lab: lab.overview()),
    Command("why fence-node1", lambda lab: lab.why("fence-node1"), query="why?name=fence-node1"),
    Command("why node1", lambda lab: lab.why("node1"), query="why?name=node1"),
    Command("audit", lambda lab: lab.audit(), action={"action": "audit"}),
    Command("wait idle", lambda lab: lab.wait_for_idle()),
    Command("logs", lambda lab: lab.logs(), query="logs"),
    Command("exec node1 -- true", lambda lab: lab.node("node1").run("true")),
    Command("inventory", lambda lab: lab.inventory()),
    Command("up", lambda lab: Lab.up(lab.name), action={"action": "up"}),
    Command(
        "fault inject bmc-gone node2",
        lambda lab: lab.inject_fault("bmc-gone", "node2"),
        action={"action": "fault.inject", "kind": "bmc-gone", "nodes": ["node2"]},
    ),
    Command("fault list", lambda lab: lab.list_faults(), query="faults"),
    Command("fault heal", lambda lab: lab.heal_faults(), action={"action": "fault.heal"}),
    Command(
        "snapshot create x",
        lambda lab: lab.create_snapshot("x"),
        action={"action": "snapshot.create", "name": "x"},
    ),
    Command("snapshot list", lambda lab: lab.list_snapshots(), query="snapshots"),
    Command(
        "drill failover", lambda lab: lab.drill("failover"), action={"action": "drill", "name": "failover"}
    ),
    Command(
        "snapshot restore x",
        lambda lab: lab.restore_snapshot("x"),
        action={"action": "snapshot.restore", "name": "x"},
    ),
    Command(
        "snapshot delete x",
        lambda lab: lab.delete_snapshot("x"),
        action={"action": "snapshot.delete", "name": "x"},
    ),
    Command("exercise list", lambda lab: lab.course().exercises(), query="course/exercises"),
    Command(
        f"exercise start {EXERCISE} --reset",
        lambda lab: lab.course().start(EXERCISE, reset=True),
        action={"action": "course.start", "name": EXERCISE, "reset": True},
    ),
    Command("hint", lambda lab: lab.course().hint(), action={"action": "course.hint"}),
    Command("check", lambda lab: lab.course().check(), action={"action": "course.check"}),
    Command("finish", lambda lab: lab.course().finish(), action={"action": "course.finish"}),
)


def measure(subject: Subject, family: str) -> Iterator[tuple[str, Seconds]]:
    """Yield each column, such as "CLI, large", with its figures."""
    os.environ["LABCTL_NO_SERVER"] = "1"  # its workers would be neither children nor in the lab
    os.environ["LABCTL_LAB"] = subject.lab
    with subject.own_lab():
        subject.on_lab("up", "--family", family)
        lab = Lab.open(subject.lab)
        interfaces = {"CLI": partial(_cli, subject), "API": partial(_api, lab), "page": partial(_page, lab)}
        with _meter(lab) as cpu:
            for size, (interface, through) in product(("default", "large"), interfaces.items()):
                Lab.up(lab.name)  # an exercise leaves the lab without its shared disks and resources
                if size == "large":
                    _enlarge(lab)
                yield f"{interface}, {size}", dict(through(cpu))


@contextlib.contextmanager
def _meter(lab: Lab) -> Iterator[Meter]:
    """Count this process, its finished children, and all labs of the state directory (cgroups(7))."""
    of_all_labs = cgroup2_mounts()[0] / lab.paths.cgroup.parent
    keeper = of_all_labs / "bench"  # without it, a restore would remove the counter with the lab's cgroup
    keeper.mkdir(exist_ok=True)
    try:
        yield lambda: sum(os.times()[:4]) + int((of_all_labs / "cpu.stat").read_text().split()[1]) / 1e6
    finally:
        keeper.rmdir()


def _enlarge(lab: Lab) -> None:
    for number in range(len(lab.list_snapshots().snapshots), SNAPSHOTS):
        lab.create_snapshot(f"spare{number}")
    load = ("cibadmin", "--modify", "--allow-create", "--xml-pipe")
    lab.node("node1").run(*load, stdin=bench_scale.configuration(RESOURCES, len(lab.nodes)), timeout=SECONDS)
    lab.wait_for_idle(timeout=SECONDS)


def _await_rest(cpu: Meter) -> None:
    """Nodes go on booting after a restore, which must not count for the next command."""
    for _ in range(MAX_REST_SECONDS):
        before = cpu()
        time.sleep(1)
        if cpu() - before < AT_REST:
            return


def _spent(cpu: Meter, work: Callable[[], object]) -> float:
    _await_rest(cpu)
    before = cpu()
    work()
    return cpu() - before


def _cli(subject: Subject, cpu: Meter) -> Iterator[tuple[str, float]]:
    def call(words: str) -> None:
        result = subject.labctl(*words.split(), check=False)
        if result.rc > 1:  # 1 is a verdict
            raise RuntimeError(f"{words}: {result.stderr}")

    for command in COMMANDS:
        yield command.words, _spent(cpu, partial(call, command.words))


def _api(lab: Lab, cpu: Meter) -> Iterator[tuple[str, float]]:
    for command in COMMANDS:
        yield command.words, _spent(cpu, partial(command.call, lab))


def _page(lab: Lab, cpu: Meter) -> Iterator[tuple[str, float]]:
    """With an open connection, so the figures include the server's watching of the lab."""
    with serving(lab.name) as client, client.events() as events:
        server = psutil.Process(client.process.pid)

        def with_server() -> float:
            return cpu() + float(sum(server.cpu_times()[:4]))  # with its children's

        events.until("state", lambda state: not state["connecting"])
        for command in COMMANDS:
            if command.query:
                yield command.words, _spent(with_server, partial(client.get, command.query))
            elif command.action:
                yield command.words, _spent(with_server, partial(events.run, **command.action))


def table(columns: dict[str, Seconds]) -> str:
    rows = [
        [f"`{name}`", *(f"{seconds[name]:.2f}" if name in seconds else "" for seconds in columns.values())]
        for name in (command.words for command in COMMANDS)
    ]
    return bench_table.table(["CPU seconds", *columns], rows)
