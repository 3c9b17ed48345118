"""Nodes as virtual machines, through the lab's hypervisor (libvirt-python).

Each VM's disk is an overlay over the family's base (docs/adr/0013-vm-image.md). A running VM
receives files through its guest agent. If it is off, they go to a second disk, which it unpacks at boot.
"""

from __future__ import annotations

import contextlib
import json
import shutil
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from labctl.base.deadline import Deadline, host_seconds, scaled
from labctl.base.errors import ActionFailed, TimedOut
from labctl.base.run import run
from labctl.base.text import Text
from labctl.base.wait import wait_until
from labctl.host.libvirt_binding import agent_binding, binding
from labctl.nodes.engine import agent, domain, emulated_boot, pending, preloaded_pcs
from labctl.nodes.engine.appliance_boot import appliance_files
from labctl.nodes.engine.archive import pack
from labctl.nodes.engine.base import Appliance, File, ObservedMachine, State
from labctl.nodes.engine.container import bridge_name
from labctl.nodes.engine.domain import Hardware
from labctl.nodes.engine.guest_files import (
    cluster_timeout_files,
    identity_files,
    long_time_slices,
    network_files,
    peer_files,
    timeout_files,
)
from labctl.nodes.engine.handle import EngineNode
from labctl.nodes.engine.hypervisor import Hypervisor, undefine
from labctl.nodes.engine.libvirt_link import LibvirtConnection

if TYPE_CHECKING:
    from labctl.labfile.model import LabSpec, NodeSpec

AGENT_SECONDS = 20.0  # for a reply of the guest agent itself, at factor 1
DISK_MIB = 16384  # the overlay's size; the VM's file system grows into it
CONSOLE_LINES = 30


class LibvirtEngine(LibvirtConnection):
    """One lab's virtual machines. Safe to use from several threads."""

    def __init__(
        self, hypervisor: Hypervisor, hardware: Hardware | None = None, *, timeout_factor: float = 1.0
    ) -> None:
        """Only an engine with `hardware` can create VMs. Without it, timeout_factor is used."""
        super().__init__(hypervisor)
        self._hardware = hardware
        self.timeout_factor = hardware.pace if hardware else timeout_factor

    # -- VMs ------------------------------------------------------------------------------

    def observe(self) -> Mapping[str, ObservedMachine]:
        return self._list_vms(domain.NODE)

    def observe_node(self, name: str) -> ObservedMachine | None:
        return self.observe().get(name)

    def observe_power(self, names: Collection[str]) -> Mapping[str, ObservedMachine]:
        return {name: machine for name, machine in self.observe().items() if name in names}

    def appliances(self) -> Mapping[str, ObservedMachine]:
        return self._list_vms(domain.APPLIANCE)

    def _list_vms(self, role: str) -> Mapping[str, ObservedMachine]:
        """Return the lab's VMs that have this role (domain.NODE or domain.APPLIANCE), by name."""
        observed_vms = {}
        with self._translate_errors(Text("libvirt failed to list the VMs.")):
            for vm in self._connection().listAllDomains():
                # labctl stores this in the domain XML. It is empty if the domain is not the lab's.
                metadata = self._hypervisor.about(vm)
                if metadata.get("role") == role:
                    name = metadata.get("name", vm.name())
                    domain_id = vm.ID()  # it changes at each start, and is -1 while the VM is off
                    observed_vms[name] = ObservedMachine(
                        name=name,
                        state=self._state_of(vm),
                        image=metadata["image"],
                        spec_hash=metadata["spec"],
                        started=str(domain_id) if domain_id >= 0 else "",
                        labels=metadata,
                    )
        return observed_vms

    def create(self, lab: LabSpec, node: NodeSpec, image: str, files: Sequence[File]) -> None:
        """Create a node's VM with these files, plus its identity, network and tuning files. It stays off."""
        vm = domain.of_node(lab, node, image, self._folder(node.name))
        tuning = timeout_files(self.timeout_factor)
        if lab.cluster.enabled:
            # peer_files() makes Pacemaker wait at boot for the other nodes, so that a late one is not fenced.
            tuning += [*cluster_timeout_files(self.timeout_factor), *peer_files()]
        if self._hardware and self._hardware.is_emulated:
            # An emulated CPU is slow, so it switches processes less often, and keeps pcs loaded.
            tuning += [long_time_slices(), *emulated_boot.node_files()]
            if lab.cluster.enabled:
                tuning += [*preloaded_pcs.files(), *emulated_boot.cluster_files(self.timeout_factor)]
        self._create(vm, [*identity_files(), *network_files(lab, node), *tuning, *files])

    def create_appliance(self, appliance: Appliance, image: str, files: Sequence[File]) -> None:
        vm = domain.of_appliance(appliance, image, self._folder(appliance.name))
        self._create(
            vm,
            [*identity_files(), *appliance_files(appliance), *timeout_files(self.timeout_factor), *files],
        )

    def _create(self, vm: domain.DomainSpec, files: Sequence[File]) -> None:
        """Create a VM's overlay disk and its disk with these files, and define it in libvirt."""
        hardware = self._hardware
        if hardware is None:
            raise ActionFailed(
                Text("Cannot create {node}: the lab has no VM hardware configuration.", node=vm.name),
                code="vm.not_configured",
            )
        if self._find_domain(vm.name) is not None:
            raise ActionFailed(Text("A VM named {node} already exists.", node=vm.name), code="vm.exists")
        shutil.rmtree(vm.folder, ignore_errors=True)
        vm.folder.mkdir(mode=0o700, parents=True)
        # This file records that the base disk is in use, so that it is not pruned.
        (vm.folder / "base").write_text(f"{hardware.disk}\n")
        # fmt: off
        run(["qemu-img", "create", "-q", "-f", "qcow2", "-F", "raw", "-b", hardware.disk,
             vm.disk, f"{DISK_MIB}M"], timeout=60)
        # fmt: on
        # The VM unpacks these files at its first boot.
        pending.add(vm.files, files)
        connection = self._connection()
        with self._translate_errors(Text("libvirt failed to create {node}.", node=vm.name)):
            self._hypervisor.define(connection, vm, hardware)

    def start(self, name: str) -> None:
        """Boot a VM that is off, or resume a paused one. Raises HostLacks if the host's disk is full."""
        vm = self._domain(name)
        self._require_free_space(name)
        with (
            self._hypervisor.start_lock(name),
            self._translate_errors(Text("libvirt failed to start {node}.", node=name)),
        ):
            state = self._state_of(vm)
            if state is State.FROZEN:
                vm.resume()
            elif state is State.OFF:
                # This line separates the boots in the console's log.
                self._hypervisor.add_to_console(name, f"\n{domain.SWITCHED_ON}\n")
                # For a remote host, this exports the VM's disks; otherwise it does nothing.
                self._hypervisor.serve(vm, name)
                try:
                    vm.create()
                except binding().libvirtError:
                    if self._state_of(vm) is State.OFF:
                        raise  # otherwise its BMC has started it meanwhile

    def stop(self, name: str, *, timeout: float) -> None:
        """Shut a VM down cleanly. Cut its power if it is paused, or is still on after the timeout."""
        vm = self._domain(name)
        if self._state_of(vm) is State.ON:
            with contextlib.suppress(TimedOut):
                with self._translate_errors(Text("libvirt failed to shut down {node}.", node=name)):
                    vm.shutdown()
                wait_until(
                    Text("{node} to shut down", node=name),
                    lambda: self._state_of(vm) is not State.ON,
                    timeout=Deadline(timeout, self),
                )
        self.power_off(name)

    def remove(self, name: str) -> None:
        """Power off a VM, undefine it, and delete its files. It is not an error if it does not exist."""
        vm = self._find_domain(name)
        if vm is not None:
            self.power_off(name)
            with self._translate_errors(Text("libvirt failed to remove {node}.", node=name)):
                undefine(vm)
        self._hypervisor.remove(name)
        shutil.rmtree(self._folder(name), ignore_errors=True)

    # -- power ----------------------------------------------------------------------------

    def is_on(self, name: str) -> bool:
        found = self._find_domain(name)
        return found is not None and self._state_of(found) is not State.OFF

    def power_off(self, name: str) -> None:
        """Terminate the VM's QEMU process, even if the VM is paused."""
        vm = self._find_domain(name)
        if vm is None:
            return
        api = binding()
        try:
            vm.destroy()
        except api.libvirtError as error:
            if error.get_error_code() != api.VIR_ERR_OPERATION_INVALID:  # it is off already
                raise self._failed(Text("libvirt failed to power off {node}.", node=name), error) from None

    def power_on(self, name: str) -> None:
        self.start(name)

    def freeze(self, name: str) -> None:
        with self._translate_errors(Text("libvirt failed to pause {node}.", node=name)):
            self._domain(name).suspend()

    def thaw(self, name: str) -> None:
        """Resume a paused VM. Raises HostLacks if a full disk on the host would pause it again."""
        self._require_free_space(name)
        vm = self._domain(name)
        with self._translate_errors(Text("libvirt failed to resume {node}.", node=name)):
            was_full = binding().VIR_DOMAIN_DISK_ERROR_NO_SPACE in vm.diskErrors().values()
            vm.resume()
        # QEMU retries the failed write at once, so check that the VM does not pause again.
        if was_full:
            self._require_running(vm, name)

    def set_carrier(self, name: str, network: str, *, present: bool) -> None:
        found = self._find_domain(name)
        if found is None or self._state_of(found) is State.OFF:
            return
        with self._translate_errors(Text("libvirt failed to change a link of {node}.", node=name)):
            for interface in domain.relinked(found.XMLDesc(), network, "up" if present else "down"):
                found.updateDeviceFlags(interface, binding().VIR_DOMAIN_AFFECT_LIVE)

    def port(self, name: str, interface: str, network: str) -> str | None:
        return domain.port_name(name, domain.DomainNic(bridge_name(network), interface))

    def create_ports(self, name: str) -> None:
        """Do nothing: QEMU creates the ports when it starts, seconds before the guest has a network."""

    def has_disk(self, name: str) -> bool:  # noqa: ARG002 (every VM has one)
        return True

    def set_disk_stalled(self, name: str, *, stalled: bool) -> None:
        """Stall the writes to a VM's system disk, or let them continue. Does nothing if the VM is off."""
        vm = self._find_domain(name)
        if vm is None or self._state_of(vm) is State.OFF:
            return
        with self._translate_errors(Text("libvirt failed to throttle the disk of {node}.", node=name)):
            # One byte per second is a stall, and 0 is no limit (iotune in libvirt's formatdomain.html).
            limits = {"write_bytes_sec": int(stalled)}
            vm.setBlockIoTune(domain.SYSTEM_DISK, limits, binding().VIR_DOMAIN_AFFECT_LIVE)

    def save_memory(self, name: str, file: Path) -> None:
        """Save a paused VM's memory and device state to a file. It stays paused.

        https://libvirt.org/formatsnapshot.html, memory of kind external.
        """
        path, vm = self._hypervisor.memory_file(file), self._domain(name)
        with self._translate_errors(Text("libvirt failed to save the memory state of {node}.", node=name)):
            document = domain.memory_only(vm.XMLDesc(), path)
            vm.snapshotCreateXML(document, binding().VIR_DOMAIN_SNAPSHOT_CREATE_NO_METADATA)

    def held_in_memory(self, name: str) -> int:
        """An upper bound, in bytes, of what save_memory() would write."""
        with self._translate_errors(Text("libvirt failed to report the memory usage of {node}.", node=name)):
            return int(self._domain(name).memoryStats().get("rss", 0)) * 1024

    def wake(self, name: str, file: Path) -> None:
        """Load the file of save_memory() into a VM that is off. It is paused afterwards.

        Its disk must be in the state that it had when the file was saved.
        """
        self._require_free_space(name)
        with self._translate_errors(Text("libvirt failed to restore the memory state of {node}.", node=name)):
            self._connection().restoreFlags(str(file), None, binding().VIR_DOMAIN_SAVE_PAUSED)

    # -- inside ---------------------------------------------------------------------------

    def node(self, name: str) -> EngineNode:
        return EngineNode(self, name, grace_seconds=10)

    def execute(
        self, name: str, argv: Sequence[str], stdin: bytes, timeout: float
    ) -> tuple[int, bytes, bytes]:
        """Run a command through the guest agent, and return its exit code, stdout and stderr."""
        vm = self._domain(name)
        send = agent_binding().qemuAgentCommand
        agent_timeout = int(host_seconds(scaled(AGENT_SECONDS, self)))

        def ask(command: dict[str, Any]) -> Any:
            with self._translate_errors(Text("The QEMU guest agent on {node} is not responding.", node=name)):
                return json.loads(send(vm, json.dumps(command), agent_timeout, 0))["return"]

        return agent.execute(ask, argv, stdin, timeout, timeout_factor=self.timeout_factor)

    def put(self, name: str, files: Sequence[File]) -> None:
        """Write files into a VM through its guest agent. If it is off, queue them for its next boot."""
        if not self._has_power(name):
            pending.add(self._folder(name) / pending.NAME, files)
            return
        argv = ["/usr/bin/tar", "--extract", "--preserve-permissions", "--numeric-owner", "--directory=/"]
        rc, _, err = self.execute(name, argv, pack(files), scaled(AGENT_SECONDS, self))
        if rc != 0:
            raise ActionFailed(
                Text("Cannot copy files to {node}.", node=name),
                details=err.decode(errors="replace"),
                code="node.write_failed",
            )

    def get(self, name: str, path: str) -> bytes:
        """Return the content of a file in a VM. Raises ActionFailed.

        While the VM is off, only the files that labctl has queued for a boot can be read.
        """
        if not self._has_power(name):
            queued_content = pending.find(self._folder(name) / pending.NAME, path)
            if queued_content is None:
                fix = f"labctl up --lab {self._paths.lab}"
                raise ActionFailed(
                    Text("Cannot read {path} on {node}: the VM is powered off.", path=path, node=name),
                    fix=fix,
                    code="node.off",
                )
            return queued_content
        rc, out, _ = self.execute(name, ["/usr/bin/cat", "--", path], b"", scaled(AGENT_SECONDS, self))
        if rc != 0:
            raise ActionFailed(
                Text("{path} on {node} is not a file.", path=path, node=name), code="node.not_a_file"
            )
        return out

    def writable_layer(self, name: str) -> Path | None:  # noqa: ARG002 (a disk is no directory)
        return None

    def console(self, name: str) -> str:
        return "\n".join(self._hypervisor.console(name).splitlines()[-CONSOLE_LINES:])

    def _folder(self, name: str) -> Path:
        return self._paths.vms / name
