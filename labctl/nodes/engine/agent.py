"""Runs commands inside a VM, through its QEMU guest agent and libvirt.

This needs neither a network nor an account, so it also works if a learner has closed the node's
firewall.  https://www.qemu.org/docs/master/interop/qemu-ga-ref.html

Large input and output pass in chunks through files in the VM's memory, which has space when its disk is
full. There are three limits:

- A request must fit the socket's send buffer, usually 208 KiB. libvirt forgets a partial write and repeats it
  until the request times out (qemuAgentIOWrite in src/qemu/qemu_agent.c).
- A response may have 4 MiB (REMOTE_STRING_MAX in libvirt's remote_protocol.x).
- The agent discards output beyond 16 MiB (GUEST_EXEC_MAX_OUTPUT in QEMU's qga/commands.c).
"""

from __future__ import annotations

import base64
import contextlib
import gzip
import secrets
from collections.abc import Callable, Sequence
from functools import partial
from typing import Any

from labctl.base.deadline import Deadline, scaled
from labctl.base.errors import ActionFailed, LabError
from labctl.base.text import Text
from labctl.base.wait import wait_until

ENVIRONMENT = [
    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "HOME=/root",
    "LC_ALL=C.UTF-8",
]
# The pause between two polls for a command's exit. A poll costs an emulated VM as much as a small
# program, so the first and the longest pause grow with the timeout factor.
POLL_SECONDS, POLL_PER_FACTOR = 0.03, 0.015
MAX_POLL_SECONDS, MAX_POLL_PER_FACTOR = 0.5, 0.1

CHUNK_BYTES = 1024 * 1024  # one of stdout and one of stderr fit a response in base64
INPUT_CHUNK_BYTES = 64 * 1024
CHUNK_SECONDS = 60.0
SPOOL = "/dev/shm"  # noqa: S108 (in the VM, under a random name)
# $0 is the prefix of the files. The first chunk of each stream is passed on directly; one extra byte
# announces that a file holds the rest. If that byte is null, `read` stores nothing and %c prints a null byte.
# The umask is set because the agent's depends on its unit.
WRAPPER = f"""umask 022
[ ! -e "$0.in" ] || {{ exec <"$0.in"; rm "$0.in"; }}
spool() {{
    head -c {CHUNK_BYTES}; LC_ALL=C; IFS= read -r -d '' -n 1 byte || return
    printf %c "$byte"; umask 077; cat >"$1" || {{ rm -f "$1"; cat >/dev/null; }}
}} 2>/dev/null
set -o pipefail
{{ "$@" 2>&1 >&3 3>&- | {{ spool "$0.err" >&2; :; }} 3>&-; }} 3>&1 | {{ spool "$0.out"; :; }}
"""
CREATE_PRIVATE = 'umask 077; : >"$0"'  # the agent would create it with mode 666

Ask = Callable[[dict[str, Any]], Any]


def execute(
    ask: Ask, argv: Sequence[str], stdin: bytes, timeout: float, *, timeout_factor: float = 1.0
) -> tuple[int, bytes, bytes]:
    """Run a command in a VM, and return its exit code, stdout and stderr. Raises TimedOut, ActionFailed.

    Input or output that is too large for one message of the QEMU guest agent goes through temporary files.
    ask: sends one command of the agent's protocol, and returns its result.
    timeout: how long to wait, in seconds. The command is not terminated.
    """
    prefix = f"{SPOOL}/labctl-{secrets.token_hex(8)}"
    run_file_command = partial(_run_file_command, ask, timeout_factor)

    def remove_files() -> None:
        with contextlib.suppress(LabError):
            run_file_command(
                ["/bin/rm", "-f", *(f"{prefix}.{name}" for name in ("in.gz", "in", "out", "err"))]
            )

    with contextlib.ExitStack() as cleanup:
        if len(stdin) > INPUT_CHUNK_BYTES:
            cleanup.callback(remove_files)
            # An emulated agent parses JSON slowly, and a CIB shrinks to a twentieth.
            run_file_command(["/bin/sh", "-c", CREATE_PRIVATE, f"{prefix}.in.gz"])
            _write_file(ask, f"{prefix}.in.gz", gzip.compress(stdin, compresslevel=6))
            run_file_command(["/bin/gzip", "--decompress", f"{prefix}.in.gz"])
            stdin = b""
        # WRAPPER feeds PREFIX.in to the command if that file exists. It passes on the first chunk of each
        # output stream and one more byte, and stores the rest in PREFIX.out and PREFIX.err.
        wrapped = ["/bin/bash", "-c", WRAPPER, prefix, *argv]
        code, out, err = _guest_exec(ask, wrapped, stdin, timeout, timeout_factor, program=argv[0])
        has_output_files = max(len(out), len(err)) > CHUNK_BYTES
        if has_output_files:
            cleanup.callback(remove_files)
        return (
            code,
            _complete_output(run_file_command, out, f"{prefix}.out"),
            _complete_output(run_file_command, err, f"{prefix}.err"),
        )


def _write_file(ask: Ask, path: str, data: bytes) -> None:
    """Append data to a file in the VM, in chunks that fit a request. ask: calls the guest agent."""

    def call(command: str, **arguments: Any) -> Any:
        return ask({"execute": f"guest-file-{command}", "arguments": arguments})

    handle = call("open", path=path, mode="a")
    try:
        for start in range(0, len(data), INPUT_CHUNK_BYTES):
            chunk = base64.b64encode(data[start : start + INPUT_CHUNK_BYTES]).decode()
            call("write", handle=handle, **{"buf-b64": chunk})
    finally:
        with contextlib.suppress(LabError):  # gzip notices if the file is incomplete
            call("close", handle=handle)


def _complete_output(
    run_file_command: Callable[[Sequence[str]], bytes], beginning: bytes, file: str
) -> bytes:
    """Return all of a command's stdout or stderr, given the beginning that the agent has captured.

    If the beginning is longer than a chunk, the rest is in `file` in the VM, where WRAPPER has stored it.
    run_file_command: runs a command in the VM, and returns its stdout.
    """
    if len(beginning) <= CHUNK_BYTES:
        return beginning
    chunks: list[bytes] = []
    while not chunks or len(chunks[-1]) == CHUNK_BYTES:  # a shorter chunk is the end of the file
        position = [f"bs={CHUNK_BYTES}", f"skip={len(chunks)}", "count=1"]
        chunks.append(
            run_file_command(["/bin/dd", f"if={file}", *position, "iflag=fullblock", "status=none"])
        )
    return b"".join([beginning, *chunks])


def _run_file_command(ask: Ask, timeout_factor: float, argv: Sequence[str]) -> bytes:
    """Run a helper command on the VM's temporary input and output files, and return its stdout.

    Raises ActionFailed if it fails, which is assumed to mean that their directory, SPOOL, is full.
    """
    code, out, err = _guest_exec(ask, argv, b"", scaled(CHUNK_SECONDS, timeout_factor), timeout_factor)
    if code != 0:
        raise ActionFailed(
            Text("The command's input or output does not fit in {directory} of the VM.", directory=SPOOL),
            details=err.decode(errors="replace"),
            fix=Text("free up space there, or copy large files with labctl cp"),
            code="vm.transfer_failed",
        )
    return out


def _guest_exec(
    ask: Ask, argv: Sequence[str], stdin: bytes, timeout: float, timeout_factor: float, *, program: str = ""
) -> tuple[int, bytes, bytes]:
    """Start a command with guest-exec, and poll until it exits. Returns its exit code, stdout and stderr.

    program: the command's name in messages, if that is not argv[0].
    """
    arguments: dict[str, Any] = {
        "path": argv[0],
        "arg": list(argv[1:]),
        "env": ENVIRONMENT,
        "capture-output": True,
        "input-data": base64.b64encode(stdin).decode(),
    }
    pid = ask({"execute": "guest-exec", "arguments": arguments})["pid"]

    def status_if_exited() -> dict[str, Any]:
        status: dict[str, Any] = ask({"execute": "guest-exec-status", "arguments": {"pid": pid}})
        return status if status["exited"] else {}

    longest_pause = max(MAX_POLL_SECONDS, scaled(MAX_POLL_PER_FACTOR, timeout_factor))
    status = wait_until(
        Text("{program} to exit", program=program or argv[0]),
        status_if_exited,
        timeout=Deadline.fixed(timeout),
        every=max(POLL_SECONDS, scaled(POLL_PER_FACTOR, timeout_factor)),
        at_most=longest_pause,
    )
    # Report a signal as shells do.
    code = status["exitcode"] if "exitcode" in status else 128 + int(status.get("signal", 0))
    return int(code), _data(status, "out-data"), _data(status, "err-data")


def _data(status: dict[str, Any], key: str) -> bytes:
    return base64.b64decode(status.get(key, ""))
