#!/usr/bin/env python3
"""Imports every CIB of a directory and prints the counts. docs/development/measuring.md has the method.

    ci/corpus/import_corpus.py DIRECTORY [--family FAMILY] [NAME …]
    ci/corpus/import_corpus.py DIRECTORY --labs 15 [--seed N] [--only 1-5] [--family FAMILY]

Needs root. With --labs, a sample runs in real labs, one at a time, as the lab corpus-twin.
"""

from __future__ import annotations

import argparse
import copy
import random
import re
import sys
import tempfile
from collections import Counter
from collections.abc import Collection
from pathlib import Path
from xml.etree import ElementTree as ET

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from labctl import Context, Lab, LabError
from labctl.api.common.sandbox import pacemaker_sandbox
from labctl.api.twin import ImportResult, import_cluster
from labctl.image.sandbox import Sandbox
from labctl.pacemaker import cibfile
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.elements import FENCE_AGENT

SECONDS = 600.0
LAB = "corpus-twin"
MOST_MACHINES, MOST_IN_LABS = 16, 4
GOAL = 0.95

# How often each (resource, role, node) occurs.
Placement = Counter[tuple[str, str, str]]


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("directory", type=Path)
    parser.add_argument("names", nargs="*", metavar="NAME", help="only these files, without .xml")
    parser.add_argument("--family", default="debian", help="(default: %(default)s)")
    parser.add_argument("--labs", type=int, metavar="N", help="run a sample of N inputs in real labs")
    parser.add_argument("--seed", type=int, default=1, help="of the sample (default: %(default)s)")
    parser.add_argument("--only", metavar="FIRST-LAST", help="only these members of the sample")
    arguments = parser.parse_intermixed_args()
    files = [arguments.directory / f"{name}.xml" for name in arguments.names]
    files = files or sorted(arguments.directory.glob("*.xml"))
    sandbox = pacemaker_sandbox(Context(), arguments.family)
    if not arguments.labs:
        return count(files, sandbox)
    small = [file for file in files if not excluded(file, MOST_IN_LABS)]
    sample = random.Random(arguments.seed).sample(small, min(arguments.labs, len(small)))  # noqa: S311
    first, _, last = (arguments.only or f"1-{len(sample)}").partition("-")
    results = [in_lab(file, sandbox) for file in sample[int(first) - 1 : int(last or first)]]
    print(f"{sum(results)} of {len(results)} passed; the sample is drawn from {len(small)} inputs")
    return 0 if all(results) else 1


def excluded(file: Path, most: int) -> str:
    """Why an input is not eligible, decided without the importer; empty if it is eligible."""
    try:
        cib = cibfile.read(file).root
    except LabError:
        return "not a CIB"
    if cib.find("configuration//bundle") is not None:
        return "bundles"
    if cib.find("configuration/resources//nvpair[@name='remote-node']") is not None:
        return "guest nodes"
    remotes = {primitive.get("id") for primitive in cib.iterfind("configuration//primitive[@type='remote']")}
    nodes = cib.iterfind("configuration/nodes/node")
    members = [node for node in nodes if node.get("type") != "remote" and node.get("uname") not in remotes]
    return "" if 2 <= len(members) <= most - len(remotes) else "number of nodes"


# -- the scheduler's result before and after the import ---------------------------------------


def count(files: list[Path], sandbox: Sandbox) -> int:
    counts: Counter[str] = Counter()
    for file in files:
        if reason := excluded(file, MOST_MACHINES):
            counts[f"not eligible: {reason}"] += 1
            continue
        counts["eligible"] += 1
        try:
            results = compare(file, sandbox)
        except LabError as error:
            print(f"{file.stem}: {error.code}: {error.message} {error.details[:200]!r}", flush=True)
            continue
        counts.update(["imported", *(name for name, same in results.items() if same)])
        if differing := [name for name, same in results.items() if not same]:
            print(f"{file.stem}: not the {', '.join(differing)}", flush=True)
    print(f"{len(files):5}  inputs")
    for name in sorted(counts, key=lambda name: not name.startswith("not")):
        print(f"{counts[name]:5}  {name}")
    return 0 if counts["same result"] >= GOAL * counts["eligible"] else 1


def compare(file: Path, sandbox: Sandbox) -> dict[str, bool]:
    original = cibfile.read(file).root
    with tempfile.TemporaryDirectory() as directory:
        result = import_cluster(Context(), file, directory, family=sandbox.family)
        twin = cibfile.read(Path(result.cib)).root
    before, after = simulate(sandbox, original), simulate(sandbox, replay(original, twin, result))
    devices = fence_devices(twin)
    added = devices - {primitive.get("id") for primitive in original.iterfind(".//primitive")}
    return {
        "same result": placement(before, "revised_cluster_status")
        == placement(after, "revised_cluster_status", added)
        and fenced(before) == fenced(after),
        "same actions": actions(before, devices) == actions(after, devices),
        "same initial placement": initial(twin) == placement(before, "cluster_status", devices, healthy=True),
    }


def fence_devices(twin: ET.Element) -> set[str]:
    configuration = CibConfiguration(twin)
    return {
        primitive.attrib["id"]
        for primitive in configuration.primitives()
        if configuration.agent(primitive) == FENCE_AGENT
    }


def replay(original: ET.Element, twin: ET.Element, result: ImportResult) -> ET.Element:
    """The twin's configuration with the original's status, in the twin's node ids and agents.

    Attributes that the twin has made permanent are removed from the status, so that the twin's must count.
    """
    ids = {change.before: change.after for change in result.substitutions if change.kind == "node-id"}
    permanent = {change.subject for change in result.substitutions if change.kind == "attribute"}
    cib = ET.Element("cib", {**original.attrib, "validate-with": twin.get("validate-with", "")})
    cib.extend([next(twin.iter("configuration")), copy.deepcopy(next(original.iterfind("status")))])
    if dc := cib.get("dc-uuid"):
        cib.set("dc-uuid", ids.get(dc, dc))
    old, new = (CibConfiguration(root) for root in (original, twin))
    agents = {primitive.get("id"): new.agent(primitive) for primitive in new.primitives()}
    replaced = {
        (primitive.get("id"), old.agent(primitive).type): agents[primitive.get("id")]
        for primitive in old.primitives()
    }
    for node in cib.iterfind("status/node_state"):
        node.set("id", ids.get(node.get("id", ""), node.get("id", "")))
        for block in node.iterfind("transient_attributes/*"):
            block[:] = [pair for pair in block if f"{node.get('uname')}: {pair.get('name')}" not in permanent]
        for resource in node.iter("lrm_resource"):
            if agent := replaced.get((_base(resource.get("id", "")), resource.get("type", ""))):
                agent.assign(resource)
    return cib


def simulate(sandbox: Sandbox, cib: ET.Element) -> ET.Element:
    argv = ["sh", "-c", "cat >cib.xml && crm_simulate --xml-file cib.xml --simulate --output-as=xml"]
    result = sandbox.run(argv, stdin=ET.tostring(cib, encoding="unicode"), timeout=SECONDS, check=False)
    if "<revised_cluster_status" not in result.stdout:
        raise LabError("crm_simulate gives no result.", details=result.stderr or result.stdout[-200:])
    return ET.fromstring(result.stdout[result.stdout.index("<pacemaker-result") :])  # noqa: S314


def _base(instance: str) -> str:
    return re.sub(r":\d+$", "", instance)


def placement(
    output: ET.Element, section: str, without: Collection[str] = (), *, healthy: bool = False
) -> Placement:
    """healthy: only what a twin carries over: configured resources that work, on nodes that are online."""
    online = {node.get("name") for node in output.iterfind(f"{section}/nodes/node[@online='true']")}
    found: Placement = Counter()
    for resource in output.iterfind(f"{section}/resources//resource"):
        name, role = _base(resource.get("id", "")), resource.get("role")
        broken = "true" in (resource.get("failed"), resource.get("orphaned"), resource.get("removed"))
        for node in resource.iterfind("node"):
            if name not in without and not (healthy and (broken or node.get("name") not in online)):
                found[
                    name, "promoted" if role in ("Promoted", "Master") else "started", node.get("name", "")
                ] += 1
    return found


def initial(twin: ET.Element) -> Placement:
    return Counter(
        (
            _base(resource.get("id", "")),
            "promoted" if resource[0].get("rc-code") == "8" else "started",
            node.attrib["uname"],
        )
        for node in twin.iterfind("status/node_state")
        for resource in node.iter("lrm_resource")
    )


def fenced(output: ET.Element) -> set[str | None]:
    tasks = output.iterfind("actions/node_action")
    return {task.get("node") for task in tasks if re.search("reboot|off", task.get("task", ""))}


def actions(output: ET.Element, devices: set[str]) -> list[list[tuple[str, str]]]:
    """The transition's summary, without its reasons and its actions on fence devices."""
    return sorted(
        sorted(pair for pair in action.items() if pair[0] != "reason")
        for action in output.iterfind("actions/*")
        if _base(action.get("resource", "")) not in devices
    )


# -- real labs --------------------------------------------------------------------------------


def in_lab(file: Path, sandbox: Sandbox) -> bool:
    """Whether the twin starts, has no failure, and places its resources as the scheduler predicts."""
    lab = Lab(LAB)
    with tempfile.TemporaryDirectory() as directory:
        try:
            result = import_cluster(Context(), file, directory, family=sandbox.family)
            twin = cibfile.read(Path(result.cib)).root
            Lab.up(LAB, file=result.lab_file, snapshot=False)
            text = lab.node(lab.description().members[0].name).run("crm_mon", "--output-as=xml").stdout
        except LabError as error:
            print(f"{file.stem}: FAILED: {error}", flush=True)
            return False
        finally:
            lab.down()
    live = ET.fromstring(text)  # noqa: S314
    devices = fence_devices(twin)
    found = placement(live, ".", devices)
    predicted = placement(simulate(sandbox, twin), "revised_cluster_status", devices)
    original = simulate(sandbox, cibfile.read(file).root)
    troubles = [
        *live.iterfind("failures/failure"),
        *live.iterfind("fence_history/fence_event[@action!='on']"),
    ]
    ok = found == predicted and not troubles
    print(
        f"{file.stem}: {'ok' if ok else 'FAILED'}; {len(result.nodes)} nodes, {found.total()} instances;"
        f" as the original runs: {found == placement(original, 'cluster_status', devices)};"
        f" as its transition ends: {found == placement(original, 'revised_cluster_status', devices)}",
        flush=True,
    )
    if not ok:
        print(f"  only in the lab: {list(found - predicted)}\n  only predicted: {list(predicted - found)}")
        print(*(f"  {trouble.attrib}" for trouble in troubles), sep="\n")
    return ok


if __name__ == "__main__":
    sys.exit(main())
