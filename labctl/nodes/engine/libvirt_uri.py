"""Parses and validates the URIs of --libvirt-uri (https://libvirt.org/uri.html)."""

from __future__ import annotations

import os
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

from labctl.base.errors import HostLacks, UsageError
from labctl.base.ssh_config import ssh_path
from labctl.base.text import Text

RUN = Path("/run/libvirt")
# In libvirt's search order: the modular daemon's socket, then the monolithic one's.
SOCKETS = ("virtqemud-sock", "libvirt-sock")
KINDS = ("/system", "/session")
SCHEME = "qemu+ssh"
PARAMETERS = frozenset({"socket", "keyfile", "known_hosts"})


@dataclass(frozen=True)
class RemoteUri:
    """The parts of a qemu+ssh URI.

    kind: "system" or "session".
    socket, keyfile, known_hosts: libvirt's URI parameters; empty if they are not given.
    """

    host: str
    user: str
    port: int
    kind: str
    socket: str
    keyfile: str
    known_hosts: str

    @property
    def destination(self) -> str:
        return f"{self.user}@{self.host}" if self.user else self.host

    @property
    def options(self) -> list[str]:
        """Return the ssh(1) options for this URI's port and key files. They also disable all prompts."""
        arguments = ["-o", "BatchMode=yes"]
        if self.port:
            arguments += ["-o", f"Port={self.port}"]
        if self.keyfile:
            arguments += ["-o", f"IdentityFile={ssh_path(self.keyfile)}", "-o", "IdentitiesOnly=yes"]
        if self.known_hosts:
            arguments += ["-o", f"UserKnownHostsFile={ssh_path(self.known_hosts)}"]
        return arguments


def require_usable(uri: str) -> None:
    """Raise UsageError unless the URI names QEMU on this host, or on a remote host over SSH."""
    try:
        parts = urlsplit(uri)
        host = parts.hostname or ""
    except ValueError:
        raise _invalid_uri(uri) from None
    driver, _, transport = parts.scheme.partition("+")
    if driver != "qemu":
        raise _invalid_uri(uri)
    is_local = not host and transport in ("", "unix")
    if not is_local:
        # parse() raises UsageError for an invalid remote URI.
        parse(uri)
        return
    socket = _socket(uri)
    has_relative_socket = bool(socket) and not socket.startswith("/")
    if parts.path not in KINDS or has_relative_socket:  # KINDS has /system and /session
        raise _invalid_uri(uri)


def _invalid_uri(uri: str) -> UsageError:
    """Return the error for a value of --libvirt-uri that is not a valid URI for QEMU."""
    return UsageError(
        Text("{uri!r} is not a valid libvirt URI for QEMU.", uri=uri),
        details=Text(
            "Valid forms are qemu:///system, qemu:///session, qemu+unix:///system?socket=/absolute/path for"
            " a custom socket, and qemu+ssh://USER@HOST/system for a remote host."
        ),
        fix="labctl up --mode vm --libvirt-uri qemu:///system",
        code="libvirt.invalid_uri",
    )


def is_remote(uri: str) -> bool:
    """Whether a URI names another host."""
    try:
        return bool(urlsplit(uri).hostname)
    except ValueError:
        return False


def parse(uri: str) -> RemoteUri:
    """Parse the URI of a remote QEMU (https://libvirt.org/uri.html#ssh-transport). Raises UsageError."""
    try:
        parts = urlsplit(uri)
        user, port = parts.username or "", parts.port or 0
        # parts.hostname is lowercased, but host names in ssh_config(5) are case-sensitive.
        host_and_port = parts.netloc.rpartition("@")[2].lstrip("[")  # an IPv6 address is in brackets
        host = host_and_port[: len(parts.hostname or "")]
        parameters = parse_qs(parts.query, strict_parsing=bool(parts.query))
    except ValueError:
        raise _refused(uri, Text("The URI is malformed.")) from None
    if parts.scheme != SCHEME:
        raise _refused(
            uri,
            Text(
                "A remote host must be accessed with qemu+ssh, because network and disk traffic is also"
                " tunnelled over SSH."
            ),
        )
    # ssh would read a leading hyphen as an option.
    if not host or host.startswith("-") or user.startswith("-"):
        raise _refused(uri, Text("The URI contains no valid hostname."))
    if unknown := set(parameters) - PARAMETERS:
        raise _refused(
            uri,
            Text(
                "Unsupported URI parameters: {names}. Set other SSH options in ssh_config(5).",
                names=", ".join(sorted(unknown)),
            ),
        )
    values = {name: occurrences[0] for name, occurrences in parameters.items()}
    if parts.path not in KINDS:
        raise _refused(uri, Text("The URI's path must be /system or /session."))
    if any(not value.startswith("/") or "\n" in value for value in values.values()):
        raise _refused(uri, Text("File parameters in the URI must be absolute paths."))
    files = {name: values.get(name, "") for name in PARAMETERS}
    return RemoteUri(host, user, port, parts.path[1:], **files)


def _refused(uri: str, why: str) -> UsageError:
    return UsageError(
        Text("{uri!r} is not a remote libvirt URI that labctl supports.", uri=uri),
        details=why,
        fix="labctl up --mode vm --libvirt-uri qemu+ssh://USER@HOST/system",
        code="libvirt.invalid_uri",
    )


def absolute(uri: str) -> str:
    """Return a form of the URI that does not depend on the caller's environment.

    A local session URI gets the socket of the user who called sudo(8), or else of the current user. Raises
    HostLacks if that user's session daemon is not running.
    """
    parts = urlsplit(uri)
    is_local_session = parts.path == "/session" and not parts.hostname
    if not is_local_session or _socket(uri):  # such a URI already means the same for every caller
        return uri
    user = os.environ.get("SUDO_UID") or str(os.geteuid())
    folder = Path("/run/user", user, "libvirt")
    for name in SOCKETS:
        if (folder / name).exists():
            return f"qemu+unix:///session?socket={folder / name}"
    raise HostLacks(
        Text(
            "The user's libvirt session daemon is not running: there is no socket in {folder}.", folder=folder
        ),
        fix=Text("virsh --connect qemu:///session list   (run it as that user to start the session daemon)"),
        code="libvirt.no_session",
    )


def socket_folder(uri: str) -> Path:
    """The directory that holds the socket of an absolute URI of this host."""
    socket = _socket(uri)
    return Path(socket).parent if socket else RUN


def _socket(uri: str) -> str:
    return parse_qs(urlsplit(uri).query).get("socket", [""])[0]
