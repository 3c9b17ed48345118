"""Runs a lab's VMs in the host's libvirtd, next to unrelated domains.

The lab's domains carry its directory in their metadata, and no other domain is touched. Their XML is stored
in the lab's directory and is defined in libvirt only while the lab runs, so snapshots include it and a
stopped lab leaves nothing behind. The VMs outlive the bubble; the next `up` or `down` stops them.
"""

from __future__ import annotations

import contextlib
import json
import os
import shlex
import shutil
from collections.abc import Iterator, Sequence
from pathlib import Path, PurePath
from typing import Any
from xml.etree import ElementTree as ET

from labctl.base import files
from labctl.base.advice import or_recreate
from labctl.base.errors import ActionFailed, CommandFailed, HostLacks, LabError, TimedOut
from labctl.base.paths import SOCKET_PATH_MAX, LabPaths
from labctl.base.text import ProgressCallback, Text
from labctl.host import acceleration
from labctl.host.acceleration import Acceleration, Bootable
from labctl.host.libvirt_binding import binding
from labctl.nodes.engine import domain, libvirt_host, trial_domain
from labctl.nodes.engine.container import mac
from labctl.nodes.engine.hypervisor import Hypervisor, undefine
from labctl.nodes.engine.libvirt_host import QemuAccount
from labctl.nodes.engine.libvirt_uri import socket_folder

DESCRIPTION = "domain.xml"
QEMU = "http://libvirt.org/schemas/domain/qemu/1.0"
FIRST_SLOT = 0x10  # on the VM's PCI bus, after the slots that libvirt assigns
LONGEST_WIRE = "x" * 15 + "@" + "x" * 15  # the longest socket name: PORT@BRIDGE


class HostHypervisor(Hypervisor):
    """The host's libvirtd. uri: from libvirt_uri.absolute(), so that it is the same for every caller."""

    def __init__(self, paths: LabPaths, uri: str) -> None:
        super().__init__(paths)
        self.uri = uri
        self.owner = str(paths.root)
        # QEMU creates the sockets of the VMs' network cards here.
        self.folder: PurePath = paths.wires

    @property
    def name(self) -> str:
        return Text("libvirt at {uri}", uri=self.uri)

    @property
    def address(self) -> str:
        return self.uri

    # -- before VMs are created ------------------------------------------------------------

    def require(self, say: ProgressCallback) -> None:  # noqa: ARG002 (it reports no progress)
        self._require_short_path()
        with self._temporary_libvirt() as (connection, _):
            account = self._inspect_qemu(connection)
        existing_parent = next(folder for folder in self.paths.root.parents if folder.is_dir())
        libvirt_host.require_reachable(existing_parent, account)

    def _require_short_path(self) -> None:
        """Raise HostLacks if a network card's socket path could exceed the limit for Unix sockets."""
        if len(os.fsencode(self.paths.wires / LONGEST_WIRE)) > SOCKET_PATH_MAX:
            raise HostLacks(
                Text(
                    "The path {path} is too long for the VMs' network sockets.",
                    path=self.paths.wires,
                ),
                fix=Text(
                    "use a shorter lab name or a shorter state directory: LABCTL_STATE=/var/lib/labctl"
                    " labctl up …"
                ),
                code="host.path_too_long",
            )

    @contextlib.contextmanager
    def _temporary_libvirt(self) -> Iterator[tuple[Any, trial_domain.PrepareGuest]]:
        """Yield a temporary connection to libvirt, and the function that prepares the files of a test VM."""
        with libvirt_host.closing(libvirt_host.connect(self.uri)) as connection:
            yield connection, trial_domain.here

    def _inspect_qemu(self, connection: Any) -> QemuAccount:
        """Return the account that this libvirtd runs QEMU as. Raises HostLacks if its QEMU is too old."""
        return libvirt_host.look(connection, self.uri, socket_folder(self.uri))

    def _account(self, connection: Any) -> QemuAccount:
        """The account that the lab's VMs run as."""
        return self._inspect_qemu(connection)

    def may_have_kvm(self) -> bool:
        return True  # libvirt's QEMU account may have access that we lack

    def detect_acceleration(self, image: Bootable, say: ProgressCallback, factor: float) -> Acceleration:
        with self._temporary_libvirt() as (connection, prepare_guest):
            trial = trial_domain.LibvirtRunner(connection, self._inspect_qemu(connection), prepare_guest)
            cache = trial_domain.cache_file(self.uri)
            return acceleration.detect(image, cache=cache, say=say, factor=factor, by=trial)

    def keep(self) -> None:
        files.write(self.paths.libvirt_uri_file, f"{self.uri}\n")

    # -- with the bubble ------------------------------------------------------------------

    def services(self) -> dict[str, Any]:
        return {"wires": str(self.paths.wires), "seen": str(socket_folder(self.address))}

    def define_all(self, boots: Sequence[Path]) -> None:  # noqa: ARG002 (QEMU reads them in place)
        """Define each of the lab's VMs in libvirt from its stored XML file. Raises LabError.

        boots: the kernel and the initramfs, which only a remote hypervisor needs to copy.
        """
        lab = self.paths.lab
        # `wires` is the directory for the sockets of the VMs' network cards.
        self.paths.wires.mkdir(mode=0o700, exist_ok=True)
        with libvirt_host.closing(self.connect()) as connection:
            # A VM without its XML file is incomplete, and `up` creates it again.
            xml_files = sorted(self.paths.vms.glob(f"*/{DESCRIPTION}"))
            qemu_account = self._inspect_qemu(connection)
            # Give that account access to the VMs' files.
            self._hand_over(qemu_account, [file.parent for file in xml_files])
            for file in xml_files:
                document = file.read_text()
                # For a remote host, this forwards the VM's network sockets; otherwise it does nothing.
                self._forward_sockets(file.parent.name, document)
                try:
                    connection.defineXML(document)
                except binding().libvirtError as error:
                    raise ActionFailed(
                        Text(
                            "libvirt at {uri} rejected the definition of the VM {node}.",
                            uri=self.uri,
                            node=file.parent.name,
                        ),
                        details=str(error),
                        fix=or_recreate(Text("correct that cause, then run labctl up"), lab, "--mode vm"),
                        code="libvirt.failed",
                    ) from None

    def end(self) -> bool:
        """Stop and undefine the lab's VMs, and remove the directory of their network sockets.

        Returns whether any VM was running. Raises HostLacks.
        """
        try:
            ran = self._end_all()
        except (HostLacks, CommandFailed, TimedOut, binding().libvirtError) as error:
            # This must not be ignored, because the VMs may still be using the lab's disks.
            raise HostLacks(
                Text(
                    "Cannot stop the VMs of lab {lab}: {refused}",
                    lab=self.paths.lab,
                    refused=error.message if isinstance(error, LabError) else str(error),
                ),
                details=Text("The VMs are managed by libvirt at {uri}.", uri=self.uri),
                # The advice ends with a last resort: without this file, labctl no longer looks for the VMs.
                fix=self._advice_if_unreachable(f"rm {shlex.quote(str(self.paths.libvirt_uri_file))}"),
                code="libvirt.unreachable",
            ) from None
        shutil.rmtree(self.paths.wires, ignore_errors=True)
        return ran

    def _end_all(self) -> bool:
        """Stop and undefine all of the lab's domains. Returns whether any was running."""
        with libvirt_host.closing(self.connect()) as connection:
            ran = [_stop_and_undefine(found) for found in connection.listAllDomains() if self.about(found)]
            return any(ran)

    def _advice_if_unreachable(self, forget: str) -> str:
        """The advice for an unreachable libvirt. forget: the command that abandons its VMs."""
        return Text(
            "run systemctl start libvirtd (or virtqemud), then retry; if libvirt has been removed"
            " permanently: {command}",
            command=forget,
        )

    def forget_logs(self) -> None:
        for folder in self.paths.vms.glob("*/"):
            libvirt_host.forget_log(self.title(folder.name))

    # -- VMs ------------------------------------------------------------------------------

    def connect(self) -> Any:
        return libvirt_host.connect(self.address, self.uri)

    def title(self, vm: str) -> str:
        return f"labctl-{self.paths.lab}-{vm}"

    def about(self, found: Any) -> dict[str, str]:
        about = super().about(found)
        return about if about.get("folder") == self.owner else {}

    def find(self, connection: Any, vm: str) -> Any:
        """Return a VM's domain. Raises libvirtError if it is missing, ActionFailed if it is not the lab's."""
        title = self.title(vm)
        found = connection.lookupByName(title)
        # labctl stores the owning lab's directory in the metadata of each domain.
        if domain.about(found.XMLDesc()).get("folder") != self.owner:
            raise ActionFailed(
                Text(
                    "libvirt at {uri} already has a VM named {title} that does not belong to this lab.",
                    uri=self.uri,
                    title=title,
                ),
                fix=Text(
                    "choose another lab name, or find the VM's owner: virsh --connect '{libvirt_uri}'"
                    " dumpxml {title}",
                    libvirt_uri=self.uri,
                    title=title,
                ),
                code="vm.exists",
            )
        return found

    def define(self, connection: Any, vm: domain.DomainSpec, hardware: domain.Hardware) -> None:
        """Define the VM, and store its XML as completed by libvirt."""
        account = self._account(connection)
        # Give the account that libvirt runs QEMU as access to the VM's files.
        self._hand_over(account, [vm.folder])
        file, text = vm.folder / DESCRIPTION, domain.text(self.document(vm, hardware, account))
        file.write_text(text)  # first, so that every defined VM has this file, even after kill -9
        # For a remote host, this forwards the VM's network sockets; otherwise it does nothing.
        self._forward_sockets(vm.name, text)
        api = binding()
        defined = connection.defineXML(text)
        files.write(file, str(defined.XMLDesc(api.VIR_DOMAIN_XML_INACTIVE | api.VIR_DOMAIN_XML_SECURE)))

    def document(self, vm: domain.DomainSpec, hardware: domain.Hardware, account: QemuAccount) -> ET.Element:
        """Return a VM's domain XML, with its name, network cards and account adapted to this libvirtd."""
        document = domain.document(vm, hardware)
        domain.part(document, "name").text = self.title(vm.name)
        # This libvirtd has other VMs too, so the metadata records which lab owns this one.
        metadata = {"name": vm.name, "lab": self.paths.lab, "folder": self.owner}
        domain.part(document, domain.ABOUT).attrib.update(metadata)
        devices = domain.part(document, "devices")
        # This libvirtd cannot see the lab's bridges, so cards on Unix sockets replace the interfaces.
        for bridged in devices.findall("interface"):
            devices.remove(bridged)
        self._add_cards(document, vm)
        libvirt_host.confine(document, account)  # makes QEMU run as this account
        return document

    def _add_cards(self, document: ET.Element, vm: domain.DomainSpec) -> None:
        """Give the VM network cards that exchange their packets over Unix sockets.

        They are added as QEMU arguments, because libvirt's XML supports such cards only for passt. QEMU
        listens, so that the relay to the lab's bridges (labctl.bubble.wires) can reconnect after a restart.
        """
        qemu_command_line = ET.SubElement(document, f"{{{QEMU}}}commandline")
        for number, nic in enumerate(vm.nics):
            path = str(self.folder / wire_name(vm.name, nic))
            address = {"type": "unix", "path": path}
            netdev = {"type": "stream", "id": f"wire{number}", "server": True, "addr": address}
            card = {
                "driver": "virtio-net-pci",
                "netdev": f"wire{number}",
                "mac": mac(vm.name, nic.name),
                "romfile": "",
                "addr": f"{FIRST_SLOT + number:#x}",
            }
            for option, value in (("-netdev", netdev), ("-device", card)):
                ET.SubElement(qemu_command_line, f"{{{QEMU}}}arg", value=option)
                ET.SubElement(qemu_command_line, f"{{{QEMU}}}arg", value=json.dumps(value))

    def _forward_sockets(self, vm: str, document: str) -> None:
        """Prepare a VM's network sockets and console log. Only a remote hypervisor has anything to do."""

    def _hand_over(self, account: QemuAccount, vms: Sequence[Path]) -> None:
        """Give libvirt's QEMU access to the disks in these VMs' directories, and to nothing else.

        root keeps the directories, so that QEMU's account cannot create a link where root writes. That
        account owns only the directory of the sockets.
        """
        self.paths.wires.mkdir(mode=0o700, exist_ok=True)
        if account.uid == 0 or not vms:  # root has access anyway
            return
        for folder in (self.paths.root, self.paths.vms, *vms):
            os.chown(folder, 0, account.gid)
            folder.chmod(0o710)  # QEMU's group may pass through it, but neither list nor change it
        for folder in vms:
            (folder / "console.log").touch(mode=0o600)  # the program that writes it may not run as root
            for name in ("disk.qcow2", "files.tar", "console.log"):
                os.chown(folder / name, account.uid, account.gid, follow_symlinks=False)
        os.chown(self.paths.wires, account.uid, account.gid)


def wire_name(vm: str, nic: domain.DomainNic) -> str:
    """The socket name of one interface, which labctl.bubble.wires parses."""
    return f"{domain.port_name(vm, nic)}@{nic.bridge}"


def _stop_and_undefine(libvirt_domain: Any) -> bool:
    """Stop and undefine a domain. True if it was running."""
    was_running = bool(libvirt_domain.isActive())
    if was_running:
        try:
            libvirt_domain.destroy()
        except binding().libvirtError:
            if libvirt_domain.isActive():  # otherwise it has stopped by itself
                raise
    if libvirt_domain.isPersistent():
        undefine(libvirt_domain)
    return was_running
