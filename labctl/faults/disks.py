"""Faults of the shared disks: disk-gone, target-gone."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import asdict
from typing import Any

from labctl.engine.base import File
from labctl.engine.container import mac
from labctl.errors import UsageError, unknown
from labctl.faults import nft
from labctl.faults.kind import Inside, Kind, Place
from labctl.faults.links import Cut
from labctl.faults.nft import Flow
from labctl.faults.record import Active, Fault
from labctl.paths import lab_flag
from labctl.storage.base import CONFIG, LIO, NONE, PROGRAM, TARGET
from labctl.text import Text

WITHOUT = "/run/labctl-without.json"
SECONDS = 60.0


class DiskGone(Kind):
    name = "disk-gone"
    about = Text("A shared disk gives errors.")
    example = "disk-gone --disk sdb"
    takes = frozenset({"disk"})

    def plan(self, place: Place, fault: Fault) -> Mapping[str, Any]:
        _require_target(place)
        names = [disk.name for disk in place.lab.storage.disks]
        if fault.disk not in names:
            raise unknown(Text("shared disk"), fault.disk, names, fix=place.command(f"inject {self.example}"))
        return {}

    def inject(self, fault: Active, lab: Inside) -> None:
        target = lab.engine.node(TARGET)
        document = without(json.loads(target.get(CONFIG)), fault.fault.disk)
        target.put([File(WITHOUT, json.dumps(document).encode(), mode=0o600)])
        target.run([PROGRAM, "apply", "--force", WITHOUT], timeout=SECONDS)

    def heal(self, fault: Active, lab: Inside) -> None:  # noqa: ARG002 (all that the lab's file has comes back)
        if lab.engine.is_on(TARGET):
            lab.engine.node(TARGET).run([PROGRAM, "apply", CONFIG], timeout=SECONDS)


class TargetGone(Cut):
    name = "target-gone"
    about = Text("None of the shared disks can be reached.")
    example = "target-gone"
    takes = frozenset()

    def plan(self, place: Place, fault: Fault) -> Mapping[str, Any]:  # noqa: ARG002 (there is one)
        """With the lio driver containers' sessions are the host's, and do not pass the lab's network."""
        _require_target(place)
        if place.lab.storage.driver == LIO and not place.lab.has_machines:
            return {"sessions": True}
        card = (mac(TARGET, "eth0"),)
        return {"flows": [asdict(flow) for flow in (Flow(card, ()), Flow((), card))], "action": nft.DROP}

    def inject(self, fault: Active, lab: Inside) -> None:
        if lab.sessions and "sessions" in fault.plan:
            lab.sessions.take_away()
        else:
            super().inject(fault, lab)

    def resume(self, fault: Active, lab: Inside) -> None:
        if "sessions" in fault.plan:
            self.inject(fault, lab)

    def heal(self, fault: Active, lab: Inside) -> None:
        if lab.sessions and "sessions" in fault.plan:
            lab.sessions.give_back()
        else:
            super().heal(fault, lab)


def without(document: Mapping[str, Any], disk: str) -> dict[str, Any]:
    """A target's configuration (labctl.storage.saveconfig) without one disk. Pure."""
    changed: dict[str, Any] = json.loads(json.dumps(document))
    for portals in (tpg for target in changed["targets"] for tpg in target["tpgs"]):
        gone = {lun["index"] for lun in portals["luns"] if lun["storage_object"].endswith(f"/{disk}")}
        portals["luns"] = [lun for lun in portals["luns"] if lun["index"] not in gone]
        for acl in portals["node_acls"]:
            acl["mapped_luns"] = [lun for lun in acl["mapped_luns"] if lun["tpg_lun"] not in gone]
    return changed


def _require_target(place: Place) -> None:
    if place.lab.storage.driver == NONE:
        raise UsageError(
            Text("Lab {lab} has no shared disks.", lab=place.paths.lab),
            fix=f"labctl up --until all{lab_flag(place.paths.lab)}",
        )
