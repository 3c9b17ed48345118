"""Hands a call of pcs to pcs_server.py, and stands in for it until it ends (docs/adr/0088-preloaded-pcs.md).

Python runs main() from a .pth file, before the script /usr/sbin/pcs. If main() returns, pcs starts normally.
"""

# Importing `signal` and `socket` would take an emulated machine as long as starting Python.
import _signal  # type: ignore[import-not-found]
import _socket
import marshal
import os
import sys

SOCKET = "/run/labctl-pcs.socket"
# The first call after a boot waits for the server's import, on a host that may be busy.
GREETING_SECONDS = 300
MESSAGE_BYTES = 64
FORWARDED = (
    _signal.SIGHUP, _signal.SIGINT, _signal.SIGQUIT, _signal.SIGTERM, _signal.SIGUSR1, _signal.SIGUSR2,
    _signal.SIGALRM, _signal.SIGTSTP,
)  # fmt: skip


def main(address: str = SOCKET) -> None:
    if _needs_normal_start():
        return
    server = _socket.socket(_socket.AF_UNIX, _socket.SOCK_SEQPACKET)
    try:
        worker = _hand_over(server, address)
        if worker:
            _stand_in(server, worker)
    finally:
        server.close()


def _needs_normal_start() -> bool:
    """Whether a process that was forked from the server would behave differently."""
    if None in (sys.stdin, sys.stdout, sys.stderr) or sys.getfilesystemencoding() != "utf-8":
        return True
    if not sys.flags.ignore_environment and any(name.startswith("PYTHON") for name in os.environ):
        return True
    return os.isatty(0) and _needs_controlling_terminal()


def _needs_controlling_terminal() -> bool:
    """A worker reads and writes the terminal, but has no /dev/tty, and no job control (credentials(7))."""
    words = sys.argv[1:]
    if "edit" in words or "report" in words:  # they run an editor, or ssh
        return True
    if not os.isatty(2) and any(word.endswith("auth") for word in words):  # getpass would prompt on stderr
        return True
    try:
        return os.tcgetpgrp(0) != os.getpgrp()  # a background job must stop when it reads
    except OSError:  # it is not the controlling terminal
        return False


def _hand_over(server: _socket.socket, address: str) -> int:
    """The process ID of the worker that now runs this call; 0 if the server is missing or declines."""
    ignored = [number for number in FORWARDED if _signal.getsignal(number) == _signal.SIG_IGN]
    interrupt_handler = _signal.getsignal(_signal.SIGINT)
    if _signal.SIGINT not in ignored:  # an exception in a .pth file would be a fatal error of Python
        _signal.signal(_signal.SIGINT, _signal.SIG_DFL)
    try:
        server.settimeout(GREETING_SECONDS)
        server.connect(address)
        # The request follows the greeting, so that a call that is interrupted meanwhile never runs.
        if server.recv(MESSAGE_BYTES):
            server.settimeout(None)
            _send_request(server, ignored)
            if worker := server.recv(MESSAGE_BYTES):
                return int(worker)
    except OSError:
        pass
    _signal.signal(_signal.SIGINT, interrupt_handler)
    return 0


def _send_request(server: _socket.socket, ignored: "list[int]") -> None:
    descriptors = _inherited_descriptors()
    request = {
        "argv": sys.argv,
        "environment": dict(os.environb),
        "descriptors": descriptors,
        "streams": [(stream.encoding, stream.errors) for stream in (sys.stdin, sys.stdout, sys.stderr)],
        "ignored_signals": ignored,
    }
    rights = b"".join(number.to_bytes(4, sys.byteorder) for number in descriptors)
    server.sendmsg([marshal.dumps(request)], [(_socket.SOL_SOCKET, _socket.SCM_RIGHTS, rights)])


def _inherited_descriptors() -> "list[int]":
    """The standard streams, and others such as that of `pcs cluster cib-push <(…)`."""
    descriptors = []
    for name in os.listdir("/proc/self/fd"):  # noqa: PTH208 (pathlib is slow to import)
        try:
            if os.get_inheritable(int(name)):
                descriptors.append(int(name))
        except OSError:  # that of the listing itself
            continue
    return descriptors


def _stand_in(server: _socket.socket, worker: int) -> None:
    """Forward signals to the worker's process group, and then end as the worker did."""

    def forward(number: int, _frame: object) -> None:
        _signal_group(worker, number)
        if number == _signal.SIGTSTP:
            _raise_unhandled(number)  # returns after `fg` or `bg`
            _signal.signal(number, forward)
            _signal_group(worker, _signal.SIGCONT)

    for number in FORWARDED:
        if _signal.getsignal(number) != _signal.SIG_IGN:
            _signal.signal(number, forward)
    try:
        code = int(server.recv(MESSAGE_BYTES))
    except (OSError, ValueError):  # the worker's parent was killed
        _signal_group(worker, _signal.SIGKILL)
        code = -_signal.SIGKILL
    if code < 0:
        _raise_unhandled(-code)
    os._exit(code if code >= 0 else 128 - code)


def _signal_group(worker: int, number: int) -> None:
    try:  # noqa: SIM105 (contextlib is slow to import)
        os.killpg(worker, number)
    except ProcessLookupError:
        pass


def _raise_unhandled(number: int) -> None:
    if number != _signal.SIGKILL:
        _signal.signal(number, _signal.SIG_DFL)
    _signal.raise_signal(number)
