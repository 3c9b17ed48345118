"""The command server, with real processes. A listening socket stands for the lab's podman."""

from __future__ import annotations

import fcntl
import os
import pty
import shutil
import signal
import socket
import subprocess
import sys
import termios
from contextlib import closing, contextmanager, suppress
from pathlib import Path

import psutil
import pytest

import labctl
from labctl.base import paths as lab_paths
from labctl.base.run import run
from labctl.base.wait import wait_until
from labctl.cli import resident
from labctl.cli.resident import client
from labctl.host.processes import has_exited
from labctl.lab import resolved
from labctl.lab.snapshots.swap import content
from labctl.lab.up.options import LabOptions
from labctl.labfile.load import load_lab

pytestmark = pytest.mark.minutes(0.5)

# labctl, which also records whether it has run the command itself. A busy host must not make it do so.
LABCTL = """
import atexit, os, sys
from labctl.cli.resident import client
client.ANSWER_SECONDS = float(os.environ.get("T_ANSWER", 60))
status = "labctl.cli.lab_commands.status"
atexit.register(lambda: status in sys.modules and open(os.environ["T_MARK"], "w").close())
from labctl.cli.main import main
main()
"""
TIMEOUT = 120


class ServedLab:
    """The directory of a lab whose nodes are off."""

    def __init__(self, state):
        self.state, self.paths = state, lab_paths.LabPaths("x", state / "labs/x")
        self.paths.logs.mkdir(parents=True)
        lab = load_lab("x", nodes=2, environment={})
        resolved.save(self.paths, resolved.ResolvedLab(options=LabOptions(), described=lab, lab=lab))
        self.podman = socket.socket(socket.AF_UNIX)
        self.podman.bind(str(self.paths.socket))
        self.podman.listen()
        self.environment = {"LABCTL_STATE": str(state), "LABCTL_LAB": "x", "T_MARK": str(state / "mark")}

    def close(self):
        self.podman.close()
        wait_until("the server to end", lambda: not self.servers(), timeout=TIMEOUT)

    def begin(self, *words, env=None, prefix=(), **options):
        (self.state / "mark").unlink(missing_ok=True)
        streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
        environment = {**os.environ, resident.DISABLE: "", **self.environment, **(env or {})}
        argv = [*prefix, sys.executable, "-P", "-c", LABCTL, *words]
        return subprocess.Popen(argv, env=environment, **streams | options)

    def __call__(self, *words, **options):
        """It returns only when nothing holds the command's pipes."""
        process = self.begin(*words, **options)
        return (*process.communicate(timeout=TIMEOUT), process.returncode)

    @property
    def was_served(self):
        return not (self.state / "mark").exists()

    def servers(self):
        """With their workers."""
        processes = psutil.process_iter(["cmdline"])
        wanted = {client.SERVER, str(self.paths.root)}
        return [process for process in processes if wanted <= set(process.info["cmdline"] or ())]

    def await_server(self):
        def listening():
            with suppress(OSError), client.connect(str(self.paths.root), client.SOCKET) as connection:
                return client.peer(connection)

        return psutil.Process(wait_until("the server to listen", listening, timeout=TIMEOUT))

    def start(self):
        self("status")
        return self.await_server()

    @contextmanager
    def blocked_status(self, **options):
        """A command that waits to read the lab's record, and its worker."""
        server, record = self.await_server(), self.paths.record
        wait_until("earlier workers to end", lambda: not server.children(), timeout=TIMEOUT)
        kept = record.rename(self.state / "kept")
        os.mkfifo(record)

        def opened():
            with suppress(OSError):
                return os.open(record, os.O_WRONLY | os.O_NONBLOCK)

        with self.begin("status", **options) as process:
            writer = wait_until("the command to read the record", opened, timeout=TIMEOUT)
            try:
                yield process, *server.children()
            finally:
                process.kill()
                os.close(writer)
                kept.rename(record)


@pytest.fixture(scope="module")
def served(tmp_path_factory):
    with closing(ServedLab(tmp_path_factory.mktemp("s"))) as lab:
        lab.start()
        yield lab


@pytest.fixture
def lab(tmp_path_factory):
    with closing(ServedLab(tmp_path_factory.mktemp("s"))) as made:
        yield made


def await_exit(process):
    wait_until("the process to end", lambda: has_exited(process.pid), timeout=TIMEOUT)


@pytest.mark.parametrize(
    ("line", "env", "code"),
    [
        ("status --json", {}, 0),
        ("status", {"LC_ALL": "ko_KR.UTF-8", "FORCE_COLOR": "1", "COLUMNS": "50"}, 0),
        ("why web", {"LABCTL_INVOKED_AS": "./lab", "LC_ALL": "C"}, 1),
        ("status extra", {}, 2),
    ],
)
def test_a_command_has_the_same_result(served, line, env, code):
    result = served(*line.split(), env=env)
    assert served.was_served
    assert result == served(*line.split(), env=env | {resident.DISABLE: "1"})
    assert result[2] == code


def test_a_terminal_gets_its_width_and_colours(served):
    def shown(**env):
        master, terminal = pty.openpty()
        termios.tcsetwinsize(terminal, (24, 44))
        with os.fdopen(master, "rb", buffering=0) as screen, os.fdopen(terminal, "wb") as stream:
            served("status", env={"TERM": "xterm", "NO_COLOR": "", "COLUMNS": "", **env}, stdout=stream)
            stream.write(b"END")
            stream.flush()
            text = b""
            while not text.endswith(b"END"):
                text += screen.read(4096)
            return text

    text = shown()
    assert served.was_served
    assert b"\x1b[31m" in text
    assert f" {'─' * 42} ".encode() in text
    assert text == shown(**{resident.DISABLE: "1"})
    assert not served.was_served


def test_a_closed_pipe_is_no_error(served):
    reader, writer = os.pipe()
    os.close(reader)
    with os.fdopen(writer, "wb") as pipe:
        assert served("status", stdout=pipe) == (None, b"", 0)
    assert served.was_served


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGKILL])
def test_a_signal_ends_the_worker(served, number):
    with served.blocked_status(prefix=["env", "--default-signal=INT"]) as (process, worker):
        process.send_signal(number)
        _, errors = process.communicate(timeout=TIMEOUT)
        await_exit(worker)
    expected = (-number, 0) if number == signal.SIGKILL else (130, 1)
    assert (process.returncode, len(errors.splitlines())) == expected


def test_the_worker_has_the_callers_settings_and_is_suspended_with_it(served, tmp_path):
    prefix = ["nice", "-n", "3", "prlimit", "--nofile=200:200"]
    with served.blocked_status(prefix=prefix, cwd=tmp_path, umask=0o027, process_group=0) as (
        process,
        worker,
    ):
        caller = psutil.Process(process.pid)
        assert (worker.cwd(), worker.nice()) == (str(tmp_path), caller.nice())
        assert worker.rlimit(psutil.RLIMIT_NOFILE) == (200, 200)
        assert "Umask:\t0027" in Path(f"/proc/{worker.pid}/status").read_text()
        for number, status in ((signal.SIGTSTP, "stopped"), (signal.SIGCONT, "sleeping")):
            caller.send_signal(number)
            wait_until(status, lambda s=status: worker.status() == caller.status() == s, timeout=TIMEOUT)
        worker.kill()
        assert process.communicate(timeout=TIMEOUT) == (b"", b"")
        assert process.returncode == 128 + signal.SIGKILL


@pytest.mark.parametrize("options", [{"prefix": ["unshare", "--uts"]}, {"env": {"UNICODE_VERSION": "9.0.0"}}])
def test_a_different_caller_runs_the_command_itself(served, options):
    server = served.await_server()
    assert served("status", **options)[1:] == (b"", 0)
    assert not served.was_served
    assert served.await_server() == server


def test_no_snapshot_gets_the_servers_files(served):
    assert content(served.paths) == ["lab.json"]


def test_one_server_starts_and_a_stopped_one_is_in_nobodys_way(lab):
    with (lab.state / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        both = [lab.begin("status", "--json", pass_fds=[lock.fileno()]) for _ in range(2)]
        [expected] = {process.communicate(timeout=TIMEOUT) for process in both}
    server = lab.await_server()
    assert lab.servers() == [server]
    assert server.num_threads() == 1
    assert (server.terminal(), server.cwd()) == (None, "/")
    with (lab.state / "lock").open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    server.suspend()
    assert lab("status", "--json", env={"T_ANSWER": "0.1"}) == (*expected, 0)
    assert not lab.was_served
    lab.podman.close()
    await_exit(server)


def test_a_changed_or_different_installation_replaces_the_server(lab):
    copy = lab.state / "clone/labctl"
    shutil.copytree(Path(labctl.__file__).parent, copy, ignore=shutil.ignore_patterns("exercises"))
    original = lab.start()
    lab.environment["PYTHONPATH"] = str(copy.parent)
    assert lab("status")[1:] == (b"", 0)
    await_exit(original)
    second = lab.await_server()
    assert lab("status")[2] == 0
    assert lab.was_served
    with (copy / "cli/lab_commands/status.py").open("a") as source:
        source.write("\ndef _print(result): print('changed')\n")
    assert lab("status") == (b"changed\n", b"", 0)
    await_exit(second)


def test_no_server_starts_without_a_lab_or_its_files_or_if_disabled(lab):
    expected = lab("status", env={resident.DISABLE: "1"})
    assert not (lab.paths.root / client.LOCK).exists()
    (lab.paths.root / client.LOG).mkdir()  # it cannot be created, as on a full disk
    assert lab("status") == expected
    (lab.paths.root / client.LOG).rmdir()
    lab.podman.close()
    assert lab("status") == expected
    assert not (lab.paths.root / client.LOG).exists()


def test_an_idle_server_exits(lab):
    code = (
        "import sys; from labctl.cli.resident import server as s; s.IDLE_SECONDS = 0.1; s.main(*sys.argv[1:])"
    )
    with client.connect(str(lab.paths.root), client.PODMAN) as podman:
        argv = [sys.executable, "-c", code, lab.paths.root, "0", str(podman.fileno()), str(2**63), ""]
        assert run(argv, timeout=TIMEOUT, pass_fds=[podman.fileno()]).stderr == ""
