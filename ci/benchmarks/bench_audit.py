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
from labctl.lab.options import LabOptions
from labctl.nodes.cluster.cib import first_cib
from labctl.nodes.cluster.corosync import corosync_conf
from labctl.pacemaker.cib.building import child
from labctl.pacemaker.cib.elements import parse_xml
from labctl.pacemaker.cibfile import ASSUMED_SCHEMA

SIZES = {"small": (4, 50), "large": (16, 500)}  # nodes and resources
STATUS_GOAL, OWN_SHARE_GOAL = 20.0, 0.3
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


def cluster(nodes: int, resources: int) -> tuple[str, str]:
    """The CIB and corosync.conf of a lab with so many resources, in groups of five."""
    lab = LabOptions(nodes=nodes).describe("bench")
    sections = "<crm_config/><nodes/><resources/><constraints/>"
    empty = f'<cib validate-with="{ASSUMED_SCHEMA}"><configuration>{sections}</configuration><status/></cib>'
    cib = parse_xml(first_cib(lab, empty))
    cib.set("crm_feature_set", "3.16.1")
    own = child(cib, "configuration")
    for node in lab.nodes:
        ET.SubElement(child(own, "nodes"), "node", id=str(node.corosync_id), uname=node.member_name)
    for section in parse_xml(configuration(resources, nodes)):
        child(own, section.tag).extend(section)
    return ET.tostring(cib, encoding="unicode"), corosync_conf(lab, cluster_uuid="0", logfile="/dev/null")


def measure(size: str, family: str) -> Figures:
    with tempfile.TemporaryDirectory() as directory:
        cib, conf = Path(directory, "cib.xml"), Path(directory, "corosync.conf")
        for path, text in zip((cib, conf), cluster(*SIZES[size]), strict=True):
            path.write_text(text)
        words = ["audit", f"--cib={cib}", f"--corosync-conf={conf}", f"--family={family}", "--json"]
        began = time.monotonic()
        result = run([sys.executable, "-c", MEASURED, *words], timeout=SECONDS, cwd=ROOT)
    figures: Figures = json.loads(result.stderr.splitlines()[-1])
    return {"wall": time.monotonic() - began, "scenarios": json.loads(result.stdout)["examined"], **figures}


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
            [figures["own cpu"] / (figures["own cpu"] + figures["scheduler cpu"]) for figures in small],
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
