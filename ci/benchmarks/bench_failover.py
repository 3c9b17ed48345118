"""A failover, phase by phase: a node loses its power, and a client outside the cluster waits for the VIP.

Each round cuts the power of the node that runs a group of a VIP and three services; every second round
this node is also the cluster's DC.  The client tries a TCP connection to the VIP every 50 ms.  When a phase
ended is in the journals of the other nodes; all of them have one clock.
"""

from __future__ import annotations

import json
import re
import sys
import time
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import median
from typing import Any

from ci.benchmarks import bench_plain, bench_table
from labctl import Lab
from labctl.base.errors import ActionFailed
from labctl.base.paths import lab_paths
from labctl.base.run import run
from labctl.base.wait import wait_until
from labctl.bubble.switch import switch
from labctl.lab import resolved
from labctl.lab.engine import engine_of
from labctl.nodes.cluster import state
from labctl.nodes.engine.base import Engine
from labctl.nodes.facts import NodeFacts

LAB = "bench-failover"
COMMAND_SECONDS = 900
SETTLE_SECONDS, AWAY_SECONDS = 180, 120
# Scenario, "" for none: the goal for the VIP, in seconds.
GOALS = {"": 12.0, "fast-failover": 6.0}
VIP, SERVICES = "bench-vip", ("bench-files", "bench-db", "bench-web")

# A phase and what ends it, in the words of corosync 3 (exec/totemsrp.c) and of Pacemaker 2.1 and 3.0
# (daemons/controld/controld_fencing.c, controld_execd.c).  The first such line after the one before counts.
PHASES = {
    "token lost": r"A processor failed, forming new configuration",
    "consensus": r"A new membership .* was formed\. Members .*left",
    "fencing decided": r"Requesting (?:peer )?fencing \(\w+\)",
    "fencing confirmed": r"Peer \S+ was terminated",
    "VIP started": rf"Result of start operation for {VIP} on \S+: ok",
}
ANSWERS, ALL = "VIP answers", "the whole group runs"
LAST = re.compile(rf"Result of start operation for {SERVICES[-1]} on \S+: ok", re.IGNORECASE)
LINE = re.compile(r"(?P<at>\d+\.\d+) \S+ (?P<program>[\w-]+)\[\d+\]: *(?P<words>.*)")

# Prints when the address answered last before it was silent for a second, and first after.  Port 1 is
# closed: a refusal is an answer, too, and starts no program on the node.
CLIENT = """
import json, socket, sys, time
last = None
end = time.time() + float(sys.argv[2])
while time.time() < end:
    now = time.time()
    try:
        socket.create_connection((sys.argv[1], 1), 0.2).close()
        there = True
    except ConnectionRefusedError:
        there = True
    except OSError:
        there = False
    if there and last and now - last > 1:
        print(json.dumps({"last": last, "first": time.time()}))
        break
    last = now if there else last
    time.sleep(0.05)
"""


def measure(rounds: int, nodes: int, family: str, scenario: str) -> list[dict[str, Any]]:
    """The rounds in one lab: seconds since the power was cut, by phase; "dc", "busy". Raises LabError."""
    bench_plain.clear(LAB)
    try:
        words = ["--scenario", scenario] if scenario else []
        _labctl("up", "--nodes", str(nodes), "--family", family, "--storage", "none", "--json", *words)
        engine = engine_of(lab_paths(LAB))
        try:
            return [_round(engine, on_dc=number % 2 == 1) for number in range(rounds)]
        finally:
            engine.close()
    finally:
        bench_plain.clear(LAB)


def table(scenarios: Mapping[str, Sequence[Mapping[str, Any]]]) -> str:
    """Per scenario what each phase took, and when it was over; medians with the range, Markdown."""
    tables = []
    for scenario, rounds in scenarios.items():
        names = [*PHASES, ANSWERS, ALL]
        rows = []
        for before, name in zip(["", *names], names, strict=False):
            spent = [figures["at"][name] - (figures["at"][before] if before else 0.0) for figures in rounds]
            over = [figures["at"][name] for figures in rounds]
            rows.append([name, bench_table.spread(spent), bench_table.spread(over)])
        away = median(figures["at"][ANSWERS] for figures in rounds)
        goal = GOALS.get(scenario, GOALS[""])
        head = [scenario or "default", "the phase, s", "since the power was cut, s"]
        load = bench_table.spread([figures["busy"] for figures in rounds])
        tables.append(
            bench_table.table(head, rows)
            + f"\n\nThe VIP is away for {away:.1f} s (goal: at most {goal:.0f}); {len(rounds)} failovers, "
            + f"{sum(figures['dc'] for figures in rounds)} of them of the DC; "
            + f"processors busy before each: {load}."
        )
    return "\n\n".join(tables)


def _round(engine: Engine, *, on_dc: bool) -> dict[str, Any]:
    paths = lab_paths(LAB)
    lab = resolved.known(paths).lab
    names = {node.hostname: node.name for node in lab.nodes}
    dc = _settled(engine, names)
    victim = dc if on_dc else next(host for host in names if host != dc)
    _place(engine, names[victim], victim, str(lab.vips.web))
    _settled(engine, names)
    busy = bench_table.busy()
    found = Lab(LAB).require_running()
    client = [*found.enter("--net"), sys.executable, "-c", CLIENT, str(lab.vips.web), str(AWAY_SECONDS)]
    with ThreadPoolExecutor(1) as pool:
        asked = pool.submit(run, client, timeout=AWAY_SECONDS + 10)
        time.sleep(1.0)  # it has asked some times
        began = time.time()
        switch(paths, "off", names[victim])
        told = asked.result().stdout
    if not told:
        raise ActionFailed(f"The VIP did not answer within {AWAY_SECONDS} s.", fix=f"labctl why {VIP}")
    others = [name for host, name in names.items() if host != victim]
    lines: list[str] = []
    wait_until("the whole group", lambda: _has_all(engine, others, began, lines), timeout=60, every=0.5)
    at = phases(lines, began) | {ANSWERS: json.loads(told)["first"] - began}
    figures = {"at": at, "dc": on_dc, "busy": busy, "journal": lines}
    told = ", ".join(f"{name} {seconds:.2f}" for name, seconds in at.items())
    print(f"{'DC' if on_dc else 'member'} {names[victim]}, {busy} busy: {told}", file=sys.stderr, flush=True)
    return figures


def phases(lines: Sequence[str], began: float) -> dict[str, float]:
    """When each phase was over, in seconds since `began`, from the journals' lines."""
    told = sorted((float(found["at"]) - began, found["words"]) for found in map(LINE.match, lines) if found)
    ends: dict[str, float] = {}
    last = 0.0
    for name, words in PHASES.items():
        end = re.compile(words, re.IGNORECASE)
        last = next((at for at, said in told if at >= last and end.search(said)), last)
        ends[name] = last
    ends[ALL] = next((at for at, said in told if at >= last and LAST.search(said)), last)
    return ends


def _has_all(engine: Engine, others: Sequence[str], since: float, lines: list[str]) -> bool:
    """Read the others' journals into lines; whether the group's last service has started."""
    lines.clear()
    words = ["journalctl", "--no-pager", "--output=short-unix", f"--since=@{since:.6f}",
             "--identifier=corosync", "--identifier=pacemaker-controld", "--identifier=pacemaker-fenced",
             "--identifier=pacemaker-schedulerd", "--identifier=pacemaker-based"]  # fmt: skip
    for name in others:
        lines += engine.node(name).run(words, timeout=30, check=False).stdout.splitlines()
    return any(LAST.search(line) for line in lines)


def _settled(engine: Engine, names: Mapping[str, str]) -> str:
    """Wait until all nodes are members and nothing is left to do; the DC's host name."""
    seen: list[NodeFacts] = []

    def whole() -> str:
        seen[:] = [state.ask(engine.node(name)) for name in names.values()]
        views = [view for state in seen if (view := state.cluster) and view.dc and view.healthy == set(names)]
        return views[0].dc if len(views) == len(names) else ""

    dc = wait_until(
        "all members", whole, timeout=SETTLE_SECONDS, every=0.5,
        last_seen=lambda: "\n".join(state.failure or repr(state.cluster) for state in seen),
    )  # fmt: skip
    engine.node(names[dc]).run(["crm_resource", "--wait", "--timeout=120"], timeout=130)
    time.sleep(2.0)  # monitors that begin when a resource has started
    return dc


def _place(engine: Engine, name: str, host: str, address: str) -> None:
    """Have the group run on this node, in one change, and stay where it goes later."""
    dummies = "".join(
        f'<primitive id="{service}" class="ocf" provider="pacemaker" type="Dummy"/>' for service in SERVICES
    )
    document = f"""<configuration><resources><group id="bench">
      <meta_attributes id="bench-meta">
        <nvpair id="bench-stay" name="resource-stickiness" value="100"/></meta_attributes>
      <primitive id="{VIP}" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="{VIP}-ia"><nvpair id="{VIP}-ip" name="ip" value="{address}"/>
          <nvpair id="{VIP}-mask" name="cidr_netmask" value="24"/></instance_attributes>
        <operations><op id="{VIP}-monitor" name="monitor" interval="10s"/></operations></primitive>{dummies}
      </group></resources>
      <constraints><rsc_location id="bench-there" rsc="bench" node="{host}" score="1000"/></constraints>
    </configuration>"""
    node = engine.node(name)
    node.run(["cibadmin", "--modify", "--allow-create", "--xml-text", document], timeout=60)
    node.run(["crm_resource", "--wait", "--timeout=120"], timeout=130)
    node.run(["cibadmin", "--delete", "--xpath", "//rsc_location[@id='bench-there']"], timeout=60)


def _labctl(verb: str, *words: str) -> str:
    root = Path(__file__).resolve().parents[2]
    argv = [sys.executable, "-m", "labctl", verb, "--lab", LAB, *words]
    return run(argv, timeout=COMMAND_SECONDS, env={"PYTHONPATH": str(root)}).stdout
