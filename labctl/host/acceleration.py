"""Chooses between KVM and software emulation (TCG), and the kernel's format, by booting a test VM.

Under nested virtualization /dev/kvm may open although every guest hangs. The result is cached until the host
reboots, or QEMU, the image, the timeout or the availability of KVM changes.
"""

from __future__ import annotations

import contextlib
import json
import os
from collections.abc import Iterator, Mapping
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Protocol

from labctl.base import files
from labctl.base.deadline import scaled
from labctl.base.errors import Busy, HostLacks, TimedOut
from labctl.base.paths import vm_images
from labctl.base.run import succeeds
from labctl.base.text import Joined, ProgressCallback, Text
from labctl.host.boot import boot_id
from labctl.host.trial_guest import BootFiles, Kind, Trial, attempt, emulator, version

# The test VM's timeouts in seconds. Under emulation on a small, busy host, it needs 13.
LIMITS: Mapping[Kind, float] = {"kvm": 15.0, "tcg": 120.0}
KVM = Path("/dev/kvm")
NO_KVM = "LABCTL_NO_KVM"
CPU_INFO = Path("/proc/cpuinfo")
# By the CPU's flag, as udev matches them (MODULE_DEVICE_TABLE in arch/x86/kvm/vmx/vmx.c and svm/svm.c).
MODULES = {"vmx": "kvm_intel", "svm": "kvm_amd"}

_failed_loads: set[tuple[Path, str]] = set()  # each device, with the module that could not be loaded for it


@dataclass(frozen=True)
class Acceleration:
    """kind: kvm or tcg.  reason: why, a whole sentence.  boot_seconds: see Trial.

    unpacked: the test VM booted the image's unpacked kernel, so the nodes can.
    """

    kind: Kind
    reason: str
    boot_seconds: float
    unpacked: bool = False


class Bootable(Protocol):
    """The files from which a VM boots, such as a labctl.image.vm.VmImage."""

    @property
    def id(self) -> str: ...
    @property
    def kernel(self) -> Path: ...
    @property
    def unpacked_kernel(self) -> Path | None: ...
    @property
    def initramfs(self) -> Path: ...


def cache_file() -> Path:
    """The file in which test results are cached."""
    return vm_images() / "acceleration.json"


class TrialVmRunner(Protocol):
    """Starts test VMs.

    version: the part of the cache key that identifies QEMU. unusable: why KVM need not be tested, or "".
    """

    @property
    def version(self) -> str: ...
    @property
    def unusable(self) -> str: ...
    def attempt(self, kind: Kind, image: BootFiles, limit: float) -> Trial: ...


class QemuRunner:
    """A TrialVmRunner that starts QEMU directly. Raises HostLacks if QEMU is not installed."""

    def __init__(self, device: Path = KVM) -> None:
        self._program, self._device = emulator(), device

    @property
    def version(self) -> str:
        return version(self._program)

    @property
    def unusable(self) -> str:
        return unusable(self._device)

    def attempt(self, kind: Kind, image: BootFiles, limit: float) -> Trial:
        return attempt(self._program, kind, image, limit=limit)


def detect(
    image: Bootable,
    *,
    cache: Path,
    say: ProgressCallback,
    factor: float = 1.0,
    device: Path = KVM,
    limits: Mapping[Kind, float] = LIMITS,
    by: TrialVmRunner | None = None,
) -> Acceleration:
    """The acceleration for this image, tested once per host boot, QEMU version, image and timeout.

    say: receives a line before each test. factor: multiplies the limits.
    by: starts the test VMs; the default runs QEMU directly.
    Raises HostLacks if QEMU is missing or no VM starts, Busy if another labctl's test takes too long.
    """
    by = by or QemuRunner(device)
    limits = {kind: scaled(seconds, factor) for kind, seconds in limits.items()}
    without_kvm = switched_off() or by.unusable
    key = f"{boot_id()} {image.id} {by.version} {factor:g} {_candidates(without_kvm)}"
    known = _entries(cache).get(key)
    if known is not None:
        return known
    with _alone(cache, timeout=2 * sum(limits.values())):
        known = _entries(cache).get(key)  # the previous holder of the lock may have stored it
        if known is not None:
            return known
        found = _try(by, image, device, limits, say, without_kvm=without_kvm)
        _keep(cache, key, found)
    return found


def remembered(cache: Path, device: Path = KVM) -> Acceleration | None:
    """The latest cached result since the host booted; None if KVM has appeared or disappeared since."""
    ending = f" {_candidates(excluded(device))}"
    results = [result for key, result in _entries(cache).items() if key.endswith(ending)]
    return results[-1] if results else None


def excluded(device: Path = KVM) -> str:
    """The reason why new machines on this host cannot use KVM; empty if it is worth testing."""
    return switched_off() or unusable(device)


def switched_off() -> str:
    """The reason if the user has asked for emulation; otherwise empty."""
    return Text("{variable} is set", variable=NO_KVM) if os.environ.get(NO_KVM) else ""


def unusable(device: Path = KVM) -> str:
    """The reason why KVM cannot work; empty if it is worth testing.

    This loads KVM's module if necessary, because a host without udev, such as WSL without systemd, does not.
    """
    module = "" if device.exists() else _module()
    if module and not _load(module, device):
        return Text("{device} does not exist, and modprobe {module} failed", device=device, module=module)
    try:
        os.close(os.open(device, os.O_RDWR | os.O_CLOEXEC))
    except FileNotFoundError:
        return Text("{device} does not exist", device=device)
    except OSError as error:
        return Text("{device} cannot be opened ({error})", device=device, error=error.strerror)
    return ""


def _load(module: str, device: Path) -> bool:
    """Load the module for a missing device. A failure is not repeated, because `up` asks several times."""
    if (device, module) in _failed_loads:
        return False
    is_loaded = succeeds(["modprobe", module], timeout=20)
    if not is_loaded:
        _failed_loads.add((device, module))
    return is_loaded


def _module() -> str:
    """KVM's module for this host's CPU; empty if the CPU has no virtualization extensions."""
    words = files.read(CPU_INFO).split()
    return next((module for flag, module in MODULES.items() if flag in words), "")


def _try(
    by: TrialVmRunner,
    image: Bootable,
    device: Path,
    limits: Mapping[Kind, float],
    say: ProgressCallback,
    *,
    without_kvm: str,
) -> Acceleration:
    """Test KVM, and then emulation. without_kvm: the reason to skip the first test, if there is one."""
    why = without_kvm
    if not why:
        say(
            Text(
                "testing {device} with a small VM (up to {seconds:.0f} s; the result is cached)",
                device=device,
                seconds=limits["kvm"],
            )
        )
        trial, unpacked = _boot(by, "kvm", image, limits["kvm"])
        if trial.boot_seconds is not None:
            reason = Text(
                "VMs use hardware acceleration through {device} (the test VM booted in {seconds:.1f} s).",
                device=device,
                seconds=trial.boot_seconds,
            )
            return Acceleration("kvm", reason, round(trial.boot_seconds, 2), unpacked)
        why = Text("{device} does not work on this host: {trial}", device=device, trial=trial.why)
        if trial.still_booting:
            hint = Text(
                "if the host is only slow or busy, create the lab with a higher LABCTL_TIMEOUT_FACTOR"
            )
            why = Joined("; ", [why, hint])
    say(
        Text(
            "testing software emulation with a small VM (up to {seconds:.0f} s; the result is cached)",
            seconds=limits["tcg"],
        )
    )
    trial, unpacked = _boot(by, "tcg", image, limits["tcg"])
    if trial.boot_seconds is None:
        raise HostLacks(
            Text("This host cannot run virtual machines, not even with software emulation."),
            details=Text(
                "KVM failed: {emulated}\nSoftware emulation failed: {trial}", emulated=why, trial=trial.why
            ),
            fix="labctl up --mode container",
            code="vm.unsupported",
        )
    reason = Text(
        "VMs use software emulation, which is slow (the test VM booted in {seconds:.1f} s): {emulated}",
        seconds=trial.boot_seconds,
        emulated=why,
    )
    return Acceleration("tcg", reason, round(trial.boot_seconds, 2), unpacked)


def _boot(by: TrialVmRunner, kind: Kind, image: Bootable, limit: float) -> tuple[Trial, bool]:
    """Boot the test VM with the fastest kernel that QEMU accepts. Also returns whether that is unpacked.

    On Enterprise Linux 9, the machine type `pc` has no PVH boot (qemu-kvm's patch "Add x86_64 machine
    types"), and QEMU exits if it is given an unpacked kernel.
    """
    if image.unpacked_kernel:
        trial = by.attempt(kind, BootFiles(image.unpacked_kernel, image.initramfs), limit)
        if trial.boot_seconds is not None or trial.timed_out:
            return trial, True
    return by.attempt(kind, BootFiles(image.kernel, image.initramfs), limit), False


def _candidates(without_kvm: str) -> str:
    """The accelerators among which a test chooses, as the last word of its cache key."""
    return "tcg" if without_kvm else "kvm,tcg"


def _entries(cache: Path) -> dict[str, Acceleration]:
    """The cached results since the host booted, oldest first; none if the file is unreadable."""
    boot = boot_id()
    try:
        kept = json.loads(cache.read_text())
        return {
            str(key): Acceleration(
                entry["kind"], str(entry["reason"]), float(entry["boot_seconds"]), bool(entry.get("unpacked"))
            )
            for key, entry in kept.items()
            if key.startswith(boot) and entry["kind"] in ("kvm", "tcg")
        }
    except (OSError, ValueError, TypeError, KeyError, AttributeError):
        return {}


def _keep(cache: Path, key: str, found: Acceleration) -> None:
    entries = {**_entries(cache), key: found}
    files.write(cache, json.dumps({name: asdict(entry) for name, entry in entries.items()}, indent=1) + "\n")


@contextlib.contextmanager
def _alone(cache: Path, *, timeout: float) -> Iterator[None]:
    """Lock the cache's directory, because concurrent test VMs would slow each other down."""
    cache.parent.mkdir(parents=True, exist_ok=True)
    with contextlib.ExitStack() as lock:
        try:
            other = Text("the test VM of another labctl process to finish")
            lock.enter_context(files.locked(cache.parent, other, timeout=timeout))
        except TimedOut as error:
            raise Busy(
                error.message,
                fix=Text("inspect the running test VM: ps -ef | grep qemu"),
                code="vm.test_busy",
            ) from None
        yield
