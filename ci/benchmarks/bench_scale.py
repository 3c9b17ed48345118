"""How the time of `status` grows with the number of nodes and of resources. Each lab is set up once."""

from __future__ import annotations

import tempfile
from collections.abc import Collection, Generator, Mapping
from pathlib import Path
from statistics import median
from xml.etree import ElementTree as ET

from ci.benchmarks import bench_table
from ci.benchmarks.bench_subject import CHANGED, FIRST, REPEATED, Figures, Subject
from labctl import Lab
from labctl.pacemaker.cib.building import child, primitive, rule_location
from labctl.pacemaker.cib.elements import ResourceAgent

SIZES = {"nodes": (4, 16), "resources": (30, 300)}
GOAL = 2.0
SECONDS = 900
NODES = 3  # of the lab with many resources
GROUP = 5
DUMMY = ResourceAgent("ocf", "pacemaker", "Dummy")


def measure(
    subject: Subject, family: str, parts: Collection[str], rounds: int
) -> Generator[tuple[str, Figures]]:
    """Yield each size, such as "16 nodes", with the seconds of its rounds by situation."""
    for count in SIZES["nodes"] if "nodes" in parts else ():
        with subject.own_lab():
            subject.on_lab("up", "--nodes", str(count), "--family", family, "--no-snapshot")
            yield f"{count} nodes", {FIRST: [subject.first_status()["wall"]]} | _status(subject, rounds)
    if "resources" not in parts:
        return
    with subject.own_lab(), tempfile.TemporaryDirectory() as directory:
        # While 900 probes load a slow host, a fence device's monitor can fail.
        override = Path(directory, "override.yaml")
        override.write_text("x-lab: {fencing: {monitor: 1h}}")
        options = ("--storage", "none", "--no-snapshot", "--override", str(override))
        subject.on_lab("up", "--nodes", str(NODES), "--family", family, *options)
        lab = Lab.open(subject.lab)
        for count in SIZES["resources"]:
            load = ("cibadmin", "--modify", "--allow-create", "--xml-pipe")
            lab.node("node1").run(*load, stdin=configuration(count), timeout=SECONDS)
            lab.wait_for_idle(timeout=SECONDS)
            subject.first_status()
            yield f"{count} resources", _status(subject, rounds)


def _status(subject: Subject, rounds: int) -> Figures:
    repeated = [subject.repeated("status")["wall"] for _ in range(rounds)]
    return {REPEATED: repeated, CHANGED: [subject.status_after_change()["wall"] for _ in range(rounds)]}


def configuration(count: int, nodes: int = NODES) -> str:
    """So many primitives in groups, each with a location rule. It contains every smaller configuration."""
    root = ET.Element("configuration")
    for number in range(count // GROUP):
        group = ET.SubElement(child(root, "resources"), "group", id=f"app{number}")
        for name in (f"app{number}-part{part}" for part in range(GROUP)):
            monitor = {"id": f"{name}-monitor", "name": "monitor", "interval": "1h"}
            group.append(primitive(name, DUMMY, {"fake": name}, [monitor]))
        home = f"#uname eq node{number % nodes + 1}.example.com"
        child(root, "constraints").append(rule_location(f"app{number}-home", f"app{number}", home, "100"))
    return ET.tostring(root, encoding="unicode")


def tables(sizes: Mapping[str, Figures]) -> str:
    """The ratios of the medians with their goal, and the seconds."""
    goals = [
        bench_table.goal_row(
            f"{name}, {large} {part} / {small}",
            [median(values) / median(sizes[f"{small} {part}"][name])],
            GOAL,
        )
        for part, (small, large) in SIZES.items()
        for name, values in sizes.get(f"{large} {part}", {}).items()
    ]
    names = (FIRST, REPEATED, CHANGED)
    rows = [
        [size, *(bench_table.spread(times.get(name, ())) for name in names)] for size, times in sizes.items()
    ]
    return (
        f"{bench_table.table(bench_table.GOAL_HEAD, goals)}\n\n{bench_table.table(['seconds', *names], rows)}"
    )
