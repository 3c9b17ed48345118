"""No command blocks the lab if a node has a stalled disk, is frozen, or loses its power meanwhile.

The commands may fail or wait. `status`, healing, power and `down --keep` must work, and the node must boot.
Commands that take the lab's lock have a round each. So do those that change the node; the rest share one.
"""

import contextlib
import os
import shlex
import signal
import subprocess
import sys
import time
from dataclasses import dataclass

import pytest

from labctl.base.errors import BadFile
from labctl.base.run import spawn
from labctl.base.wait import wait_until
from labctl.host.processes import first_owned_child, owned
from tests.rig.driver import LABCTL, ROOT, TIMEOUT, Driver, labctl
from tests.rig.fault_contract import fault
from tests.rig.power_control import await_boot
from tests.rig.small_course import EXERCISE, write_course

pytestmark = pytest.mark.minutes(22)

NODE = "node2"
TROUBLES = ("stall-disk", "freeze", "power-loss")
SETTLE_SECONDS = 4
WATCHER = """\
import contextlib, os
from labctl.api.common.handle import LabHandle
from labctl.api.watching.live import watch
with contextlib.suppress(KeyboardInterrupt):
    watch(LabHandle(os.environ["LABCTL_LAB"]), lambda _: None)
"""


@dataclass(frozen=True)
class Round:
    """Commands that run side by side. One that ends with "| stuck" has a reader that does not read.

    takes_lock: `down --keep` is refused meanwhile, so it is tried after the command.
    refuses_faults: it does not begin during an injected fault, so the engine causes the trouble later.
    restarts_lab: there are moments without a running lab, in which requests are refused.
    after: a command that prepares the lab for them.
    """

    commands: tuple[str, ...]
    takes_lock: bool = True
    refuses_faults: bool = False
    restarts_lab: bool = False
    after: str = ""


WITHOUT_LOCK = (
    "exec node2 -- sh -c 'while echo line >>/root/log; do sleep 0.1; done'",
    "exec node2 -- cat /root/big | stuck",
    "ssh node2 -- 'while echo line >>/root/log; do sleep 0.1; done'",
    "cp {files}/big node2:/root/copy",
    "cp node2:/root/big - | stuck",
    "cp node1:/root/big node2:/root/between",
    "podman -- cp {files}/big node2:/root/by-podman",
    "podman -- exec node2 sh -c 'touch /root/by-podman-exec; sleep 600'",
    "logs node2",
    "logs node2 --follow",
    "logs --save {files}/saved-{trouble}",
    "status --events",
    "validate",
    "why node2",
    "audit --kind node --no-proofs",
    "wait node node2 --state standby --timeout 600",
    "wait resource missing --timeout 600",
    "wait quorum",
    "wait idle",
    "why",
    "forward 18222:192.168.122.120:22",
    "fault list",
    "watcher",
)
START_EXERCISE = f"exercise start {EXERCISE} --no-save --yes --course {{files}}/course"
START_EXAM = "exam start {files}/exam.yaml --no-save --yes"
EXAM = """
id: small
title: {en: A small exam}
intro: {en: Do it.}
nodes: [node1, node2]
start: cluster
objectives: {files: {en: Files}}
tasks:
  - id: file
    objective: files
    text: {en: Create /root/done.}
    checks:
      - id: done
        type: command
        run: test -e /root/done
        point: {en: It exists}
        found: {en: it is missing}
        look: labctl status
    points: {done: 10}
    solution: [{on: all, run: touch /root/done}]
"""
ROUNDS = {
    "without-lock": Round(WITHOUT_LOCK, takes_lock=False),
    "power": Round(("power cycle node2",), takes_lock=False),
    "fault": Round(("fault inject full-disk node2",), takes_lock=False),
    "up": Round(("up",)),
    "snapshot-create": Round(("snapshot create during-{trouble}",), refuses_faults=True),
    "snapshot-restore": Round(("snapshot restore prepared",), restarts_lab=True),
    "down-keep": Round(("down --keep",), restarts_lab=True),
    "drill": Round(("drill failover --evidence {files}/evidence-{trouble}",), refuses_faults=True),
    "agent-test": Round(("agent test ocf:heartbeat:Dummy",), refuses_faults=True),
    "exercise": Round((f"exercise start {EXERCISE} --reset --no-save --yes",), restarts_lab=True),
    "check": Round(("check", "hint"), after=START_EXERCISE),
    "solve": Round(("solve",), after=START_EXERCISE),
    "finish": Round(("finish --no-save",), restarts_lab=True, after=START_EXERCISE),
    "exam-start": Round((f"{START_EXAM} --reset",), restarts_lab=True),
    "exam-submit": Round(("exam submit --yes",), restarts_lab=True, after=START_EXAM),
}


class RunningCommand:
    """A row of the table, started."""

    def __init__(self, lab, line, log):
        self.line, self._log = line, log
        words = shlex.split(line.removesuffix("| stuck"))
        argv = [sys.executable, "-c", WATCHER] if words == ["watcher"] else [*LABCTL, *words]
        self._reader = None
        if line.endswith("| stuck"):
            os.mkfifo(pipe := log.with_suffix(".pipe"))
            self._reader = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
            argv = ["sh", "-c", 'exec "$@" >"$0"', pipe, *argv]
        environment = {
            "PYTHONPATH": str(ROOT),
            "LABCTL_LAB": lab.name,
            "LABCTL_COURSE": str(lab.log / "course"),
        }
        self.process = spawn(argv, log_file=log, env=environment)

    @property
    def has_ended(self):
        return self.process.poll() is not None

    def await_first_step(self, lab):
        """Wait until it has started a program, as it does to act in a node, or has reported progress."""

        def has_begun():
            if self.line.startswith("drill"):  # its client runs, and its fault is next
                return "a reply from the service" in self._log.read_text()
            return first_owned_child(self.process.pid) or self._log.stat().st_size

        wait_until(
            f"`{self.line}` to begin", lambda: self.has_ended or has_begun(), timeout=TIMEOUT, every=0.01
        )

    def interrupt(self):
        if self._reader is not None:
            os.close(self._reader)
            self._reader = None
        for pid, _ in owned():  # Ctrl-C reaches the whole job, and labctl leaves it to a program such as ssh
            with contextlib.suppress(ProcessLookupError):
                if os.getpgid(pid) == self.process.pid:
                    os.kill(pid, signal.SIGINT)

    def end(self):
        """Wait for its end, which must not be a crash."""
        try:
            self.process.wait(TIMEOUT)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
            pytest.fail(f"`{self.line}` does not end:\n{self._log.read_text()}")
        said = self._log.read_text(errors="replace")
        print(f"{self.line}: exit code {self.process.returncode}\n{said[-400:]}")  # noqa: T201
        assert "Traceback" not in said
        assert self.process.returncode != BadFile.exit_code  # it has then touched no node


@pytest.fixture(scope="module")
def lab(image, tmp_path_factory):
    driver = Driver("t-in-trouble")
    driver.log = tmp_path_factory.mktemp("in-trouble")
    write_course(driver.log / "course", start="cluster")
    (driver.log / "exam.yaml").write_text(EXAM)
    (driver.log / "big").write_bytes(bytes(20 * 1024**2))
    try:
        driver.up("--nodes=2")
        for node in ("node1", NODE):
            driver.on(node, "sh", "-c", "head -c 20M /dev/zero >/root/big && sync /root/big")
        driver.snapshot("create", "prepared")
        yield driver
    finally:
        driver.down()


def assert_status_answers(lab, *, may_be_refused):
    status = lab.json("status", check=False)
    if not may_be_refused:
        assert [node["name"] for node in status["nodes"]] == ["node1", NODE]
        assert [problem for problem in status["problems"] if "not_judged" in problem] == []


def prepare(lab, round_, trouble):
    lab.disconnect()
    lab.up()
    if round_.after:
        labctl(*round_.after.format(files=lab.log).split(), "--lab", lab.name)
    if trouble == "power-loss" or round_.refuses_faults:
        return
    fault(lab, "inject", trouble, NODE)
    if trouble == "stall-disk":  # a writer holds the lock of /root, so that even a look into it hangs
        lab.on(NODE, "sh", "-c", "touch /root/waits-$$ </dev/null >/dev/null 2>&1 &")


@contextlib.contextmanager
def running(lab, lines, logs):
    """Start commands, and end them with Ctrl-C after the block."""
    with contextlib.ExitStack() as endings:
        commands = []
        for number, line in enumerate(lines):
            commands.append(command := RunningCommand(lab, line, logs / f"{number}.log"))
            endings.callback(command.end)
        for command in commands:
            endings.callback(command.interrupt)
        yield commands


def cause_without_fault(lab, trouble):
    if trouble == "stall-disk":
        lab.engine.set_disk_stalled(NODE, stalled=True)
    else:
        lab.engine.freeze(NODE)


def let_run_into_trouble(commands):
    """A slower host only tries an earlier moment."""
    until = time.monotonic() + SETTLE_SECONDS + len(commands) / 2
    while time.monotonic() < until and not all(command.has_ended for command in commands):
        time.sleep(0.1)


def rescue(lab, round_, trouble):
    """Heal a frozen node, and cycle the node's power. That also ends a stall, and is the power loss."""
    may_be_refused = round_.restarts_lab
    if trouble != "power-loss":
        assert_status_answers(lab, may_be_refused=may_be_refused)
    requests = [("fault", "heal")] if trouble == "freeze" and not round_.refuses_faults else []
    for words in (*requests, ("power", "cycle", NODE)):
        result = labctl(*words, "--lab", lab.name, check=not may_be_refused)
        assert not result.timed_out, result.describe()
    assert_status_answers(lab, may_be_refused=may_be_refused)


@pytest.mark.parametrize("trouble", TROUBLES)
@pytest.mark.parametrize("name", ROUNDS)
def test_commands_do_not_block_the_lab(lab, tmp_path, name, trouble):
    round_ = ROUNDS[name]
    prepare(lab, round_, trouble)
    lines = [line.format(files=lab.log, trouble=trouble) for line in round_.commands]
    with running(lab, lines, tmp_path) as commands:
        if trouble == "power-loss" and round_.takes_lock:
            commands[0].await_first_step(lab)
        else:
            if round_.refuses_faults:
                commands[0].await_first_step(lab)
                cause_without_fault(lab, trouble)
            let_run_into_trouble(commands)
        rescue(lab, round_, trouble)
        if round_.restarts_lab:
            commands[0].process.wait(TIMEOUT)
            lab.disconnect()
            lab.up()
        await_boot(lab, NODE)
        if not round_.takes_lock:
            fault(lab, "heal")
            lab.power_off()
    if round_.takes_lock:
        fault(lab, "heal")
        if trouble == TROUBLES[-1]:  # once for each command
            lab.power_off()
