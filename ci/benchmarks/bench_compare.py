"""This checkout against another commit: the start, commands on a running lab, an idle lab, and the goals."""

from __future__ import annotations

import time
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from ci.benchmarks import bench_table
from ci.benchmarks.bench_subject import CHANGED, FIRST, REPEATED, REPEATS, Figures, Subject, middle
from labctl import Lab
from labctl.api.cib_reset import record_baseline, reset_cib
from labctl.base.errors import CommandFailed

PARTS = (
    "start", "status", "commands", "idle", "pcsd", "reset", "snapshot", "restore", "failover", "check",
    "saving", "run", "plain",
)  # fmt: skip
OF_BOTH = set(PARTS) - {"status", "reset", "plain"}  # these three need only this checkout
IDLE_SECONDS = 60.0  # the monitor interval of the fence devices
READY, PCS, CHECK = "up until pcsd answers", "pcs status in a node", "check --quick"
RESET, RESTORE, PLAIN, IDLE = "CIB reset", "restore", "plain sequence", "idle lab"
RESTORE_COMMAND, RESTART = "snapshot restore", "restart of an unfinished exercise"
SNAPSHOT, FAILOVER = "snapshot create", "failover after a power loss"
GUI = "status request of pcsd's GUI"
CURL = ("curl", "-fskm", "60", "-H", "X-Requested-With: XMLHttpRequest", "-b", "/run/jar", "-c", "/run/jar")
PCSD = "https://localhost:2224"
COMMANDS = {
    "--version": ("--version",),
    "exec -- true": ("exec", "node1", "--", "true"),
    "why": ("why", "fence-node1"),
    "up again": ("up",),
}
RUNS, LEFTOVER_SECONDS = "1,000 calls of Node.run", 10
RUN_COMMANDS = """
import sys, time
from labctl import Lab
node, began = Lab.open(sys.argv[1]).node("node1"), time.monotonic()
for _ in range(1000):
    node.run("true")
print(time.monotonic() - began)
"""
EXERCISE = "day2/first-resource"  # it needs four nodes
FAILING_CHECK = "check --quick after a mistake"
# It stops the solved exercise's resource, so that the check has to ask for the cause.
MISTAKE = """
cibadmin --create --scope constraints --xml-text '<rsc_location id="connected" rsc="vip">
  <rule id="connected-rule" score="-INFINITY">
  <expression id="is-set" attribute="ping" operation="not_defined"/>
</rule></rsc_location>'
sleep 1; crm_resource --wait
"""
# A test's leftovers: a running group of two resources, its constraint, and a node in standby.
TEST = """
cibadmin --modify --allow-create --xml-text '<configuration><resources><group id="site">
  <primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
    <instance_attributes id="vip-options"><nvpair id="vip-ip" name="ip" value="192.168.90.210"/>
    </instance_attributes></primitive>
  <primitive id="app" class="ocf" provider="pacemaker" type="Dummy"/>
</group></resources><constraints>
  <rsc_location id="site-home" rsc="site" node="node2.example.com" score="100"/>
</constraints></configuration>'
crm_attribute --node=node1.example.com --name=standby --update=on
crm_resource --wait
"""
AWAIT_FAILOVER = """
for try in $(seq 600); do
  crm_resource --resource app --locate --quiet 2>/dev/null | grep -qv node2 && exit
  sleep 0.1
done
exit 1
"""
UNITS = {"wall": "seconds", "cpu": "CPU seconds", "cores": "cores", "memory": "MiB", "left": "processes left"}


class Goal(NamedTuple):
    """This checkout's figure, divided by another: `base` of the same round, or else the other commit's."""

    figure: str
    limit: float
    base: str = ""
    unit: str = "wall"


NO_SLOWER = 1.05  # than the other commit; rounds of one commit differ by that much
GOALS = (
    *(Goal(name, 0.8, PCS) for name in (FIRST, REPEATED, CHANGED)),
    Goal(READY, bench_table.RATIO_GOAL, PLAIN),
    Goal(RESET, 0.2, RESTORE),
    *(Goal(name, NO_SLOWER) for name in (READY, FIRST, REPEATED, RESTORE_COMMAND, CHECK, *COMMANDS)),
    *(Goal(name, NO_SLOWER, unit="cpu") for name in (READY, GUI)),
    *(Goal(name, NO_SLOWER) for name in (SNAPSHOT, FAILOVER)),
    Goal(FAILING_CHECK, 1.5),
    Goal(RUNS, 0.33),
    Goal(RESTART, 1.1),  # it saves the work
    Goal(IDLE, 1.0, unit="cores"),
    Goal(IDLE, 1.05, unit="memory"),
)


def measure(
    subject: Subject, nodes: int, family: str, parts: Collection[str], idle_seconds: float
) -> Figures:
    """The figures of one version, on one lab that is created and removed here."""
    with subject.own_lab():
        figures: Figures = {READY: subject.start(nodes, family), FIRST: subject.first_status()}
        if "status" in parts:
            pairs = [(subject.timed("status"), subject.pcs_status()) for _ in range(REPEATS)]
            figures[REPEATED], figures[PCS] = map(middle, zip(*pairs, strict=True))
            figures[CHANGED] = subject.status_after_change()
        if "commands" in parts:
            figures |= {name: subject.repeated(*arguments) for name, arguments in COMMANDS.items()}
        if "idle" in parts:
            figures[IDLE] = _idle(subject, idle_seconds)
        if "pcsd" in parts:
            figures[GUI] = _gui_status(subject)
        if "reset" in parts:
            figures |= _reset(subject)
        if "snapshot" in parts:
            figures[SNAPSHOT] = middle([subject.timed(SNAPSHOT, f"bench-{run}") for run in range(REPEATS)])
        if "restore" in parts:
            figures[RESTORE_COMMAND] = subject.repeated("snapshot restore", "fresh")
        if "failover" in parts:
            figures[FAILOVER] = _failover(subject)
        if "saving" in parts:
            subject.on_lab("exercise", EXERCISE)
            figures[RESTART] = subject.repeated("exercise", EXERCISE, "--reset")
        if "check" in parts:
            subject.on_lab("exercise", EXERCISE, "--reset")
            subject.on_lab("solve")
            subject.first_status()  # the exercise's start has ended the helpers
            figures[CHECK] = subject.repeated("check", "--quick")
            subject.in_node("sh", "-ec", MISTAKE)
            figures[FAILING_CHECK] = middle([_failing_check(subject) for _ in range(REPEATS)])
        if "run" in parts:  # last, because the processes that it may leave would slow the other parts
            figures[RUNS] = _runs(subject)
        return figures


def _runs(subject: Subject) -> Figures:
    """Also counts the new processes of the lab that remain some seconds after the last call."""
    before = subject.processes()
    seconds = float(subject.python("-c", RUN_COMMANDS, subject.lab).stdout)
    time.sleep(LEFTOVER_SECONDS)
    return {"wall": seconds, "left": len(subject.processes() - before)}


def _failing_check(subject: Subject) -> Figures:
    began = time.monotonic()
    try:
        subject.on_lab("check", "--quick")
    except CommandFailed:
        return {"wall": time.monotonic() - began}
    raise RuntimeError("The check has passed despite the mistake.")


def _failover(subject: Subject) -> Figures:
    """From the command that cuts node2's power until its resources run on another node."""
    subject.in_node("sh", "-ec", TEST)
    began = time.monotonic()
    subject.on_lab("power", "off", "node2")
    subject.in_node("sh", "-c", AWAIT_FAILOVER)
    seconds = time.monotonic() - began
    subject.on_lab("snapshot restore", "fresh")
    return {"wall": seconds}


def _idle(subject: Subject, seconds: float) -> Figures:
    cpu = subject.cpu()
    time.sleep(seconds)
    return {"cores": (subject.cpu() - cpu) / seconds, "memory": subject.memory()}


def _gui_status(subject: Subject) -> Figures:
    """The request from which the GUI draws a cluster. Its work is that of all nodes."""
    subject.in_node(*CURL, "-d", "username=hacluster&password=centos", f"{PCSD}/ui/login")
    runs = []
    for _ in range(REPEATS):
        cpu, began = subject.cpu(), time.monotonic()
        subject.in_node(*CURL, f"{PCSD}/managec/ha_cluster_lab/cluster_status")
        runs.append({"wall": time.monotonic() - began, "cpu": subject.cpu() - cpu})
    return middle(runs)


def _reset(subject: Subject) -> Figures:
    """Both in this process, as in the pytest plugin."""
    lab = Lab.open(subject.lab)
    baseline, runs = record_baseline(lab), []
    for _ in range(REPEATS):
        subject.in_node("sh", "-ec", TEST)
        began = time.monotonic()
        reset_cib(lab, baseline)
        runs.append({"wall": time.monotonic() - began})
    return {RESET: middle(runs), RESTORE: {"wall": lab.restore_snapshot("fresh").seconds}}


def _values(rounds: Sequence[Mapping[str, Any]], side: str, name: str, unit: str) -> list[float]:
    return [figures[side][name][unit] for figures in rounds if unit in figures[side].get(name, ())]


def goals_table(rounds: Sequence[Mapping[str, Any]], commit: str | None) -> str:
    """Each goal whose part has run. Ratios are taken within each round."""

    def rows() -> Iterator[list[str]]:
        for name, limit, base, unit in GOALS:
            ours = _values(rounds, "this", name, unit)
            theirs = _values(rounds, "this" if base else "other", base or name, unit)
            if ours and theirs:
                ratios = [value / other for value, other in zip(ours, theirs, strict=True)]
                yield bench_table.goal_row(f"{name} / {base or commit}, {UNITS[unit]}", ratios, limit)

    return bench_table.table(bench_table.GOAL_HEAD, list(rows()))


def figures_table(rounds: Sequence[Mapping[str, Any]], commit: str | None) -> str:
    """This checkout's figures, and beside them those of the other commit, if there is one."""
    sides = bench_table.sides(commit)
    rows = [
        [
            f"{name}, {UNITS[unit]}",
            *(
                bench_table.spread(_values(rounds, side, name, unit), digits=3 if unit == "cores" else 2)
                for side in sides
            ),
        ]
        for name, figure in rounds[0]["this"].items()
        for unit in UNITS
        if unit in figure
    ]
    return bench_table.table(["median (range)", *sides.values()], rows)
