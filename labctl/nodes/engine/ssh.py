"""The ssh(1) connection to a remote libvirt host, which carries all traffic between a lab and its VMs.

A control master holds the connection (ssh_config(5), ControlMaster). It forwards libvirtd's socket, the VMs'
network cards and their disks as Unix sockets, so neither host listens on a network, and all traffic is
encrypted. The remote account needs a shell and access to libvirtd.
"""

from __future__ import annotations

import contextlib
import shlex
import shutil
import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path, PurePosixPath
from urllib.parse import quote

from labctl.base.deadline import Deadline
from labctl.base.errors import CommandFailed, HostLacks, LabError, TimedOut
from labctl.base.run import Process, RunResult, kill_group, run, spawn
from labctl.base.ssh_config import ssh_path
from labctl.base.text import Text
from labctl.base.wait import wait_until
from labctl.nodes.engine.libvirt_uri import RUN, SOCKETS, parse

CONNECT_SECONDS = 20
SHELL_SECONDS = 30.0
_SSH_FAILED = 255  # the exit code of ssh(1) for an error of ssh itself
# The VMs lose their disks with the connection, so it is declared dead only after a long silence.
KEEPALIVE = ("ServerAliveInterval=15", "ServerAliveCountMax=8")
# Disable the forwardings and commands that the user's ssh_config may have for that host.
DISABLED_FEATURES = (
    "ClearAllForwardings=yes", "ForwardAgent=no", "ForwardX11=no", "PermitLocalCommand=no",
    "RemoteCommand=none",
)  # fmt: skip
IN_SESSION = 'cd "${XDG_RUNTIME_DIR:-/run/user/$(id -u)}" && set -- "$PWD/$1" "$PWD/$2" || exit 1; '
BEGIN = "labctl-begins"  # separates the output of the account's startup files from that of the script
TOO_MANY_SESSIONS = "session request failed"  # MaxSessions is reached, 10 by default (sshd_config(5))
FOLDER = PurePosixPath("/var/tmp")  # noqa: S108 (there, with a name that nobody can guess)

FIND_SOCKET = 'for one; do [ ! -S "$one" ] || { printf %s "$one"; exit; }; done; exit 1'
# The directory belongs to the SSH account. QEMU runs with that account's group, and creates sockets in it. If
# the account is root, QEMU's group ($2) is used instead. A group that is shared with other users would give
# them access to the disks, so the script then exits with SHARED.
SHARED = 3
MAKE_FOLDER = (
    'mkdir -m 700 "$1" 2>/dev/null || { [ -d "$1" ] && [ ! -L "$1" ] && [ -O "$1" ]; } || exit 1; '
    'group=$(id -g); if [ "$(id -u)" = 0 ]; then group=$2; '
    f'elif [ "$(id -gn)" != "$(id -un)" ]; then id -gn; rmdir "$1"; exit {SHARED}; fi; '
    'chgrp "$group" "$1" && chmod 2770 "$1" && echo "$group"'
)


class SshConnection:
    """A multiplexed SSH connection. folder: for the local sockets; created by open()."""

    def __init__(self, uri: str, folder: Path) -> None:
        self.at = parse(uri)
        self.folder = folder
        self._child: Process | None = None

    @property
    def libvirt(self) -> Path:
        """The local socket that is forwarded to the remote libvirtd, after reach_libvirt()."""
        return self.folder / "libvirt-sock"

    @property
    def libvirt_address(self) -> str:
        """The libvirt URI of the forwarded socket."""
        return f"qemu+unix:///{self.at.kind}?socket={quote(str(self.libvirt))}"

    @property
    def _control_path(self) -> str:
        return ssh_path(self.folder / "ssh")

    @property
    def _multiplex_options(self) -> list[str]:
        """The ssh options that send a command through the control master."""
        # ProxyCommand=false makes ssh fail if the master does not answer; it would otherwise open a new
        # connection without the forwardings. The user's configuration is skipped, because it could add
        # forwardings.
        return ["-F", "none", "-o", f"ControlPath={self._control_path}", "-o", "ProxyCommand=false"]

    @property
    def alive(self) -> bool:
        """Whether the control master is running."""
        return (self.folder / "ssh").exists() and self._control("check", check=False).ok

    def open(self, *, lasting: bool = True) -> None:
        """Start the SSH control master, unless it is running. Raises HostLacks with ssh's output.

        lasting: the connection outlives this process.
        """
        if self.alive:
            return
        self.folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        log = self.folder / "ssh.log"
        for stale in (log, self.folder / "ssh"):
            stale.unlink(missing_ok=True)
        options = [
            f"ControlPath={self._control_path}", f"ConnectTimeout={CONNECT_SECONDS}", "ControlPersist=no",
            "StreamLocalBindUnlink=yes", *KEEPALIVE, *DISABLED_FEATURES,
        ]  # fmt: skip
        # setpriv makes the kernel kill ssh when its parent ends. -M -N -T start a master without a command or
        # a terminal.
        argv = [] if lasting else ["setpriv", "--pdeathsig", "KILL", "--"]
        argv += ["ssh", "-M", "-N", "-T", *self.at.options]
        for option in options:
            argv += ["-o", option]
        process = spawn([*argv, self.at.destination], log_file=log)
        if not self._await_connection(process):
            kill_group(process)
            process.wait(timeout=10)
            raise HostLacks(
                Text("Cannot connect to {host} over SSH.", host=self.at.destination),
                details=log.read_text(errors="replace").strip()[-2000:],
                fix=Text(
                    "make sure that this works as root without a prompt: ssh {to_type} true   (ssh-copy-id"
                    " installs your key)",
                    to_type=self._ssh_arguments_for_user(),
                ),
                code="remote.unreachable",
            )
        if lasting:
            process.returncode = 0  # it outlives us, so Popen must not wait for it
        else:
            self._child = process

    def _await_connection(self, process: Process) -> bool:
        """Wait for the connection. Returns False if the ssh process exits first, or after a timeout."""

        def outcome() -> str:
            if process.poll() is not None:
                return "exited"
            return "connected" if self.alive else ""

        try:
            result = wait_until(
                Text("the SSH connection to {host} to be established", host=self.at.host),
                outcome,
                timeout=Deadline.fixed(3 * CONNECT_SECONDS),
            )
        except TimedOut:
            return False
        return result == "connected"

    def _ssh_arguments_for_user(self) -> str:
        """Return the arguments with which a user can run ssh to this account, for use in a fix."""
        words = [f"-p {self.at.port}"] if self.at.port else []
        if self.at.keyfile:
            words.append(f"-i {shlex.quote(self.at.keyfile)}")
        return " ".join([*words, shlex.quote(self.at.destination)])

    def close(self) -> None:
        """Close the connection and its forwardings, and remove the local socket directory."""
        if (self.folder / "ssh").exists():
            self._control("exit", check=False)
        if self._child is not None:
            kill_group(self._child)
            self._child.wait(timeout=10)
        shutil.rmtree(self.folder, ignore_errors=True)

    def shell(
        self,
        script: str,
        *words: str,
        timeout: float = SHELL_SECONDS,
        check: bool = True,
        stdin: Path | None = None,
    ) -> RunResult:
        """Run a POSIX shell script on the remote host. words: its arguments. stdin: a local file.

        Raises CommandFailed, unless check is False; TimedOut.
        """
        # The BEGIN line separates the output of the account's startup files from that of the script.
        line = shlex.join(["sh", "-c", f"echo {BEGIN}; {script}", "sh", *words])
        argv = ["ssh", *self._multiplex_options, self.at.destination, line]

        # sshd limits the sessions per connection (MaxSessions), so a refused session is retried.
        def attempt() -> RunResult | None:
            result = run(argv, timeout=timeout, check=False, stdin=stdin)
            has_too_many_sessions = result.rc == _SSH_FAILED and TOO_MANY_SESSIONS in result.stderr
            return None if has_too_many_sessions else result

        result = wait_until(
            Text("the SSH connection to {host} to be established", host=self.at.host),
            attempt,
            timeout=Deadline.fixed(timeout),
        )
        if check:
            result.required()
        return replace(result, stdout=result.stdout.partition(f"{BEGIN}\n")[2])

    def send(self, files: Sequence[Path], there: str, *, timeout: float) -> None:
        """Copy files into a remote directory. Raises HostLacks, TimedOut."""
        for file in files:
            sent = self.shell(
                'cat >"$1"', f"{there}/{file.name}", timeout=timeout, check=False, stdin=file
            )  # fmt: skip
            if not sent.ok:
                raise HostLacks(
                    Text("{file} could not be copied to {host}.", file=file.name, host=self.at.host),
                    details=sent.describe(),
                    fix=Text(
                        "free up disk space on the remote host; check it with: ssh {to_type} df -h {there}",
                        to_type=self._ssh_arguments_for_user(),
                        there=there,
                    ),
                    code="remote.write_failed",
                )

    def reach(self, near: Path, far: str) -> None:
        """Forward a local socket to a remote one, which need not exist yet. Raises CommandFailed."""
        self._control("forward", "-L", f"{_escaped(str(near))}:{_escaped(far)}")

    def cancel_forward(self, near: Path, far: str) -> None:
        """Cancel a forwarding that reach() has set up."""
        self._control("cancel", "-L", f"{_escaped(str(near))}:{_escaped(far)}", check=False)
        near.unlink(missing_ok=True)

    def offer(self, far: str, near: Path) -> None:
        """Forward a remote socket, open to the account's group, to a local one. Raises CommandFailed."""
        forwarding = ("-R", f"{_escaped(far)}:{_escaped(str(near))}")
        self._control("cancel", *forwarding, check=False)  # ssh would not recreate an existing forwarding
        self.shell('rm -f "$1"', far)
        self._control("forward", *forwarding)
        self.shell('chmod 660 "$1"', far)

    def reach_libvirt(self) -> None:
        """Forward self.libvirt to the remote libvirtd. Raises HostLacks."""
        self.reach(self.libvirt, self.libvirt_socket())

    def libvirt_socket(self) -> str:
        """Find the remote libvirtd's socket, and return its path. Raises HostLacks if it does not exist.

        FIND_SOCKET prints the first of its arguments that is a socket. IN_SESSION first resolves them against
        the remote user's runtime directory.
        """
        if self.at.socket:  # self.at is the parsed libvirt URI
            paths = [self.at.socket]
            script = FIND_SOCKET
        elif self.at.kind == "system":
            paths = [str(RUN / name) for name in SOCKETS]
            script = FIND_SOCKET
        else:  # a user's session daemon
            paths = [f"libvirt/{name}" for name in SOCKETS]
            script = IN_SESSION + FIND_SOCKET
        found = self.shell(script, *paths, check=False)
        if found.ok and found.stdout:
            return found.stdout
        raise HostLacks(
            Text(
                "libvirt is not running on {host}: the socket {socket} does not exist.",
                host=self.at.host,
                socket=" or ".join(paths),
            ),
            details=found.stderr.strip(),
            fix=Text(
                "on {host}: systemctl start libvirtd   (or virtqemud.socket; for a session daemon: virsh"
                " --connect qemu:///session list)",
                host=self.at.host,
            ),
            code="libvirt.unreachable",
        )

    def make_folder(self, there: str, qemu: int) -> int:
        """Create a remote directory that only the SSH account and QEMU can access. Returns its GID.

        qemu: the GID of libvirt's QEMU, used if the account is root. Raises HostLacks if the directory
        belongs to another user, or if the account's primary group is shared.
        """
        # The script prints the directory's GID. If the account's primary group is not named after the
        # account, it prints that group's name instead, and exits with SHARED.
        made = self.shell(MAKE_FOLDER, there, str(qemu), check=False)
        if made.rc == SHARED:
            raise HostLacks(
                Text(
                    "The primary group of the SSH account on {host} is {group}; other users in that group"
                    " could access the lab's disks.",
                    host=self.at.host,
                    group=made.stdout.strip(),
                ),
                fix=Text(
                    "give the account a private primary group on that host: groupadd NAME && usermod -g"
                    " NAME NAME"
                ),
                code="remote.shared_group",
            )
        if not made.ok:
            raise HostLacks(
                Text("Cannot create the directory {folder} on {host}.", folder=there, host=self.at.host),
                details=made.describe(),
                fix=Text(
                    "check free space and permissions on the remote host: ssh {to_type} ls -ld {there}"
                    " {folder}",
                    to_type=self._ssh_arguments_for_user(),
                    there=there,
                    folder=FOLDER,
                ),
                code="remote.write_failed",
            )
        return int(made.stdout)

    def remove_folder(self, there: str) -> None:
        """Remove a remote directory recursively. Raises CommandFailed."""
        self.shell('rm -rf -- "$1"', there)

    def read(self, file: str, most: int) -> str:
        """The last `most` bytes of a remote file; empty if it cannot be read."""
        with contextlib.suppress(CommandFailed, TimedOut):
            return self.shell('tail -c "$1" -- "$2"', str(most), file).stdout
        return ""

    def resources(self) -> tuple[str, int]:
        """Return the remote host's /proc/meminfo and number of CPUs. Raises CommandFailed, TimedOut."""
        output = self.shell("nproc && cat /proc/meminfo").stdout
        processors, _, meminfo = output.partition("\n")
        return meminfo, int(processors)

    def append(self, file: str, text: str) -> None:
        """Append text to a remote file. Raises CommandFailed, TimedOut."""
        self.shell('printf %s "$1" >>"$2"', text, file)

    def _control(self, command: str, *words: str, check: bool = True) -> RunResult:
        """Send a command to the control master (`ssh -O`)."""
        argv = ["ssh", *self._multiplex_options, "-O", command, *words, self.at.destination]
        return run(argv, timeout=30, check=check)


@contextlib.contextmanager
def temporary_connection(uri: str) -> Iterator[SshConnection]:
    """Yield a temporary SSH connection that forwards the remote libvirtd's socket. Raises HostLacks."""
    connection = SshConnection(uri, Path(tempfile.mkdtemp(prefix="labctl-ssh-")))
    try:
        connection.open(lasting=False)
        connection.reach_libvirt()
        yield connection
    finally:
        with contextlib.suppress(LabError):
            connection.close()


def _escaped(path: str) -> str:
    """Escape a path for ssh's -L and -R options, in which colons are separators."""
    return path.replace("\\", "\\\\").replace(":", "\\:")
