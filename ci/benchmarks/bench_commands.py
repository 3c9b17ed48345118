"""The CPU time of each command through the CLI, the API and the page, at two sizes of a lab."""

from __future__ import annotations

import contextlib
import json
import os
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from itertools import product
from pathlib import Path

import psutil

from ci.benchmarks import bench_scale, bench_table
from ci.benchmarks.bench_command_list import AT_BOTH_SIZES, AT_DEFAULT_SIZE, EVIDENCE, Command
from ci.benchmarks.bench_subject import Subject, disable_command_server
from labctl import Lab
from labctl.api.evidence import save_evidence
from labctl.host.cgroups import cgroup2_mounts
from tests.rig.classroom import free_port
from tests.rig.web import serving

RESOURCES, SNAPSHOTS = 40, 10  # the default lab has four fence devices and one snapshot
PARTS = ("CLI", "API", "page")
SIZES = {"default": AT_BOTH_SIZES + AT_DEFAULT_SIZE, "large": AT_BOTH_SIZES}
CLASS = "bench"
SECONDS, MAX_REST_SECONDS = 600, 10
AT_REST = 0.3  # processors

Seconds = dict[str, float]  # by command
Figures = Iterator[tuple[str, float]]
Meter = Callable[[], float]  # processor seconds so far
Interface = Callable[[Lab, Sequence[Command], Meter], Figures]


def measure(subject: Subject, family: str, parts: Sequence[str]) -> Iterator[tuple[str, Seconds]]:
    """Yield each column, such as "CLI, large", with its figures."""
    disable_command_server()
    for size, interface in product(SIZES, parts):
        with subject.own_lab():
            subject.on_lab("up", "--family", family)
            if size == "large":
                _enlarge(Lab.open(subject.lab))
            with _own_directory(subject, family):
                yield f"{interface}, {size}", cpu_seconds(subject, family, interface, SIZES[size])


def cpu_seconds(subject: Subject, family: str, interface: str, commands: Sequence[Command]) -> Seconds:
    """Run those of the commands that the interface has, in the subject's lab."""
    os.environ["LABCTL_LAB"], os.environ["LABCTL_CLASS"] = subject.lab, CLASS
    interfaces: dict[str, Interface] = {"CLI": partial(_cli, subject, family), "API": _api, "page": _page}
    lab = Lab.open(subject.lab)
    with _meter(lab) as cpu:
        return dict(interfaces[interface](lab, commands, cpu))


@contextlib.contextmanager
def _own_directory(subject: Subject, family: str) -> Iterator[None]:
    """Enter a temporary directory with the files that the commands read."""
    with tempfile.TemporaryDirectory(prefix="labctl-bench-") as directory, contextlib.chdir(directory):
        Path(save_evidence(Lab.open(subject.lab), directory).directory).rename(EVIDENCE)
        Path("roster.csv").write_text("name\nStudent\n")
        settings = {"roster": "roster.csv", "gateway": {"port": free_port()}, "lab": {"family": family}}
        Path("class.yaml").write_text(json.dumps(settings))
        try:
            yield
        finally:
            # The class exists only after an interruption.
            subject.labctl("class", "down", "--class", CLASS, "--yes", check=False)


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


def _cli(subject: Subject, family: str, _: Lab, commands: Sequence[Command], cpu: Meter) -> Figures:
    here = replace(subject, cwd=Path.cwd())

    def call(words: str) -> None:
        result = here.labctl(*words.format(family=family).split(), check=False)
        if result.rc > 1:  # 1 is a verdict
            raise RuntimeError(f"{words}: {result.stderr}")

    for command in commands:
        yield command.words, _spent(cpu, partial(call, command.words))


def _api(lab: Lab, commands: Sequence[Command], cpu: Meter) -> Figures:
    for command in commands:
        if command.call:
            yield command.words, _spent(cpu, partial(command.call, lab))


def _page(lab: Lab, commands: Sequence[Command], cpu: Meter) -> Figures:
    """With an open connection, so the figures include the server's watching of the lab."""
    with serving(lab.name) as client, client.events() as events:
        server = psutil.Process(client.process.pid)

        def with_server() -> float:
            return cpu() + float(sum(server.cpu_times()[:4]))  # with its children's

        events.until("state", lambda state: not state["connecting"])
        for command in commands:
            if command.query:
                yield command.words, _spent(with_server, partial(client.get, command.query))
            elif command.action:
                yield command.words, _spent(with_server, partial(events.run, **command.action))


def table(commands: Sequence[Command], columns: dict[str, Seconds]) -> str:
    rows = [
        [f"`{name}`", *(f"{seconds[name]:.2f}" if name in seconds else "" for seconds in columns.values())]
        for name in (command.words for command in commands)
    ]
    return bench_table.table(["CPU seconds", *columns], rows)
