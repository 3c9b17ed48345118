"""The pure parts of the libvirt engine: domain documents, files for machines, the agent's protocol."""

from __future__ import annotations

import io
import re
import tarfile
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from labctl.labfile.family import sources
from labctl.labfile.load import load_lab
from labctl.nodes.engine import appliance_boot, domain, guest_files, pending
from labctl.nodes.engine.base import Appliance, File
from labctl.nodes.engine.container import mac
from labctl.nodes.storage import saveconfig

LAB = load_lab("x").with_mode("vm")
NODE1 = LAB.node("node1")
PACEMAKER = "/etc/systemd/system/pacemaker.service.d/vm-pace.conf"
TARGET = Appliance("target", "target.example.com", ("/bin/serve", "a b"), "storage", "192.168.100.100")
HARDWARE = domain.Hardware(Path("/b/disk.img"), Path("/b/vmlinuz"), Path("/b/initrd"), "quiet", "tcg", 8.0)


def document(machine: domain.DomainSpec, kind: str = "tcg") -> ET.Element:
    hardware = domain.Hardware(HARDWARE.disk, HARDWARE.kernel, HARDWARE.initramfs, "quiet", kind)
    return domain.document(machine, hardware)


def test_a_nodes_machine_has_its_legs_in_order_and_knows_what_made_it() -> None:
    machine = domain.of_node(LAB, NODE1, "an-image", Path("/vms/node1"))
    found = document(machine)
    assert [nic.get("bridge") for nic in found.iterfind(".//interface/source")] == [
        "br-default",
        "br-internal",
        "br-storage",
    ]
    assert domain.about(ET.tostring(found, encoding="unicode")) == {
        "role": "node",
        "spec": NODE1.spec_hash(LAB),
        "image": "an-image",
    }
    assert found.findtext("memory") == str(NODE1.memory_mib)
    # The shared disks are sdb and on: the system's own is the first SCSI disk, the other is none.
    targets = [disk.get("dev") for disk in found.iterfind(".//disk/target")]
    assert targets == ["sda", "vda"]


def test_machines_whose_long_names_end_alike_have_interfaces_of_their_own() -> None:
    nic = domain.DomainNic("br-default", "eth0")
    assert domain.port_name("node1", nic) == "node1-eth0"
    names = {domain.port_name(name, nic) for name in ("frontend-node-1", "backend-node-1", "backend-node-2")}
    assert len(names) == 3
    assert max(map(len, names)) <= 15


@pytest.mark.parametrize(
    ("kind", "type_", "cpu"), [("kvm", "kvm", "host-passthrough"), ("tcg", "qemu", "custom")]
)
def test_kvm_or_emulation(kind: str, type_: str, cpu: str) -> None:
    found = document(domain.of_node(LAB, NODE1, "i", Path("/vms/node1")), kind)
    assert found.get("type") == type_
    mode = found.find("cpu")
    assert mode is not None
    assert mode.get("mode") == cpu
    assert found.findtext("features/tcg/tb-cache") == (None if kind == "kvm" else "256")


def test_only_the_link_of_one_network_changes_and_only_once() -> None:
    machine = document(domain.of_node(LAB, NODE1, "an-image", Path("/vms/node1")))
    assert domain.relinked(domain.text(machine), "storage", "up") == []
    [changed] = domain.relinked(domain.text(machine), "storage", "down")
    interface = ET.fromstring(changed)
    assert domain.part(interface, "mac").get("address") == mac("node1", "eth2")
    assert domain.part(interface, "link").get("state") == "down"
    unplugged = f"<domain><devices>{changed}</devices></domain>"
    assert domain.relinked(unplugged, "storage", "down") == []
    [restored] = domain.relinked(unplugged, "storage", "up")
    assert [link.get("state") for link in ET.fromstring(restored).iterfind("link")] == ["up"]


def test_a_snapshot_of_memory_takes_no_disk_along() -> None:
    machine = domain.document(domain.of_node(LAB, NODE1, "an-image", Path("/vms/node1")), HARDWARE)
    found = ET.fromstring(domain.memory_only(domain.text(machine), "/kept/node1"))
    memory = found.find("memory")
    assert memory is not None
    assert memory.attrib == {"snapshot": "external", "file": "/kept/node1"}
    told = {disk.get("name"): disk.get("snapshot") for disk in found.iterfind("disks/disk")}
    assert told == {"sda": "no", "vda": "no"}


def test_an_appliance_starts_its_program_alone_and_its_writes_reach_the_hosts_disk() -> None:
    found = document(domain.of_appliance(TARGET, "i", Path("/vms/target")))
    assert (found.findtext("os/cmdline") or "").endswith("systemd.unit=labctl-appliance.target")
    caches = [driver.get("cache") for driver in found.iterfind(".//disk/driver")]
    assert caches[0] == "writeback"
    assert domain.about(ET.tostring(found, encoding="unicode"))["spec"] == TARGET.spec_hash("i")


def test_a_foreign_domain_is_none_of_ours() -> None:
    assert domain.about("<domain><name>other</name></domain>") == {}


def test_hardware_addresses_differ_within_a_lab() -> None:
    addresses = {mac(node.name, nic.name) for node in LAB.nodes for nic in node.interfaces}
    assert len(addresses) == 12
    assert all(address.startswith("52:54:00:") for address in addresses)


def test_only_the_way_outside_has_a_gateway() -> None:
    files = {Path(file.path).name: file.content.decode() for file in guest_files.network_files(LAB, NODE1)}
    assert "address1=192.168.122.110/24,192.168.122.1" in files["eth0.nmconnection"]
    assert "never-default" not in files["eth0.nmconnection"]
    for name in ("eth1.nmconnection", "eth2.nmconnection"):
        assert "never-default=true" in files[name]
    assert all(file.mode == 0o600 for file in guest_files.network_files(LAB, NODE1))


def test_an_emulated_machines_units_name_what_is_there() -> None:
    files = {file.path: file.content.decode() for file in guest_files.cluster_timeout_files(10)}
    timer = files["/etc/systemd/system/labctl-pcsd.timer"]
    condition = re.search("^ConditionPathExists=(.*)$", timer, re.MULTILINE)
    assert condition
    assert condition[1] in files  # until a learner disables pcsd
    started = re.search("^ExecStartPost=-(\\S+) \\$MAINPID 300$", files[PACEMAKER], re.MULTILINE)
    assert started
    assert (sources() / "images/vm/root" / started[1].lstrip("/")).is_file()
    assert guest_files.timeout_files(1) == guest_files.cluster_timeout_files(1) == []


def test_an_appliances_program_is_quoted_for_systemd_and_has_its_address() -> None:
    files = {file.path: file.content.decode() for file in appliance_boot.appliance_files(TARGET)}
    unit = files["/etc/systemd/system/labctl-appliance.service"]
    assert "ExecStart=/bin/serve 'a b'" in unit
    assert "192.168.100.100/" in unit
    assert "$" not in "".join(files.values()).replace("$$", "")


def test_files_for_a_machine_that_is_off_add_up_and_the_newest_counts(tmp_path: Path) -> None:
    disk = tmp_path / pending.NAME
    pending.add(disk, [File("/etc/a", b"one"), File("/etc/b", b"two")])
    pending.add(disk, [File("/etc/a", b"three")])
    assert pending.find(disk, "/etc/a") == b"three"
    assert pending.find(disk, "/etc/b") == b"two"
    assert pending.find(disk, "/etc/c") is None
    with tarfile.open(disk) as outer:
        assert outer.getnames() == ["0001.tar", "0002.tar"]
    assert disk.stat().st_mode & 0o777 == 0o600
    assert disk.stat().st_size % 512 == 0  # a disk has whole sectors


def test_a_link_for_a_machine_that_is_off_is_followed(tmp_path: Path) -> None:
    disk = tmp_path / pending.NAME
    pending.add(disk, [File("/etc/a", b"one"), File("/etc/round", b"", link_to="round")])
    pending.add(disk, [File("/srv/far", b"", link_to="/etc/a"), File("/etc/near", b"", link_to="../srv/far")])
    for path in ("/srv/far", "/etc/near"):
        assert pending.find(disk, path) == b"one"
    assert pending.find(disk, "/etc/round") is None


def test_a_disk_has_the_name_that_both_targets_give_it() -> None:
    serial = saveconfig.wwn(LAB, "sdb")
    assert (
        saveconfig.stable_path(LAB, "sdb") == "/dev/disk/by-id/wwn-0x6001405" + serial.replace("-", "")[:25]
    )


def test_the_archive_of_pending_files_can_be_read_by_tar(tmp_path: Path) -> None:
    disk = tmp_path / pending.NAME
    pending.add(
        disk, [File("/etc/link", b"", link_to="/etc/a"), File("/root/.ssh", b"", mode=0o700, directory=True)]
    )
    with tarfile.open(disk) as outer:
        content = outer.extractfile("0001.tar")
        assert content is not None
        with tarfile.open(fileobj=io.BytesIO(content.read())) as inner:
            assert {member.name: member.type for member in inner} == {
                "etc/link": tarfile.SYMTYPE,
                "root/.ssh": tarfile.DIRTYPE,
            }


@pytest.mark.parametrize(("timeout_factor", "seconds"), [(2.5, "300"), (20.0, "1800")])
def test_the_timeout_factor_overrides_the_images_start_timeout(timeout_factor: float, seconds: str) -> None:
    directory = "etc/systemd/system.conf.d"
    files = {path.name: path.read_text() for path in (sources() / "images/vm/root" / directory).iterdir()}
    for file in guest_files.timeout_files(timeout_factor):
        if directory in file.path:
            files[Path(file.path).name] = file.content.decode()
    merged = "\n".join(files[name] for name in sorted(files))
    for key in ("DefaultTimeoutStartSec", "DefaultDeviceTimeoutSec"):
        assert re.findall(rf"(?m)^{key}=(\d+)", merged)[-1] == seconds
