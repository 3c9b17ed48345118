"""Commands through the QEMU guest agent, whose part local processes play within libvirt's limits."""

import base64
import json
import os
import stat
import subprocess
from pathlib import Path

import pytest

from labctl.base.errors import TimedOut
from labctl.nodes.engine import agent
from labctl.nodes.engine.agent import CHUNK_BYTES, INPUT_CHUNK_BYTES
from tests.rig.errors import raises_code

REMOTE_STRING_MAX = 4 * 1024 * 1024
SEND_BUFFER = 128 * 1024  # of 208 KiB, the kernel needs a part for itself


class LocalAgent:
    """guest-exec and guest-file-*, with the umask of a daemonized qemu-ga."""

    def __init__(self):
        self.statuses = []
        self.prefix = []  # of every command

    def __call__(self, request):
        assert len(json.dumps(request)) <= SEND_BUFFER
        arguments = request["arguments"]
        if request["execute"].startswith("guest-file-"):
            return self._file(request["execute"].removeprefix("guest-file-"), arguments)
        if request["execute"] == "guest-exec-status":
            assert len(json.dumps(self.statuses[arguments["pid"]])) <= REMOTE_STRING_MAX
            return self.statuses[arguments["pid"]]
        done = subprocess.run(
            [*self.prefix, arguments["path"], *arguments["arg"]],
            input=base64.b64decode(arguments["input-data"]),
            env=dict(entry.split("=", 1) for entry in arguments["env"]),
            capture_output=True,
            check=False,
            timeout=60,
            umask=0o077,
        )
        status = {"exitcode": done.returncode} if done.returncode >= 0 else {"signal": -done.returncode}
        streams = {"out-data": done.stdout, "err-data": done.stderr}
        status |= {key: base64.b64encode(data).decode() for key, data in streams.items() if data}
        self.statuses.append({"exited": True, **status})
        return {"pid": len(self.statuses) - 1}

    def _file(self, action, arguments):
        if action == "open":
            assert stat.S_IMODE(Path(arguments["path"]).stat().st_mode) == 0o600
            return os.open(arguments["path"], os.O_WRONLY | os.O_APPEND)
        if action == "write":
            return {"count": os.write(arguments["handle"], base64.b64decode(arguments["buf-b64"]))}
        return os.close(arguments["handle"])


@pytest.fixture
def guest(tmp_path, monkeypatch):
    monkeypatch.setattr(agent, "SPOOL", str(tmp_path))
    yield LocalAgent()
    assert not list(tmp_path.iterdir())


def test_a_small_command_is_one_request(guest):
    argv = ["sh", "-c", 'cat; echo "$0" >&2; exit 4', "b c"]
    assert agent.execute(guest, argv, b"in", 5) == (4, b"in", b"b c\n")
    assert len(guest.statuses) == 1


def test_commands_have_umask_022_whatever_the_agent_has(guest):
    assert agent.execute(guest, ["sh", "-c", "umask"], b"", 5) == (0, b"0022\n", b"")


@pytest.mark.parametrize("victim", ["$$", "$PPID"])
def test_a_signal_is_reported_as_a_shell_does(guest, victim):
    assert agent.execute(guest, ["sh", "-c", f"kill -9 {victim}"], b"", 5)[0] == 137


def test_a_command_without_end_is_given_up():
    with pytest.raises(TimedOut, match="pcs"):
        agent.execute(lambda _: {"pid": 7, "exited": False}, ["pcs"], b"", 0.1)


@pytest.mark.parametrize(
    "size",
    [
        INPUT_CHUNK_BYTES,
        INPUT_CHUNK_BYTES + 1,
        CHUNK_BYTES,
        CHUNK_BYTES + 1,
        2 * CHUNK_BYTES,
        2 * CHUNK_BYTES + 1,
        20_000_000,
    ],
)
def test_input_and_both_outputs_of_any_size(guest, size):
    data = os.urandom(size)
    code, out, err = agent.execute(guest, ["sh", "-c", "tee /dev/stderr; exit 3"], data, 60)
    assert (code, out == data, err == data) == (3, True, True)


@pytest.mark.parametrize("first", [b"\0", b"\n", b" ", b"\\", b"\x01", b"\x7f", b"\xff", "한".encode()])
def test_any_byte_can_follow_the_first_chunk(guest, first):
    data = b"x" * CHUNK_BYTES + first + b"rest"
    assert agent.execute(guest, ["cat"], data, 60)[1][CHUNK_BYTES:] == first + b"rest"


def test_large_input_need_not_be_read(guest):
    assert agent.execute(guest, ["echo", "done"], bytes(5_000_000), 60) == (0, b"done\n", b"")


@pytest.mark.parametrize(
    ("argv", "size"), [(["true"], 5_000_000), (["head", "-c", "5000000", "/dev/zero"], 0)], ids=["in", "out"]
)
def test_data_that_does_not_fit_is_an_error_and_not_cut_short(guest, argv, size):
    guest.prefix = ["prlimit", "--core=0", "--fsize=2000000"]
    with raises_code("vm.transfer_failed"):
        agent.execute(guest, argv, bytes(size), 60)
