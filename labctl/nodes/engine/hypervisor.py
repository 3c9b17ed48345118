"""The libvirt instance that runs a lab's virtual machines, behind one interface.

Hypervisor is the private libvirtd in the lab's bubble. With `up --libvirt-uri`, HostHypervisor is this host's
libvirtd and RemoteHypervisor is another host's, over SSH (docs/adr/0018-another-libvirtd.md).
"""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any
from urllib.parse import quote

from labctl.base import internal_failures
from labctl.base.errors import ActionFailed
from labctl.base.files import tail
from labctl.base.paths import LabPaths
from labctl.base.text import ProgressCallback, Text
from labctl.host import acceleration, capacity
from labctl.host.acceleration import Acceleration, Bootable
from labctl.host.libvirt_binding import binding
from labctl.nodes.engine import domain, libvirtd

CONSOLE_BYTES = 16384
LOGGED_ERRORS = 3


def undefine(found: Any) -> None:
    """Undefine a stopped domain, including its managed save and snapshot metadata."""
    api = binding()
    found.undefineFlags(api.VIR_DOMAIN_UNDEFINE_MANAGED_SAVE | api.VIR_DOMAIN_UNDEFINE_SNAPSHOTS_METADATA)


class Hypervisor:
    """The lab's private libvirtd. Its VMs stop with the bubble, so most hooks do nothing."""

    uri = ""  # the value of --libvirt-uri; empty for the private libvirtd

    def __init__(self, paths: LabPaths) -> None:
        self.paths = paths

    @property
    def name(self) -> str:
        """A description for use in messages."""
        return Text("the lab's private libvirtd")

    @property
    def address(self) -> str:
        """The URI for libvirt clients."""
        return f"qemu+unix:///system?socket={quote(str(self.paths.libvirt_socket))}"

    # -- before VMs are created ------------------------------------------------------------

    def require(self, say: ProgressCallback) -> None:
        """Check that this hypervisor can run the lab's VMs. Raises HostLacks, NotPermitted."""

    def host(self) -> capacity.HostCapacity:
        """The memory and CPUs of the host that runs the VMs, and the free disk space of this host."""
        return capacity.read_host(self.paths.root)

    def may_have_kvm(self) -> bool:
        """Whether KVM is worth testing."""
        return not acceleration.unusable()

    def detect_acceleration(self, image: Bootable, say: ProgressCallback, factor: float) -> Acceleration:
        """Boot a test VM to choose between KVM and emulation. Raises HostLacks, Busy.

        factor: multiplies the test's timeouts.
        """
        return acceleration.detect(image, cache=acceleration.cache_file(), say=say, factor=factor)

    def clock_arguments(self) -> str:
        """Kernel arguments that give an emulated VM its clock rate; empty if it must calibrate itself."""
        from labctl.host import tsc

        return tsc.kernel_arguments()

    def keep(self) -> None:
        """Record in the lab's directory which hypervisor it uses."""

    # -- with the bubble ------------------------------------------------------------------

    def services(self) -> dict[str, Any]:
        """The services that the bubble must run, as fields of labctl.bubble.settings. Raises HostLacks."""
        return {"libvirtd": libvirtd.command(self.paths)}

    def define_all(self, boots: Sequence[Path]) -> None:
        """Define all VMs of the lab in libvirt, after the bubble has started. Raises LabError.

        boots: the paths of the kernel and the initramfs that they boot.
        """

    def end(self) -> bool:
        """Stop the VMs that outlive the bubble. True if any was running. Raises HostLacks."""
        return False

    def forget_logs(self) -> None:
        """Remove the host libvirt's logs of deleted VMs."""

    def is_lost(self) -> bool:
        """Whether the VMs of a running lab have lost access to their disks."""
        return False

    # -- VMs ------------------------------------------------------------------------------

    def connect(self) -> Any:
        """Open a connection to libvirt. Raises ActionFailed, HostLacks, NotPermitted."""
        api = binding()
        api.registerErrorHandler(lambda *_: None, None)  # the default prints errors that are also raised
        try:
            return api.open(self.address)
        except api.libvirtError as error:
            # noted() records this as labctl's own failure, even if a caller catches the error.
            raise internal_failures.noted(
                ActionFailed(
                    Text("The lab's libvirtd is not responding."),
                    details="\n".join([str(error), *self._logged_errors()]),
                    fix=f"labctl up --lab {self.paths.lab}",
                    code="libvirt.unreachable",
                )
            ) from None

    def _logged_errors(self) -> list[str]:
        """The last errors in libvirtd's log. It creates its socket before a driver can fail to start."""
        lines = tail(self.paths.logs / "libvirtd.log", CONSOLE_BYTES).splitlines()
        return [line for line in lines if ": error : " in line][-LOGGED_ERRORS:]

    def title(self, vm: str) -> str:
        """The domain name of a VM."""
        return vm

    def about(self, found: Any) -> dict[str, str]:
        """Return labctl's metadata of a domain; empty if it is not the lab's, or no longer exists.

        found: libvirt's object for the domain.
        """
        api = binding()
        try:
            return domain.about(found.XMLDesc())
        except api.libvirtError as error:
            if error.get_error_code() != api.VIR_ERR_NO_DOMAIN:
                raise  # otherwise a lost connection would look as if the lab had no VMs
            return {}

    def find(self, connection: Any, vm: str) -> Any:
        """A VM's domain. Raises libvirtError if there is none, ActionFailed if it belongs to another lab."""
        return connection.lookupByName(vm)

    def define(self, connection: Any, vm: domain.DomainSpec, hardware: domain.Hardware) -> None:
        """Define a new VM, whose disks already exist in its directory."""
        connection.defineXML(domain.text(domain.document(vm, hardware)))

    def start_lock(self, vm: str) -> AbstractContextManager[object]:  # noqa: ARG002 (libvirt has a lock)
        """Prevent others, such as the VM's BMC, from starting the VM concurrently."""
        return contextlib.nullcontext()

    def serve(self, found: Any, vm: str) -> None:
        """Make a VM's disks available to its host before it starts. Raises ActionFailed."""

    def remove(self, vm: str) -> None:
        """Release the host resources of a deleted VM."""

    def memory_file(self, file: Path) -> str:
        """The path that libvirt must use to save a VM's memory in this file. Raises ActionFailed."""
        return str(file)

    def console(self, vm: str) -> str:
        """The end of a VM's console log."""
        return tail(self._console(vm), CONSOLE_BYTES)

    def add_to_console(self, vm: str, text: str) -> None:
        """Append to a VM's console log; write errors are ignored."""
        with contextlib.suppress(OSError), self._console(vm).open("a") as log:
            log.write(text)

    def _console(self, vm: str) -> Path:
        return self.paths.vms / vm / "console.log"
