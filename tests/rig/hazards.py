"""Reference designs as pcs commands, and the edits that give them a well-known hazard."""

from typing import NamedTuple

from tests.rig.driver import ROOT

DESIGNS = {
    path.stem: path
    for directory in ("examples/audit", "tests/lab/audit/designs")
    for path in sorted((ROOT / directory).glob("*.pcs"))
}


class Hazard(NamedTuple):
    """An empty `old` appends a command."""

    id: str
    design: str
    old: str
    new: str
    has_fix: bool = False

    @property
    def script(self):
        text = DESIGNS[self.design].read_text()
        assert self.old in text
        return text.replace(self.old, self.new) if self.old else f"{text}{self.new}\n"


PROXY = "pcs resource create proxy ocf:heartbeat:Dummy clone\npcs constraint "
HAZARDS = {
    "only BMCs": Hazard("fencing.shared_power", "sap-hana", "fence_ipmilan", "fence_idrac"),
    "power cycle": Hazard("fencing.unsafe_option", "sap-hana", "list=oak", "list=oak method=cycle", True),
    "copied address": Hazard("fencing.wrong_target", "sap-hana", "192.0.2.12", "192.0.2.11"),
    "copied service address": Hazard("resource.held_twice", "sap-enqueue", "113.11", "113.10"),
    "no unfencing": Hazard(
        "fencing.no_unfencing",
        "galera",
        "",
        "pcs stonith create keys fence_scsi devices=/dev/sdb\npcs resource meta keys provides=",
        True,
    ),
    "weak rule": Hazard("network.unwatched", "nfs-drbd", "score=-INFINITY", "score=-10"),
    "no interleave": Hazard("clone.restarts_everywhere", "gfs2", "data interleave=true", "data", True),
    "clone after address": Hazard(
        "clone.restarts_everywhere", "redis", "", PROXY + "order address then proxy-clone"
    ),
    "reversed colocation": Hazard(
        "clone.one_node", "redis", "", PROXY + "colocation add proxy-clone with address"
    ),
    "no role": Hazard("constraint.role", "redis", "with Promoted", "with"),
    "mount before promotion": Hazard("constraint.missing", "nfs-drbd", "order promote", "order start", True),
    "mount elsewhere": Hazard("constraint.missing", "nfs-drbd", "pcs constraint colocation", "#"),
    "order in a group": Hazard("constraint.missing", "nfs-drbd", "fsid=1", "fsid=1 --before volume"),
    "lone address": Hazard(
        "constraint.missing", "lustre", "", "pcs resource create address IPaddr2 ip=203.0.113.9"
    ),
    "only colocated": Hazard(
        "constraint.missing",
        "nfs-drbd",
        "",
        "pcs resource create app ocf:heartbeat:Dummy\n"
        "pcs constraint colocation add app with Promoted mirror-clone",
    ),
    "replica stops first": Hazard("replica.unprotected", "sap-enqueue", "pcs constraint order", "#", True),
    "replica not apart": Hazard("replica.unprotected", "sap-enqueue", "pcs constraint colocation", "#"),
    "no notifications": Hazard("resource.agent_requirement", "redis", " notify=true", "", True),
    "not promotable": Hazard(
        "resource.agent_requirement", "lustre", "", "pcs resource create mirror ocf:linbit:drbd clone"
    ),
    "no lock manager first": Hazard(
        "constraint.missing",
        "gfs2",
        "",
        "pcs resource create logs LVM-activate vgname=logs vg_access_mode=lvmlockd",
        True,
    ),
    "cloned xfs": Hazard("resource.agent_requirement", "gfs2", "fstype=gfs2", "fstype=xfs"),
    "misspelled node": Hazard(
        "constraint.unknown_node", "lustre", "", "pcs constraint location target avoids aok"
    ),
    "failback": Hazard("resource.failback", "lustre", "", "pcs constraint location target prefers oak"),
}
