"""The timeout factor of a lab: how many times its timeouts exceed those of a KVM guest on an idle host.

For VMs it is the test VM's boot time relative to a reference, multiplied by the number of VMs per CPU, and at
least LABCTL_TIMEOUT_FACTOR. For containers it is LABCTL_TIMEOUT_FACTOR, or 1. The cluster's timeouts and
load-threshold are derived here; labctl's own waits use labctl.base.deadline.
"""

from __future__ import annotations

import math
from dataclasses import dataclass

from labctl.base.deadline import FACTOR_MAX, clock_slowdown, factor_from_environment
from labctl.host.acceleration import Acceleration

# The test VM's boot time under KVM on a laptop. Emulated on a server, it is 2.8 to 3.8 s, which gives a
# factor of 10 for five VMs on two CPUs.
REFERENCE_BOOT_SECONDS = 0.7
EMULATED = 2.0  # beyond this factor a lab gets the settings for emulated nodes, even with KVM

# corosync.conf(5): the default token is 3000 ms. token_coefficient adds 650 ms for each node after the
# second, also to a configured token.
TOKEN_DEFAULT_MS = 3000
TOKEN_PER_FACTOR_MS = 1000
TOKEN_MAX_MS = 30_000
# Pacemaker's stonith-timeout is 60 s. The host cuts the power at full speed, so only the fence agent's share
# of that time grows with the factor.
STONITH_SECONDS = 60
STONITH_PER_FACTOR = 15
STONITH_MAX = 600
OPERATION_MAX = 900
WATCHDOG_SECONDS, WATCHDOG_MAX = 5, 40
# Pacemaker's default load-threshold (pacemaker-controld(7)). A node with one CPU then counts as highly loaded
# above a load average of 0.96. While any node does, the number of concurrent actions in the cluster is
# limited to half the number of its nodes (controld_throttle.c).
LOAD_PERCENT = 80


@dataclass(frozen=True)
class ClusterTimeouts:
    """The cluster's timeouts for a timeout factor. The lowest factor, 1, is a KVM guest on an idle CPU."""

    factor: float = 1.0

    def operation_seconds(self, base: float) -> int:
        """The timeout of an operation in seconds. base: its timeout at factor 1."""
        return _rounded_timeout(base, base * self.factor, OPERATION_MAX)

    @property
    def watchdog_seconds(self) -> int:
        """SBD's watchdog timeout: its default 5 at factor 1 (sbd(8)).

        sbd runs at real-time priority, so a busy node hardly delays it; every fencing waits twice this long.
        """
        return _rounded_timeout(WATCHDOG_SECONDS, WATCHDOG_SECONDS * self.factor, WATCHDOG_MAX)

    @property
    def stonith_seconds(self) -> int:
        """Pacemaker's stonith-timeout: its default 60 at factor 1."""
        grown = STONITH_SECONDS + STONITH_PER_FACTOR * (self.factor - 1)
        return _rounded_timeout(STONITH_SECONDS, grown, STONITH_MAX)

    @property
    def load_threshold(self) -> str:
        """Pacemaker's load-threshold, a percentage: its default 80% at factor 1.

        The load average of an emulated node is above that with any work, so it does not indicate overload.
        """
        return f"{round(LOAD_PERCENT * self.factor)}%"

    @property
    def token_ms(self) -> int | None:
        """corosync's totem token in milliseconds; None if its default is sufficient."""
        wanted = TOKEN_PER_FACTOR_MS * self.factor
        if wanted <= TOKEN_DEFAULT_MS:
            return None
        return min(TOKEN_MAX_MS, math.ceil(wanted / 500) * 500)


def measured_timeouts(acceleration: Acceleration, guests: int, processors: int) -> ClusterTimeouts:
    """The timeouts of a lab with this number of VMs, on a host with this number of CPUs."""
    if clock_slowdown() > 1:  # the tests' stand-in for KVM
        return ClusterTimeouts()
    slowness = max(1.0, acceleration.boot_seconds / REFERENCE_BOOT_SECONDS)
    vms_per_cpu = max(1.0, guests / max(1, processors))
    return ClusterTimeouts(round(min(FACTOR_MAX, slowness * vms_per_cpu), 1))


def configured_timeout_factor() -> float:
    """The minimum timeout factor of a new lab: LABCTL_TIMEOUT_FACTOR, or 1. Raises UsageError."""
    return factor_from_environment("LABCTL_TIMEOUT_FACTOR")


def _rounded_timeout(base: float, scaled: float, maximum: float) -> int:
    """Round a scaled timeout up to a multiple of ten seconds, and keep it between `base` and `maximum`."""
    if scaled <= base:
        return math.ceil(base)
    rounded = math.ceil(scaled / 10) * 10
    return math.ceil(max(base, min(maximum, rounded)))
