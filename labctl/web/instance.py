"""The record of a lab's server: its port and token, for a second call and for a restart."""

from __future__ import annotations

import contextlib
import hashlib
import hmac
import os
import secrets
import socket
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from labctl.base import files
from labctl.base.errors import HostLacks, TimedOut
from labctl.base.paths import LabPaths
from labctl.base.revision import version_line
from labctl.base.stored_file import StoredFile
from labctl.base.text import Text

DIRECTORY = Path("/run/labctl-web")  # outside the lab, because the server outlives `down`
ADDRESS = "127.0.0.1"
DEFAULT_PORTS = range(8790, 8890)
REUSE_SECONDS = 15 * 60  # after a server's end, the next one takes over its open pages
TICKET_SECONDS = 120
# Only the lock's holder writes it, and without the file a server chooses a new port and token.
FILE = StoredFile(dict, is_cache=True)


@dataclass(frozen=True)
class Address:
    port: int
    token: str

    @property
    def url(self) -> str:
        """A browser sends no fragment, so the token is in no request line, Referer or proxy log."""
        return f"http://{ADDRESS}:{self.port}/#token={self.token}"

    def ticket_url(self) -> str:
        """A short-lived URL without the token, for a browser's command line, which every user can read."""
        return (
            f"http://{ADDRESS}:{self.port}/open/{self._ticket(f'{time.time():.0f}-{secrets.token_hex(4)}')}"
        )

    def accepts(self, ticket: str) -> bool:
        issued = ticket.partition(".")[0]
        if not hmac.compare_digest(ticket.encode(), self._ticket(issued).encode()):
            return False
        return abs(time.time() - int(issued.partition("-")[0])) < TICKET_SECONDS

    def _ticket(self, issued: str) -> str:
        return f"{issued}.{hmac.new(self.token.encode(), issued.encode(), hashlib.sha256).hexdigest()[:32]}"


class ServerRecord:
    """The file is locked while its server runs. Its modification time is the server's last sign of life."""

    def __init__(self, paths: LabPaths, owner: int, directory: Path = DIRECTORY) -> None:
        self._path = directory / f"{paths.cgroup.parent.name}-{paths.lab}.json"
        self._owner = owner

    @contextlib.contextmanager
    def claimed(self) -> Iterator[bool]:
        """Yields whether this process is the lab's server."""
        self._path.parent.mkdir(mode=0o700, exist_ok=True)
        for path in self._path.parent.glob("*.json"):
            with contextlib.suppress(OSError, TimedOut):
                if not _is_recent(path):
                    with _locked(path):
                        path.unlink()
        with contextlib.ExitStack() as stack:
            try:
                stack.enter_context(_locked(self._path))
            except TimedOut:
                yield False
                return
            stack.callback(self.touch)
            yield True

    def read(self) -> Address | None:
        """The address of this user's running or recently stopped server."""
        with contextlib.suppress(OSError, ValueError, KeyError, TypeError):
            raw = FILE.read(self._path) or {}
            if _is_recent(self._path) and raw["owner"] == self._owner:
                return Address(int(raw["port"]), str(raw["token"]))
        return None

    def write(self, address: Address) -> None:
        """In place, because the lock belongs to the file."""
        self._path.write_bytes(
            FILE.encode({"owner": self._owner, "version": version_line(), **vars(address)})
        )

    def is_of_this_version(self) -> bool:
        return (FILE.read(self._path) or {}).get("version") == version_line()

    def touch(self) -> None:
        with contextlib.suppress(OSError):
            os.utime(self._path)


def _is_recent(path: Path) -> bool:
    return time.time() < path.stat().st_mtime + REUSE_SECONDS


def _locked(path: Path) -> contextlib.AbstractContextManager[int]:
    return files.locked(path, Text("exclusive access to the lab"), timeout=0)


def listen(port: int | None, previous: Address | None) -> tuple[socket.socket, Address]:
    """Listen on this port (0: any), by default on the previous one or the first free default one.

    The previous token stays valid on the previous port. Raises HostLacks.
    """
    reason = ""
    for candidate in [*([previous.port] if previous else []), *DEFAULT_PORTS, 0] if port is None else [port]:
        try:
            listener = socket.create_server((ADDRESS, candidate))
        except OSError as error:
            reason = os.strerror(error.errno or 0).lower()
            continue
        # Connections inherit it. asyncio sets it only for sockets that were created with IPPROTO_TCP.
        listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        found = listener.getsockname()[1]
        same = previous and previous.port == found
        return listener, previous if previous and same else Address(found, secrets.token_urlsafe(32))
    raise HostLacks(
        Text("Cannot listen on port {port} of 127.0.0.1 ({reason}).", port=port, reason=reason),
        fix=Text("choose another port with --port, or omit the option"),
        code="host.port_unavailable",
    )
