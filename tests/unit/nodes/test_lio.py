"""The lio driver's own logic, upon folders that look like sysfs, configfs and open-iscsi's records."""

from __future__ import annotations

import json
import socket
import stat
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import ClassVar

import pytest

from labctl.base import run
from labctl.base.errors import ActionFailed
from labctl.base.run import RunResult
from labctl.guest.scripts import lio_target
from labctl.lab.up.options import LabOptions, settled
from labctl.nodes.engine.base import Engine
from labctl.nodes.storage import lio_host, lio_kernel, lio_node
from labctl.nodes.storage.lio import Lio
from labctl.nodes.storage.lio_access import AccessPlan, DiskAccess
from labctl.nodes.storage.lio_daemon import LioKeeper, session_of
from labctl.nodes.storage.lio_host import MODULES, Claim, HostFacts
from labctl.nodes.storage.lio_kernel import BlockDevice, IscsiSession, SessionLun
from labctl.nodes.storage.lio_session import ChapCredentials, Initiator, changed, iface_name
from labctl.nodes.storage.userspace import Userspace
from tests.fakes.engine import FakeEngine
from tests.rig.errors import raises_code

TARGET = "iqn.2023-02.com.example:blocks"
NODE1 = "iqn.2023-02.com.example:node1.init"
NAA = "60014050123456789abcdef012345678"


def write(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text + "\n")


def make_session(sys: Path, sid: int, iface: str, disks: Sequence[str], *, parts: int = 0) -> Path:
    """A session in sysfs as Linux 6.1 shows it; disk n has LUN n, counted from 1."""
    root = sys / f"devices/platform/host{sid}/session{sid}"
    for name, text in {
        "ifacename": iface,
        "initiatorname": NODE1,
        "targetname": TARGET,
        "state": "LOGGED_IN",
    }.items():
        write(root / f"iscsi_session/session{sid}" / name, text)
    (root / f"iscsi_session/session{sid}/device").symlink_to(root)
    (sys / "class/iscsi_session").mkdir(parents=True, exist_ok=True)
    (sys / f"class/iscsi_session/session{sid}").symlink_to(root / f"iscsi_session/session{sid}")
    for lun, name in enumerate(disks, 1):
        device = root / f"target{sid}:0:0/{sid}:0:0:{lun}"
        write(device / "state", "running")
        write(device / "wwid", f"naa.{NAA}")
        (device / "vpd_pg80").write_bytes(b"\0\x80\0\x06serial")
        block = device / "block" / name
        write(block / "dev", f"8:{16 * lun}")
        write(block / "size", "4194304")
        (block / "device").symlink_to(device)
        (sys / "class/block").mkdir(parents=True, exist_ok=True)
        (sys / "class/block" / name).symlink_to(block)
        for part in range(1, parts + 1):
            write(block / f"{name}{part}/dev", f"8:{16 * lun + part}")
            write(block / f"{name}{part}/partition", str(part))
    return root


def make_target(sys: Path, *, serials: Sequence[str] = ("s1",), busy: bool = False) -> Path:
    """A target in configfs: only the folders and links, so that rmdir minds their order as configfs does."""
    top = sys / "kernel/config/target"
    group = top / f"iscsi/{TARGET}/tpgt_1"
    for number, _ in enumerate(serials, 1):
        store = top / f"core/fileio_{number}/sd{number}"
        (store / "wwn").mkdir(parents=True)
        (group / f"lun/lun_{number}").mkdir(parents=True)
        (group / f"lun/lun_{number}/link").symlink_to(store)
        (group / f"acls/{NODE1}/lun_{number}").mkdir(parents=True)
        (group / f"acls/{NODE1}/lun_{number}/link").symlink_to(group / f"lun/lun_{number}")
    (group / "np/127.0.0.1:4000").mkdir(parents=True)
    if busy:
        write(group / f"acls/{NODE1}/info", f"InitiatorName: {NODE1}\nInitiatorAlias:")
    return group


# -- sysfs -----------------------------------------------------------------------------------


def test_sessions_are_read_with_disks_and_partitions(tmp_path: Path) -> None:
    make_session(tmp_path, 3, "labctl.a.node1", ["sdf", "sde"], parts=1)
    [found] = lio_kernel.sessions(tmp_path)
    assert (found.sid, found.iface, found.initiator, found.state) == (3, "labctl.a.node1", NODE1, "LOGGED_IN")
    assert [(lun.lun, lun.disk, lun.size) for lun in found.luns] == [
        (1, BlockDevice("sdf", (8, 16)), 2 * 1024**3),
        (2, BlockDevice("sde", (8, 32)), 2 * 1024**3),
    ]
    assert found.luns[0].partitions == (BlockDevice("sdf1", (8, 17), 1),)
    assert (found.luns[0].naa, found.luns[0].serial) == (NAA, "serial")


def test_a_kernel_without_iscsi_has_no_sessions(tmp_path: Path) -> None:
    assert lio_kernel.sessions(tmp_path) == []


def test_all_disks_of_a_session_go_offline(tmp_path: Path) -> None:
    root = make_session(tmp_path, 1, "labctl.a.node1", ["sda", "sdb"])
    lio_kernel.set_offline(lio_kernel.sessions(tmp_path)[0], tmp_path)
    assert [path.read_text() for path in sorted(root.glob("target*/*/state"))] == ["offline\n"] * 2


def test_a_disk_that_does_not_go_offline_is_an_error(tmp_path: Path) -> None:
    root = make_session(tmp_path, 1, "labctl.a.node1", ["sda"])
    [state] = root.glob("target*/*/state")
    state.unlink()
    state.symlink_to("/proc/sys/kernel/ostype")  # takes no writing
    with raises_code("storage.disconnect_unconfirmed", ActionFailed):
        lio_kernel.set_offline(lio_kernel.sessions(tmp_path)[0], tmp_path)


@pytest.mark.parametrize(
    ("message", "expected"),
    [
        (
            b"add@/devices/platform/host2/session1/target2:0:0/2:0:0:1/block/sdb/sdb1\0ACTION=add",
            ["session1"],
        ),
        (b"add@/devices/platform/host2/session1/iscsi_session/session1\0ACTION=add", []),
        (b"add@/devices/virtual/block/loop0\0ACTION=add", []),
        (b"libudev\0\xfe\xed", []),
    ],
)
def test_uevents_name_their_session(message: bytes, expected: list[str]) -> None:
    assert session_of(message) == expected


# -- configfs --------------------------------------------------------------------------------


def test_a_target_is_removed_in_the_kernels_order_and_others_stay(tmp_path: Path) -> None:
    make_target(tmp_path, serials=("s1", "s2"))
    other = tmp_path / "kernel/config/target/iscsi/iqn.2000-01.org.other:x/tpgt_1"
    other.mkdir(parents=True)
    assert lio_kernel.remove_target(TARGET, tmp_path) == [
        # Only here: the kernel makes and removes these with the portal group.
        f"{tmp_path}/kernel/config/target/iscsi/{TARGET}/tpgt_1: Directory not empty",
        f"{tmp_path}/kernel/config/target/iscsi/{TARGET}: Directory not empty",
    ]
    group = tmp_path / f"kernel/config/target/iscsi/{TARGET}/tpgt_1"
    assert [path.name for path in sorted(group.rglob("*"))] == ["acls", "lun", "np"]
    assert other.is_dir()
    assert lio_kernel.remove_fabric(tmp_path) == []
    assert other.is_dir()


def test_removing_what_is_not_there_is_no_problem(tmp_path: Path) -> None:
    assert lio_kernel.remove_target(TARGET, tmp_path) == []
    assert lio_kernel.remove_stores(["s1"], tmp_path) == []
    assert lio_kernel.remove_fabric(tmp_path) == []


def test_only_storage_objects_with_our_serials_are_removed(tmp_path: Path) -> None:
    core = tmp_path / "kernel/config/target/core"
    write(core / "fileio_0/sdb/wwn/vpd_unit_serial", "T10 VPD Unit Serial Number: ours")
    write(core / "fileio_1/sdb/wwn/vpd_unit_serial", "T10 VPD Unit Serial Number: theirs")
    # A folder with attributes cannot be removed here; that it was tried tells which were chosen.
    assert lio_kernel.remove_stores(["ours"], tmp_path) == [f"{core}/fileio_0/sdb: Directory not empty"]


def test_an_acl_with_a_session_is_in_use(tmp_path: Path) -> None:
    group = make_target(tmp_path, busy=True)
    assert lio_kernel.acl_in_use(TARGET, NODE1, tmp_path)
    write(group / f"acls/{NODE1}/info", f"No active iSCSI Session for Initiator Endpoint: {NODE1}")
    assert not lio_kernel.acl_in_use(TARGET, NODE1, tmp_path)


def test_a_denied_initiator_has_no_acl_left(tmp_path: Path) -> None:
    make_target(tmp_path, serials=("s1", "s2"))
    assert lio_kernel.has_acl(TARGET, NODE1, tmp_path)
    lio_kernel.deny(TARGET, NODE1, tmp_path)
    assert not lio_kernel.has_acl(TARGET, NODE1, tmp_path)


# -- the host --------------------------------------------------------------------------------


def able() -> HostFacts:
    return HostFacts(True, True, dict.fromkeys(MODULES, True), iscsiadm=True, iscsid=True)


def test_an_able_host_lacks_nothing() -> None:
    assert lio_host.lacks(able()) == []


def test_everything_that_is_lacking_is_named_with_its_command() -> None:
    modules = {**dict.fromkeys(MODULES, True), "iscsi_tcp": False, "iscsi_target_mod": False}
    host = HostFacts(False, False, modules, False, False, busy="lab x has it", install="dnf install it")
    found = lio_host.lacks(host)
    text = "\n".join(f"{lack.what} → {lack.fix}" for lack in found)
    for part in ("root", "network namespace", "modprobe -a iscsi_target_mod iscsi_tcp",
                 "dnf install it", "lab x has it"):  # fmt: skip
        assert part in text


def claim(lab: str, root: str = "/labs") -> Claim:
    return Claim(
        lab=lab,
        root=f"{root}/{lab}",
        targets=(TARGET,),
        serials=("s1",),
        port=4000,
        started_iscsid=True,
        made_fabric=False,
    )


def test_claims_come_back_as_they_were_and_damaged_ones_are_left_out(tmp_path: Path) -> None:
    claim("a").save(tmp_path)
    (tmp_path / "b.json").write_text('{"lab": "b"')
    assert list(lio_host.read_claims(tmp_path)) == [claim("a")]
    (tmp_path / "b.json").unlink()
    claim("a").drop(tmp_path)
    assert not tmp_path.exists()


@pytest.mark.parametrize(
    ("lab", "root", "expected"),
    [
        ("a", "/labs/a", ""),
        ("b", "/labs/b", "lab a (state directory /labs/a)"),
        ("a", "/elsewhere/a", "lab a (state directory /labs/a)"),
    ],
)
def test_one_lab_has_the_kernels_target(tmp_path: Path, lab: str, root: str, expected: str) -> None:
    claim("a").save(tmp_path / "claims")
    make_target(tmp_path / "sys")
    said = lio_host.busy(lab, Path(root), TARGET, sys=tmp_path / "sys", claims=tmp_path / "claims")
    assert said.startswith(expected)
    assert bool(said) is bool(expected)


def test_without_a_lab_in_mind_nobody_is_in_the_way(tmp_path: Path) -> None:
    claim("a").save(tmp_path / "claims")
    make_target(tmp_path / "sys")
    assert not lio_host.busy("", Path("/labs"), "", sys=tmp_path / "sys", claims=tmp_path / "claims")


def test_a_target_that_nobody_has_claimed_is_the_hosts_own(tmp_path: Path) -> None:
    make_target(tmp_path / "sys")
    said = lio_host.busy("a", Path("/labs/a"), TARGET, sys=tmp_path / "sys", claims=tmp_path / "claims")
    assert "labctl did not create" in said


# -- records ---------------------------------------------------------------------------------


def test_a_record_is_changed_in_place_and_keeps_the_rest() -> None:
    record = "# BEGIN RECORD 2.1.8\nnode.startup = automatic\nnode.name = x\n# END RECORD\n"
    settings = {"node.startup": "manual", "node.session.auth.password": "a = b"}
    assert changed(record, settings).splitlines() == [
        "# BEGIN RECORD 2.1.8",
        "node.name = x",
        "node.startup = manual",
        "node.session.auth.password = a = b",
        "# END RECORD",
    ]


def test_only_a_labs_own_records_are_found_and_forgotten(tmp_path: Path) -> None:
    host = Initiator(sys=tmp_path / "sys", roots=(tmp_path / "iscsi",))
    ours, theirs = iface_name("a", "node1"), iface_name("a-b", "node1")
    for iface in (ours, theirs):
        write(tmp_path / f"iscsi/ifaces/{iface}", "")
        write(tmp_path / f"iscsi/nodes/{TARGET}/127.0.0.1,4000,1/{iface}", "")
        (tmp_path / "iscsi/static").mkdir(exist_ok=True)
        (tmp_path / f"iscsi/static/{TARGET},127.0.0.1,4000,1,{iface}").symlink_to("/nowhere")
    assert host.ifaces("a") == [ours]
    host.forget(ours)
    left = [path for path in (tmp_path / "iscsi").rglob("*") if not path.is_dir()]
    assert len(left) == 3
    assert all(theirs in path.name for path in left)
    host.forget(theirs)
    # These belong to the package on Red Hat.
    assert sorted(path.name for path in (tmp_path / "iscsi").rglob("*")) == ["ifaces", "nodes", "static"]


def test_only_directories_that_are_missing_count_as_the_labs(tmp_path: Path) -> None:
    (tmp_path / "ifaces").mkdir()
    assert Initiator(roots=(tmp_path,)).missing_folders() == (f"{tmp_path}/nodes", f"{tmp_path}/static")


def test_the_portal_takes_the_first_preferred_port_that_is_free() -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:
        taken, free = server.getsockname()[1], lio_host.free_port(())
        assert lio_host.free_port((taken, free)) == free
        assert lio_host.free_port((taken,)) not in (0, taken)


def test_a_session_whose_records_are_gone_is_still_found(tmp_path: Path) -> None:
    make_session(tmp_path / "sys", 1, iface_name("a", "node2"), [])
    assert Initiator(sys=tmp_path / "sys", roots=()).ifaces("a") == ["labctl.a.node2"]


# -- cutting off -----------------------------------------------------------------------------


@dataclass(frozen=True)
class Daemon(Initiator):
    """A host whose iscsid logs out, or does not; notes what the disks' state was then."""

    answers: bool = True
    seen: Path = Path()

    def iscsiadm(self, *words: str, timeout: float = 15.0, accept: Sequence[int] = ()) -> RunResult:
        states = [
            path.read_text().strip() for path in self.sys.glob("devices/platform/*/session*/target*/*/state")
        ]
        write(self.seen, json.dumps([words, states]))
        if not self.answers:
            raise ActionFailed("no daemon")
        for entry in (self.sys / "class/iscsi_session").iterdir():
            entry.unlink()
        for info in (self.sys / "kernel").rglob("info"):
            info.write_text("No active iSCSI Session for Initiator Endpoint: x\n")
        return RunResult((), 0, "", "")

    def log_out(self, session: IscsiSession) -> None:
        self.iscsiadm("-m", "session", "-r", str(session.sid), "-u")


def plan(tmp_path: Path) -> AccessPlan:
    return AccessPlan(
        lab="a",
        conf=str(tmp_path),
        target=TARGET,
        portal="192.168.100.100:3260",
        port=4000,
        names=("sdb", "sdc"),
        initiators={"node1": NODE1},
    )


def test_the_disks_are_offline_before_the_session_ends(tmp_path: Path) -> None:
    sys = tmp_path / "sys"
    make_session(sys, 1, iface_name("a", "node1"), ["sda", "sdb"])
    make_target(sys, busy=True)
    DiskAccess(plan(tmp_path), Daemon(sys=sys, seen=tmp_path / "seen"), cut_timeout=0.2).cut("node1")
    words, states = json.loads((tmp_path / "seen").read_text())
    assert (words[-1], states) == ("-u", ["offline", "offline"])


def test_a_disk_that_is_blocked_does_not_keep_the_session(tmp_path: Path) -> None:
    sys = tmp_path / "sys"
    [state] = make_session(sys, 1, iface_name("a", "node1"), ["sda"]).glob("target*/*/state")
    state.unlink()
    state.symlink_to("/proc/sys/kernel/ostype")  # as the kernel does while the target is away: no change
    make_target(sys, busy=True)
    DiskAccess(plan(tmp_path), Daemon(sys=sys, seen=tmp_path / "seen"), cut_timeout=0.2).cut("node1")
    assert json.loads((tmp_path / "seen").read_text())[0][-1] == "-u"
    assert not lio_kernel.sessions(sys)


def test_a_cut_that_the_target_does_not_confirm_is_an_error(tmp_path: Path) -> None:
    sys = tmp_path / "sys"
    make_session(sys, 1, iface_name("a", "node1"), ["sda"])
    make_target(sys, busy=True)  # its info file keeps the ACL from being removed, as a hung session would
    link = DiskAccess(plan(tmp_path), Daemon(sys=sys, seen=tmp_path / "seen", answers=False), cut_timeout=0.2)
    with raises_code("storage.disconnect_unconfirmed", ActionFailed, naming="node1"):
        link.cut("node1")


def test_without_a_daemon_the_target_shuts_the_initiator_out(tmp_path: Path) -> None:
    sys = tmp_path / "sys"
    make_session(sys, 1, iface_name("a", "node1"), ["sda"])
    make_target(sys)
    link = DiskAccess(plan(tmp_path), Daemon(sys=sys, seen=tmp_path / "seen", answers=False), cut_timeout=0.2)
    link.cut("node1")
    assert not lio_kernel.has_acl(TARGET, NODE1, sys)


def test_other_nodes_sessions_are_left_alone(tmp_path: Path) -> None:
    sys = tmp_path / "sys"
    root = make_session(sys, 1, iface_name("a", "node2"), ["sda"])
    make_target(sys)
    DiskAccess(plan(tmp_path), Daemon(sys=sys, seen=tmp_path / "seen"), cut_timeout=0.2).cut("node1")
    assert [path.read_text().strip() for path in root.glob("target*/*/state")] == ["running"]
    assert lio_kernel.has_acl(TARGET, NODE1, sys)


def test_a_plan_comes_back_and_only_root_reads_its_passwords(tmp_path: Path) -> None:
    made = plan(tmp_path).model_copy(update={"chap": ChapCredentials("u", "secret", "m", "other")})
    made.save()
    assert AccessPlan.load(tmp_path) == made
    assert stat.S_IMODE((tmp_path / "lio.json").stat().st_mode) == 0o600
    assert "secret" not in repr(made)
    assert AccessPlan.load(tmp_path / "nowhere") is None


# -- the lab's daemon ------------------------------------------------------------------------


class Flaky(DiskAccess):
    """A link whose node answers at the third attempt."""

    tries: ClassVar[list[str]] = []

    def attach(self, engine: Engine, node: str) -> None:
        self.tries.append(node)
        if len(self.tries) < 3:
            raise ActionFailed("podman does not answer")


def test_the_daemon_tries_again_until_a_node_has_its_disks(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    plan(tmp_path).save()
    keeper = LioKeeper(tmp_path, FakeEngine(on=["node1"]), network=0)
    Flaky.tries.clear()
    monkeypatch.setattr(keeper, "_link", lambda: Flaky(plan(tmp_path), Initiator()))
    keeper.attach("node1")
    assert Flaky.tries == ["node1"] * 3
    keeper.attach("node2")  # not of this lab
    assert len(Flaky.tries) == 3


def test_without_an_access_plan_the_keeper_touches_no_node_and_no_file(tmp_path: Path) -> None:
    engine = FakeEngine(on=["node1"])
    keeper = LioKeeper(tmp_path, engine, network=0)
    keeper.cut("node1")
    keeper.attach("node1")
    assert engine.calls == []
    assert list(tmp_path.iterdir()) == []


# -- in the node -----------------------------------------------------------------------------


def a_lun(number: int, kernel_name: str, parts: int = 0) -> SessionLun:
    blocks = tuple(BlockDevice(f"{kernel_name}{n}", (8, n), n) for n in range(1, parts + 1))
    return SessionLun(number, BlockDevice(kernel_name, (8, 0)), blocks, 2**31, NAA, "serial", "running")


def a_session(*luns: SessionLun) -> IscsiSession:
    return IscsiSession(7, "labctl.a.node1", NODE1, TARGET, "LOGGED_IN", luns)


def test_disks_are_named_by_lun_whatever_the_kernel_calls_them() -> None:
    luns = (a_lun(3, "sda"), a_lun(1, "sdz"), a_lun(4, "sdq"), a_lun(2, "sdc"))
    named = lio_node.named(luns, ("sdb", "sdc", "sdd"))
    assert [(lun.disk.kernel_name, name) for lun, name in named] == [
        ("sdz", "sdb"), ("sdc", "sdc"), ("sda", "sdd"), ("sdq", "sde"),
    ]  # fmt: skip


def place(tmp_path: Path, text: str) -> Path:
    """Run the node's command with a mknod(1) that makes plain files, below tmp_path."""
    tools = tmp_path / "tools"
    if not tools.exists():
        tools.mkdir()
        (tools / "mknod").write_text('#!/bin/sh\necho "$5 $6" > "$3"\n')
        (tools / "mknod").chmod(0o755)
    words = lio_node.argv()
    words[-3], words[-1] = str(tmp_path / "run"), str(tmp_path / "dev")
    path = f"{tools}:/usr/bin:/bin"
    run.run(words, stdin=text, timeout=30, env={"PATH": path})
    return tmp_path / "dev"


def test_a_node_gets_devices_links_and_the_sessions_state(tmp_path: Path) -> None:
    text = lio_node.placed(
        a_session(a_lun(1, "sdq", parts=1), a_lun(2, "sdr")), ("sdb", "sdc"), "10.0.0.1:3260"
    )
    dev = place(tmp_path, text)
    assert (dev / "sdb").read_text() == "8 0\n"
    assert (dev / "sdb1").read_text() == "8 1\n"
    assert (dev / f"disk/by-id/wwn-0x{NAA}-part1").readlink() == Path("../../sdb1")
    assert (dev / f"disk/by-path/ip-10.0.0.1:3260-iscsi-{TARGET}-lun-2").readlink() == Path("../../sdc")
    state = json.loads((tmp_path / "run/sessions/lio.json").read_text())
    assert (state["sid"], [disk["name"] for disk in state["disks"]]) == (7, ["sdb", "sdc"])


def test_what_is_no_longer_there_goes_away_and_the_rest_stays(tmp_path: Path) -> None:
    names = ("sdb", "sdc")
    dev = place(tmp_path, lio_node.placed(a_session(a_lun(1, "sdq", parts=2), a_lun(2, "sdr")), names, "p"))
    (dev / "null").write_text("not ours")
    place(tmp_path, lio_node.placed(a_session(a_lun(1, "sdq", parts=1)), names, "p"))
    assert sorted(path.name for path in dev.iterdir()) == ["disk", "null", "sdb", "sdb1"]
    place(tmp_path, lio_node.nothing())
    assert sorted(path.name for path in dev.iterdir()) == ["disk", "null"]
    assert not list((tmp_path / "run/sessions").iterdir())
    assert not list((dev / "disk/by-id").iterdir())


# -- the target's program --------------------------------------------------------------------


class Store:
    """A storage object of rtslib, as far as the program looks at it."""

    plugin, name, wwn = "fileio", "sdb", "somebody's"


class Root:
    storage_objects = (Store(),)


def test_a_backstore_that_is_not_the_labs_is_never_taken_over() -> None:
    with pytest.raises(lio_target.TargetRefused, match="fileio/sdb already, and it is not this lab's"):
        lio_target._stores(Root(), [{"plugin": "fileio", "name": "sdb", "wwn": "ours"}])


def test_sessions_are_listed_as_the_other_driver_lists_them() -> None:
    served = {"targets": [{"iqn": TARGET, "sessions": [{"initiator": NODE1, "address": "127.0.0.1"}]}]}
    assert lio_target.session_lines(served, as_json=False) == [f"{TARGET} {NODE1} 127.0.0.1"]
    [line] = lio_target.session_lines(served, as_json=True)
    assert json.loads(line) == {"sessions": [{"target": TARGET, "initiator": NODE1, "address": "127.0.0.1"}]}


def test_wrong_words_are_answered_with_the_usage(capsys: pytest.CaptureFixture[str]) -> None:
    assert lio_target.main(["frobnicate"]) == 2
    assert "labctl-target serve" in capsys.readouterr().err


def test_a_broken_document_is_refused_in_a_sentence(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(lio_target, "LOCK", str(tmp_path / "lock"))
    (tmp_path / "bad.json").write_text("[]")
    assert lio_target.main(["apply", str(tmp_path / "bad.json")]) == 1
    assert "is no target configuration" in capsys.readouterr().err


# -- the host's udev -------------------------------------------------------------------------


def test_udev_is_told_to_leave_the_disks_of_this_portal_alone(tmp_path: Path) -> None:
    rules = tmp_path / "udev/rules.d"
    lio_host.add_udev_rule("a", "iqn.x", 4000, rules)
    assert not rules.exists()  # a host without udev
    rules.parent.mkdir()
    lio_host.add_udev_rule("a", "iqn.x", 4000, rules)
    [rule] = rules.iterdir()
    text = rule.read_text()
    assert 'ENV{ID_PATH}!="ip-127.0.0.1:4000-iscsi-iqn.x-lun-*", GOTO="labctl_end"' in text
    assert 'ENV{ID_FS_TYPE}=""' in text
    lio_host.remove_udev_rule("a", rules)
    assert not rule.exists()
    lio_host.remove_udev_rule("a", rules)


@pytest.mark.parametrize("family", ["centos", "debian", "debian13"])
def test_nodes_without_the_labs_disks_are_the_same_with_both_drivers(family: str) -> None:
    """The iSCSI exercises start from these, so what passes with one driver passes with the other."""
    lio, userspace = (settled(LabOptions().describe("a"), family, driver) for driver in ("lio", "userspace"))
    files = Lio().node_files(lio, lio.nodes[0], login=False)
    assert files == Userspace().node_files(userspace, userspace.nodes[0], login=False)
    assert {"targetcli", "iscsiadm"} <= {Path(file.path).name for file in files}
