"""The lio driver: the kernel's target and the kernel's initiator, one session per node under its own name.

docs/adr/0010-storage-drivers.md explains it. This module runs on the host; the lab's daemon uses only
lio_access.
"""

from __future__ import annotations

import contextlib
from collections.abc import Mapping, Sequence
from pathlib import Path

from labctl.base.deadline import Deadline
from labctl.base.errors import ActionFailed, HostLacks
from labctl.base.paths import LabPaths, lab_paths
from labctl.base.text import Joined, Text
from labctl.base.wait import wait_until
from labctl.guest import scripts
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.engine.base import Engine, File
from labctl.nodes.storage import lio_host, lio_kernel, lio_node, saveconfig
from labctl.nodes.storage.base import CONFIG, LIO, PORT, PROGRAM, TARGET
from labctl.nodes.storage.driver import Driver
from labctl.nodes.storage.lio_access import SERVING_SECONDS, AccessPlan, DiskAccess
from labctl.nodes.storage.lio_host import Claim
from labctl.nodes.storage.lio_session import ChapCredentials, Initiator
from labctl.nodes.storage.userspace import Userspace


class Lio(Driver):
    """The driver that uses the host kernel's iSCSI target and initiator."""

    name = LIO

    def prepare(self, lab: LabSpec, paths: LabPaths) -> None:
        """Reserve the target's name in the kernel, load the modules, and start iscsid. Idempotent.

        Call it before the target's machine starts. Raises HostLacks, CommandFailed.
        """
        lacks = lio_host.lacks(lio_host.inspect(lab.name, paths.root, lab.storage.target))
        if lacks:
            raise HostLacks(
                Text("The storage driver lio cannot run on this host."),
                details=Joined("\n", [lack.what for lack in lacks]),
                fix=lacks[0].fix,
                code="storage.driver_unavailable",
            )
        lio_host.load_modules()
        # The claim records the lab's host-wide iSCSI resources, for conflict checks and for cleanup.
        claim = _updated_claim(lab, paths)
        claim.save()
        # The rule keeps the host's LVM, multipathd and udisks away from the disks.
        lio_host.add_udev_rule(lab.name, lab.storage.target, claim.port)
        lio_host.start_iscsid()
        paths.conf.mkdir(mode=0o700, parents=True, exist_ok=True)
        # The lab's daemon reads these settings to attach and disconnect the nodes.
        access_plan(lab, paths, claim.port).save()

    def appliance_files(self, paths: LabPaths) -> list[File]:  # noqa: ARG002 (they are mounted)
        program = "#!/usr/bin/python3 -I\n" + scripts.source("lio_target.py")
        return [File(PROGRAM, program.encode(), mode=0o755)]

    def node_files(self, lab: LabSpec, node: NodeSpec, *, login: bool) -> list[File]:
        """Return the user-space iSCSI tools, and the unit that waits for the lab's disks at boot.

        The tools are for the targets that learners set up, because a node cannot reach the kernel's
        initiator. The host attaches the lab's own disks.
        """
        return [*Userspace().node_files(lab, node, login=False), *(lio_node.boot_files() if login else ())]

    def update(self, engine: Engine, lab: LabSpec, paths: LabPaths) -> None:
        """Apply the configuration to the running target, and rescan the disks of the running nodes."""
        self.prepare(lab, paths)
        engine.node(TARGET).run(["labctl-target", "apply", CONFIG], timeout=60)
        access = _disk_access(lab)
        for node in lab.members:
            if engine.is_on(node.name):
                access.rescan(engine, node.name)

    def started(self, engine: Engine, lab: LabSpec, node: NodeSpec) -> None:
        """Create the node's disk devices, which are missing from its /dev after each start."""
        paths = lab_paths(lab.name)
        # prepare() runs in parallel with the nodes' start. Wait until it has saved the lab's reservation of
        # the target (its claim), which has the portal's port.
        wait_until(
            Text("the iSCSI target to accept connections"),
            lambda: _saved_claim(lab.name, paths),
            timeout=Deadline(SERVING_SECONDS, engine),
        )
        _disk_access(lab).attach(engine, node.name)

    def log_in(self, engine: Engine, lab: LabSpec, node: NodeSpec) -> None:
        engine.node(node.name).put(lio_node.boot_files())
        _disk_access(lab).attach(engine, node.name)

    def log_out(self, engine: Engine, lab: LabSpec, node: NodeSpec) -> None:
        _disk_access(lab).detach(engine, node.name)

    def recent_log(self, engine: Engine, node: str) -> str:
        """The node's sessions as the host sees them; the node itself has no record of them."""
        del engine
        sessions = [session for session in lio_kernel.sessions() if session.iface.endswith(f".{node}")]
        lines = [f"{session.initiator}: {session.state}, {len(session.luns)} disks" for session in sessions]
        return "\n".join(lines) or "no session"

    def question(self, lab: LabSpec) -> str:
        """Return the shell fragment that prints a node's storage state.

        It prints "storage configured" if the node has received its disks since it last booted, and "storage
        disk NAME" for each of them whose block device exists and reports its size.
        """
        del lab
        # labctl writes this JSON list of the node's disks to its /run when it attaches them.
        file = lio_node.STATE_FILE
        return (
            f"[ -e {file} ] && echo 'storage configured'\n"
            f'for disk in $(grep -o \'"name": *"sd[a-z]*"\' {file} 2>/dev/null | cut -d\\" -f4); do\n'
            '  [ -b "/dev/$disk" ] && blockdev --getsize64 "/dev/$disk" >/dev/null 2>&1 '
            '&& echo "storage disk $disk"\n'
            "done\n"
        )


def access_plan(lab: LabSpec, paths: LabPaths, port: int) -> AccessPlan:
    """Return the settings for attaching the lab's nodes to its disks. port: the target's, on 127.0.0.1."""
    chap = lab.storage.chap
    credentials = None
    if chap:
        credentials = ChapCredentials(
            chap.userid, chap.password, chap.mutual_userid or "", chap.mutual_password or ""
        )
    return AccessPlan(
        lab=lab.name,
        conf=str(paths.conf),
        target=lab.storage.target,
        portal=f"{lab.storage.address}:{PORT}",
        port=port,
        names=tuple(disk.name for disk in lab.storage.disks),
        initiators={node.name: node.initiator for node in lab.members},
        chap=credentials,
    )


def cut_all(lab: str, paths: LabPaths) -> None:
    """Disconnect all nodes from the disks, before the lab's processes are killed. Raises ActionFailed."""
    plan = _saved_plan(paths)
    # Lio.prepare() saves both: the settings for attaching the nodes, and the reservation of the target.
    if plan is None or _saved_claim(lab, paths) is None:
        return
    access = DiskAccess(plan, Initiator())
    for node in plan.initiators:
        access.cut(node)


def cleanup(lab: str, paths: LabPaths, *, sys: Path = lio_kernel.SYS) -> None:
    """Remove a lab's iSCSI objects from the kernel and from the host's records, after the lab has stopped.

    This also works for a damaged lab, and returns quickly for a lab with another driver. Raises ActionFailed
    with a list of the objects that could not be removed.
    """
    # The claim is the lab's record of the kernel objects that it has created.
    claim = _saved_claim(lab, paths)
    if claim is None and any(other.lab == lab for other in lio_host.read_claims()):
        return  # the objects belong to a lab of the same name in another state directory
    initiator = Initiator(sys=sys)
    problems: list[str] = []
    # open-iscsi has one iface for each node. End its sessions, then delete its records.
    for iface in initiator.ifaces(lab):
        problems += initiator.end_all(iface)
        initiator.forget(iface)
    if claim is not None:
        for target in claim.targets:
            problems += lio_kernel.remove_target(target, sys)
        problems += lio_kernel.remove_stores(claim.serials, sys)
        # The fabric is the iscsi directory in configfs. It is removed only if this lab has created it.
        if claim.made_fabric and not problems:
            problems += lio_kernel.remove_fabric(sys)
    if problems:
        raise ActionFailed(
            Text("Some iSCSI objects of lab {lab} could not be removed from the host kernel.", lab=lab),
            details="\n".join(problems),
            fix=f"labctl down --keep --lab {lab}",
            code="storage.cleanup_failed",
        )
    lio_host.remove_udev_rule(lab)
    if claim is not None:
        _release(claim)


def _updated_claim(lab: LabSpec, paths: LabPaths) -> Claim:
    """Return the lab's claim: the record of the host-wide iSCSI resources that it uses and must clean up.

    It lists the current targets and disks. A new claim also gets a port, and notes what the host lacks so
    far: a running iscsid, the iscsi directory in configfs (the fabric), and open-iscsi's record directories.
    An existing claim keeps these values.
    """
    previous = _saved_claim(lab.name, paths)
    document = saveconfig.document(lab)
    return Claim(
        lab=lab.name,
        root=str(paths.root),
        targets=tuple(target["wwn"] for target in document["targets"]),
        serials=_with_new_serials(previous.serials if previous else (), document),
        port=previous.port if previous else lio_host.free_port(),
        started_iscsid=previous.started_iscsid if previous else not lio_host.iscsid_runs(),
        made_fabric=previous.made_fabric if previous else not lio_kernel.has_fabric(),
        made_folders=previous.made_folders if previous else Initiator().missing_folders(),
    )


def _release(claim: Claim) -> None:
    """Delete the record of a lab's iSCSI resources, and undo the changes to the host that it lists.

    These are new directories for open-iscsi's records, and an iscsid that was started for the lab.
    """
    for folder in claim.made_folders:
        with contextlib.suppress(OSError):  # never created, or it holds the host's own records
            Path(folder).rmdir()
    claim.drop()
    if claim.started_iscsid:
        lio_host.stop_iscsid()


def _saved_claim(lab: str, paths: LabPaths) -> Claim | None:
    """Return the saved claim of the lab with this name and directory, if it has one."""
    mine = (lab, str(paths.root))
    return next((claim for claim in lio_host.read_claims() if (claim.lab, claim.root) == mine), None)


def _saved_plan(paths: LabPaths) -> AccessPlan | None:
    with contextlib.suppress(ValueError, KeyError, TypeError):
        return AccessPlan.load(paths.conf)
    return None


def _disk_access(lab: LabSpec) -> DiskAccess:
    """Return the object that attaches the lab's nodes to their disks and disconnects them.

    Raises ActionFailed unless Lio.prepare() has reserved the lab's target and port.
    """
    paths = lab_paths(lab.name)
    claim = _saved_claim(lab.name, paths)
    if claim is None:
        raise ActionFailed(
            Text("Lab {lab} has not reserved an iSCSI target in the host kernel.", lab=lab.name),
            fix=f"labctl up --lab {lab.name}",
            code="storage.target_missing",
        )
    return DiskAccess(access_plan(lab, paths, claim.port), Initiator())


def _with_new_serials(known: Sequence[str], document: Mapping[str, object]) -> tuple[str, ...]:
    """Return the known serial numbers plus those in the configuration.

    The serial number of a removed disk is kept, so that cleanup() removes its storage object, too.
    """
    stores = document["storage_objects"]
    assert isinstance(stores, list)  # noqa: S101 (saveconfig.document's own form)
    return tuple(dict.fromkeys((*known, *(str(store["wwn"]) for store in stores))))
