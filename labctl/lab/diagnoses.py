"""Asks the scheduler of a lab's clusters why resources do not run, and remembers its answer for `status`."""

from __future__ import annotations

import contextlib
import hashlib
import json
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from labctl.base import files
from labctl.base.errors import LabError, TimedOut
from labctl.base.paths import lab_paths
from labctl.base.text import Text, as_json, from_json
from labctl.diagnose.checks.gaps import PlacementGap, placement_gaps
from labctl.diagnose.checks.obstacles import Diagnoses, PlacementDiagnosis, PlacementReason, stuck
from labctl.diagnose.checks.roster import rosters
from labctl.diagnose.gather import gather
from labctl.labfile.model import LabSpec
from labctl.nodes.engine.base import Engine, ObservedMachine
from labctl.nodes.facts import Facts, NodeFacts
from labctl.pacemaker.cib.elements import xml_or_none
from labctl.pacemaker.cib.policy import ClusterPolicy
from labctl.pacemaker.scheduler.simulation import live_cib
from labctl.pacemaker.status import ClusterView

FORMAT = 1
PROBE_SECONDS = 10.0


def diagnose_clusters(
    engine: Engine, lab: LabSpec, facts: Facts, machines: Mapping[str, ObservedMachine], *, fresh: bool
) -> dict[str, Diagnoses]:
    """Return the diagnoses of each cluster that has a gap, by the machine whose view counts.

    fresh: ask the scheduler even if nothing has changed since its last answer.
    """
    diagnoses = {}
    for roster in rosters(lab, facts):
        machine = roster.reference or ""
        answer = facts.get(machine)
        if not (isinstance(answer, NodeFacts) and answer.cluster):
            continue
        view = answer.cluster
        gaps = placement_gaps(view, answer.configuration or ClusterPolicy())
        gaps = [gap for gap in gaps if not stuck(view, gap.resources[0])]
        if not gaps:
            continue
        # Unlike the first probe, this one has the CIB's status section.
        probed = gather(
            engine, lab, [machine], timeout=PROBE_SECONDS, fresh=fresh, resources_only=True, machines=machines
        )[machine]
        cib = probed.whole_cib if isinstance(probed, NodeFacts) else ""
        state = hashlib.sha256(repr([cib, view.fencings, [gap.key for gap in gaps]]).encode()).hexdigest()
        path = lab_paths(lab.name).logs / f"diagnoses-{machine}.json"
        remembered = None if fresh or not cib else _load(path, state)
        if remembered is not None:
            diagnoses[machine] = remembered
            continue
        try:
            diagnoses[machine] = _ask(engine, machine, cib, view, gaps)
        except LabError as error:
            text = Text("labctl could not examine the cause: {error}", error=error.message)
            diagnoses[machine] = {gap.key: PlacementDiagnosis(text) for gap in gaps}
        else:
            _save(path, state, diagnoses[machine])
    return diagnoses


def _ask(
    engine: Engine, machine: str, cib: str, view: ClusterView, gaps: Sequence[PlacementGap]
) -> Diagnoses:
    """Run the scheduler in a machine. cib: empty if the probe has not brought it. Raises LabError."""
    from labctl.diagnose.why.unplaced import diagnose  # slow to import, and a healthy lab does not need it

    node, root = engine.node(machine), xml_or_none(cib)
    return diagnose(live_cib(node) if root is None else root, view, gaps, node)


def _save(path: Path, state: str, diagnoses: Diagnoses) -> None:
    """Remember the diagnoses of a state, unless one only says that the scheduler has failed."""
    if any(diagnosis.text and not diagnosis.reasons for diagnosis in diagnoses.values()):
        return
    entries = {}
    for key, diagnosis in diagnoses.items():
        reasons = [{**vars(reason), "text": as_json(reason.text)} for reason in diagnosis.reasons]
        entries[key] = {"text": as_json(diagnosis.text), "reasons": reasons}
    with contextlib.suppress(OSError, TimedOut):  # e.g. a full disk; the next command asks again
        files.write(path, json.dumps({"format": FORMAT, "state": state, "diagnoses": entries}))


def _load(path: Path, state: str) -> Diagnoses | None:
    """Return the remembered diagnoses; None if they are of another state."""
    document = files.read_object(path)
    if (document.get("format"), document.get("state")) != (FORMAT, state):
        return None
    diagnoses = {}
    for key, entry in document["diagnoses"].items():
        diagnoses[key] = PlacementDiagnosis(from_json(entry["text"]), tuple(map(_reason, entry["reasons"])))
    return diagnoses


def _reason(entry: dict[str, Any]) -> PlacementReason:
    converted = {
        "text": from_json(entry["text"]),
        "argv": tuple(entry["argv"]),
        "nodes": tuple(entry["nodes"]),
    }
    return PlacementReason(**{**entry, **converted})
