"""Access to a libvirtd outside the lab: the connection, and the account that it runs QEMU as."""

from __future__ import annotations

import contextlib
import errno
import shlex
import stat
import threading
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from xml.etree import ElementTree as ET

from labctl.base.errors import HostLacks, LabError, NotPermitted
from labctl.base.text import Text
from labctl.host.libvirt_binding import binding

LOGS = Path("/var/log/libvirt/qemu")  # of qemu:///system, with one file per VM
CONNECT_SECONDS = 30.0
LEAST_QEMU = 7_002_000  # 7.2 in libvirt's encoding, the first with `-netdev stream`
START = Text("systemctl start libvirtd   (or virtqemud; test the connection with `virsh --connect URI list`)")


@dataclass(frozen=True)
class QemuAccount:
    """The account that a libvirtd runs QEMU as. models: its security drivers."""

    uid: int
    gid: int
    models: tuple[str, ...]


@contextlib.contextmanager
def closing(connection: Any) -> Iterator[Any]:
    """Close the connection when the block ends."""
    try:
        yield connection
    finally:
        with contextlib.suppress(binding().libvirtError):
            connection.close()


def connect(uri: str, named: str = "") -> Any:
    """Open a connection. Raises HostLacks if libvirt does not respond, NotPermitted if it denies access.

    named: the URI to show in messages, if it differs.
    """
    named = named or uri
    api = binding()
    api.registerErrorHandler(lambda *_: None, None)  # the default prints errors that are also raised
    opened: list[Any] = []
    failed: list[Any] = []

    def attempt() -> None:
        try:
            opened.append(api.open(uri))
        except api.libvirtError as error:
            failed.append(error)

    # libvirt's client waits forever if the daemon does not respond.
    thread = threading.Thread(target=attempt, daemon=True)
    thread.start()
    thread.join(CONNECT_SECONDS)
    if opened:
        return opened[0]
    if failed:
        raise _refusal(named, failed[0])
    raise HostLacks(
        Text("libvirt at {uri} did not respond within {seconds:.0f} s.", uri=named, seconds=CONNECT_SECONDS),
        fix=START,
        code="libvirt.unreachable",
    )


def _refusal(uri: str, error: Any) -> LabError:
    """Return the error for a failed connection: NotPermitted if access was denied, otherwise HostLacks."""
    api = binding()
    denied = {getattr(api, f"VIR_ERR_{name}", None) for name in (
        "AUTH_FAILED", "AUTH_CANCELLED", "AUTH_UNAVAILABLE", "ACCESS_DENIED", "OPERATION_DENIED",
    )}  # fmt: skip
    # For a failed system call, such as the connection to the socket, get_int1() is its errno.
    if error.get_error_code() in denied or error.get_int1() in (errno.EACCES, errno.EPERM):
        return NotPermitted(
            Text("libvirt at {uri} denied access.", uri=uri),
            details=str(error),
            fix=Text("check auth_unix_rw and unix_sock_group in the daemon's configuration in /etc/libvirt"),
            code="libvirt.access_denied",
        )
    return HostLacks(
        Text("Cannot connect to libvirt at {uri}.", uri=uri),
        details=str(error),
        fix=START,
        code="libvirt.unreachable",
    )


def look(connection: Any, uri: str, folder: Path) -> QemuAccount:
    """Check libvirt's QEMU version, and return the account that it runs QEMU as. Raises HostLacks.

    folder: the directory of the daemon's socket. Its owner is assumed if libvirt names no account.
    """
    api = binding()
    try:
        version, capabilities = int(connection.getVersion()), str(connection.getCapabilities())
    except api.libvirtError as error:
        raise HostLacks(
            Text("libvirt at {uri} has no usable QEMU.", uri=uri),
            details=str(error),
            fix=START,
            code="libvirt.qemu_unsupported",
        ) from None
    if version < LEAST_QEMU:
        # libvirt encodes a version as major * 1,000,000 + minor * 1,000 + release.
        found = f"{version // 1_000_000}.{version // 1000 % 1000}"
        raise HostLacks(
            Text(
                "libvirt at {uri} uses QEMU {found}, but the lab's networks require QEMU 7.2 or later.",
                uri=uri,
                found=found,
            ),
            fix=Text("labctl up --mode vm   (without --libvirt-uri, older QEMU versions work)"),
            code="libvirt.qemu_unsupported",
        )
    return account_of(capabilities, folder)


def account_of(capabilities: str, folder: Path) -> QemuAccount:
    """Read the QEMU account from libvirt's capabilities XML.

    folder: the directory of the daemon's socket. Its owner is assumed if the XML names no account.
    """
    owner = folder.stat() if folder.exists() else None
    uid, gid = (owner.st_uid, owner.st_gid) if owner else (0, 0)
    models = []
    for security in ET.fromstring(capabilities).iterfind("host/secmodel"):  # noqa: S314 (libvirt's own)
        model = security.findtext("model") or ""
        if model == "none":
            continue
        models.append(model)
        # The base label of the DAC security driver is the account, written as "+UID:+GID".
        if model == "dac" and (label := security.findtext("baselabel")):
            uid, gid = (int(word.lstrip("+")) for word in label.split(":"))
    return QemuAccount(uid, gid, tuple(models))


def confine(domain: ET.Element, account: QemuAccount) -> None:
    """Make a domain run under libvirt's QEMU account, without relabelling the lab's files.

    By default, libvirt changes the owner of a VM's files while it runs, including the base disk that other
    labs share. Its security profiles would also deny access to the sockets of the VM's network cards.
    """
    for model in account.models:
        if model == "dac":  # the security driver for ordinary owners and permissions
            label = ET.SubElement(domain, "seclabel", type="static", model=model, relabel="no")
            ET.SubElement(label, "label").text = f"+{account.uid}:+{account.gid}"
        else:  # any other one, such as AppArmor or SELinux, is turned off for this VM
            ET.SubElement(domain, "seclabel", type="none", model=model)


def forget_log(title: str) -> None:
    """Remove the host libvirt's log files of a deleted VM."""
    for file in LOGS.glob(f"{title}.log*"):
        file.unlink(missing_ok=True)


def require_reachable(path: Path, account: QemuAccount) -> None:
    """Raise HostLacks, naming the blocking directory, if the QEMU account cannot reach this path."""
    if account.uid == 0:
        return
    for folder in [path, *path.parents]:
        status = folder.stat()
        if status.st_uid == account.uid:
            search_permission = stat.S_IXUSR
        elif status.st_gid == account.gid:
            search_permission = stat.S_IXGRP
        else:
            search_permission = stat.S_IXOTH
        if not status.st_mode & search_permission:
            raise HostLacks(
                Text(
                    "libvirt runs VMs as UID {uid}, which has no permission to enter {folder}.",
                    uid=account.uid,
                    folder=folder,
                ),
                details=Text("The VM disks are stored under {path}.", path=path),
                fix=Text(
                    "chmod o+x {folder}   (or LABCTL_STATE=/var/lib/labctl labctl up …)",
                    folder=shlex.quote(str(folder)),
                ),
                commands=[["chmod", "o+x", str(folder)]],
                code="libvirt.path_inaccessible",
            )
