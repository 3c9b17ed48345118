"""The rate of this host's time stamp counter, which an emulated machine's kernel takes for its own clock.

QEMU's emulation hands its guests the host's counter (cpu_get_ticks() in system/cpu-timers.c). They measure
its rate at boot against a timer, and on a busy host they measure wrongly: a machine's clock then runs too
fast permanently, and every timeout in it comes early. So they are told.
"""

from __future__ import annotations

import ctypes
import mmap
import platform
import time
from pathlib import Path

# rdtsc; shl $32, %rdx; or %rdx, %rax; ret
READ_COUNTER = bytes.fromhex("0f31 48c1e220 4809d0 c3")
MEASURED_SECONDS = 0.05


def kernel_arguments(slowdown: int = 1) -> str:
    """The kernel argument with the TSC frequency (kernel-parameters.txt); empty if it is unknown.

    slowdown: how many times slower than the host's the machine's clock is to run (ADR 81).
    """
    khz = counter_khz()
    return f"tsc_early_khz={khz * slowdown}" if khz else ""


def counter_khz(*, cpuinfo: Path = Path("/proc/cpuinfo")) -> int | None:
    """The counter's rate in kHz; None where it has no constant one, or cannot be read."""
    if platform.machine() != "x86_64" or " constant_tsc " not in cpuinfo.read_text():
        return None
    try:
        code = mmap.mmap(-1, mmap.PAGESIZE, prot=mmap.PROT_READ | mmap.PROT_WRITE | mmap.PROT_EXEC)
    except OSError:  # a host that lets nobody make code
        return None
    code.write(READ_COUNTER)
    place = ctypes.c_char.from_buffer(code)
    read = ctypes.CFUNCTYPE(ctypes.c_uint64)(ctypes.addressof(place))

    def both() -> tuple[int, int]:
        """Counter and nanoseconds of one moment: of a few tries the one that nothing came between."""
        tries = [(time.monotonic_ns(), read(), time.monotonic_ns()) for _ in range(20)]
        before, counted, after = min(tries, key=lambda sample: sample[2] - sample[0])
        return counted, (before + after) // 2

    first, began = both()
    time.sleep(MEASURED_SECONDS)
    last, ended = both()
    return round((last - first) * 1e6 / (ended - began))
