"""What every engine promises (labctl.nodes.engine.base).

tests/lab/up/test_engine.py takes these tests for the fake and for podman, tests/machines/test_engine.py for
libvirt: each brings the fixture `lasting`, a Bench. A boot can take a minute, so the tests that need a booted
node stand together and share it.
"""

from __future__ import annotations

import hashlib
import random
from dataclasses import replace

import pytest

from labctl.base.errors import ActionFailed, CommandFailed
from labctl.base.wait import wait_until
from labctl.labfile.model import LabSpec
from labctl.nodes.engine.base import Appliance, Engine, File, NodeAccess, State
from tests.rig.driver import TIMEOUT

NAME = "t-engine"
TROUBLE = ["sh", "-c", "echo out; echo err >&2; exit 3"]
MARKER = File("/etc/t-marker", b"made before the first start\n", mode=0o600)
LARGE_BYTES = 20_000_000
LARGE_SECONDS = 120.0
LARGE_FILE = "/root/t-large"
CHECKSUM = ["sha256sum"]
FILE_TO_STDERR = ["sh", "-c", 'cat "$0" >&2', LARGE_FILE]


def large_text(size: int = LARGE_BYTES) -> str:
    """At least `size` bytes of random UTF-8: characters of one to three bytes, control characters too."""
    alphabet = [chr(code) for code in (*range(0x180), *range(0xAC00, 0xAC80))]
    return "".join(random.Random(0).choices(alphabet, k=size * 51 // 100))  # noqa: S311


def checksum(data: str | bytes) -> str:
    """Compared instead of the data, whose difference pytest would try to print."""
    return hashlib.sha256(data.encode() if isinstance(data, str) else data).hexdigest()


def check_large_io(node: NodeAccess, size: int = LARGE_BYTES) -> None:
    """Input, output, both at once, unread input and files of this size pass intact. The node must be on."""
    text = large_text(size)
    data, expected = text.encode(), checksum(text)
    assert len(data) >= size

    assert node.run(CHECKSUM, timeout=LARGE_SECONDS, stdin=text).stdout.split()[0] == expected

    both = node.run(["cat"], timeout=LARGE_SECONDS, stdin=text)
    assert (checksum(both.stdout), both.stderr) == (expected, "")

    unread = node.run(TROUBLE, timeout=LARGE_SECONDS, stdin=text, check=False)
    assert (unread.rc, unread.stdout, unread.stderr) == (3, "out\n", "err\n")

    node.put([File(LARGE_FILE, data)])
    try:
        assert checksum(node.get(LARGE_FILE)) == expected
        errors = node.run(FILE_TO_STDERR, timeout=LARGE_SECONDS)
        assert (errors.stdout, checksum(errors.stderr)) == ("", expected)
    finally:
        node.run(["rm", "-f", LARGE_FILE], timeout=TIMEOUT)


class Bench:
    """An engine with its lab and image, whichever engine it is."""

    def __init__(self, engine: Engine, lab: LabSpec, image: str) -> None:
        self.engine = engine
        self.lab = lab
        self.image = image
        self._has_shared_node = False

    def make(self, name: str = "node1", *files: File) -> None:
        self.engine.create(self.lab, self.lab.node(name), self.image, files)

    def clear(self) -> None:
        self._has_shared_node = False
        for name in [*self.engine.observe(), *self.engine.appliances()]:
            self.engine.remove(name)

    def provide_shared_node(self) -> None:
        """Let node1 run commands. It is the previous test's if that has left it on."""
        if not (self._has_shared_node and self.state() is State.ON):
            self.clear()
            self.make()
            self.engine.start("node1")
            self._has_shared_node = True
        self.answers("node1")

    def answers(self, name: str) -> None:
        """Wait until a machine that was started runs commands; a virtual one boots first."""
        node = self.engine.node(name)

        def answers() -> bool:
            try:
                return node.run(["true"], timeout=10).ok
            except ActionFailed:
                return False

        wait_until(f"{name} to answer", answers, timeout=TIMEOUT)

    def state(self, name: str = "node1") -> State:
        machine = self.engine.observe().get(name)
        return machine.state if machine else State.MISSING


@pytest.fixture
def bench(lasting: Bench) -> Bench:
    """Without any machine."""
    lasting.clear()
    return lasting


@pytest.fixture
def running(lasting: Bench) -> Bench:
    """With node1, which runs commands."""
    lasting.provide_shared_node()
    return lasting


def test_at_first_there_is_nothing(bench: Bench) -> None:
    assert dict(bench.engine.observe()) == {}


def test_a_created_machine_is_off_and_knows_what_made_it(bench: Bench) -> None:
    bench.make("node1", MARKER)
    machine = bench.engine.observe()["node1"]
    assert (machine.name, machine.state) == ("node1", State.OFF)
    assert machine.spec_hash == bench.lab.node("node1").spec_hash(bench.lab)
    assert machine.image == bench.image
    assert bench.engine.node("node1").get(MARKER.path) == MARKER.content


def test_a_machine_is_made_once(bench: Bench) -> None:
    bench.make()
    with pytest.raises(ActionFailed):
        bench.make()


def test_start_is_idempotent(bench: Bench) -> None:
    bench.make()
    assert not bench.engine.is_on("node1")
    bench.engine.start("node1")
    bench.engine.start("node1")
    assert bench.engine.is_on("node1")
    assert bench.state() is State.ON


def check_put_and_get(node: NodeAccess) -> None:
    node.put([File("/srv/new/deep/file", b"\x00\xff", mode=0o640), MARKER])
    assert node.get("/srv/new/deep/file") == b"\x00\xff"
    node.put([File(MARKER.path, b"another")])
    assert node.get(MARKER.path) == b"another"


def test_put_and_get_while_off(bench: Bench) -> None:
    bench.make()
    check_put_and_get(bench.engine.node("node1"))


def test_get_of_nothing_and_of_a_folder_fails(bench: Bench) -> None:
    bench.make()
    node = bench.engine.node("node1")
    node.put([File("/srv/folder", b"", mode=0o755, directory=True)])
    for path in ("/srv/nothing", "/srv/folder"):
        with pytest.raises(ActionFailed):
            node.get(path)


def test_a_link_is_followed(bench: Bench) -> None:
    bench.make("node1", MARKER)
    node = bench.engine.node("node1")
    node.put([File("/etc/t-link", b"", link_to=MARKER.path)])
    assert node.get("/etc/t-link") == MARKER.content


@pytest.mark.parametrize("state", list(State))
def test_remove_works_from_every_state(bench: Bench, state: State) -> None:
    if state is not State.MISSING:
        bench.make()
    if state in {State.ON, State.FROZEN}:
        bench.engine.start("node1")
    if state is State.FROZEN:
        bench.engine.freeze("node1")
    bench.engine.remove("node1")
    assert bench.state() is State.MISSING


def test_a_node_that_is_off_runs_nothing_and_cannot_be_frozen(bench: Bench) -> None:
    bench.make()
    with pytest.raises(ActionFailed):
        bench.engine.node("node1").run(["true"], timeout=5)
    with pytest.raises(ActionFailed):
        bench.engine.freeze("node1")


def test_a_machine_that_is_not_there(bench: Bench) -> None:
    assert not bench.engine.is_on("node2")
    bench.engine.power_off("node2")
    for act in (bench.engine.start, bench.engine.power_on, bench.engine.freeze, bench.engine.thaw):
        with pytest.raises(ActionFailed):
            act("node2")
    with pytest.raises(ActionFailed):
        bench.engine.stop("node2", timeout=5)
    node = bench.engine.node("node2")
    with pytest.raises(ActionFailed):
        node.run(["true"], timeout=5)
    with pytest.raises(ActionFailed):
        node.get("/etc/hostname")
    with pytest.raises(ActionFailed):
        node.put([MARKER])
    assert bench.engine.console("node2") == ""


def test_two_machines_are_two(bench: Bench) -> None:
    bench.make("node1")
    bench.make("node2")
    bench.engine.start("node2")
    assert (bench.state("node1"), bench.state("node2")) == (State.OFF, State.ON)
    bench.engine.remove("node2")
    assert set(bench.engine.observe()) == {"node1"}


# -- a node that runs, which these tests share -------------------------------------------------


def test_run_tells_exit_code_stdout_and_stderr_apart(running: Bench) -> None:
    result = running.engine.node("node1").run(TROUBLE, timeout=10, check=False)
    assert (result.rc, result.stdout, result.stderr) == (3, "out\n", "err\n")


def test_run_raises_for_an_action(running: Bench) -> None:
    with pytest.raises(CommandFailed, match=r"sh failed") as caught:
        running.engine.node("node1").run(TROUBLE, timeout=10)
    assert "exit code 3" in caught.value.details
    assert "err" in caught.value.details


def test_run_hands_over_stdin(running: Bench) -> None:
    told = "a 'line' with \"marks\" and $dollars\nand another"
    assert running.engine.node("node1").run(["cat"], timeout=10, stdin=told).stdout == told


def test_input_and_output_of_any_size(running: Bench) -> None:
    check_large_io(running.engine.node("node1"))


def test_put_and_get_while_on(running: Bench) -> None:
    check_put_and_get(running.engine.node("node1"))


def test_a_frozen_node_has_its_lamp_on(running: Bench) -> None:
    running.engine.freeze("node1")
    assert running.state() is State.FROZEN
    assert running.engine.is_on("node1")
    running.engine.thaw("node1")
    assert running.state() is State.ON
    running.engine.node("node1").run(["true"], timeout=10)


@pytest.mark.parametrize("frozen", [False, True], ids=["running", "frozen"])
def test_power_off_is_over_when_it_returns(running: Bench, frozen: bool) -> None:
    if frozen:
        running.engine.freeze("node1")
    running.engine.power_off("node1")
    assert not running.engine.is_on("node1")
    assert running.state() is State.OFF
    running.engine.power_off("node1")
    running.engine.power_on("node1")
    assert running.state() is State.ON


def test_stop_is_orderly_and_idempotent(running: Bench) -> None:
    running.engine.stop("node1", timeout=30)
    assert running.state() is State.OFF
    running.engine.stop("node1", timeout=30)
    assert running.state() is State.OFF


# -- appliances ------------------------------------------------------------------------------

# The lab's daemon starts one again that ends with another code than 0.
OBEDIENT = ("/bin/sh", "-c", "trap 'exit 0' TERM; sleep 600 & wait")
TARGET = Appliance("target", "target.example.com", OBEDIENT, "storage", "192.168.100.100")


def test_an_appliance_is_no_node_and_obeys_like_one(bench: Bench) -> None:
    bench.engine.create_appliance(TARGET, bench.image, [MARKER])
    machine = bench.engine.appliances()["target"]
    assert (machine.state, machine.spec_hash) == (State.OFF, TARGET.spec_hash(bench.image))
    assert dict(bench.engine.observe()) == {}
    bench.engine.start("target")
    assert bench.engine.appliances()["target"].state is State.ON
    assert bench.engine.is_on("target")
    bench.answers("target")
    assert bench.engine.node("target").get(MARKER.path) == MARKER.content
    bench.engine.stop("target", timeout=10)
    assert bench.engine.appliances()["target"].state is State.OFF
    bench.engine.remove("target")
    assert dict(bench.engine.appliances()) == {}


def test_an_appliance_is_made_once(bench: Bench) -> None:
    bench.engine.create_appliance(TARGET, bench.image, [])
    with pytest.raises(ActionFailed):
        bench.engine.create_appliance(TARGET, bench.image, [])


def test_another_program_makes_another_appliance(bench: Bench) -> None:
    assert TARGET.spec_hash("a") != TARGET.spec_hash("b")
    assert TARGET.spec_hash("a") != replace(TARGET, argv=("/bin/true",)).spec_hash("a")
