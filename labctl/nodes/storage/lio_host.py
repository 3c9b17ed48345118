"""The host requirements of the lio driver, and a lab's reservation of host-wide iSCSI resources.

The target's configfs, the initiator's records and iscsid exist once per kernel. A lab that serves a target
keeps a Claim in /run, from before it creates its first object until it has removed the last.
"""

from __future__ import annotations

import contextlib
import os
import socket
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from labctl.base import files, run
from labctl.base.errors import HostLacks
from labctl.base.text import Text
from labctl.host import packages, processes, udev
from labctl.labfile.sections import Frozen
from labctl.nodes.storage import lio_kernel
from labctl.nodes.storage.lio_session import LOOPBACK

CLAIMS = Path("/run/labctl-lio")
# The ports of iSCSI and iSNS. SELinux lets iscsid connect to these, but not to an ephemeral port
# (policy/modules/contrib/iscsi.te of Fedora's selinux-policy).
PORTS = (3260, 3205)
# The rule runs after 60-persistent-storage.rules has probed a disk, and before LVM (69) and systemd (99) act
# on the result. multipathd(8) would combine all nodes' paths to a LUN into one device, but it ignores disks
# that have ID_SERIAL and neither ID_WWN nor SCSI_IDENT_… (multipath.conf(5), property). udisks(8) would offer
# to mount the disks. nowatch keeps udev from probing a disk again whenever a node closes it.
RULE = """\
# labctl: these disks are for the nodes of lab {lab}; this host leaves them alone.
SUBSYSTEM!="block", GOTO="labctl_end"
ENV{{ID_PATH}}!="ip-127.0.0.1:{port}-iscsi-{target}-lun-*", GOTO="labctl_end"
ENV{{ID_FS_TYPE}}="", ENV{{ID_FS_USAGE}}=""
{cleared}
ENV{{DM_MULTIPATH_DEVICE_PATH}}="0", ENV{{UDISKS_IGNORE}}="1", ENV{{SYSTEMD_READY}}="0", OPTIONS+="nowatch"
LABEL="labctl_end"
"""
# The properties that `sg_inq --export` (sg3_utils) and scsi_id(8) derive from LIO's VPD pages. They are
# listed because udev cannot clear properties by a pattern.
_IDENTITIES = (
    "ID_WWN", "ID_WWN_WITH_EXTENSION", "ID_WWN_VENDOR_EXTENSION", "SCSI_IDENT_SERIAL",
    "SCSI_IDENT_LUN_VENDOR", "SCSI_IDENT_LUN_T10", "SCSI_IDENT_LUN_EUI64", "SCSI_IDENT_LUN_NAA_EXT",
    "SCSI_IDENT_LUN_NAA_LOCAL", "SCSI_IDENT_LUN_NAA_REG", "SCSI_IDENT_LUN_NAA_REGEXT",
    "SCSI_IDENT_LUN_NAME", "SCSI_IDENT_LUN_UUID", "SCSI_IDENT_LUN_LOGICAL_UNIT_GROUP",
    "SCSI_IDENT_PORT_RELATIVE", "SCSI_IDENT_PORT_TARGET_PORT_GROUP", "SCSI_IDENT_PORT_NAME",
    "SCSI_IDENT_TARGET_NAME",
)  # fmt: skip
_CLEARED = "\n".join(f'ENV{{{name}}}=""' for name in _IDENTITIES)
# In the order of loading; each is in /sys/module or built in.
MODULES = ("configfs", "target_core_mod", "target_core_file", "iscsi_target_mod", "iscsi_tcp")
SYSTEMD = Path("/run/systemd/system")


@dataclass(frozen=True)
class Lack:
    """A requirement of the driver that the host does not meet, and its fix."""

    what: str
    fix: str


@dataclass(frozen=True)
class HostFacts:
    """The properties of a host from which lacks() decides whether the driver can run.

    first_network: labctl runs in the network namespace of PID 1.
    modules: whether each kernel module is loaded or can be loaded.
    busy: describes the other lab or target that already uses the target's name; empty if there is none.
    install: the command that installs iscsiadm and iscsid on this host.
    """

    root: bool
    first_network: bool
    modules: dict[str, bool]
    iscsiadm: bool
    iscsid: bool
    busy: str = ""
    install: str = ""


def lacks(host: HostFacts) -> list[Lack]:
    """Return the lio driver's requirements that the host does not meet, each with its fix."""
    found: list[Lack] = []
    if not host.root:
        found.append(Lack(Text("labctl is not running as root"), Text("run ./lab or use sudo")))
    if not host.first_network:  # labctl is outside the network namespace of PID 1
        found.append(
            Lack(
                Text(
                    "labctl is running in a separate network namespace, but the kernel's iSCSI initiator"
                    " works only in the host's"
                ),
                Text("run labctl outside the container"),
            )
        )
    missing = [name for name, is_available in host.modules.items() if not is_available]
    if missing:
        found.append(
            Lack(
                Text("these kernel modules are missing: {modules}", modules=", ".join(missing)),
                Text(
                    "modprobe -a {modules}   (on Debian, use the kernel package linux-image-amd64, not the"
                    " cloud kernel)",
                    modules=" ".join(missing),
                ),
            )
        )
    if not (host.iscsiadm and host.iscsid):
        what = "iscsiadm" if not host.iscsiadm else "iscsid"
        found.append(Lack(Text("{program} is not installed on the host", program=what), host.install))
    if host.busy:  # describes the other lab or target that conflicts with this lab's
        found.append(
            Lack(
                host.busy,
                Text("labctl up --storage userspace, or remove the conflicting lab or iSCSI target first"),
            )
        )
    return found


def inspect(
    lab: str, root: Path, target: str, *, sys: Path = lio_kernel.SYS, claims: Path = CLAIMS
) -> HostFacts:
    """Collect the facts that decide whether the lio driver can run on this host, without changing it.

    lab, root, target: the lab's name, directory and target IQN, to detect conflicts with other labs.
    """
    return HostFacts(
        root=os.geteuid() == 0,
        first_network=_same_inode("/proc/self/ns/net", "/proc/1/ns/net"),
        modules={name: _has_module(name, sys) for name in MODULES},
        iscsiadm=_has_program("iscsiadm"),
        iscsid=_has_program("iscsid"),
        busy=busy(lab, root, target, sys=sys, claims=claims),
        install=install_command(),
    )


def install_command() -> str:
    """Return the command that installs iscsiadm and iscsid on this host."""
    return packages.install_hint(
        [need for need in packages.table() if need.group == "iscsi"], packages.manager()
    )


def busy(lab: str, root: Path, target: str, *, sys: Path = lio_kernel.SYS, claims: Path = CLAIMS) -> str:
    """Describe the lab or foreign target that conflicts with this target; empty if there is none.

    lab, root: the name and directory of the lab that wants the target.
    claims: the directory in which each lab records the targets that it has reserved.
    """
    if not target:
        return ""
    this_lab = (lab, str(root))
    other_labs_claims = [claim for claim in read_claims(claims) if (claim.lab, claim.root) != this_lab]
    for claim in other_labs_claims:
        # Records and sessions are named after the lab, so another lab of the same name conflicts, too.
        if target in claim.targets or claim.lab == lab:
            return Text(
                "lab {lab} (state directory {root}) already uses the iSCSI target {target} in the host"
                " kernel",
                lab=claim.lab,
                root=claim.root,
                target=target,
            )
    this_labs_claims = [claim for claim in read_claims(claims) if claim not in other_labs_claims]
    is_claimed_by_lab = any(target in claim.targets for claim in this_labs_claims)
    if not is_claimed_by_lab and lio_kernel.target_folder(target, sys).is_dir():
        return Text(
            "the host kernel already has an iSCSI target {target} that labctl did not create", target=target
        )
    return ""


def _has_module(name: str, sys: Path) -> bool:
    """Whether a kernel module is loaded, built in, or can be loaded."""
    if (sys / "module" / name).is_dir():
        return True
    return run.succeeds(["modprobe", "--dry-run", "--quiet", name], timeout=30)


def load_modules(*, sys: Path = lio_kernel.SYS) -> None:
    """Load the driver's kernel modules and mount configfs. Neither is undone when the lab is removed.

    Raises CommandFailed.
    """
    for name in MODULES:
        if not (sys / "module" / name).is_dir():
            run.run(["modprobe", name], timeout=60)
    folder = sys / "kernel/config"
    if not files.is_mount_point(folder):
        run.run(["mount", "-t", "configfs", "configfs", folder], timeout=20)


def _has_program(name: str) -> bool:
    try:
        run.run([name, "--version"], timeout=20, check=False)
    except HostLacks:
        return False
    return True


def _same_inode(path: str, other: str) -> bool:
    try:
        return Path(path).stat().st_ino == Path(other).stat().st_ino
    except OSError:
        return False


def free_port(preferred: Sequence[int] = PORTS) -> int:
    """Return a free port of 127.0.0.1 for the iSCSI target: the first free preferred one, or else any."""
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)  # as LIO does: TIME_WAIT is no obstacle
        for port in preferred:
            with contextlib.suppress(OSError):
                probe.bind((LOOPBACK, port))
                return port
        probe.bind((LOOPBACK, 0))
        return int(probe.getsockname()[1])


# -- the daemon ----------------------------------------------------------------------------


def start_iscsid() -> None:
    """Start the host's iscsid unless it is running. Raises CommandFailed, HostLacks."""
    if iscsid_runs():
        return
    if SYSTEMD.is_dir():
        run.run(["systemctl", "start", "iscsid.service"], timeout=60)
    else:
        run.run(["iscsid"], timeout=30)


def stop_iscsid() -> None:
    """Stop the iscsid that was started for a lab, unless the host still has an iSCSI session."""
    if lio_kernel.sessions():
        return
    if SYSTEMD.is_dir():
        run.run(["systemctl", "stop", "iscsid.service"], timeout=60, check=False)
    else:
        # This tells iscsid to exit (--killiscsid).
        run.run(["iscsiadm", "-k", "0"], timeout=30, check=False)


def iscsid_runs() -> bool:
    """Whether the host's iSCSI daemon is running."""
    return any(processes.named("iscsid"))


# -- hiding the disks from the host ---------------------------------------------------------


def add_udev_rule(lab: str, target: str, port: int, rules: Path = udev.RULES) -> None:
    """Hide the content of this target's disks from the host, until remove_udev_rule()."""
    udev.add_rule(_rules_name(lab), RULE.format(lab=lab, target=target, port=port, cleared=_CLEARED), rules)


def remove_udev_rule(lab: str, rules: Path = udev.RULES) -> None:
    udev.remove_rule(_rules_name(lab), rules)


def _rules_name(lab: str) -> str:
    return f"65-labctl-{lab}.rules"


# -- claims --------------------------------------------------------------------------------


class Claim(Frozen):
    """The record of the kernel objects that a lab has created, or may create.

    root: the lab's directory.
    serials: the unit serial numbers of its storage objects.
    port: the port of its portal on 127.0.0.1.
    started_iscsid: iscsid was not running before.
    made_fabric: the iscsi directory in configfs did not exist before.
    made_folders: the directories for open-iscsi's records that did not exist before.
    """

    lab: str
    root: str
    targets: tuple[str, ...]
    serials: tuple[str, ...]
    port: int
    started_iscsid: bool
    made_fabric: bool
    made_folders: tuple[str, ...] = ()

    def save(self, claims: Path = CLAIMS) -> None:
        claims.mkdir(mode=0o700, parents=True, exist_ok=True)
        files.write(claims / f"{self.lab}.json", self.model_dump_json())

    def drop(self, claims: Path = CLAIMS) -> None:
        (claims / f"{self.lab}.json").unlink(missing_ok=True)
        with contextlib.suppress(OSError):  # another lab's claim is in it
            claims.rmdir()


def read_claims(claims: Path = CLAIMS) -> Sequence[Claim]:
    """All claims on this host. One that cannot be read is left out."""
    found = []
    for path in sorted(claims.glob("*.json")):
        with contextlib.suppress(OSError, ValueError):
            found.append(Claim.model_validate_json(path.read_text()))
    return found
