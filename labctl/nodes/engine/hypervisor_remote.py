"""Runs a lab's VMs in a remote libvirt, over one SSH connection (docs/adr/0018-another-libvirtd.md).

Their disks remain files on this host, and are exported to the remote one (exports.py). Every file that QEMU
opens there is in one directory with a random name.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path, PurePosixPath
from typing import Any
from xml.etree import ElementTree as ET

from labctl.base import files
from labctl.base.errors import ActionFailed, HostLacks, LabError
from labctl.base.paths import LabPaths
from labctl.base.text import ProgressCallback, Text
from labctl.host import capacity
from labctl.host.libvirt_binding import binding
from labctl.nodes.engine import domain, exports, libvirt_host, trial_domain
from labctl.nodes.engine.hypervisor import CONSOLE_BYTES
from labctl.nodes.engine.hypervisor_host import DESCRIPTION, HostHypervisor
from labctl.nodes.engine.libvirt_host import QemuAccount
from labctl.nodes.engine.libvirt_uri import RUN
from labctl.nodes.engine.ssh import FOLDER, SshConnection, temporary_connection

GROUP = "group"  # the file that stores the GID of the remote directory
DISKS = "nbd"  # the name of the NBD socket on both hosts
UPLOAD_SECONDS = 900.0


class RemoteHypervisor(HostHypervisor):
    """A remote host's libvirtd. token: distinguishes this lab from those of other hosts."""

    def __init__(self, paths: LabPaths, uri: str, token: str) -> None:
        super().__init__(paths, uri)
        self.owner = f"{paths.root} {token}"
        self.folder = PurePosixPath(FOLDER / f"labctl-{paths.lab}-{token}")
        self.ssh = SshConnection(uri, paths.remote)
        self._token = token

    @property
    def address(self) -> str:
        return self.ssh.libvirt_address

    # -- before VMs are created ------------------------------------------------------------

    def require(self, say: ProgressCallback) -> None:
        self._require_short_path()
        exports.program()
        with self._temporary_libvirt() as (connection, _):
            self._inspect_qemu(connection)
        host = self.ssh.at.host
        say(Text("the VMs will run on {host} and are sized for that host's memory and CPUs", host=host))

    @contextlib.contextmanager
    def _temporary_libvirt(self) -> Iterator[tuple[Any, trial_domain.PrepareGuest]]:
        with (
            temporary_connection(self.uri) as there,
            libvirt_host.closing(libvirt_host.connect(there.libvirt_address, self.uri)) as connection,
        ):
            yield connection, partial(trial_domain.there, there)

    def _inspect_qemu(self, connection: Any) -> QemuAccount:
        return libvirt_host.look(connection, self.uri, RUN)

    def _account(self, connection: Any) -> QemuAccount:
        """The QEMU account with the SSH user's group, so that only these two can access the sockets."""
        return replace(self._inspect_qemu(connection), gid=int((self.paths.remote / GROUP).read_text()))

    def host(self) -> capacity.HostCapacity:
        with temporary_connection(self.uri) as there:
            meminfo, processors = there.resources()
        return capacity.read_host(self.paths.root, meminfo=meminfo, processors=processors)

    def clock_arguments(self) -> str:
        return ""

    def keep(self) -> None:
        files.write(self.paths.libvirt_uri_file, f"{self.uri}\n{self._token}\n")

    # -- with the bubble ------------------------------------------------------------------

    def services(self) -> dict[str, Any]:
        self.paths.remote.mkdir(mode=0o700, exist_ok=True)
        return {**super().services(), "exports": exports.command(exports.program(), self.paths)}

    def define_all(self, boots: Sequence[Path]) -> None:
        """Prepare the lab's directory on the remote host, and define the VMs in its libvirt.

        boots: the kernel and the initramfs, which are uploaded to that directory.
        """
        self._ensure_ssh()
        folder = str(self.folder)
        with libvirt_host.closing(self.connect()) as connection:
            qemu_account = self._inspect_qemu(connection)
            group = self.ssh.make_folder(folder, qemu_account.gid)
        # _account() reads this file, so that new VMs run with the group of the remote directory.
        (self.paths.remote / GROUP).write_text(str(group))
        self.ssh.send(boots, folder, timeout=UPLOAD_SECONDS)
        self.ssh.shell('cd -- "$1" && shift && chmod 640 "$@"', folder, *(file.name for file in boots))
        # The disks stay on this host. The remote QEMU reaches them through this forwarded NBD socket.
        self.ssh.offer(f"{folder}/{DISKS}", self.paths.remote / DISKS)
        super().define_all(boots)

    def _ensure_ssh(self) -> None:
        """Open the SSH connection and forward libvirt's socket, if necessary. Raises HostLacks."""
        if not self.ssh.alive or not self.ssh.libvirt.exists():
            self.ssh.open()
            self.ssh.reach_libvirt()

    def _end_all(self) -> bool:
        """Stop and undefine the lab's VMs, remove their remote files, and close the SSH connection.

        Returns whether any VM was running.
        """
        try:
            self._ensure_ssh()
            ran = super()._end_all()
            self.ssh.remove_folder(str(self.folder))
            is_system_daemon = self.ssh.at.kind == "system"  # as opposed to a user's session daemon
            if is_system_daemon:
                # That libvirt keeps a log of each VM forever, which only root can remove.
                titles = [self.title(folder.name) for folder in self.paths.vms.glob("*/")]
                logs = [f"{libvirt_host.LOGS}/{title}.log" for title in titles]
                self.ssh.shell('for log; do rm -f -- "$log" "$log".*; done 2>/dev/null || :', *logs)
            self.ssh.close()
            return ran
        except BaseException:
            # The lab's local processes have ended, so the connection is no longer needed. If the user now
            # abandons the VMs, no later command would find and close it.
            with contextlib.suppress(LabError):
                self.ssh.close()
            raise

    def _advice_if_unreachable(self, forget: str) -> str:
        return Text(
            "check SSH access and libvirtd on {host}, then retry; if the host is permanently gone: {command}",
            host=self.ssh.at.host,
            command=forget,
        )

    def is_lost(self) -> bool:
        """Whether the remote VMs have lost access to their disks, which this host exports over NBD.

        That happens if the SSH connection is down, or if the export daemon has restarted without its exports.
        """
        if not self.ssh.alive:
            return True
        with libvirt_host.closing(self.connect()) as connection:
            running = connection.listAllDomains(binding().VIR_CONNECT_LIST_DOMAINS_ACTIVE)
            needed_exports = set()
            for libvirt_domain in running:
                if metadata := self.about(libvirt_domain):  # empty unless the VM is this lab's
                    needed_exports.add(exports.export_name(metadata["name"], exports.SYSTEM))
        served_exports = exports.served(self.paths)
        return not served_exports or not needed_exports.issubset(served_exports)

    # -- VMs ------------------------------------------------------------------------------

    def connect(self) -> Any:
        """Connect to the remote libvirt. Raises HostLacks, with a specific message if SSH is down."""
        try:
            return super().connect()
        except HostLacks as error:
            if self.ssh.alive:
                raise
            lab = self.paths.lab
            raise HostLacks(
                Text("The SSH connection to the host that runs the VMs of lab {lab} was lost.", lab=lab),
                details=error.details,
                fix=Text(
                    "labctl up --lab {lab}   (reboots the VMs, which lost access to their disks)", lab=lab
                ),
                commands=[["labctl", "up", "--lab", lab]],
                code="remote.connection_lost",
            ) from None

    def document(self, vm: domain.DomainSpec, hardware: domain.Hardware, account: QemuAccount) -> ET.Element:
        """Return a VM's domain XML, in which every file that QEMU opens is in the lab's remote directory."""
        document = super().document(vm, hardware, account)
        for tag, file in (("kernel", hardware.kernel), ("initrd", hardware.initramfs)):
            domain.part(document, f"os/{tag}").text = str(self.folder / file.name)
        domain.part(document, "devices/serial/log").set("file", self._log(vm.name))
        # The system disk and the disk of boot files stay on this host, and are attached over NBD.
        for disk, name in zip(
            document.iterfind("devices/disk"), (exports.SYSTEM, exports.FILES), strict=True
        ):
            disk.set("type", "network")
            source, driver = domain.part(disk, "source"), domain.part(disk, "driver")
            source.attrib = {"protocol": "nbd", "name": exports.export_name(vm.name, name)}
            ET.SubElement(source, "host", transport="unix", socket=str(self.folder / DISKS))
            # The export daemon has already decoded the qcow2 format.
            driver.set("type", "raw")
            if driver.get("cache"):
                driver.set("cache", "writeback")  # the export daemon decides whether to honour flushes
        return document

    def _forward_sockets(self, vm: str, document: str) -> None:
        """Forward the VM's network sockets, and create a readable console log."""
        self.ssh.shell('touch "$1" && chmod 660 "$1"', self._log(vm))
        for name in self._socket_names(document):
            self.ssh.reach(self.paths.wires / name, f"{self.folder}/{name}")

    def _socket_names(self, document: str) -> list[str]:
        """Return the names of the network card sockets in a VM's domain XML."""
        return sorted(set(re.findall(re.escape(f"{self.folder}/") + r"([\w.-]+@[\w.-]+)", document)))

    def _hand_over(self, account: QemuAccount, vms: Sequence[Path]) -> None:
        """Do nothing: the remote QEMU opens no file on this host."""

    def start_lock(self, vm: str) -> contextlib.AbstractContextManager[object]:
        """Lock the VM: exporting its disks again would disconnect a VM that its BMC has just started."""
        return exports.locked(self.paths.vms / vm)

    def serve(self, found: Any, vm: str) -> None:
        is_appliance = domain.about(found.XMLDesc()).get("role") == domain.APPLIANCE
        exports.serve(self.paths, vm, careful=is_appliance)

    def remove(self, vm: str) -> None:
        exports.forget(self.paths, vm)
        with contextlib.suppress(FileNotFoundError):  # its creation was interrupted
            for name in self._socket_names((self.paths.vms / vm / DESCRIPTION).read_text()):
                self.ssh.cancel_forward(self.paths.wires / name, f"{self.folder}/{name}")
        self.ssh.shell('rm -f -- "$1"', self._log(vm))

    def memory_file(self, file: Path) -> str:  # noqa: ARG002 (it writes there, not here)
        raise ActionFailed(
            Text("The RAM contents of a VM on a remote host cannot be saved."),
            code="vm.memory_save_unsupported",
        )

    def console(self, vm: str) -> str:
        return self.ssh.read(self._log(vm), CONSOLE_BYTES)

    def add_to_console(self, vm: str, text: str) -> None:
        with contextlib.suppress(LabError):
            self.ssh.append(self._log(vm), text)

    def _log(self, vm: str) -> str:
        """The remote path of a VM's console log."""
        return str(self.folder / f"{vm}.console")
