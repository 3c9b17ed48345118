"""What the lab's way to the outside sees of the host."""

from __future__ import annotations

import json
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from labctl.base.run import run
from labctl.bubble import outside
from labctl.bubble.settings import BubbleSettings
from labctl.host.namespaces import OWN_PROCESSES, unshare
from labctl.host.packages import find_program
from tests.rig.markers import needs_root

# A bubble's PID 1 as far as its mounts go. In slirp4netns's place stands a program that shows the resolver.
FIRST = """
import os, sys
from pathlib import Path
from labctl.bubble import init
settings = init.BubbleSettings.load(Path(sys.argv[1]))
mounts = init.BubbleRoot(settings).host_namespace
network = os.open("/proc/self/ns/net", os.O_RDONLY)
print(Path("/etc/resolv.conf").read_text(), end="")
init.Services(settings, Path(sys.argv[1]), [], init.HostHandles(network, mounts, 0))._start("outside")
os.wait()
"""


@needs_root
def test_outbound_dns_uses_the_hosts_resolver(tmp_path: Path) -> None:
    for name in ("conf", "log"):
        (tmp_path / name).mkdir()
    show = ["cat", "/etc/resolv.conf"]
    settings = BubbleSettings("x", str(tmp_path), "", [], {}, show, [], [], {}, "none", [])
    settings.save(tmp_path / "settings.json")
    inside = run(
        [*unshare(*OWN_PROCESSES), sys.executable, "-c", FIRST, tmp_path / "settings.json"], timeout=30
    )
    assert inside.stdout == "nameserver 10.0.2.3\n"
    assert (tmp_path / "log/outside.log").read_text() == Path("/etc/resolv.conf").read_text()


# A host of the test's own, one link away from a world of the test's own: in both somebody listens at 4711 and
# answers questions for names. argv: the resolver, then the command that begins the bubble.
HOST = """
import os, socket, subprocess, sys, threading
def sh(words): subprocess.run(words.split(), check=True)
def serve(address, word):
    tcp = socket.create_server((address, 4711))
    names = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    names.bind((address, 53))
    def greet():
        while True:
            caller, _ = tcp.accept()
            caller.sendall(word)
            caller.close()
    def answer():
        while True:
            question, asker = names.recvfrom(512)
            names.sendto(question[:2] + b"\\x81\\x80" + question[4:], asker)
    for work in (greet, answer):
        threading.Thread(target=work, daemon=True).start()
resolver, *bubble = sys.argv[1:]
sh("ip link set lo up")
ready, told = os.pipe()
if not os.fork():
    import ctypes, signal
    libc = ctypes.CDLL(None)
    libc.prctl(1, signal.SIGKILL, 0, 0, 0)
    libc.unshare(0x40000000)
    os.write(told, b"1")
    while "w1" not in open("/proc/net/dev").read():
        pass
    sh("ip address add 198.51.100.2/30 dev w1")
    sh("ip link set w1 up")
    serve("198.51.100.2", b"world")
    os.write(told, b"2")
    signal.pause()
os.read(ready, 1)
world = open(f"/proc/self/task/{os.getpid()}/children").read().split()[0]
sh(f"ip link add w0 type veth peer name w1 netns {world}")
sh("ip address add 198.51.100.1/30 dev w0")
sh("ip link set w0 up")
sh("ip route add default via 198.51.100.2")
os.read(ready, 1)
serve("127.0.0.1", b"the host's own")
with open("resolv.conf", "w") as file:
    file.write(f"nameserver {resolver}\\n")
sh("mount --bind resolv.conf " + os.path.realpath("/etc/resolv.conf"))
sys.exit(subprocess.run(bubble).returncode)
"""
# A bubble's PID 1 as far as its network goes, and a look around from it.
SECOND = """
import json, os, socket, sys
from pathlib import Path
from labctl.bubble import init, network
from labctl.base.wait import wait_until
settings = init.BubbleSettings.load(Path(sys.argv[1]))
mounts = init.BubbleRoot(settings).host_namespace
host = os.open("/proc/self/ns/net", os.O_RDONLY)
network.enter_network_namespace([])
init.Services(settings, Path(sys.argv[1]), [], init.HostHandles(host, mounts, 0))._start("outside")
routes = Path("/proc/net/route")
wait_until("a default route", lambda: "tap0\\t00000000" in routes.read_text(), timeout=20, every=0.05)
def reached(address, seconds):
    try:
        with socket.create_connection((address, 4711), timeout=seconds) as caller:
            return caller.recv(99).decode()
    except OSError:
        return ""
# TCP comes first: a link that has just come up may drop a datagram, which nobody would send again.
looked = [reached("198.51.100.2", 20), reached("10.0.2.2", 2), reached("127.0.0.1", 2)]
names = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
names.settimeout(20)
question = bytes.fromhex("0007010000010000000000000161026c6200 00010001".replace(" ", ""))
names.sendto(question, ("10.0.2.3", 53))
try:
    answered = names.recv(512)[:4].hex()
except OSError as error:
    answered = str(error)
# AppArmor's profile for pasta does not let it watch the directory of the namespace's file.
assert not [fd for fd in Path("/proc").glob("[0-9]*/fd/*") if fd.resolve().name == "anon_inode:inotify"]
print(json.dumps([*looked, answered]))
"""


@pytest.fixture
def python_below_tmp(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """As in a clone there. pasta gets a /tmp of its own."""
    with tempfile.TemporaryDirectory(dir="/tmp") as directory:
        prefix = Path(directory, "venv")
        prefix.symlink_to(sys.prefix)
        monkeypatch.setattr(sys, "executable", str(prefix / "bin/python3"))
        yield


@needs_root
@pytest.mark.parametrize("resolver", ["198.51.100.2", "127.0.0.1"])
@pytest.mark.parametrize(("program", "enforce"), [("slirp4netns", "1"), ("pasta", "0"), ("pasta", "1")])
@pytest.mark.needs("up", "pasta")
@pytest.mark.usefixtures("python_below_tmp")
def test_a_lab_reaches_what_the_host_reaches_but_not_the_hosts_own(
    program: str, enforce: str, resolver: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    found = find_program(program)
    if found is None:
        pytest.skip(f"this host has no {program}")
    monkeypatch.setattr(outside, "find_program", lambda name: found if name == program else None)
    (tmp_path / "enforce").write_text(enforce)
    monkeypatch.setattr(outside, "SELINUX_ENFORCE", tmp_path / "enforce")
    (tmp_path / "log").mkdir()
    settings = BubbleSettings("x", str(tmp_path), "", [], {}, outside.command(), [], [], {}, "none", [])
    settings.save(tmp_path / "settings.json")
    bubble = [*unshare(*OWN_PROCESSES), sys.executable, "-c", SECOND, str(tmp_path / "settings.json")]
    host = ["unshare", "--net", "--mount", "--propagation", "private", "--", sys.executable, "-c", HOST]
    result = run([*host, resolver, *bubble], timeout=60, check=False, cwd=tmp_path,
                 env={"PYTHONPATH": str(Path(__file__).parents[3])})  # fmt: skip
    assert result.ok, result.describe() + (tmp_path / "log/outside.log").read_text()
    assert json.loads(result.stdout) == ["world", "", "", "00078180"]
    writers = run(["find", "/proc", "-maxdepth", "3", "-lname", f"{tmp_path}/log/*"], timeout=60, check=False)
    assert writers.stdout == "", "the program has outlived the bubble"
