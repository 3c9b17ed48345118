"""The preloaded pcs of emulated machines behaves like a normal start. A container tries it in less time."""

import re
import shlex

import pytest

from labctl.course import catalog, needs
from labctl.course.files import variables
from labctl.lab import resolved
from labctl.labfile.family import load_family
from labctl.nodes.engine import preloaded_pcs
from labctl.nodes.engine.base import File
from tests.rig.driver import Driver

pytestmark = pytest.mark.minutes(4)

# Python reads it after labctl's file, and so only in a call that was not handed over.
COUNT_NORMAL_STARTS = (
    'import sys; sys.argv[0].endswith("bin/pcs") and print(file=open("/run/normal-starts", "a"))\n'
)
FRESH = "rm -rf /srv/work; mkdir /srv/work; cd /srv/work; install -m 666 /dev/null /run/normal-starts\n"
# It waits for a writer of the pipe. `find` sees it when pcs has got that far, in whichever process.
BLOCKED = "mkfifo pipe; exec 9<>pipe; pcs cluster cib-push pipe 9>&-"
READER = "find /proc/[0-9]*/fd/[3-8] -lname /srv/work/pipe 2>/dev/null | cut -d/ -f3 | grep ."
AWAIT_READER = f"reader() {{ {READER}; }}; until reader >/dev/null; do sleep 0.1; done"
START_BLOCKED = f"set -m; {BLOCKED} & {AWAIT_READER}"
NO_READER = "while reader >/dev/null; do sleep 0.1; done"

HANDED_OVER = {
    "error": "pcs resource config missing; echo $?; pcs --no-such-option >/dev/null 2>&1; echo $?",
    "help": "pcs resource --help | md5sum; COLUMNS=50 pcs status --help",
    "completion": "COMP_WORDS='pcs re' COMP_LENGTHS='3 2' COMP_CWORD=1 PCS_AUTO_COMPLETE=1 pcs",
    "stdin": "echo no archive | pcs config restore --local; echo $?",
    "descriptors": "pcs cluster cib-push <(echo '<cib') 2>&1; pcs cluster cib /dev/fd/7 7>out; head -c 5 out",
    "closed-pipe": 'pcs --fullhelp | head -n 1; echo "${PIPESTATUS[0]}"',
    "full-disk": "pcs --version >/dev/full 2>/dev/null; echo $?",
    "umask": "umask 027; pcs cluster cib saved; stat -c '%a %U %G' saved",
    "limit": "ulimit -f 1; pcs cluster cib saved 2>/dev/null; echo $?",
    "environment": "cibadmin --empty >empty; CIB_file=empty pcs cluster cib | grep -c '<node '",
    "korean": "pcs -f f resource create d ocf:pacemaker:Dummy meta 이름=값;"
    " LC_ALL=C pcs -f f resource config",
    "temporary-files": "mkdir t; TMPDIR=$PWD/t pcs property set batch-limit=9; ls t",
    "cgroup": f"{START_BLOCKED}; diff /proc/$(reader)/cgroup /proc/self/cgroup; kill %1",
    "terminate": f"{START_BLOCKED}; kill $!; wait $! 2>/dev/null; echo $?; {NO_READER}",
    "kill": f"{START_BLOCKED}; kill -9 $!; wait $! 2>/dev/null; echo $?; {NO_READER}",
    "nohup": f"trap '' HUP; {START_BLOCKED}; kill -HUP $!; sleep 1; kill $!; wait $! 2>/dev/null; echo $?",
}
STARTED_NORMALLY = {
    "other-user": "runuser -u hacluster -- pcs cluster cib >out; head -c 5 out;"
    " runuser -u nobody -- pcs cluster cib",
    "other-namespace": "unshare --mount sh -c 'mount -t tmpfs none /etc/corosync; pcs cluster corosync'",
    "closed-stdin": "pcs --version <&-",
    "other-encoding": "LC_ALL=C python3 -X utf8=0 /usr/sbin/pcs --version",
}
# Each runs in Python, with pexpect's `shell`: an interactive bash, whose `run` returns a command's output.
SHELL = """
import pexpect
shell = pexpect.spawn("bash --norc", env={"PS1": "ready> ", "PATH": "/usr/sbin:/usr/bin"}, encoding="utf-8")
def run(command, until="ready> "):
    shell.sendline(command)
    shell.expect(until)
    return shell.before
shell.expect("ready> ")
"""
AT_PROMPT = 'run("pcs host auth node1 -u hacluster", "Password: ")\n'
ON_TERMINAL = {
    "password": AT_PROMPT + 'print(run("wrong-password"), run("echo $?"))',
    "ctrl-c": AT_PROMPT + 'shell.sendintr(); shell.expect("ready> "); print(shell.before, run("echo $?"))',
    "ctrl-z": AT_PROMPT
    + 'shell.sendcontrol("z"); shell.expect("ready> "); print(run("jobs")); run("fg", "hacluster")\n'
    + 'print(run("wrong-password").split()[-8:], run("echo $?"))',
    "width": 'run("stty cols 50"); print(run("pcs resource describe ocf:pacemaker:Dummy"))',
}
NEEDING_THE_TERMINAL = {
    "editor": 'open("ed", "w").write("echo editing >/dev/tty")\n'
    "print(run(\"EDITOR='sh ed' pcs cluster edit\"))",
    "prompt": 'run("pcs host auth node1 -u hacluster 2>/dev/null", "Password: ")\n'
    'print(run("wrong-password"))',
    "background": 'print(run("pcs host auth node1 & wait $!; echo code $?; kill -9 $!", "code 149")[-9:])',
}


@pytest.fixture(scope="module")
def lab(image):
    lab = Driver("t-preload")
    lab.up("--nodes", "2", "--storage", "none", "--no-snapshot")
    packages = lab.on("node1", "sh", "-c", "dirname /usr/lib/python3*/*-packages/pcs").stdout.strip()
    counter = File(f"{packages}/zz_count.pth", COUNT_NORMAL_STARTS.encode())
    # These tests restart the socket more often than systemd allows by default (systemd.unit(5)).
    drop_in = f"/etc/systemd/system/{preloaded_pcs.SOCKET}.d/restarts.conf"
    no_start_limit = File(drop_in, b"[Unit]\nStartLimitIntervalSec=0\n")
    lab.engine.node("node1").put([*preloaded_pcs.files(), counter, no_start_limit])
    lab.on("node1", "systemctl", "daemon-reload")
    yield lab
    lab.down()


def attempt(lab, script):
    """The script's result, and how many of its calls of pcs were not handed over."""
    result = lab.on("node1", "bash", "-c", FRESH + script, check=False)
    normal_starts = len(lab.on("node1", "cat", "/run/normal-starts").stdout)
    without_jobs = re.sub(r"(?m)^(bash: line \d+: +\d+ |\[1\]).*\n", "", result.stderr)
    return (result.rc, result.stdout, without_jobs), normal_starts


def compare(lab, script):
    """Run a script without the server and with it. Returns the number of normal starts with it."""
    lab.on("node1", "systemctl", "stop", preloaded_pcs.SOCKET)
    expected, calls = attempt(lab, script)
    lab.on("node1", "systemctl", "start", preloaded_pcs.SOCKET)
    found, normal_starts = attempt(lab, script)
    assert calls
    assert found == expected
    return normal_starts


def on_terminal(steps):
    return shlex.join(["python3", "-c", SHELL + steps]) + " || kill -9 $$"


@pytest.mark.parametrize("case", HANDED_OVER)
def test_a_call_has_the_same_result(lab, case):
    assert compare(lab, HANDED_OVER[case]) == 0


@pytest.mark.parametrize("case", ON_TERMINAL)
def test_a_terminal_shows_the_same(lab, case):
    assert compare(lab, on_terminal(ON_TERMINAL[case])) == 0


@pytest.mark.parametrize("case", [*STARTED_NORMALLY, *NEEDING_THE_TERMINAL])
def test_a_call_that_a_worker_cannot_imitate_starts_normally(lab, case):
    assert compare(lab, STARTED_NORMALLY.get(case) or on_terminal(NEEDING_THE_TERMINAL[case])) > 0


def test_the_commands_of_the_exercises_for_machines_make_the_same_cib(lab):
    description = resolved.known(lab.paths).lab
    family = load_family(description.family)
    values = variables.of_lab(
        description, {"unit": family.units, "path": family.paths, "value": family.values}
    )
    solutions = [
        variables.fill(step.run, values).replace("\\\n", " ")
        for exercise in catalog.load().exercises
        if needs.needs_vms(exercise)
        for step in exercise.solution
    ]
    commands = re.findall(
        r"(?m)^pcs ((?:resource|constraint|property|stonith create) [^$]*?)$", "\n".join(solutions)
    )
    assert len(commands) > 30
    calls = "".join(f"pcs -f cib {command}; echo $?\n" for command in commands)
    script = f"cibadmin --empty >cib\n{calls}sed 1d cib"
    assert compare(lab, script) == 0


def test_pcsd_uses_the_server(lab):
    lab.on("node1", "systemctl", "start", preloaded_pcs.SOCKET)
    attempt(lab, "true")
    lab.on("node2", "pcs", "cluster", "enable", "node1.example.com")
    assert lab.on("node1", "cat", "/run/normal-starts").stdout == ""
    assert lab.on("node1", "systemctl", "is-active", preloaded_pcs.SERVICE).ok


def test_a_change_of_pcs_takes_effect_at_once_even_if_it_breaks_pcs(lab):
    lab.on("node1", "systemctl", "start", preloaded_pcs.SOCKET)
    settings = "$(echo /usr/lib/python3*/*-packages/pcs/settings.py)"
    (_, version, _), _ = attempt(lab, "pcs --version")
    changed = attempt(lab, f"echo 'pcs_version = \"new\"' >>{settings}; pcs --version; pcs --version")
    assert changed == ((0, "new\nnew\n", ""), 1)
    (code, _, error), normal_starts = attempt(lab, f"echo '(' >>{settings}; pcs --version; pcs --version")
    assert (code, error.count("SyntaxError"), normal_starts) == (1, 2, 2)
    assert attempt(lab, f"sed -i '$d' {settings}; sed -i '$d' {settings}; pcs --version") == (
        (0, version, ""),
        0,
    )
    assert not lab.on("node1", "systemctl", "is-failed", "labctl-pcs.*", check=False).ok


def test_a_killed_server_is_replaced(lab):
    lab.on("node1", "systemctl", "start", preloaded_pcs.SOCKET)
    kill = f"systemctl kill --signal=KILL {preloaded_pcs.SERVICE}"
    (code, output, _), _ = attempt(lab, f"pcs --version; {kill}; pcs --version; pcs --version")
    assert (code, len(output.split()), len(set(output.split()))) == (0, 3, 1)
