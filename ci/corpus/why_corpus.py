#!/usr/bin/env python3
"""Asks `why --cib` about every resource in a directory of CIBs, and counts (docs/development/measuring.md).

    ci/corpus/why_corpus.py DIRECTORY [NAME …] [--family NAME] [--quick] [--cache DIRECTORY] [--answers FILE]

The reference is `crm_simulate --simulate`, which carries out each action; `why` only reads the transition
graph. Needs root and the node image. Exits with 1 if a goal is missed.

An answer is a contradiction if its nodes or roles differ from the reference, if it names an obstacle on a
node that runs the resource, or if it says that a stopped resource could run.
"""

from __future__ import annotations

import argparse
import gzip
import hashlib
import json
import sys
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import as_completed
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from xml.etree import ElementTree as ET

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from labctl.api.common.sandbox import pacemaker_sandbox
from labctl.api.why_saved import open_saved
from labctl.base.context import Context
from labctl.base.errors import BadFile, LabError
from labctl.base.files import replacing
from labctl.base.threads import ThreadPool
from labctl.diagnose.why.answer import ResourceAccount
from labctl.diagnose.why.saved import SavedCluster
from labctl.diagnose.why.search import Goal, Trial
from labctl.image.sandbox import Sandbox
from labctl.pacemaker.cib.elements import PROMOTED
from labctl.pacemaker.scheduler.simulation import SIMULATE
from labctl.pacemaker.status import STARTED

SECONDS = 900.0
WANTED_SHARE = 0.98
FAULTS = ("errors", "contradictions", "causes not confirmed", "promoted instances not named")
ROWS = (
    "files", "files rejected", "answers", "answers with a corrected reference",
    "stopped resources", "stopped resources with a cause",
    "unpromoted clones", "unpromoted clones with a cause", "moves", "moves with a cause", "missing instances",
    "missing instances with a cause", "causes", "causes checked again",
    "promoted instances", *FAULTS,
)  # fmt: skip
KINDS = {"unpromoted": "unpromoted clones", "moved": "moves", "missing": "missing instances"}
Roles = list[tuple[str, str, bool]]  # resource, node, and whether it is promoted


@dataclass
class Reference:
    """Where resources run after a simulated transition, parsed without the code of `why`."""

    sandbox: Sandbox
    cache: Path | None
    rechecks: bool
    known: dict[str, list[Roles]] = field(default_factory=dict)

    def roles(self, cib: ET.Element) -> list[Roles]:
        """As in the revised status, and corrected."""
        text = ET.tostring(cib, encoding="unicode")
        key = hashlib.sha256(f"{self.sandbox.feature_set}{text}".encode()).hexdigest()
        if key not in self.known:
            self.known[key] = self._parsed(self._output(text, key))
        return self.known[key]

    def _output(self, text: str, key: str) -> str:
        """The cache has only Pacemaker's own output, so that no change to labctl makes it stale."""
        file = self.cache / f"{key}.gz" if self.cache else None
        if file and file.exists():
            return gzip.decompress(file.read_bytes()).decode()
        output = self.sandbox.run(SIMULATE, stdin=text, timeout=SECONDS, check=False).stdout
        if file and "</pacemaker-result>" in output:
            with replacing(file) as new:
                new.write(gzip.compress(output.encode(), 1))
        return output

    @staticmethod
    def _parsed(output: str) -> list[Roles]:
        root = ET.fromstring(output or "<none/>")  # noqa: S314 (Pacemaker's output)
        status = root.find("revised_cluster_status")
        if status is None:
            raise LabError("The reference simulation failed.")
        lost = {node.get("name") for node in status.iterfind("nodes/node[@unclean='true'][@online='false']")}
        roles = {
            (resource.get("id", ""), node.get("name", "")): resource.get("role") in PROMOTED
            for resource in status.iter("resource")
            for node in resource.iterfind("node")
            if resource.get("role") in STARTED and node.get("name") not in lost
        }
        corrected = dict(roles)
        _correct(corrected, root)
        return [
            [(name, node, role) for (name, node), role in placement.items()]
            for placement in (roles, corrected)
        ]


def _correct(roles: dict[tuple[str, str], bool], output: ET.Element) -> None:
    """Let the executed actions override the revised status, in their order.

    crm_simulate keeps the history of a fenced guest node, which a cluster erases, and does not show a
    simulated result that sorts before a recorded one.
    """
    unique = {
        resource.get("id")
        for clone in output.iterfind(".//*[@unique='true']")
        for resource in clone.iter("resource")
    }
    before = Counter(
        (resource.get("id"), node.get("name"))
        for resource in output.iterfind("cluster_status//resource")
        for node in resource
    )
    for action in output.iterfind("transition/*"):
        name, node, task = action.get("resource", ""), action.get("node", ""), action.get("op")
        if action.tag == "pseudo_action" and action.get("task", "").startswith(f"stonith-{node}-"):
            same, task = [key for key in roles if key[1] == node], "stop"
        elif action.tag == "rsc_action":
            name = name if name in unique else name.partition(":")[0]
            same = [key for key in roles if key[1] == node and name in (key[0], key[0].partition(":")[0])]
        else:
            continue
        # With several anonymous instances on a node, the action does not say which one it means.
        if before[name, node] <= 1 and task in (
            "stop",
            "migrate_to",
            "start",
            "migrate_from",
            "promote",
            "demote",
        ):
            for key in same:
                del roles[key]
            if task not in ("stop", "migrate_to"):
                roles[name, node] = task == "promote"


def nodes_of(roles: Roles, names: list[str], *, promoted: bool = False) -> set[str]:
    return {
        node
        for name, node, role in roles
        if (name in names or name.partition(":")[0] in names) and role >= promoted
    }


def is_reached(goal: Goal, roles: Roles) -> bool:
    found = (nodes_of(roles, [name], promoted=goal.promoted) for name in goal.primitives)
    return all(goal.node in nodes if goal.node else len(nodes) >= goal.count for nodes in found)


def judged(saved: SavedCluster, reference: Reference, name: str, account: ResourceAccount) -> Iterator[str]:
    """The rows in which an answer counts."""
    cluster = saved.inquiry.cluster
    (revised, truth), members = reference.roles(saved.cib), cluster.primitives_in(name)
    runs, promoted = nodes_of(truth, members), nodes_of(truth, members, promoted=True)
    texts = [line.text for line in account.lines]
    could = any("could run on this node" in place.message for place in account.places)
    barred = any(place.codes and place.node in runs for place in account.places)
    if (
        (runs, promoted) != (set(account.will_run), set(account.will_promote))
        or barred
        or (could and not runs)
    ):
        yield "contradictions"
    yield "answers"
    if (runs, promoted) != (nodes_of(revised, members), nodes_of(revised, members, promoted=True)):
        yield "answers with a corrected reference"
    if members != [name]:  # groups and clones would count their primitives again
        return
    for node in promoted:
        yield "promoted instances"
        sentences = (
            text.rstrip(".").replace(",", "").split()
            for text in texts
            if "promote" in text and " on " in text
        )
        if node not in account.will_promote or not any(
            cluster.short_name(node) in words for words in sentences
        ):
            yield "promoted instances not named"
    if not runs and cluster.outermost(name) in {*cluster.elements, *cluster.guest_providers}:
        yield "stopped resources"
        if any(finding.effect == "stopped" and finding.causes for finding in account.findings):
            yield "stopped resources with a cause"
    yield from _confirmations(saved, reference, account, truth)


def _confirmations(
    saved: SavedCluster, reference: Reference, account: ResourceAccount, truth: Roles
) -> Iterator[str]:
    def roles(trial: Trial) -> Roles:
        return reference.roles(saved.inquiry.without(trial))[1] if trial else truth

    for finding in account.findings:
        if kind := KINDS.get(finding.effect):
            yield from [kind, f"{kind} with a cause"] if finding.causes else [kind]
        for cause in finding.causes:
            yield "causes"
            if not reference.rechecks:
                continue
            yield "causes checked again"
            rest = [suspect for suspect in cause.obstacles if suspect is not cause.suspect]
            if not is_reached(finding.goal, roles(cause.obstacles)) or is_reached(finding.goal, roles(rest)):
                yield "causes not confirmed"


def examine(path: Path, reference: Reference) -> list[dict[str, Any]]:
    """One record for the file, and one for each answer."""
    records: list[dict[str, Any]] = [{"file": path.name, "counts": ["files"]}]
    try:
        saved, _ = open_saved(Context(), path, reference.sandbox.family)
    except BadFile as error:
        return [{"file": path.name, "counts": ["files", "files rejected"], "lines": [str(error)]}]
    for name in saved.names():
        try:
            if account := saved.of_resource(name):
                counts, lines = (
                    list(judged(saved, reference, name, account)),
                    [line.text for line in account.lines],
                )
                places = [f"{place.node}: {place.message}" for place in account.places]
                records.append(
                    {"file": path.name, "name": name, "counts": counts, "lines": lines, "nodes": places}
                )
        except Exception as error:  # noqa: BLE001 (counted)
            records.append({"file": path.name, "name": name, "counts": ["errors"], "lines": [repr(error)]})
    return records


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("directory", type=Path)
    parser.add_argument("names", nargs="*", help="only the files with these names, without their suffix")
    parser.add_argument("--family", default="auto")
    parser.add_argument("--cache", type=Path, help="keep the reference's results in this directory")
    parser.add_argument("--answers", type=Path, help="write every answer there, as JSON lines")
    parser.add_argument(
        "--quick", action="store_true", help="do not check the causes again with the reference"
    )
    parser.add_argument("--jobs", type=int, default=2)
    arguments = parser.parse_intermixed_args()
    files = [
        path
        for path in sorted(arguments.directory.glob("*"))
        if path.suffix in (".xml", ".bz2") and (not arguments.names or path.stem in arguments.names)
    ]
    if not files:
        parser.error("no files found")
    if arguments.cache:
        arguments.cache.mkdir(parents=True, exist_ok=True)
    sandbox, counts = pacemaker_sandbox(Context(), arguments.family), Counter[str]()
    with ThreadPool(arguments.jobs) as pool, (arguments.answers or Path("/dev/null")).open("w") as answers:
        reference = Reference(sandbox, arguments.cache, not arguments.quick)
        for done in as_completed([pool.submit(examine, path, reference) for path in files]):
            for record in done.result():
                counts.update(record["counts"])
                print(json.dumps(record), file=answers, flush=True)
                if faults := sorted(set(FAULTS).intersection(record["counts"])):
                    print(f"{record['file']} {record['name']}: {', '.join(faults)}", file=sys.stderr)
    print(f"| | {sandbox.family} |\n| --- | ---: |")
    print("\n".join(f"| {row} | {counts[row]} |" for row in ROWS))
    is_enough = counts["stopped resources with a cause"] >= WANTED_SHARE * counts["stopped resources"]
    return 0 if is_enough and not any(counts[row] for row in FAULTS) else 1


if __name__ == "__main__":
    sys.exit(main())
