"""The way to another host, by a real ssh and qemu-storage-daemon; a server of the test's own plays that host.

A whole lab there: tests/machines/test_libvirt_remote.py.
"""

from __future__ import annotations

import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from time import sleep

import pytest

from labctl.base.errors import ActionFailed, CommandFailed, HostLacks
from labctl.base.paths import LabPaths
from labctl.base.run import kill_group, run, spawn
from labctl.base.wait import wait_until
from labctl.host.packages import find_program
from labctl.nodes.engine import exports
from labctl.nodes.engine.base import State
from labctl.nodes.engine.hypervisor_remote import RemoteHypervisor
from labctl.nodes.engine.libvirt import LibvirtEngine
from labctl.nodes.engine.ssh import FOLDER, SshConnection, temporary_connection
from tests.rig.errors import raises_code
from tests.rig.host_ssh import ROOT, SESSIONS, HostSsh, control_master, host_ssh

pytestmark = pytest.mark.needs("vm")

SOMEBODY = 64100  # an account without rights
ODD = 'it\'s a "word" with $HOME, `id` and\nmore'


@pytest.fixture(scope="module")
def home() -> Iterator[Path]:
    """A folder that the account can enter, with something that listens in it."""
    with tempfile.TemporaryDirectory(prefix="labctl-host-", dir="/var/tmp") as made:
        folder = Path(made)
        folder.chmod(0o755)
        with socket.socket(socket.AF_UNIX) as listener:
            listener.bind(str(folder / "libvirt-sock"))
            (folder / "libvirt-sock").chmod(0o777)
            listener.listen()
            threading.Thread(target=_answer, args=(listener, b"libvirtd"), daemon=True).start()
            yield folder


@pytest.fixture(scope="module")
def way(home: Path) -> Iterator[HostSsh]:
    with host_ssh(home, SOMEBODY) as found:
        yield found


@pytest.fixture
def remote(home: Path, way: HostSsh, tmp_path: Path) -> Iterator[SshConnection]:
    made = SshConnection(way.uri("system", home / "libvirt-sock"), tmp_path / "near")
    made.open()
    yield made
    made.close()
    assert not made.alive
    assert not made.folder.exists()


@pytest.fixture
def there(remote: SshConnection) -> Iterator[Path]:
    """A folder on that host."""
    folder = Path(FOLDER / f"labctl-t-{os.getpid()}")
    assert remote.make_folder(str(folder), 1) == SOMEBODY
    yield folder
    remote.remove_folder(str(folder))
    assert not folder.exists()


def _answer(listener: socket.socket, who: bytes) -> None:
    while True:
        try:
            caller, _ = listener.accept()
        except OSError:
            return
        with caller:
            caller.sendall(who)


def said_at(path: Path) -> bytes:
    with socket.socket(socket.AF_UNIX) as caller:
        caller.settimeout(10)
        caller.connect(str(path))
        return caller.recv(100)


def test_words_arrive_as_they_are_and_nothing_runs_as_root(remote: SshConnection) -> None:
    assert remote.shell('printf %s "$1"', ODD).stdout == ODD
    assert remote.shell("id -u").stdout == f"{SOMEBODY}\n"
    assert remote.shell("exit 7", check=False).rc == 7
    meminfo, processors = remote.resources()
    assert processors >= 1
    assert "MemAvailable" in meminfo


def test_more_calls_at_once_than_one_connection_has_sessions(remote: SshConnection) -> None:
    with ThreadPoolExecutor(3 * SESSIONS) as pool:
        said = list(
            pool.map(
                lambda number: remote.shell("sleep 0.2; echo $1", str(number)).stdout, range(3 * SESSIONS)
            )
        )
    assert said == [f"{number}\n" for number in range(3 * SESSIONS)]


def test_a_file_arrives_whole_and_is_read_from_its_end(
    remote: SshConnection, there: Path, tmp_path: Path
) -> None:
    content = os.urandom(300_000)
    (tmp_path / "kernel").write_bytes(content)
    (tmp_path / "small").touch()
    remote.send([tmp_path / "kernel"], str(there), timeout=60)
    assert (there / "kernel").read_bytes() == content
    with raises_code("remote.write_failed", HostLacks) as caught:
        remote.send([tmp_path / "small"], "/proc", timeout=60)
    assert "df -h /proc" in caught.value.fix
    remote.append(str(there / "log"), "one\n")
    remote.append(str(there / "log"), "two\n")
    assert remote.read(str(there / "log"), 5) == "\ntwo\n"
    assert remote.read(str(there / "none"), 5) == ""


def test_sockets_lead_there_and_back_for_that_accounts_group_alone(
    remote: SshConnection, there: Path, home: Path, tmp_path: Path
) -> None:
    remote.reach(tmp_path / "a:b", remote.libvirt_socket())
    assert said_at(tmp_path / "a:b") == b"libvirtd"
    assert (tmp_path / "a:b").stat().st_mode & 0o777 == 0o600
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(str(tmp_path / "disks"))
        listener.listen()
        threading.Thread(target=_answer, args=(listener, b"disks"), daemon=True).start()
        for _ in range(2):  # one that an earlier connection has left is in nobody's way
            remote.offer(str(there / "nbd"), tmp_path / "disks")
            assert said_at(there / "nbd") == b"disks"
    about = (there / "nbd").stat()
    assert (about.st_mode & 0o777, about.st_gid) == (0o660, SOMEBODY)
    assert there.stat().st_mode & 0o777 == 0o770


def test_a_folder_of_somebody_else_is_not_taken(remote: SshConnection) -> None:
    with (
        tempfile.TemporaryDirectory(dir="/var/tmp") as ours,
        raises_code("remote.write_failed", HostLacks),
    ):
        remote.make_folder(ours, 1)


def test_no_libvirt_there_is_told_with_the_sockets_name(way: HostSsh, home: Path, tmp_path: Path) -> None:
    remote = SshConnection(way.uri("system", home / "none"), tmp_path / "near")
    remote.open()
    try:
        with raises_code("libvirt.unreachable", HostLacks, naming="/none"):
            remote.libvirt_socket()
    finally:
        remote.close()


def test_a_host_that_does_not_let_us_in_is_told_with_what_to_try(
    way: HostSsh, home: Path, tmp_path: Path
) -> None:
    uri = way.uri("system", home / "libvirt-sock")
    for wrong, said in (
        (uri.replace(f"keyfile={way.keyfile}", f"keyfile={home / 'server'}"), "Permission denied"),
        (uri.replace(str(way.known_hosts), str(home / "nobody")), "Host key verification failed"),
        (uri.replace(f":{way.port}", ":1"), "refused"),
    ):
        with raises_code("remote.unreachable", HostLacks) as caught:
            SshConnection(wrong, tmp_path / "near").open()
        assert said in caught.value.details
        assert "somebody@127.0.0.1 true" in caught.value.fix


def test_a_connection_that_ended_is_not_made_anew_behind_our_back(remote: SshConnection) -> None:
    os.kill(control_master(remote.folder), signal.SIGKILL)
    wait_until("the connection to be gone", lambda: not remote.alive, timeout=10)
    with pytest.raises(CommandFailed):
        remote.shell("true")
    remote.open()
    assert remote.shell("echo again").stdout == "again\n"


def test_a_connection_for_a_while_goes_with_a_labctl_that_is_killed(
    way: HostSsh, home: Path, tmp_path: Path
) -> None:
    script = (
        "import sys, time\nfrom labctl.nodes.engine.ssh import temporary_connection\n"
        f"with temporary_connection({way.uri('system', home / 'libvirt-sock')!r}) as remote:\n"
        "    print(remote.folder, flush=True)\n    time.sleep(60)\n"
    )
    process = subprocess.Popen(
        [sys.executable, "-c", script],
        stdout=subprocess.PIPE,
        text=True,
        env={**os.environ, "PYTHONPATH": str(ROOT)},
    )
    try:
        assert process.stdout is not None
        folder = Path(process.stdout.readline().strip())
        master = control_master(folder)
    finally:
        process.kill()
        process.communicate(timeout=10)
    wait_until("ssh to end", lambda: not Path(f"/proc/{master}").exists(), timeout=10)
    for left in folder.iterdir():
        left.unlink()
    folder.rmdir()
    with temporary_connection(way.uri("system", home / "libvirt-sock")) as remote:
        assert said_at(remote.libvirt) == b"libvirtd"
        assert remote.libvirt_address.startswith("qemu+unix:///system?socket=/")
    assert not remote.folder.exists()


# -- the disks -------------------------------------------------------------------------------


@pytest.fixture
def served(tmp_path: Path) -> Iterator[LabPaths]:
    """A lab's folder with a machine in it, and the daemon that serves its disks."""
    paths = LabPaths("t", tmp_path / "t")
    folder = paths.vms / "node1"
    for made in (folder, paths.remote, paths.logs):
        made.mkdir(parents=True)
    run(["qemu-img", "create", "-q", "-f", "qcow2", folder / "disk.qcow2", "64M"], timeout=20)
    (folder / "files.tar").write_bytes(b"first".ljust(512, b"\0"))
    program = find_program(exports.PROGRAM)
    assert program is not None
    process = spawn(exports.command(program, paths), log_file=paths.logs / "exports.log")
    try:
        wait_until("the daemon", (paths.remote / "nbd").exists, timeout=20)
        yield paths
    finally:
        kill_group(process)
        process.wait(timeout=10)


def at(paths: LabPaths, disk: str) -> str:
    return f"nbd+unix:///{exports.export_name('node1', disk)}?socket={paths.remote / 'nbd'}"


def io(paths: LabPaths, disk: str, *words: str, mode: str = "-n") -> str:
    argv = ["qemu-io", mode, "-f", "raw"]
    for word in words:
        argv += ["-c", word]
    return run([*argv, at(paths, disk)], timeout=30).stdout


def test_what_is_written_there_is_in_the_file_here(served: LabPaths) -> None:
    exports.serve(served, "node1", careful=False)
    io(served, exports.SYSTEM, "write -P 0x5a 1M 64k", "flush")
    # The daemon goes on: what its client flushed is in the file that a snapshot copies meanwhile.
    copy = served.root / "copy.qcow2"
    copy.write_bytes((served.vms / "node1" / "disk.qcow2").read_bytes())
    assert (
        "Pattern verification failed"
        not in run(["qemu-io", "-f", "qcow2", "-r", "-c", "read -P 0x5a 1M 64k", copy], timeout=30).stdout
    )


def test_each_start_serves_the_files_as_they_are_then(served: LabPaths) -> None:
    exports.serve(served, "node1", careful=True)
    io(served, exports.SYSTEM, "write -P 0x5a 0 64k")
    files = served.vms / "node1" / "files.tar"
    files.unlink()
    files.write_bytes(b"2" * 512)
    exports.serve(served, "node1", careful=True)
    assert "Pattern verification failed" not in io(served, exports.FILES, "read -P 0x32 0 512", mode="-r")
    assert "Pattern verification failed" not in io(served, exports.SYSTEM, "read -P 0x5a 0 64k")
    refused = run(
        ["qemu-io", "-f", "raw", "-c", "write 0 512", at(served, exports.FILES)], timeout=30, check=False
    )
    assert not refused.ok


def test_what_is_forgotten_is_served_no_more_and_its_file_is_free(served: LabPaths) -> None:
    exports.serve(served, "node1", careful=False)
    disk = served.vms / "node1" / "disk.qcow2"
    locked = run(["qemu-io", "-f", "qcow2", "-c", "write 0 512", disk], timeout=30, check=False)
    assert not locked.ok
    assert exports.export_name("node1", exports.SYSTEM) in exports.served(served)
    exports.forget(served, "node1")
    assert not exports.served(served)
    run(["qemu-io", "-f", "qcow2", "-c", "write 0 512", disk], timeout=30)
    assert not run(["qemu-img", "info", at(served, exports.SYSTEM)], timeout=30, check=False).ok


def test_many_machines_that_start_at_once_are_all_served(served: LabPaths) -> None:
    names = [f"node{number}" for number in range(1, 9)]
    for name in names[1:]:
        shutil.copytree(served.vms / "node1", served.vms / name)
    with ThreadPoolExecutor(max_workers=len(names)) as pool:
        list(pool.map(lambda name: exports.serve(served, name, careful=False), names))
    for name in names:
        run(["qemu-img", "info", at(served, exports.SYSTEM).replace("node1", name)], timeout=30)


def test_two_who_start_a_machine_at_once_leave_it_its_disks(
    served: LabPaths, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Its BMC and `up` may both find it off; the later one must not serve its disks again."""
    machine = _Machine(at(served, exports.SYSTEM))
    hypervisor = RemoteHypervisor(served, "qemu+ssh://far/system", "token")
    monkeypatch.setattr(hypervisor, "add_to_console", lambda *_: sleep(0.2))  # by ssh
    monkeypatch.setattr(LibvirtEngine, "_domain", lambda *_: machine)
    monkeypatch.setattr(LibvirtEngine, "_state_of", lambda *_: State.ON if machine.qemu else State.OFF)
    monkeypatch.setattr(LibvirtEngine, "_require_free_space", lambda *_: None)
    with ThreadPoolExecutor(2) as pool:
        list(pool.map(lambda _: LibvirtEngine(hypervisor).start("node1"), range(2)))
    assert machine.qemu is not None
    out, _ = machine.qemu.communicate("read 0 512\nquit\n", timeout=30)
    assert out.count("read 512/512 bytes") == 2, out


class _Machine:
    """One whose QEMU only reads its disk."""

    def __init__(self, disk: str) -> None:
        self._disk = disk
        self.qemu: subprocess.Popen[str] | None = None

    def XMLDesc(self) -> str:  # noqa: N802 (libvirt's)
        return "<domain/>"

    def create(self) -> None:
        assert self.qemu is None
        words = ["qemu-io", "-f", "raw", self._disk]
        self.qemu = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        assert self.qemu.stdin is not None
        self.qemu.stdin.write("read 0 512\n")
        self.qemu.stdin.flush()


def test_a_disk_that_is_not_there_and_a_daemon_that_is_not_are_told(served: LabPaths) -> None:
    with raises_code("vm.disk_export_failed", ActionFailed, naming="node2"):
        exports.serve(served, "node2", careful=False)
    (served.remote / "qmp").unlink()
    with raises_code("vm.disk_export_failed", ActionFailed, naming="node1"):
        exports.serve(served, "node1", careful=False)
