"""The interface of a storage driver, which exports the lab's disks and logs the nodes in.

The drivers are next to this one: `lio`, `userspace`, `vm_lio`, `mixed` (docs/adr/0010-storage-drivers.md).
"""

from __future__ import annotations

import json
from abc import ABC, abstractmethod
from collections.abc import Sequence
from typing import TYPE_CHECKING

from labctl.base.errors import ActionFailed, LabError
from labctl.base.run import RunResult
from labctl.base.text import Text
from labctl.guest import scripts
from labctl.guest.initiator.records import record_path, record_text
from labctl.labfile.family import Family
from labctl.nodes.engine.base import Appliance, Engine, File, NodeAccess
from labctl.nodes.facts import TargetFacts
from labctl.nodes.storage.base import CONFIG, CONFIG_INSIDE, DISKS_INSIDE, PORT, PROGRAM, TARGET, NodeDisks

if TYPE_CHECKING:
    from labctl.base.paths import LabPaths
    from labctl.labfile.model import LabSpec, NodeSpec

SESSIONS = "/run/labctl-iscsi/sessions"
LOGIN_SECONDS = 60.0
SESSION_EXISTS, NO_OBJECTS = 15, 21  # iscsiadm(8)


class Driver(ABC):
    """Serves the disks from the target's machine, and logs the nodes in.

    The default methods suit drivers whose nodes log in by themselves with an iscsiadm command.
    disks_on_host: the disks are files in the lab's directory. Otherwise the target's machine creates them.
    """

    name: str
    disks_on_host = True

    def prepare(self, lab: LabSpec, paths: LabPaths) -> None:  # noqa: B027 (often nothing)
        """Prepare the host for the target. Idempotent. Raises HostLacks, ActionFailed."""

    def appliance(self, lab: LabSpec, paths: LabPaths) -> Appliance:
        """Describe the machine that serves as the iSCSI target. It exports the files in paths.disks."""
        # The target gets the DNS domain of the first node, if that has one.
        domain = lab.nodes[0].hostname.partition(".")[2]
        return Appliance(
            name=TARGET,
            hostname=f"{TARGET}.{domain}" if domain else TARGET,
            argv=(PROGRAM, "serve", "--config", CONFIG),
            network=lab.storage.network,
            address=str(lab.storage.address),
            prefix=lab.network(lab.storage.network).subnet.prefixlen,
            mounts=((str(paths.disks), DISKS_INSIDE), (str(paths.target), CONFIG_INSIDE)),
        )

    @abstractmethod
    def appliance_files(self, paths: LabPaths) -> list[File]:
        """Return the files that the target's machine needs besides the node image and its mounts."""

    @abstractmethod
    def node_files(self, lab: LabSpec, node: NodeSpec, *, login: bool) -> list[File]:
        """Return the files that a node needs before its first boot. login: it must log in at boot."""

    @abstractmethod
    def update(self, engine: Engine, lab: LabSpec, paths: LabPaths) -> None:
        """Apply the configuration file to the running target. Raises ActionFailed."""

    def started(self, engine: Engine, lab: LabSpec, node: NodeSpec) -> None:  # noqa: B027 (often nothing)
        """Do the host's part of attaching the disks to a node that has just started. Raises ActionFailed."""

    @abstractmethod
    def log_in(self, engine: Engine, lab: LabSpec, node: NodeSpec) -> None:
        """Log a running node in to the lab's target, now and at every boot. Raises ActionFailed."""

    def in_use(self, engine: Engine, lab: LabSpec, node: NodeSpec) -> list[str]:
        """Describe each use of the lab's disks on a running node, such as a mount."""
        argv = ["python3", "-IS", "-c", scripts.source("disks_in_use.py"), lab.storage.target]
        return engine.node(node.name).run(argv, timeout=30).stdout.splitlines()

    def log_out(self, engine: Engine, lab: LabSpec, node: NodeSpec) -> None:
        """End a running node's session with the lab's target. Raises ActionFailed."""
        argv = ["iscsiadm", *_record_arguments(lab), "--logout"]
        done = engine.node(node.name).run(argv, timeout=LOGIN_SECONDS, check=False)
        # iscsiadm exits with NO_OBJECTS if the node has no such session.
        if done.rc not in (0, NO_OBJECTS):
            what = Text(
                "{node} could not log out of the iSCSI target {target}.",
                node=node.name,
                target=lab.storage.target,
            )
            raise _failed(what, node.name, lab, done)

    def show(self, engine: Engine, lab: LabSpec) -> TargetFacts:
        """Query the target's state. Errors are reported in the result, not raised."""
        iqn = lab.storage.target
        try:
            answer = engine.node(TARGET).run(["labctl-target", "show", "--json"], timeout=15)
            found = next(target for target in json.loads(answer.stdout)["targets"] if target["iqn"] == iqn)
            return TargetFacts(
                luns={str(lun["name"]): int(lun["size"]) for lun in found["luns"] if lun["online"]},
                acls=tuple(found["acls"]),
                chap=bool(found["chap"]),
                sessions=tuple((session["initiator"], session["address"]) for session in found["sessions"]),
            )
        except StopIteration:
            return TargetFacts(trouble=Text("the iSCSI target {target} is not configured", target=iqn))
        except (LabError, ValueError, KeyError, TypeError) as error:
            return TargetFacts(trouble=str(error))

    @abstractmethod
    def recent_log(self, engine: Engine, node: str) -> str:
        """The node's latest log lines about its iSCSI session, for an error's details."""

    @abstractmethod
    def question(self, lab: LabSpec) -> str:
        """A shell fragment that prints a node's storage state, which answered() parses."""

    def answered(self, lines: Sequence[str]) -> NodeDisks:
        """Parse the output of question(): the lines "storage configured" and "storage disk NAME"."""
        rows = [line.split() for line in lines if line.startswith("storage ")]
        return NodeDisks(
            configured=["storage", "configured"] in rows,
            disks=frozenset(row[2] for row in rows if row[1] == "disk" and len(row) == 3),
        )


def login_unit(family: Family) -> str:
    """The unit that logs a node in at boot."""
    return family.units["iscsi_login"]


def record_file(lab: LabSpec, family: Family) -> str:
    """Return the path of the iSCSI node record for the lab's target in a node of this family."""
    return record_path(lab.storage.target, _portal(lab), root=family.paths["iscsi_records"])


def has_record(lab: LabSpec) -> str:
    """Return a shell condition that is true in any member that has its record."""
    tests = (f"[ -e '{record_file(lab, family)}' ]" for family in lab.member_families)
    return f"{{ {' || '.join(tests)}; }}"


def login_record(lab: LabSpec) -> str:
    """Return the open-iscsi record that logs a node in to the lab's target at boot, with any CHAP login."""
    chap = lab.storage.chap
    return record_text(
        lab.storage.target,
        _portal(lab),
        startup="automatic",
        chap=(chap.userid, chap.password) if chap else None,
    )


def log_in(node: NodeAccess, lab: LabSpec, files: Sequence[File]) -> None:
    """Log a running node in to the lab's iSCSI target, and rescan its disks. Raises ActionFailed.

    files: the iSCSI node record and the link that enables the login at boot. They are written first.
    """
    node.put(files)
    node.run(["systemctl", "daemon-reload"], timeout=30)
    done = node.run(["iscsiadm", *_record_arguments(lab), "--login"], timeout=LOGIN_SECONDS, check=False)
    if done.rc in (0, SESSION_EXISTS):  # an existing session needs a rescan to see new disks
        done = node.run(["iscsiadm", *_record_arguments(lab), "--rescan"], timeout=LOGIN_SECONDS, check=False)
    if not done.ok:
        what = Text(
            "{node} could not log in to the iSCSI target {target}.", node=node.name, target=lab.storage.target
        )
        raise _failed(what, node.name, lab, done)


def _failed(what: Text, node: str, lab: LabSpec, done: RunResult) -> ActionFailed:
    """Return the error for a node's failed iSCSI login or logout. what: its message."""
    return ActionFailed(
        what,
        details=done.describe(),
        fix=Text(
            "check labctl logs {node} --lab {lab}, then run labctl up --lab {lab}", node=node, lab=lab.name
        ),
        code="storage.session_failed",
    )


def journal(node: NodeAccess, *units: str) -> str:
    """Return the last journal lines of these units, or the error message if the node does not answer."""
    argv = ["journalctl", "--no-pager", "-n", "8", "-o", "cat"]
    for unit in units:
        argv += ["-u", unit]
    try:
        return node.run(argv, timeout=15).stdout.strip()
    except LabError as error:
        return error.message


def _portal(lab: LabSpec) -> str:
    return f"{lab.storage.address}:{PORT}"


def _record_arguments(lab: LabSpec) -> list[str]:
    """Return the iscsiadm arguments that select the node record of the lab's target."""
    return ["-m", "node", "-T", lab.storage.target, "-p", _portal(lab)]
