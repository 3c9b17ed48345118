"""The host's side of the shared disks: which driver, which files, whom to cut off."""

from __future__ import annotations

import json
from ipaddress import IPv4Address
from pathlib import Path
from typing import Any

import pytest

from labctl.base.errors import ActionFailed, HostLacks, UsageError
from labctl.base.paths import LabPaths
from labctl.base.run import RunResult
from labctl.bubble import loops
from labctl.guest.initiator import protocol
from labctl.lab import storage
from labctl.lab.resolved import ResolvedLab
from labctl.lab.status import storage_status
from labctl.lab.up.apply import UpContext, apply
from labctl.lab.up.observe import observe
from labctl.lab.up.options import LabOptions
from labctl.lab.up.plan import Do, PlanAction
from labctl.labfile.load import load_lab
from labctl.labfile.model import LabSpec
from labctl.nodes.facts import DiskFacts, NodeFacts, StorageFacts
from labctl.nodes.storage import cut, disks, lio_host, saveconfig
from labctl.nodes.storage.base import CONFIG, DriverChoice, NodeDisks
from labctl.nodes.storage.choose import choose, choose_for_vms, userspace_lacks
from labctl.nodes.storage.mixed import Mixed
from labctl.nodes.storage.userspace import Userspace
from labctl.nodes.storage.vm_lio import VmLio
from tests.fakes.engine import FakeEngine
from tests.rig.errors import raises_code

MIB = 1024**2


@pytest.fixture
def lab() -> LabSpec:
    return load_lab("spike").model_copy(update={"family": "debian"})


@pytest.fixture
def paths(tmp_path: Path) -> LabPaths:
    return LabPaths("spike", tmp_path)


def test_a_disk_is_known_by_its_lasting_name_whatever_a_nodes_kernel_calls_it(lab: LabSpec) -> None:
    wwns = {disk.name: Path(saveconfig.stable_path(lab, disk.name)).name for disk in lab.storage.disks}
    swapped = {"sdb": "sdd", "sdc": "sdc", "sdd": "sdb"}
    disks = {name: DiskFacts(name, 2048 * MIB, wwns[other]) for name, other in swapped.items()}
    less = {name: seen for name, seen in disks.items() if name != "sdb"}
    facts = {"node1": NodeFacts("node1", 1.0, disks=disks), "node2": NodeFacts("node2", 1.0, disks=less)}
    told = storage_status(lab, StorageFacts("lio"), facts).document()["disks"]
    assert {disk["name"]: disk["wwn"] for disk in told} == wwns
    assert {disk["name"]: disk["nodes"] for disk in told} == {
        "sdb": ["node1", "node2"], "sdc": ["node1", "node2"], "sdd": ["node1"],
    }  # fmt: skip


# -- the choice ------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("lio", "userspace", "driver"),
    [
        ("", "", "userspace"),
        ("", "no fuse", "lio"),
        ("no modules", "", "userspace"),
        ("no modules", "no fuse", "none"),
    ],
)
def test_auto_takes_the_first_that_can_run_and_says_why(lio: str, userspace: str, driver: str) -> None:
    found = choose("auto", lio=lio, userspace=userspace)
    assert found.driver == driver
    assert userspace in found.reason


@pytest.mark.parametrize("wanted", ["lio", "userspace", "none"])
def test_what_was_asked_for_is_taken(wanted: str) -> None:
    assert choose(wanted, lio="", userspace="").driver == wanted


@pytest.mark.parametrize(
    ("wanted", "lio", "userspace", "fix"),
    [
        ("lio", "no modules", "", "--storage userspace"),
        ("lio", "no modules", "no fuse", "--storage none"),
        ("userspace", "", "no fuse", "--storage lio"),
    ],
)
def test_a_driver_that_cannot_run_is_refused_and_another_named(
    wanted: str, lio: str, userspace: str, fix: str
) -> None:
    with pytest.raises(HostLacks) as caught:
        choose(wanted, lio=lio, userspace=userspace)
    assert fix in caught.value.fix
    assert (lio if wanted == "lio" else userspace) in caught.value.message


def test_userspace_needs_its_devices(tmp_path: Path) -> None:
    assert "fuse" in userspace_lacks(dev=tmp_path)
    (tmp_path / "fuse").touch()
    assert "loop-control" in userspace_lacks(dev=tmp_path)
    (tmp_path / "loop-control").touch()
    assert userspace_lacks(dev=tmp_path) == ""


@pytest.mark.parametrize(
    ("iscsiadm", "modules", "fix"),
    [
        (False, True, "install it && labctl down --lab spike && labctl up --lab spike"),
        (False, False, "modprobe -a fuse loop && labctl down --lab spike && labctl up --lab spike"),
    ],
)
def test_a_lab_without_disks_is_told_how_to_get_some(
    lab: LabSpec, monkeypatch: pytest.MonkeyPatch, iscsiadm: bool, modules: bool, fix: str
) -> None:
    """A laptop without the kernel initiator's programs, and without FUSE."""
    monkeypatch.setattr(storage, "userspace_lacks", lambda: "no fuse")
    there = dict.fromkeys(lio_host.MODULES, modules)
    host = lio_host.HostFacts(True, True, there, iscsiadm=iscsiadm, iscsid=iscsiadm, install="install it")
    monkeypatch.setattr(lio_host, "inspect", lambda *_, **__: host)
    monkeypatch.setattr(lio_host, "install_command", lambda: "install it")
    found = storage.resolved(lab.model_copy(update={"family": "centos"}))
    assert found.storage.driver == "none"
    reason, command = storage.why_none(found)
    assert "iscsiadm" in reason
    assert command == fix


# -- the files -------------------------------------------------------------------------------


def test_disks_are_made_sparse_private_and_in_their_size(lab: LabSpec, paths: LabPaths) -> None:
    assert not disks.current(lab, paths, on_host=True)
    disks.prepare(lab, paths, on_host=True)
    assert disks.current(lab, paths, on_host=True)
    for disk in lab.storage.disks:
        about = (paths.disks / f"{disk.name}.img").stat()
        assert (about.st_size, about.st_blocks, about.st_mode & 0o777) == (disk.size * MIB, 0, 0o600)
    assert (paths.target / "saveconfig.json").stat().st_mode & 0o777 == 0o600


def test_a_labctl_that_is_killed_leaves_a_disk_whole_or_none(
    lab: LabSpec, paths: LabPaths, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A short one would be taken for a disk that was damaged, and never served."""

    class Killed(BaseException):
        pass

    def killed(*_: object) -> None:
        raise Killed

    for step in ("os.fsync", "pathlib.Path.replace"):
        with monkeypatch.context() as patched:
            patched.setattr(step, killed)
            with pytest.raises(Killed):
                disks.prepare(lab, paths, on_host=True)
    (paths.disks / ".sdb.img.new").write_bytes(b"half")  # what kill -9 leaves
    disks.prepare(lab, paths, on_host=True)
    assert disks.current(lab, paths, on_host=True)
    assert [path.name for path in paths.disks.iterdir() if path.name.startswith(".")] == []


def test_what_is_on_a_disk_stays(lab: LabSpec, paths: LabPaths) -> None:
    disks.prepare(lab, paths, on_host=True)
    with (paths.disks / "sdb.img").open("r+b") as image:
        image.write(b"precious")
    disks.prepare(lab, paths, on_host=True)
    with (paths.disks / "sdb.img").open("rb") as image:
        assert image.read(8) == b"precious"


def test_a_disk_that_is_gone_or_cut_short_is_never_made_anew(lab: LabSpec, paths: LabPaths) -> None:
    disks.prepare(lab, paths, on_host=True)
    (paths.disks / "sdb.img").unlink()
    with (paths.disks / "sdc.img").open("r+b") as image:
        image.truncate(MIB)
    for call in (disks.prepare, disks.current):
        with pytest.raises(ActionFailed) as caught:
            call(lab, paths, on_host=True)
        assert "sdb.img is missing" in caught.value.details
        assert "sdc.img has 1048576 bytes" in caught.value.details
        assert "snapshot restore" in caught.value.fix
    assert not (paths.disks / "sdb.img").exists()


def test_a_disk_that_changes_its_size_is_refused(lab: LabSpec, paths: LabPaths) -> None:
    disks.prepare(lab, paths, on_host=True)
    smaller = resized(lab, "sdd", 1024)
    for on_host in (True, False):  # a target that is a machine keeps its files' sizes, too
        with pytest.raises(ActionFailed) as caught:
            disks.current(smaller, paths, on_host=on_host)
        assert "sdd.img was created with 2147483648 bytes" in caught.value.details


def test_a_machine_that_holds_the_disks_is_not_made_anew(lab: LabSpec, paths: LabPaths) -> None:
    """In containers the disks are the lab's files; a virtual machine's go with it."""
    engine = FakeEngine()
    storage.serve(VmLio(), engine, lab, paths, "i")
    assert observe(engine, lab, paths, image="i", driver=VmLio()).storage.machine_current
    address = IPv4Address("192.168.100.101")
    moved = lab.model_copy(update={"storage": lab.storage.model_copy(update={"address": address})})
    with raises_code("storage.target_changed", ActionFailed):
        observe(engine, moved, paths, image="i", driver=VmLio())


def test_a_disk_that_leaves_the_description_is_named_and_its_file_stays(
    lab: LabSpec, paths: LabPaths
) -> None:
    disks.prepare(lab, paths, on_host=True)
    two = lab.model_copy(update={"storage": lab.storage.model_copy(update={"disks": lab.storage.disks[:2]})})
    assert disks.leaving(two, paths) == ["sdd"]
    assert not disks.current(two, paths, on_host=True)
    disks.prepare(two, paths, on_host=True)
    assert (paths.disks / "sdd.img").exists()
    assert disks.leaving(two, paths) == []


def without_sdd(lab: LabSpec) -> LabSpec:
    return lab.model_copy(update={"storage": lab.storage.model_copy(update={"disks": lab.storage.disks[:2]})})


def change_disks(engine: FakeEngine, lab: LabSpec, paths: LabPaths) -> None:
    """What `up` does with a running target when the lab's disks have changed."""
    nothing: Any = None
    known = ResolvedLab(options=LabOptions(), described=lab, lab=lab)
    context = UpContext(known, paths, nothing, nothing, engine, paths.root, lambda _: None, Userspace())
    apply([PlanAction(Do.UPDATE_TARGET, "target")], context, {})


def test_a_configuration_that_the_target_did_not_take_is_not_current(lab: LabSpec, paths: LabPaths) -> None:
    """Or the next `up` would find nothing to do, and the target would keep the old disks for good."""
    disks.prepare(lab, paths, on_host=True)
    fewer, engine = without_sdd(lab), FakeEngine(["target", *(node.name for node in lab.nodes)], strict=False)
    engine.script(
        ["labctl-target", "apply"], RunResult(("labctl-target",), 1, "", "lun3 stays, it is in use")
    )
    with pytest.raises(ActionFailed, match="labctl-target"):
        change_disks(engine, fewer, paths)
    assert not disks.current(fewer, paths, on_host=True)
    assert disks.leaving(fewer, paths) == ["sdd"]
    engine.script(["labctl-target", "apply"], RunResult(("labctl-target",), 0, "", ""))
    change_disks(engine, fewer, paths)
    assert disks.current(fewer, paths, on_host=True)


def test_a_disk_can_go_when_a_node_has_logged_out_already(lab: LabSpec, paths: LabPaths) -> None:
    """By hand, or by an `up` that was interrupted then: iscsiadm ends with 21."""

    def answer(words: tuple[str, ...], _: str | None) -> RunResult:
        return RunResult(words, code if words[-1] == "--logout" else 0, "", "No matching sessions found")

    disks.prepare(lab, paths, on_host=True)
    engine = FakeEngine(["target", *(node.name for node in lab.nodes)], strict=False)
    engine.script(["iscsiadm"], answer, node="node1")
    code = 10
    with pytest.raises(ActionFailed):
        change_disks(engine, without_sdd(lab), paths)
    code = 21
    change_disks(engine, without_sdd(lab), paths)
    assert disks.current(without_sdd(lab), paths, on_host=True)


def test_a_machine_that_was_off_serves_the_disks_of_now(lab: LabSpec, paths: LabPaths) -> None:
    """The target of virtual machines reads its configuration in itself, not in the lab's folder."""
    engine = FakeEngine()
    storage.serve(VmLio(), engine, lab, paths, "image")
    engine.power_off("target")
    storage.serve(VmLio(), engine, without_sdd(lab), paths, "image")
    assert json.loads(engine.node("target").get(CONFIG)) == saveconfig.document(without_sdd(lab))


def test_a_damaged_configuration_is_written_anew(lab: LabSpec, paths: LabPaths) -> None:
    disks.prepare(lab, paths, on_host=True)
    (paths.target / "saveconfig.json").write_text("{")
    assert not disks.current(lab, paths, on_host=True)
    disks.prepare(lab, paths, on_host=True)
    assert json.loads((paths.target / "saveconfig.json").read_text()) == saveconfig.document(lab)


def test_a_folder_that_cannot_be_written_is_the_hosts_lack(lab: LabSpec, tmp_path: Path) -> None:
    (tmp_path / "disks").write_text("a file where the folder belongs")
    with pytest.raises(HostLacks):
        disks.prepare(lab, LabPaths("spike", tmp_path), on_host=True)


def resized(lab: LabSpec, name: str, size: int) -> LabSpec:
    changed = tuple(
        disk.model_copy(update={"size": size}) if disk.name == name else disk for disk in lab.storage.disks
    )
    return lab.model_copy(update={"storage": lab.storage.model_copy(update={"disks": changed})})


# -- the userspace driver --------------------------------------------------------------------


def test_the_targets_machine_stands_at_its_address(lab: LabSpec, paths: LabPaths) -> None:
    appliance = Userspace().appliance(lab, paths)
    assert (appliance.name, appliance.hostname) == ("target", "target.example.com")
    assert (appliance.network, appliance.address) == ("storage", "192.168.100.100")
    assert (str(paths.disks), "/var/lib/iscsi_disks") in appliance.mounts


def test_nodes_get_programs_units_and_only_if_wanted_the_login(lab: LabSpec) -> None:
    driver = Userspace()
    by_hand = {file.path: file for file in driver.node_files(lab, lab.nodes[0], login=False)}
    complete = {file.path: file for file in driver.node_files(lab, lab.nodes[0], login=True)}
    assert by_hand["/usr/local/sbin/iscsiadm"].mode == 0o755
    assert "/usr/local/lib/labctl/guest/command.py" in by_hand
    record = "/etc/iscsi/nodes/iqn.2023-02.com.example:blocks/192.168.100.100,3260,1/default"
    assert record not in by_hand
    assert b"node.startup = automatic" in complete[record].content
    assert complete[record].mode == 0o600
    units = "/etc/systemd/system"
    assert by_hand[f"{units}/rtslib-fb-targetctl.service"].content
    assert by_hand["/usr/lib/systemd/system/target.service"].link_to == f"{units}/rtslib-fb-targetctl.service"
    assert by_hand[f"{units}/multi-user.target.wants/open-iscsi.service"].link_to
    red_hat = lab.model_copy(update={"family": "centos"})
    others = {file.path: file for file in driver.node_files(red_hat, lab.nodes[0], login=False)}
    assert others[f"{units}/iscsi.service"].content == by_hand[f"{units}/open-iscsi.service"].content
    assert others[f"{units}/target.service"].content


def test_a_refused_login_leaves_no_failed_unit(lab: LabSpec) -> None:
    """validate counts those (node.units), and a learner's wrong password is no fault of the node."""
    files = {file.path: file for file in Userspace().node_files(lab, lab.nodes[0], login=False)}
    unit = files["/etc/systemd/system/labctl-iscsi-session@.service"].content.decode()
    refused = (protocol.TRANSPORT, protocol.LOGIN, protocol.FATAL_LOGIN, protocol.AUTH_FAILED)
    assert f"SuccessExitStatus={' '.join(map(str, refused))}" in unit.splitlines()


def test_a_nodes_answer_is_read(lab: LabSpec) -> None:
    driver = Userspace()
    assert driver.answered(["unrelated"]) == NodeDisks()
    lines = ["storage configured", "storage disk sdb", "storage disk sdd", "storage nonsense"]
    assert driver.answered(lines) == NodeDisks(configured=True, disks=frozenset({"sdb", "sdd"}))


def test_a_target_that_is_not_there_is_told_as_trouble(lab: LabSpec) -> None:
    assert "target" in Userspace().show(FakeEngine(), lab).trouble


# -- cutting off -----------------------------------------------------------------------------


def test_only_a_tgtd_counts_as_target(tmp_path: Path) -> None:
    for number, name in (("11", "tgtd"), ("12", "systemd"), ("13", "tgtd")):
        (tmp_path / number).mkdir()
        (tmp_path / number / "comm").write_text(f"{name}\n")
        (tmp_path / number / "cgroup").write_text("0::/no-such-group\n")
    (tmp_path / "14").mkdir()  # it ended meanwhile
    (tmp_path / "self").mkdir()
    assert cut.targets(tmp_path) == [11, 13]


def test_a_cut_runs_one_command_for_each_target(tmp_path, monkeypatch):
    commands = []
    monkeypatch.setattr(
        cut, "run", lambda argv, **_: commands.append(argv) or RunResult(tuple(argv), 0, "", "")
    )
    cut.cut(["192.168.100.110"], proc=tmp_path)
    assert commands == []
    (tmp_path / "11").mkdir()
    (tmp_path / "11/comm").write_text("tgtd\n")
    (tmp_path / "11/cgroup").write_text("0::/no-such-group\n")
    cut.cut(["192.168.100.110"], proc=tmp_path)
    [argv] = commands
    assert (argv[:3], argv[-2:]) == (["nsenter", "--target", "11"], ["cut", "192.168.100.110"])


# -- loop devices ----------------------------------------------------------------------------


def test_the_first_lab_notes_the_loop_devices_and_later_ones_leave_the_note(tmp_path: Path) -> None:
    loops.remember(tmp_path)
    note = tmp_path / ".loops"
    first = note.read_text()
    note.write_text(f"{first} 9999")
    loops.remember(tmp_path)
    assert note.read_text() == f"{first} 9999"
    note.write_text("an-earlier-boot 9999")
    loops.remember(tmp_path)
    assert note.read_text().split()[0] == first.split()[0]


def test_without_a_note_nothing_is_removed(tmp_path: Path) -> None:
    before = sorted(path.name for path in Path("/sys/block").glob("loop*"))
    loops.tidy(tmp_path, last=True)
    assert sorted(path.name for path in Path("/sys/block").glob("loop*")) == before


# -- machines and containers in one lab -----------------------------------------------------------


def test_containers_beside_machines_need_a_way_to_the_disks() -> None:
    assert choose_for_vms("auto").driver == "lio"
    assert choose_for_vms("auto", "no FUSE") == DriverChoice(
        "none", "the container nodes cannot access shared disks: no FUSE"
    )
    with raises_code("storage.driver_unavailable", HostLacks, naming="no FUSE"):
        choose_for_vms("lio", "no FUSE")
    with pytest.raises(UsageError):
        choose_for_vms("userspace")


def test_each_node_of_a_mixed_lab_has_its_own_way_in(lab: LabSpec) -> None:
    machine = lab.nodes[1].model_copy(update={"mode": "vm"})
    driver = Mixed()
    in_container = {file.path for file in driver.node_files(lab, lab.nodes[0], login=True)}
    in_machine = {file.path for file in driver.node_files(lab, machine, login=True)}
    assert "/usr/local/sbin/iscsiadm" in in_container
    assert "/usr/local/sbin/iscsiadm" not in in_machine
    record = "/etc/iscsi/nodes/iqn.2023-02.com.example:blocks/192.168.100.100,3260,1/default"
    assert record in in_container & in_machine
    assert not driver.disks_on_host
