"""Where a lab's virtual machines run. Callers use one interface for all three cases.

Hypervisor is the private libvirtd in the lab's bubble. With `up --libvirt-uri`, HostHypervisor is this host's
libvirtd and RemoteHypervisor is another host's, over SSH (docs/adr/0018-another-libvirtd.md).
"""

from __future__ import annotations

import contextlib
import io
from collections.abc import Sequence
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any

from labctl.engine import domain, libvirtd
from labctl.errors import ActionFailed
from labctl.host import acceleration, capacity
from labctl.host.acceleration import Acceleration
from labctl.host.libvirt_binding import binding
from labctl.host.trial_guest import Bootable
from labctl.paths import LabPaths
from labctl.text import ProgressCallback, Text

CONSOLE_BYTES = 16384


def undefine(found: Any) -> None:
    """Take a domain that is off out of its libvirt, with all that is kept of it there."""
    api = binding()
    found.undefineFlags(api.VIR_DOMAIN_UNDEFINE_MANAGED_SAVE | api.VIR_DOMAIN_UNDEFINE_SNAPSHOTS_METADATA)


class Hypervisor:
    """The lab's own libvirt: its machines end with the bubble, so there is little to do for them."""

    uri = ""  # of another libvirt, as the user named it

    def __init__(self, paths: LabPaths) -> None:
        self.paths = paths

    @property
    def name(self) -> str:
        """For a sentence."""
        return Text("the lab's private libvirtd")

    @property
    def address(self) -> str:
        """Where its clients reach it, as a URI."""
        return f"qemu+unix:///system?socket={self.paths.libvirt_socket}"

    # -- before there are machines --------------------------------------------------------

    def require(self, say: ProgressCallback) -> None:
        """Whether a lab's machines can be there. Raises HostLacks, NotPermitted."""

    def host(self) -> capacity.Host:
        """What the host that runs the machines has; their disks are on this one in any case."""
        return capacity.read_host(self.paths.root)

    def may_have_kvm(self) -> bool:
        """Whether KVM is worth a trial."""
        return not acceleration.unusable()

    def tried(self, image: Bootable, say: ProgressCallback) -> Acceleration:
        """How machines run there, by a small guest. Raises HostLacks, Busy."""
        return acceleration.by_trial(image, cache=acceleration.cache_file(), say=say)

    def clock_words(self) -> str:
        """What tells an emulated machine's kernel the rate of its clock; "" where it has to measure."""
        from labctl.host import tsc

        return tsc.kernel_words()

    def keep(self) -> None:
        """Note in the lab's folder where its machines are."""

    # -- with the bubble ------------------------------------------------------------------

    def services(self) -> dict[str, Any]:
        """What the bubble runs for the machines, as fields of labctl.bubble.settings. Raises HostLacks."""
        return {"libvirtd": libvirtd.command(self.paths)}

    def bring(self, boots: Sequence[Path]) -> None:
        """Tell the libvirt all machines of the lab, now that the bubble runs.

        boots: their kernel and initramfs.  Raises LabError.
        """

    def end(self) -> bool:
        """End the machines that outlive the bubble. True when one ran. Raises HostLacks."""
        return False

    def forget_logs(self) -> None:
        """Remove what a host's libvirt keeps of machines that are gone."""

    def is_lost(self) -> bool:
        """Whether the machines of a lab that is running have lost their disks."""
        return False

    # -- machines -------------------------------------------------------------------------

    def connect(self) -> Any:
        """A connection to the libvirt. Raises ActionFailed, HostLacks, NotPermitted."""
        api = binding()
        api.registerErrorHandler(lambda *_: None, None)  # it would print what is raised anyway
        try:
            return api.open(self.address)
        except api.libvirtError as error:
            raise ActionFailed(
                Text("The lab's libvirtd is not responding."),
                details=str(error),
                fix=f"labctl up --lab {self.paths.lab}",
                code="libvirt.unreachable",
            ) from None

    def title(self, machine: str) -> str:
        """What the libvirt calls a machine."""
        return machine

    def about(self, found: Any) -> dict[str, str]:
        """domain.about() of a domain; empty for one that is not the lab's, or has gone meanwhile."""
        api = binding()
        try:
            return domain.about(found.XMLDesc())
        except api.libvirtError as error:
            if error.get_error_code() != api.VIR_ERR_NO_DOMAIN:
                raise  # a libvirtd that has ended must not look like one without our machines
            return {}

    def find(self, connection: Any, machine: str) -> Any:
        """A machine's domain. Raises libvirtError without one, ActionFailed for a stranger's of this name."""
        return connection.lookupByName(machine)

    def define(self, connection: Any, machine: domain.Machine, hardware: domain.Hardware) -> None:
        """Tell the libvirt a new machine, whose folder has its disks."""
        connection.defineXML(domain.text(domain.document(machine, hardware)))

    def turn(self, machine: str) -> AbstractContextManager[object]:  # noqa: ARG002 (libvirt does that)
        """Keep others, such as its BMC, from starting a machine at the same time."""
        return contextlib.nullcontext()

    def serve(self, found: Any, machine: str) -> None:
        """Bring the disks of a machine that is about to start to where it runs. Raises ActionFailed."""

    def remove(self, machine: str) -> None:
        """Take back what a machine that is gone had there."""

    def memory_file(self, file: Path) -> str:
        """The path by which the libvirt writes a machine's memory to a file. Raises ActionFailed."""
        return str(file)

    def console(self, machine: str) -> str:
        """The end of what a machine has written to its console."""
        try:
            with self._console(machine).open("rb") as log:
                log.seek(max(0, log.seek(0, io.SEEK_END) - CONSOLE_BYTES))
                return log.read().decode(errors="replace")
        except OSError:
            return ""

    def add_to_console(self, machine: str, text: str) -> None:
        """Write below that. A full disk may lack it."""
        with contextlib.suppress(OSError), self._console(machine).open("a") as log:
            log.write(text)

    def _console(self, machine: str) -> Path:
        return self.paths.vms / machine / "console.log"
