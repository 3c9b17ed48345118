"""Boots a small test VM to find out whether, and how fast, this host runs VMs.

It uses the lab's kernel and initramfs, without disk or network, and writes its serial console to a file. The
test succeeds when the kernel starts the initramfs's init. The VM is always killed afterwards.
"""

from __future__ import annotations

import contextlib
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Literal, Protocol

from labctl.base.deadline import Deadline
from labctl.base.errors import HostLacks, TimedOut
from labctl.base.run import RunResult, kill_group, run, spawn
from labctl.base.text import Joined, Text
from labctl.base.wait import wait_until
from labctl.host import packages, processes

Kind = Literal["kvm", "tcg"]

# kernel_init() in the kernel's init/main.c prints this (level info) after it has unpacked the initramfs.
MARKER = "Run /init as init process"
# RHEL and its kin keep the program outside PATH, under KVM's name; it emulates as well.
EMULATORS = ("qemu-system-x86_64", "/usr/libexec/qemu-kvm", "qemu-kvm")
MEMORY_MIB = 512
# panic=-1 with -no-reboot: a guest that cannot continue ends immediately.
CMDLINE = "console=ttyS0 loglevel=7 panic=-1 mitigations=off"
# The processor each kind gets; "max" emulates all that CentOS Stream's builds ask for.
PROCESSORS: dict[Kind, str] = {"kvm": "host", "tcg": "max"}
KILL_SECONDS = 10.0


class Bootable(Protocol):
    """What a guest is started from; labctl.image.vm.VmImage is one."""

    @property
    def id(self) -> str: ...
    @property
    def kernel(self) -> Path: ...
    @property
    def initramfs(self) -> Path: ...


@dataclass(frozen=True)
class Trial:
    """boot_seconds: the CPU time until the marker appeared; None on failure, with the reason in `why`.

    Wall time is not used: a temporarily busy host would be cached as slow until it reboots.
    still_booting: the time ran out after the kernel had started, so a longer timeout may help.
    """

    boot_seconds: float | None
    why: str = ""
    still_booting: bool = False


def emulator() -> Path:
    """QEMU's program. Raises HostLacks with the command that installs it."""
    found = next((path for path in map(packages.find_program, EMULATORS) if path), None)
    if found is not None:
        return found
    needs = [need for need in packages.table() if need.group == "vm" and EMULATORS[0] in need.programs]
    raise HostLacks(
        Text("QEMU is not installed on this host."),
        fix=packages.install_hint(needs, packages.manager()),
        code="host.program_missing",
    )


def version(program: Path) -> str:
    """The first line that QEMU prints about itself."""
    return run([program, "--version"], timeout=20).stdout.partition("\n")[0].strip()


def command(program: Path, kind: Kind, image: Bootable, serial: Path) -> list[str]:
    """The argv of the test VM, which is killed when the starting thread exits (setpriv(1))."""
    # fmt: off
    return [
        "setpriv", "--pdeathsig", "KILL", "--", str(program),
        "-no-user-config", "-nodefaults", "-display", "none", "-no-reboot",
        "-machine", "q35", "-accel", kind, "-cpu", PROCESSORS[kind], "-smp", "1", "-m", str(MEMORY_MIB),
        "-chardev", f"file,id=serial,path={str(serial).replace(',', ',,')}", "-serial", "chardev:serial",
        "-kernel", str(image.kernel), "-initrd", str(image.initramfs), "-append", CMDLINE,
    ]
    # fmt: on


def attempt(program: Path, kind: Kind, image: Bootable, *, limit: float) -> Trial:
    """Start the guest and wait for its marker, at most limit seconds. Never raises for a guest that fails."""
    with tempfile.TemporaryDirectory(prefix="labctl-trial-") as folder:
        serial, said = Path(folder, "serial"), Path(folder, "emulator")
        words = command(program, kind, image, serial)
        start = time.monotonic()
        process = spawn(words, log_file=said)

        def told() -> str:
            return "began" if MARKER in _text(serial) else "ended" if process.poll() is not None else ""

        try:
            deadline = Deadline.fixed(limit)
            if wait_until(Text("the test VM to boot"), told, timeout=deadline, every=0.05) == "began":
                return Trial(min(time.monotonic() - start, processes.cpu_seconds(process.pid)))
        except TimedOut:
            return timed_out(_text(serial), limit)
        finally:
            kill_group(process)
            with contextlib.suppress(TimedOut):  # the kernel ends it, or nobody can
                wait_until(
                    Text("QEMU to exit"),
                    lambda: process.poll() is not None,
                    timeout=Deadline.fixed(KILL_SECONDS),
                )
        return Trial(None, _ended(RunResult(tuple(words), process.returncode, _text(serial), _text(said))))


def timed_out(serial: str, limit: float) -> Trial:
    """The result for a test VM that did not boot within the limit. serial: its console output."""
    last = _last(serial)
    if not last:
        return Trial(None, Text("the test VM's kernel printed nothing within {seconds:.0f} s", seconds=limit))
    why = Text(
        "the test VM did not boot within {seconds:.0f} s; last console output: {said}",
        seconds=limit,
        said=last,
    )
    return Trial(None, why, still_booting=True)


def _ended(result: RunResult) -> str:
    """Describe an unexpected exit, with the last line from QEMU or else from the guest."""
    last = _last(result.stderr) or _last(result.stdout)
    exited = Text("the test VM exited unexpectedly (exit code {rc})", rc=result.rc)
    return Joined(": ", filter(None, (exited, last)))


def _last(text: str) -> str:
    lines = [line.strip() for line in text.splitlines() if line.strip()]
    return lines[-1] if lines else ""


def _text(path: Path) -> str:
    try:
        return path.read_text(errors="replace")
    except FileNotFoundError:
        return ""
