"""How a user's commands reach a node: ssh for VMs; the runtime or podman for containers.

Unlike Engine.node(), these are host processes, so they can stream, use a terminal and be killed.
"""

from __future__ import annotations

import os
import shlex
from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from labctl.base import run
from labctl.base.errors import TimedOut
from labctl.base.paths import LabPaths
from labctl.base.ssh_config import ssh_path
from labctl.guest import scripts
from labctl.nodes.engine import container_command

if TYPE_CHECKING:
    from labctl.bubble.start import Bubble
    from labctl.labfile.model import LabSpec, NodeSpec

# Host keys are not checked: a recreated node has new ones, and no other machine can have its address.
UNKNOWN_HOSTS = {"StrictHostKeyChecking": "no", "UserKnownHostsFile": "/dev/null", "LogLevel": "ERROR"}
SSH_FAILED = 255  # the exit code for ssh's own errors
CHECK_SECONDS = 10.0
LOGIN_SECONDS = 60.0  # the sshd of a busy emulated VM is slow
NETWORK_PROFILE = "/etc/profile.d/labctl-network.sh"  # written by labctl.lab.host_network, if needed
RECORDS = "/run/labctl-commands"  # in a node; labctl/guest/scripts/end_command.py reads them
# argv: RECORDS, a mark, and the command. The shell becomes the command, so it cannot remove its own record.
# Every sixteenth one removes those of ended commands instead, which takes a further process.
MARKED = f"""\
remove_ended() {{
  local file
  for file; do shift; [ -d "/proc/${{file##*.}}" ] || set -- "$@" "$file"; done
  rm -f -- "$@"
}}
record() {{
  local stat
  [ -d "$1" ] || mkdir -m 700 "$1"
  read -r stat </proc/$$/stat && echo "$stat" >"$1/$2.$$"
  case $2 in 0*) remove_ended "$1"/* ;; esac
}}
record "$1" "$2" 2>/dev/null; shift 2
[ ! -s {NETWORK_PROFILE} ] || . {NETWORK_PROFILE}; exec "$@"
"""


def root_at(lab: LabSpec, node: NodeSpec) -> str:
    """Return root@ADDRESS for ssh, with the node's address on the cluster's first link."""
    return f"root@{node.address(lab.cluster.links[0])}"


def ssh_options(paths: LabPaths, *, shared: bool = False) -> list[str]:
    """Return the ssh options for the lab's nodes.

    shared: reuse one connection, which a background ssh process keeps open for a minute after its last use.
    """
    from labctl.nodes.cluster.secrets import ssh_key_file

    options = [
        # Ignore the user's configuration. It may share connections by address, and all labs have the same
        # addresses.
        "-F", "none",
        "-o", f"IdentityFile={ssh_path(ssh_key_file(paths.secrets))}",
        "-o", "IdentitiesOnly=yes",
        "-o", "ConnectTimeout=10",
    ]  # fmt: skip
    for name, value in UNKNOWN_HOSTS.items():
        options += ["-o", f"{name}={value}"]
    if shared:
        path = f"ControlPath={ssh_path(paths.ssh_socket(''), tokens='%h')}"
        options += ["-o", "ControlMaster=auto", "-o", "ControlPersist=60", "-o", path]
        # Detect a shared connection that has died because its node was cut off.
        options += ["-o", "ServerAliveInterval=15", "-o", "ServerAliveCountMax=4", "-o", "BatchMode=yes"]
    return options


def marked(argv: Sequence[str]) -> tuple[list[str], list[str]]:
    """Make a command in a node killable: return a wrapper for it, and a command that kills its processes.

    Nothing stops a command in the node when its client on the host goes away. The shell script MARKED
    records the command's process id and start time under a random mark, by which end_command.py finds it.
    """
    mark = os.urandom(8).hex()
    kill_command = ["python3", "-IS", "-c", scripts.source("end_command.py"), RECORDS, mark]
    return ["sh", "-c", MARKED, "sh", RECORDS, mark, *argv], kill_command


def podman_client(paths: LabPaths, *arguments: str) -> list[str]:
    """The host's podman as a client of the lab's service."""
    from urllib.parse import quote

    from labctl.host.containers_conf import WITHOUT_SETTINGS

    variables = [f"{name}={value}" for name, value in WITHOUT_SETTINGS.items()]
    return [
        "env",
        *variables,
        "podman",
        "--remote",
        "--url",
        f"unix://{quote(str(paths.socket))}",
        *arguments,
    ]


def in_container(bubble: Bubble, name: str, argv: Sequence[str], *, stdin: bool = True) -> list[str]:
    """Return the host command that runs argv as root in a container node's /root, without a terminal."""
    option = "--stdin" if stdin else "--no-stdin"
    return run.python_module(container_command.__name__, str(bubble.root), name, option, *argv)


def on_container_terminal(paths: LabPaths, name: str, argv: Sequence[str]) -> list[str]:
    """Like in_container(), but with a pseudo-terminal."""
    return podman_client(paths, "exec", "--interactive", "--tty", "--workdir", "/root", name, *argv)


@dataclass(frozen=True)
class Transport:
    """Builds the host's commands that reach the nodes of one running lab."""

    paths: LabPaths
    bubble: Bubble
    lab: LabSpec

    def command(
        self, node: NodeSpec, argv: Sequence[str], *, terminal: bool = False, stdin: bool = True
    ) -> list[str]:
        """Return the host command that runs argv as root in the node's /root.

        terminal: allocate a pseudo-terminal.  stdin: pass standard input on to the command.
        """
        if node.runtime.transport == "ssh":
            options = [] if stdin else ["-n"]
            options.append("-tt" if terminal else "-T")
            return [*self._shared_ssh(), *options, root_at(self.lab, node), shlex.join(argv)]
        if terminal:
            return on_container_terminal(self.paths, node.name, argv)
        return in_container(self.bubble, node.name, argv, stdin=stdin)

    def login(self, node: NodeSpec, arguments: Sequence[str]) -> list[str]:
        """Return the command for a plain ssh login, which works for containers too."""
        ssh = [*self.bubble.enter("--net"), "ssh", *ssh_options(self.paths)]
        return [*ssh, root_at(self.lab, node), *arguments]

    def session(self, node: NodeSpec, argv: Sequence[str], *, terminal: bool) -> list[str]:
        """Return the command that runs a long-lived argv in a VM.

        It opens its own connection, because sshd limits the number of sessions on a shared one.
        """
        ssh = [*self.bubble.enter("--net", "--pid"), "ssh", *ssh_options(self.paths)]
        options = ["-o", "BatchMode=yes", "-o", "ServerAliveInterval=15", "-e", "none"]
        return [*ssh, *options, "-tt" if terminal else "-T", root_at(self.lab, node), shlex.join(argv)]

    def reaches(self, node: NodeSpec) -> bool:
        """Whether command() can reach the node. A VM may refuse ssh while its guest agent still works.

        This is asked beforehand because ssh exits with 255 both for its own errors and for a command's.
        """
        if node.runtime.transport != "ssh":
            return True
        ssh, destination = self._shared_ssh(), root_at(self.lab, node)
        shared_connection = run.run([*ssh, "-O", "check", destination], timeout=CHECK_SECONDS, check=False)
        if shared_connection.ok:
            return True
        try:
            return run.run([*ssh, "-T", destination, "true"], timeout=LOGIN_SECONDS, check=False).ok
        except TimedOut:
            return False

    def _shared_ssh(self) -> list[str]:
        return [*self.bubble.enter("--net", "--pid"), "ssh", *ssh_options(self.paths, shared=True)]
