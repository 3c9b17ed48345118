"""The time and memory of an audit of single failures."""

from __future__ import annotations

import json
import sys
import tempfile
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from statistics import median
from xml.etree import ElementTree as ET

from ci.benchmarks import bench_table
from ci.benchmarks.bench_scale import configuration
from ci.benchmarks.bench_subject import Figures
from ci.testing.checkouts import ROOT
from labctl.base.run import run
from labctl.base.threads import ThreadPool
from labctl.lab.up.options import LabOptions
from labctl.nodes.cluster.cib import first_cib
from labctl.nodes.cluster.corosync import corosync_conf
from labctl.pacemaker.cib.building import child, option_set
from labctl.pacemaker.cib.elements import parse_xml
from labctl.pacemaker.cibfile import ASSUMED_SCHEMA

SIZES = {"tiny": (4, 15), "small": (4, 50), "medium": (4, 150), "large": (16, 500)}  # nodes and resources
STATUS_GOAL, OWN_SHARE_GOAL = 20.0, 0.3
PROOF_GOAL = 2.0
# Variants of the small cluster. Each weakness has a cluster-wide fix; a node's name stands for its standby.
NO_FENCING = "no fencing"
WEAKNESSES = ((), (NO_FENCING, "node4"), ("node3", "node4"), ("node2", "node3", "node4"))
SECONDS = 4 * 3600
# Runs labctl, and prints its figures. The scheduler's include the start of its sandbox.
MEASURED = """
import json, resource, sys
from labctl.cli.main import run
code, figures = run(sys.argv[1:]), {}
for name, who in (("own", resource.RUSAGE_SELF), ("scheduler", resource.RUSAGE_CHILDREN)):
    usage = resource.getrusage(who)
    figures |= {f"{name} cpu": usage.ru_utime + usage.ru_stime, f"{name} MiB": usage.ru_maxrss / 1024}
print(json.dumps(figures), file=sys.stderr)
sys.exit(code)
"""


def cluster(nodes: int, resources: int, weaknesses: Sequence[str] = ()) -> tuple[str, str]:
    """The CIB and corosync.conf of a lab with so many resources, in groups of five."""
    lab = LabOptions(nodes=nodes).describe("bench")
    skeleton = "<crm_config/><nodes/><resources/><constraints/>"
    empty = f'<cib validate-with="{ASSUMED_SCHEMA}"><configuration>{skeleton}</configuration><status/></cib>'
    cib = parse_xml(first_cib(lab, empty))
    cib.set("crm_feature_set", "3.16.1")
    sections = child(cib, "configuration")
    for node in lab.nodes:
        entry = ET.SubElement(
            child(sections, "nodes"), "node", id=str(node.corosync_id), uname=node.member_name
        )
        if node.name in weaknesses:
            entry.append(option_set("instance_attributes", f"{node.name}-state", {"standby": "on"}))
    if NO_FENCING in weaknesses:
        next(cib.iterfind(".//nvpair[@name='stonith-enabled']")).set("value", "false")
    for section in parse_xml(configuration(resources, nodes)):
        child(sections, section.tag).extend(section)
    return ET.tostring(cib, encoding="unicode"), corosync_conf(lab, cluster_uuid="0", logfile="/dev/null")


def measure(size: str, family: str, weaknesses: Sequence[str] = (), source: Path = ROOT) -> Figures:
    """source: the checkout that is measured. All use this one's node image."""
    with tempfile.TemporaryDirectory() as directory:
        cib, conf = Path(directory, "cib.xml"), Path(directory, "corosync.conf")
        for path, text in zip((cib, conf), cluster(*SIZES[size], weaknesses), strict=True):
            path.write_text(text)
        words = ["audit", f"--cib={cib}", f"--corosync-conf={conf}", f"--family={family}", "--json"]
        began = time.monotonic()
        result = run(
            [sys.executable, "-c", MEASURED, *words], timeout=SECONDS, cwd=source, check=not weaknesses
        )
    figures: Figures = json.loads(result.stderr.splitlines()[-1])
    audit = json.loads(result.stdout)
    fixes = {command for finding in audit["findings"] for command in finding.get("commands", ())}
    return {"wall": time.monotonic() - began, "scenarios": audit["examined"], "fixes": len(fixes), **figures}


def proof_table(other: Path, family: str, rounds: int) -> str:
    """The CPU time with proofs, against the audit of another checkout.

    A shared host's speed changes from minute to minute, so the other audit runs at the same time, twice.
    """
    rows = []
    for weaknesses in WEAKNESSES:
        ratios = []
        for _ in range(rounds):
            with ThreadPool(1) as pool:
                running = pool.submit(measure, "small", family, weaknesses)
                old = [_cpu_seconds(measure("small", family, weaknesses, other)) for _ in range(2)]
                new = running.result()
            ratios.append(_cpu_seconds(new) / median(old))
        title = (
            f"CPU time with {new['fixes']} proven fixes ({', '.join(weaknesses) or 'sound'}) / the other's"
        )
        rows.append(bench_table.goal_row(title, ratios, PROOF_GOAL))
    return bench_table.table(bench_table.GOAL_HEAD, rows)


def _cpu_seconds(figures: Figures) -> float:
    return float(figures["own cpu"] + figures["scheduler cpu"])


def tables(sizes: Mapping[str, Sequence[Figures]], status: Sequence[float]) -> str:
    """status: the seconds of the other commit's `status`; empty if there is none."""
    small = sizes.get("small", ())
    goals = [
        bench_table.goal_row(
            "audit of 4 nodes and 50 resources / the other commit's `status`",
            [figures["wall"] / median(status) for figures in small if status],
            STATUS_GOAL,
        ),
        bench_table.goal_row(
            "labctl's own CPU time / all of that audit",
            [figures["own cpu"] / _cpu_seconds(figures) for figures in small],
            OWN_SHARE_GOAL,
        ),
    ]
    keys = ("scenarios", "wall", "own cpu", "scheduler cpu", "own MiB")
    rows = [
        [
            "{} nodes, {} resources".format(*SIZES[size]),
            *(bench_table.spread([figures[key] for figures in rounds], digits=1) for key in keys),
        ]
        for size, rounds in sizes.items()
    ]
    return f"{bench_table.table(bench_table.GOAL_HEAD, goals)}\n\n{bench_table.table(['', *keys], rows)}"
