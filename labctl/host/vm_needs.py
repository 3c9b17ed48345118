"""The host requirements of VM mode, which `up --mode vm` enforces and `doctor` reports."""

from __future__ import annotations

import platform
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path

from labctl.base.errors import HostLacks
from labctl.base.text import Joined, Text
from labctl.host import packages
from labctl.host.acceleration import KVM, cache_file, excluded, remembered
from labctl.host.capacity import Guest, fit, read_host
from labctl.host.libvirt_binding import agent_binding
from labctl.host.needs import HostFinding

ARCHITECTURE = "x86_64"  # the node image has a kernel for machines of no other


def unsupported() -> HostLacks | None:
    """Why no installation would let this host run virtual machines; None if one would."""
    if platform.machine() == ARCHITECTURE:
        return None
    return HostLacks(
        Text(
            "Virtual machines require an x86_64 host, but this host is {machine}.", machine=platform.machine()
        ),
        fix="labctl up --mode container",
        code="vm.unsupported",
    )


def require_supported() -> None:
    """Raise HostLacks if it is useless to install QEMU and libvirt."""
    if error := unsupported():
        raise error


def lacks() -> HostLacks | None:
    """Why this host runs no virtual machines, with the command that fixes it; None when it does."""
    if error := unsupported():
        return error
    # A binding that pip built counts, too.
    unbound = _unbound()
    missing = [need for need in packages.missing(["vm"]) if unbound or "libvirt.py" not in need.name]
    if not missing:
        return unbound
    # What for rather than which file: the table's patterns tell a reader little.
    names = [need.purpose if need.programs[0].startswith("/") else need.programs[0] for need in missing]
    return HostLacks(
        Text("This host cannot run virtual machines. Missing: {purposes}.", purposes=Joined(", ", names)),
        fix=packages.install_hint(missing, packages.manager()),
        code="host.program_missing",
    )


def require() -> None:
    """Raise HostLacks if this host cannot run virtual machines."""
    if error := lacks():
        raise error


def _unbound() -> HostLacks | None:
    """Why libvirt's binding cannot be loaded."""
    try:
        agent_binding()
    except HostLacks as error:
        return error
    return None


def findings(
    state: Path, guests: Sequence[Guest], *, cache: Path | None = None, device: Path = KVM
) -> Iterator[HostFinding]:
    """Notes for doctor: none of them is required, since containers need none of this.

    state: the directory of labs.  guests: what `up --mode vm` would start.  cache: acceleration's.
    """
    note = partial(HostFinding.of, required=False)
    if error := lacks():
        yield note("vm-programs", None, error.message, error.fix)
    else:
        yield note("vm-programs", True, Text("virtual machines (--mode vm): QEMU and libvirt are installed"))
    if unsupported():
        return
    known = remembered(cache or cache_file(), device)
    if known:
        yield note("vm-kvm", True, known.reason)
    elif why := excluded(device):
        yield note(
            "vm-kvm", True, Text("{emulated}, so virtual machines use software emulation", emulated=why)
        )
    else:
        yield note(
            "vm-kvm",
            True,
            Text("{device} is accessible; it will be tested when the first VM starts", device=device),
        )
    try:
        found = fit(guests, read_host(state), known.kind if known else "kvm", disk=state)
    except HostLacks as error:
        yield note("vm-room", None, error.message, error.fix)
        return
    nodes = sum(guest.node for guest in guests)
    enough = Text("there is enough memory and disk space for {count} virtual machines", count=nodes)
    yield note("vm-room", True, found.reason or enough)
