"""Commands without a terminal in a container node: what they inherit, how they end, and what they leave."""

import os
import signal
import sys
from pathlib import Path

import psutil
import pytest

from labctl import Lab
from labctl.api.terminal import transport_of
from labctl.base.errors import TimedOut
from labctl.base.run import run
from labctl.base.wait import wait_until
from labctl.host import processes
from labctl.lab.channel import open_channel
from labctl.lab.transport import podman_client
from tests.rig.driver import LABCTL, ROOT, TIMEOUT, Begun, Driver
from tests.rig.errors import raises_code

pytestmark = pytest.mark.minutes(2)

LAB_FILE = """
services:
  node1: {environment: {GREETING: "안녕 a=b"}}
  node2:
x-lab: {cluster: {enabled: false}, storage: {driver: none}}
"""
IDENTITY = """
grep -E '^(Uid|Gid|Umask|Cap|NoNewPrivs|Seccomp|SigBlk)' /proc/self/status
cat /proc/self/cgroup /proc/self/limits /proc/self/attr/current 2>&1
readlink /proc/self/ns/*; ls /proc/self/fd; pwd
env | grep -E '^(GREETING|HOME|PATH|TERM|container|OF_CALLER)=' | sort
sh -c 'kill -INT $$; echo ignores SIGINT'; sh -c 'kill -HUP $$; echo ignores SIGHUP'; true
"""
ODD_CALLER = 'ulimit -S -n 200; ulimit -S -s 4000; umask 077; trap "" INT HUP; OF_CALLER=1 exec "$@" 7</'
SLEEP = ("sleep", "98765")


@pytest.fixture(scope="module")
def driver(image, tmp_path_factory):
    file = tmp_path_factory.mktemp("commands") / "lab.yaml"
    file.write_text(LAB_FILE)
    made = Driver("t-commands")
    try:
        made.up("--file", str(file), "--no-snapshot")
        yield made
    finally:
        made.down()


@pytest.fixture
def node(driver):
    return Lab(driver.name).node("node1")


def exec_line(driver, *argv, node="node1"):
    return [*LABCTL, "exec", "--lab", driver.name, node, "--", *argv]


def in_shell(script, argv):
    return run(["bash", "-c", script, "bash", *argv], timeout=TIMEOUT, cwd=ROOT, check=False)


def sleeps(node):
    return node.run("pgrep", "-fx", " ".join(SLEEP), check=False).ok


def lab_processes(driver):
    """The processes of the lab outside its containers."""
    return set(Path(driver.bubble().root, "sys/fs/cgroup/init/cgroup.procs").read_text().split()) | {
        process.name for process in processes.named("conmon", driver.bubble().root / "proc")
    }


def test_a_command_has_what_podman_exec_gives_it_and_nothing_of_its_caller(driver, node):
    podman = podman_client(driver.paths, "exec", "--workdir", "/root", "node1", "sh", "-c", IDENTITY)
    expected = run(podman, timeout=TIMEOUT).stdout
    assert "GREETING=안녕 a=b\n" in expected
    assert node.run("sh", "-c", IDENTITY).stdout == expected
    assert in_shell(ODD_CALLER, exec_line(driver, "sh", "-c", IDENTITY)).stdout == expected
    assert driver.on("node1", "sh", "-c", f"cd; {IDENTITY}").stdout == expected


def test_a_caller_with_a_low_hard_limit_can_run_commands(driver):
    assert in_shell('ulimit -n 300; exec "$@"', exec_line(driver, "true")).rc == 0


def test_arguments_arrive_unchanged(node):
    words = ["", "a  b", "--help", "한글", '"\\$x\n', *["x" * 100_000] * 3]
    assert node.run("printf", "%s|", *words).stdout == "|".join(words) + "|"
    with pytest.raises(ValueError, match="null"):
        node.run("echo", "a\0b")


@pytest.mark.parametrize(
    ("script", "code"), [("exit 255", 255), ("kill -9 $$", 137), ("no-such-program", 127)]
)
def test_exit_codes(driver, node, script, code):
    assert node.run("sh", "-c", script, check=False).rc == code
    assert driver("exec", "node1", "--", "sh", "-c", script, check=False).rc == code


def test_commands_leave_no_process_and_no_descriptor(driver, node):
    def left():
        children = {child.pid for child in psutil.Process().children()}
        return lab_processes(driver) | children | set(os.listdir("/proc/self/fd"))  # noqa: PTH208

    driver.on("node1", "true")
    before = left()
    for _ in range(50):
        node.run("true")
        driver.on("node1", "true")
    assert left() - before == set()


def test_a_background_process_does_not_delay_the_result(driver, node):
    script = f"{' '.join(SLEEP)} & echo started"
    try:
        assert node.run("sh", "-c", script).stdout == "started\n"
        assert in_shell('"$@" | cat', exec_line(driver, "sh", "-c", script)).stdout == "started\n"
        assert node.run("sh", "-c", "yes >&2 & echo started").stdout == "started\n"
        assert sleeps(node)
    finally:
        node.run("pkill", "-fx", " ".join(SLEEP))


def test_exec_in_a_pipeline(driver):
    assert in_shell('yes | "$@"', exec_line(driver, "head", "-1")).stdout == "y\n"
    cut_off = in_shell('"$@" | head -1; exit ${PIPESTATUS[0]}', exec_line(driver, "yes"))
    assert (cut_off.rc, cut_off.stdout, cut_off.stderr) == (141, "y\n", "")
    assert in_shell('"$@" <&-', exec_line(driver, "sh", "-c", "cat; echo done")).stdout == "done\n"


def test_a_timeout_ends_the_command_and_keeps_its_output(node):
    with pytest.raises(TimedOut) as raised:
        node.run("sh", "-c", f"echo begun; {' '.join(SLEEP)}", timeout=3)
    assert raised.value.details == "begun"
    assert not sleeps(node)


@pytest.mark.parametrize(
    "argv",
    [
        ("env", "-i", *SLEEP),
        ("setpriv", "--reset-env", "--reuid=nobody", *SLEEP),
        ("perl", "-e", f"$0 = '{' '.join(SLEEP)}'; sleep 600"),
        ("su", "-", "-c", f"{' '.join(SLEEP)}; true"),
    ],
)
def test_a_timeout_ends_a_command_that_has_replaced_its_environment(node, argv):
    with pytest.raises(TimedOut):
        node.run(*argv, timeout=2)
    assert not sleeps(node)


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGKILL])
@pytest.mark.parametrize("caller", ["exec", "exec --all", "api"])
def test_a_command_ends_with_its_caller(driver, node, tmp_path, caller, number):
    program = f"from labctl import Lab; Lab({driver.name!r}).node('node1').run(*{SLEEP})"
    argv = {
        "exec": exec_line(driver, *SLEEP),
        "exec --all": exec_line(driver, *SLEEP, node="--all"),
        "api": [sys.executable, "-c", program],
    }[caller]
    before = lab_processes(driver)
    begun = Begun(["env", "--default-signal", *argv], tmp_path / "log", None)
    wait_until("the command to start", lambda: sleeps(node), timeout=TIMEOUT)
    begun.signal(number)
    assert begun.end() != 0
    wait_until("the command to end", lambda: not sleeps(node), timeout=TIMEOUT)
    wait_until("its helpers to end", lambda: lab_processes(driver) <= before, timeout=TIMEOUT)


def test_a_channel_reports_its_commands_errors(driver):
    lab = Lab(driver.name)
    channel = open_channel(
        transport_of(lab), lab.description().node("node1"), ["sh", "-c", "echo x >&2; exit 3"]
    )
    os.set_blocking(channel.fileno(), True)
    assert os.read(channel.fileno(), 1) == b""
    assert (channel.close(), channel.errors) == (3, b"x\n")


def assert_refuses_commands(driver):
    with raises_code("node.not_running"):
        Lab(driver.name).node("node2").run("true", check=False)
    with raises_code("exec.not_started"):
        driver.engine.node("node2").run(["true"], timeout=10, check=False)
    for target in ("node2", "--all"):
        result = driver("exec", target, "--", "true", check=False)
        assert (result.rc, "labctl up" in result.stderr) == (125, True)


def test_a_frozen_node(driver):
    node = driver.engine.node("node2")
    with pytest.raises(TimedOut):  # its timeout(1) is stopped too, as if the node had hung meanwhile
        node.run(["sh", "-c", "kill -STOP $PPID"], timeout=0.1, check=False)
    driver.engine.freeze("node2")
    try:
        assert_refuses_commands(driver)
    finally:
        driver.engine.thaw("node2")
    assert node.run(["true"], timeout=10).ok


def test_a_node_that_loses_power_and_boots_again(driver, tmp_path):
    node = Lab(driver.name).node("node2")
    begun = Begun(exec_line(driver, *SLEEP, node="node2"), tmp_path / "log", None)
    wait_until("the command to start", lambda: sleeps(node), timeout=TIMEOUT)
    node.power("off")
    assert begun.end() == 137
    assert_refuses_commands(driver)
    driver.engine.create_ports("node2")  # now its container exists, but has not been started
    assert_refuses_commands(driver)
    node.power("on")
    Lab(driver.name).wait_for_node("node2", state="booted")
    assert node.run("hostname", "--short").stdout == "node2\n"


def test_the_journal_keeps_the_first_boot_of_a_fencing_loop(driver, node):
    def log(line):
        node.run("sh", "-ec", f"journalctl --flush; logger {line}; journalctl --sync; sync -f /var/log")

    log("first-cause")
    for number in range(30):
        node.power("cycle")
        Lab(driver.name).wait_for_node("node1", state="booted")
        log(f"boot-{number}")
    journal = node.journal(lines=100_000)
    assert [line for line in ("first-cause", "boot-0", "boot-29") if line not in journal] == []
