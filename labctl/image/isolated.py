"""Runs a command of the image store in a root directory of its own (labctl.host.own_root).

It has the host's network and devices, the user's settings for registries, and the paths that the command
names in its arguments or environment.

labctl.image.store runs main() as PID 1 of a new PID namespace.
"""

from __future__ import annotations

import contextlib
import os
import signal
import sys
from collections.abc import Iterator

from labctl.host import own_root

SETUP_FAILED = 125  # as in podman-run(1)
# Prefixes of variables: the store's own, the proxy, certificate authorities, mirrors and the signature policy
# (podman(1)), and logins (containers-auth.json(5)) with what their credential helpers read.
VARIABLES = (
    "CONTAINERS_", "TMPDIR", "BUILDAH_ISOLATION",
    "http_proxy", "https_proxy", "no_proxy", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY",
    "SSL_CERT_", "APT_CONFIG",
    "REGISTRY_AUTH_FILE", "DOCKER_CONFIG", "XDG_RUNTIME_DIR", "XDG_CONFIG_HOME", "DBUS_SESSION_BUS_ADDRESS",
    "GNUPGHOME", "PASSWORD_STORE_", "AWS_", "AZURE_", "CLOUDSDK_", "GOOGLE_",
)  # fmt: skip
# The host's resolver with the sockets of its caches, and root's logins.
PATHS = ("/etc/resolv.conf", "/run/systemd/resolve", "/run/nscd", "/run/containers/0")
POLICIES = ("/etc/containers/policy.json", "~/.config/containers/policy.json")


def main() -> None:
    """Run the command in sys.argv, and exit with its code."""
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    try:
        sys.exit(_run(sys.argv[1:]))
    except OSError as failure:
        sys.stderr.write(f"labctl: {failure}\n")
        sys.exit(SETUP_FAILED)


def _run(command: list[str]) -> int:
    """Return the command's exit code. Raises OSError."""
    own_root.keep_environment(VARIABLES)
    # PATH may name any disk, so only the installations of the programs that are used count.
    values = [value for name, value in os.environ.items() if name != "PATH"]
    programs = own_root.installations(["podman", "mmdebstrap", "timeout", *_credential_helpers()])
    named = own_root.paths_named_in([*command, *values, *_configured_strings()])
    devices = own_root.HostPath("/dev")
    # The descriptors of the mounted paths stay open until this process exits.
    own_root.enter([*PATHS, sys.prefix, sys.base_prefix, *programs, *named], devices=devices)
    child = os.posix_spawnp(command[0], command, os.environ, setsigdef=[signal.SIGPIPE])
    while (ended := os.wait())[0] != child:  # PID 1 also reaps orphans
        pass
    code = os.waitstatus_to_exitcode(ended[1])
    return code if code >= 0 else 128 - code


def _credential_helpers() -> Iterator[str]:
    """The programs on PATH that podman may ask for a login (containers-auth.json(5))."""
    for directory in os.get_exec_path():
        with contextlib.suppress(OSError):
            yield from (name for name in os.listdir(directory) if name.startswith("docker-credential-"))


def _configured_strings() -> Iterator[str]:
    """The strings in podman's settings. They name its programs, and the keys of the signature policy."""
    for path in (os.environ.get("CONTAINERS_CONF", ""), *POLICIES):
        with contextlib.suppress(OSError), open(os.path.expanduser(path), errors="replace") as file:
            yield from file.read().split('"')
