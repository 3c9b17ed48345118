"""Boots a cloud image once, so that it installs the node software (images/vm/prepare).

QEMU runs without libvirt and with user-mode networking, so it needs no bridge and opens no port on the host.
The caller keeps that network from the host's 127.0.0.1 (labctl.bubble.cloud_network).
The guest reports its progress and its result on its serial port, which QEMU writes to a file.
"""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from labctl.base.deadline import Deadline
from labctl.base.errors import ActionFailed, BadFile, CommandFailed, HostLacks, TimedOut
from labctl.base.run import kill_group, spawn
from labctl.base.text import ProgressCallback, Text, without_colours
from labctl.base.wait import wait_until
from labctl.host.acceleration import cache_file, excluded, remembered
from labctl.host.trial_guest import (
    KILL_SECONDS,
    MACHINE_TYPE,
    Kind,
    await_exit,
    command_prefix,
    emulator,
    option_value,
)
from labctl.image.cloud import Work
from labctl.image.watchdog import BuildStalled, watching

MEMORY_MIB = 2048
CPUS = 2
# The upper half of the network of slirp4netns, so it hides no further addresses. The gateway stands for
# QEMU's 127.0.0.1, where the relay to the host's proxy listens.
GATEWAY, PROXY_PORT = "10.0.2.130", 13128
NETWORK = f"user,id=way-out,ipv6=off,net=10.0.2.128/25,host={GATEWAY},dns=10.0.2.131,dhcpstart=10.0.2.143"
RELAY_URL = f"http://{GATEWAY}:{PROXY_PORT}"
LAST_LINES = 20
_KEPT_LINES = 400
_BOOT_OUTPUT_MARKS = ("Linux version", "] ", "Welcome to", "login:")  # printed by the kernel or user space


@dataclass(frozen=True)
class Limits:
    """Timeouts in seconds: until the first console output, the start of the preparation, and its end."""

    first: float
    begin: float
    end: float


LIMITS: Mapping[Kind, Limits] = {
    "kvm": Limits(first=60.0, begin=300.0, end=2700.0),
    # Emulation is twenty times as slow, but downloads are not.
    "tcg": Limits(first=300.0, begin=1800.0, end=4 * 3600.0),
}
PROCESSORS: Mapping[Kind, str] = {"kvm": "host", "tcg": "Nehalem"}  # as in labctl.nodes.engine.domain


class Console:
    """The guest's console output so far.

    word: the prefix of lines addressed to labctl. steps: those lines without the prefix.
    """

    def __init__(self, word: str) -> None:
        self._report_prefix = word
        self._incomplete_line = ""
        self.lines: list[str] = []
        self.steps: list[str] = []

    def feed(self, text: str) -> list[str]:
        """Add console output, and return the completed lines without control characters.

        The progress reports of labctl's setup script are also added to `steps`, without their prefix.
        """
        *complete, self._incomplete_line = (self._incomplete_line + text).replace("\r", "\n").split("\n")
        new_lines = [line for raw in complete if (line := plain(raw).strip())]
        self.lines = [*self.lines, *new_lines][-_KEPT_LINES:]
        for line in new_lines:
            # The prefix can be in the middle of a line, after a kernel message without a newline.
            _, prefix, step = line.partition(f"{self._report_prefix} ")
            if prefix:
                self.steps.append(step)
        return new_lines

    @property
    def has_boot_output(self) -> bool:
        """Whether the kernel or user space has printed anything; boot loader output does not count."""
        return bool(self.steps) or any(mark in line for line in self.lines for mark in _BOOT_OUTPUT_MARKS)

    def said(self, step: str) -> str | None:
        """Return the text after `step` in the guest's last report of that step; None if there is none."""
        found = [line for line in self.steps if line.split(" ")[0] == step]
        return found[-1].partition(" ")[2] if found else None

    @property
    def tail(self) -> str:
        return "\n".join(self.lines[-LAST_LINES:])


def plain(text: str) -> str:
    """A line without control characters and color sequences."""
    return "".join(char for char in without_colours(text) if char.isprintable() or char == "\t")


def kinds() -> Iterator[Kind]:
    """Yield the accelerators to try, in order. KVM is omitted if it is unavailable or known to fail."""
    # The cached result of labctl's last test of KVM, if any. "tcg" is QEMU's software emulation.
    last_test = remembered(cache_file())
    tested_kind = last_test.kind if last_test else None
    if tested_kind != "tcg" and not excluded():  # excluded: KVM is switched off or unusable
        yield "kvm"
    if tested_kind != "kvm":  # if KVM is known to work, no fallback is needed
        yield "tcg"


# fmt: off
def command(program: Path, kind: Kind, work: Work) -> list[str]:
    """Return the QEMU command for a cloud image's first boot. kind: the accelerator."""
    argv = [
        *command_prefix(program), "-sandbox", "on",
        "-machine", MACHINE_TYPE, "-accel", kind, "-cpu", PROCESSORS[kind],
        "-smp", str(CPUS), "-m", str(MEMORY_MIB),
        "-chardev", f"file,id=serial,path={option_value(work.serial)}", "-serial", "chardev:serial",
        "-device", "virtio-rng-pci", "-device", "virtio-scsi-pci",
        "-drive", f"if=none,id=system,format=raw,cache=unsafe,discard=unmap,file={option_value(work.disk)}",
        "-device", "scsi-hd,drive=system,serial=root,bootindex=1",
    ]
    # The guest reads cloud-init's data from "seed", and writes its kernel and initramfs to "out".
    for name, file, extra_options in (("seed", work.seed, ",readonly=on"), ("out", work.out, "")):
        argv += ["-drive", f"if=none,id={name},format=raw{extra_options},file={option_value(file)}",
                  "-device", f"virtio-blk-pci,drive={name},serial=labctl-{name}"]
    return [*argv, "-netdev", NETWORK, "-device", "virtio-net-pci,netdev=way-out,romfile="]
# fmt: on


def boot(kind: Kind, work: Work, *, word: str, say: ProgressCallback, in_network: Sequence[str]) -> None:
    """Boot the cloud image once, and wait until its setup script has reported success and powered it off.

    kind: the accelerator. word: the prefix of the script's progress reports on the serial console. say: gets
    the guest's output once the script has begun. in_network: the argv prefix that gives QEMU its network.
    Raises HostLacks if this accelerator does not work, BadFile if the image is unsupported, ActionFailed,
    TimedOut.
    """
    timeouts, console = LIMITS[kind], Console(word)
    qemu_log = work.serial.with_suffix(".qemu")
    work.serial.write_text("")
    argv = [*in_network, *command(emulator(), kind, work)]
    began = time.monotonic()
    process = spawn(argv, log_file=qemu_log)
    try:
        with work.serial.open(errors="replace", newline="") as file, watching() as watchdog:

            def poll() -> bool:
                """Pass on the new console output, and return whether the preparation is complete.

                console.steps has the setup script's progress reports. Raises if it has failed or timed out.
                """
                was_preparing = bool(console.steps)
                lines = console.feed(file.read())
                if console.steps:
                    if not was_preparing:  # the watchdog starts only now; the boot has its own timeouts
                        watchdog.watch(process)
                    for line in lines:
                        watchdog.line(line)
                        say(line)
                if process.poll() is not None:
                    console.feed(file.read() + "\n")
                    return _ended(console, kind, qemu_log)  # QEMU has exited: True, or it raises
                # True once the script has reported success. This raises for a failure or a timeout.
                return _judge(console, kind, timeouts, time.monotonic() - began)

            wait_until(
                Text("the cloud image to be prepared"), poll, timeout=Deadline.fixed(timeouts.end), every=0.5
            )
        # Allow as long for the power-off as for the boot. The guest has already synced its disk.
        await_exit(process, timeouts.begin)
    except BuildStalled:  # a subclass of TimedOut that keeps its own message
        raise
    except TimedOut:
        raise TimedOut(
            Text(
                "Preparing the cloud image did not finish within {minutes:.0f} minutes.",
                minutes=timeouts.end / 60,
            ),
            details=console.tail,
            code="cloud_image.timed_out",
        ) from None
    finally:
        kill_group(process)
        await_exit(process, KILL_SECONDS)


def _ended(console: Console, kind: Kind, qemu_log: Path) -> bool:
    """Check the outcome after QEMU has exited: return True if the preparation is complete, or else raise."""
    # With 0 seconds elapsed, no timeout applies: only the guest's own reports are evaluated.
    if _judge(console, kind, LIMITS[kind], 0.0):
        return True
    qemu_output = qemu_log.read_text(errors="replace").strip()
    if not console.has_boot_output and qemu_output:
        raise HostLacks(
            Text("QEMU failed to start the cloud image (accelerator {kind}).", kind=kind),
            details=qemu_output[-2000:],
            code="vm.start_failed",
        )
    details = f"{qemu_output}\n{console.tail}".strip()
    raise CommandFailed(
        Text("The VM stopped before the cloud image was fully prepared."),
        details=details,
        code="cloud_image.prepare_failed",
    )


def _judge(console: Console, kind: Kind, limit: Limits, seconds: float) -> bool:
    """Return whether the guest's setup script has reported success, `seconds` after QEMU's start.

    Raises if the script has refused the image or failed, if a KVM guest shows no boot output within
    limit.first, or if the script has not started within limit.begin.
    """
    refused = console.said("refused")
    if refused is not None:
        fix = Text("use another image, or another --family")
        raise BadFile(
            Text("This cloud image cannot be used for nodes: {unfit}.", unfit=refused),
            fix=fix,
            code="cloud_image.unsupported",
        )
    if console.said("ok") is not None:
        return True
    if console.said("failed") is not None:
        fix = Text("see the output above, and check that this host can reach the distribution's mirror")
        raise ActionFailed(
            Text("Preparing the cloud image failed."),
            details=console.tail,
            fix=fix,
            code="cloud_image.prepare_failed",
        )
    if seconds > limit.first and not console.has_boot_output and kind == "kvm":
        raise HostLacks(
            Text("The VM did not start booting with /dev/kvm within {seconds:.0f} s.", seconds=limit.first),
            code="vm.start_failed",
        )
    if seconds > limit.begin and not console.steps:
        raise BadFile(
            Text(
                "The cloud image did not start labctl's setup script within {minutes:.0f} minutes.",
                minutes=limit.begin / 60,
            ),
            details=console.tail or Text("The VM printed nothing on its serial console."),
            fix=Text("use an official x86_64 cloud image that includes cloud-init"),
            code="cloud_image.setup_not_started",
        )
    return False
