"""Builds the domain XML of a node's or an appliance's virtual machine, without I/O.

https://libvirt.org/formatdomain.html
"""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING
from xml.etree import ElementTree as ET

from labctl.base.deadline import clock_slowdown
from labctl.base.vm_memory import APPLIANCE_MEMORY_MIB
from labctl.host.trial_guest import MACHINE_TYPE
from labctl.nodes.engine.container import bridge_name, mac

if TYPE_CHECKING:
    from labctl.labfile.model import LabSpec, NodeSpec
    from labctl.nodes.engine.base import Appliance

NAMESPACE = "urn:labctl:machine:1"
ABOUT = f"metadata/{{{NAMESPACE}}}machine"
NODE, APPLIANCE = "node", "appliance"
AGENT = "org.qemu.guest_agent.0"
FILES_SERIAL = "labctl-files"  # vm-init in images/vm finds the disk by this serial number
SYSTEM_DISK = "sda"
SWITCHED_ON = "-- switched on --"  # precedes each boot in the console's log
APPLIANCE_TARGET = "labctl-appliance.target"
_MAX_INTERFACE_NAME = 15  # characters


@dataclass(frozen=True)
class Hardware:
    """The hardware and image that all virtual machines of a lab share.

    disk: the raw base disk of every VM's overlay.  image: its id.  kernel, initramfs and cmdline boot it.
    kind: "kvm", or "tcg" for emulation; reason says why.  pace: the timeout factor.
    source: the file of the cloud image, or "" for the family's disk.
    translations_mib: the size of the emulator's cache of translated code.
    """

    disk: Path
    kernel: Path
    initramfs: Path
    cmdline: str
    kind: str
    pace: float = 1.0  # the timeout factor, by its name in lab.json
    image: str = ""
    reason: str = ""
    source: str = ""
    translations_mib: int = 256  # the default is for labs that an older labctl has created
    cpu_model: str = "Nehalem"  # the emulated CPU, from family.yaml; its default is also for older labs

    @property
    def is_emulated(self) -> bool:
        """Whether the VMs are emulated. False with slowed clocks, which tests use to stand in for KVM."""
        return self.kind != "kvm" and clock_slowdown() == 1


@dataclass(frozen=True)
class DomainNic:
    """A network interface: the bridge that it is attached to, and its name in the VM."""

    bridge: str
    name: str


@dataclass(frozen=True)
class DomainSpec:
    """One virtual machine. folder: holds disk.qcow2, files.tar and console.log."""

    name: str
    role: str
    spec: str
    image: str
    memory_mib: int
    cpus: int
    nics: tuple[DomainNic, ...]
    folder: Path
    kernel_arguments: str = ""

    @property
    def disk(self) -> Path:
        return self.folder / "disk.qcow2"

    @property
    def files(self) -> Path:
        return self.folder / "files.tar"

    @property
    def console(self) -> Path:
        return self.folder / "console.log"


def of_node(lab: LabSpec, node: NodeSpec, image: str, folder: Path) -> DomainSpec:
    """The VM of a node. Its interfaces are ordered by name, so that eth0 comes first."""
    nics = tuple(DomainNic(bridge_name(nic.network), nic.name) for nic in node.interfaces)
    spec = node.spec_hash(lab)
    return DomainSpec(node.name, NODE, spec, image, node.memory_mib, node.cpus, nics, folder)


def of_appliance(appliance: Appliance, image: str, folder: Path) -> DomainSpec:
    """Describe the VM of an appliance, which starts one program, such as the iSCSI target, and no cluster."""
    nics = (DomainNic(bridge_name(appliance.network), "eth0"),)
    kernel_arguments = f"systemd.unit={APPLIANCE_TARGET}"
    spec_hash = appliance.spec_hash(image)
    return DomainSpec(
        appliance.name, APPLIANCE, spec_hash, image, APPLIANCE_MEMORY_MIB, 1, nics, folder, kernel_arguments
    )


def document(vm: DomainSpec, hardware: Hardware) -> ET.Element:
    """Build the libvirt domain XML of a VM. Labs that use another libvirtd adapt it afterwards."""
    domain = ET.Element("domain", type="kvm" if hardware.kind == "kvm" else "qemu")
    _add(domain, "name", vm.name)
    _add(domain, "memory", str(vm.memory_mib), unit="MiB")
    _add(domain, "vcpu", str(vm.cpus))
    # labctl reads this metadata back to recognise its VMs, and the settings that they were created from.
    about = {"role": vm.role, "spec": vm.spec, "image": vm.image}
    ET.SubElement(_add(domain, "metadata"), f"{{{NAMESPACE}}}machine", about)
    system = _add(domain, "os")
    _add(system, "type", "hvm", arch="x86_64", machine=MACHINE_TYPE)
    _add(system, "kernel", str(hardware.kernel))
    _add(system, "initrd", str(hardware.initramfs))
    _add(system, "cmdline", f"{hardware.cmdline} {vm.kernel_arguments}".strip())
    features = _add(domain, "features")
    _add(features, "acpi")
    if hardware.kind == "kvm":
        _add(domain, "cpu", mode="host-passthrough")
    else:  # QEMU's emulator (TCG) gets the size of its cache of translated code, and a CPU model
        _add(_add(features, "tcg"), "tb-cache", str(hardware.translations_mib), unit="MiB")
        cpu = _add(domain, "cpu", mode="custom", match="exact", check="none")
        _add(cpu, "model", hardware.cpu_model, fallback="forbid")
    _add(domain, "clock", offset="utc")
    # As on real hardware, a crashed VM stays on until it is fenced.
    for event, action in (("on_poweroff", "destroy"), ("on_reboot", "restart"), ("on_crash", "preserve")):
        _add(domain, event, action)
    devices = _add(domain, "devices")
    _add_disks(devices, vm)
    for nic in vm.nics:
        _add_nic(devices, vm.name, nic)
    serial = _add(devices, "serial", type="pty")
    _add(serial, "log", file=str(vm.console), append="on")
    _add(serial, "target", port="0")
    channel = _add(devices, "channel", type="unix")
    _add(channel, "target", type="virtio", name=AGENT)
    _add(devices, "watchdog", model="i6300esb", action="reset")
    _add(_add(devices, "rng", model="virtio"), "backend", "/dev/urandom", model="random")
    _add(devices, "controller", type="usb", model="none")
    _add(devices, "memballoon", model="none")
    return domain


def part(document: ET.Element, path: str) -> ET.Element:
    """The first element at this path, which must exist."""
    return next(document.iterfind(path))


def text(document: ET.Element) -> str:
    """Serialise the document for libvirt."""
    return ET.tostring(document, encoding="unicode")


def about(document: str) -> dict[str, str]:
    """labctl's metadata attributes in a domain's XML; empty for a domain that labctl did not create."""
    found = ET.fromstring(document).find(ABOUT)  # noqa: S314 (libvirt's own)
    return dict(found.attrib) if found is not None else {}


def memory_only(document: str, file: str) -> str:
    """Return the XML of a snapshot that saves a domain's memory to `file`, and none of its disks."""
    snapshot = ET.Element("domainsnapshot")
    _add(snapshot, "memory", snapshot="external", file=file)
    disks = _add(snapshot, "disks")
    for target in ET.fromstring(document).iterfind("devices/disk/target"):  # noqa: S314 (libvirt's own)
        _add(disks, "disk", name=target.get("dev", ""), snapshot="no")
    return ET.tostring(snapshot, encoding="unicode")


def _add_disks(devices: ET.Element, vm: DomainSpec) -> None:
    """Add the VM's system disk, and the read-only disk with the files that it unpacks at boot."""
    # The system disk is SCSI and takes sda, so that the shared disks are sdb, sdc and sdd, as in the course.
    _add(devices, "controller", type="scsi", model="virtio-scsi")
    # Flushed writes reach the host's page cache, so they survive a killed VM. Only the iSCSI target's
    # VM (the appliance), which has the shared disks, also flushes them to the host's disk.
    cache = "writeback" if vm.role == APPLIANCE else "unsafe"
    disk = _add_disk(devices, vm.disk, SYSTEM_DISK, "scsi", type="qcow2", cache=cache, discard="unmap")
    _add(disk, "serial", "root")
    files = _add_disk(devices, vm.files, "vda", "virtio", type="raw")
    _add(files, "readonly")
    _add(files, "serial", FILES_SERIAL)


def _add_disk(devices: ET.Element, file: Path, name: str, bus: str, **driver: str) -> ET.Element:
    disk = _add(devices, "disk", type="file", device="disk")
    _add(disk, "source", file=str(file))
    _add(disk, "driver", name="qemu", **driver)
    _add(disk, "target", dev=name, bus=bus)
    return disk


def _add_nic(devices: ET.Element, vm: str, nic: DomainNic) -> None:
    interface = _add(devices, "interface", type="bridge")
    _add(interface, "mac", address=mac(vm, nic.name))
    _add(interface, "source", bridge=nic.bridge)
    _add(interface, "target", dev=port_name(vm, nic))
    _add(interface, "model", type="virtio")
    _add(interface, "driver", name="qemu")  # the host may lack vhost_net


def relinked(document: str, network: str, state: str) -> list[str]:
    """Return the XML that sets the link state of a domain's interfaces in a network.

    Interfaces that already have this state are omitted.
    https://libvirt.org/formatdomain.html#modifying-virtual-link-state
    """
    changed = []
    for interface in ET.fromstring(document).iterfind("devices/interface"):  # noqa: S314 (libvirt's own)
        if interface.find(f"source[@bridge='{bridge_name(network)}']") is None:
            continue
        link = interface.find("link")
        if link is None:  # without this element, the link is up
            link = _add(interface, "link", state="up")
        if link.get("state") != state:
            link.set("state", state)
            changed.append(ET.tostring(interface, encoding="unicode"))
    return changed


def port_name(vm: str, nic: DomainNic) -> str:
    """Return the name of the bridge port for a VM's interface, which has at most 15 characters.

    A longer name is shortened and made unique with the end of the MAC address.
    """
    name = f"{vm}-{nic.name}"
    if len(name) <= _MAX_INTERFACE_NAME:
        return name
    last_mac_bytes = mac(vm, nic.name).split(":")[3:]
    return f"{vm[:8]}-{''.join(last_mac_bytes)}"


def _add(parent: ET.Element, tag: str, text: str = "", **attributes: str) -> ET.Element:
    child = ET.SubElement(parent, tag, attributes)
    child.text = text or None
    return child
