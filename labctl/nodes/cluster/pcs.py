"""pcsd, the daemon that pcs calls on every node: its settings, and waiting for it to start."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from labctl.nodes.engine.base import PCSD_TIMER, RELEASE_PCSD, UNITS, WANTS, File

if TYPE_CHECKING:
    from labctl.nodes.engine.base import NodeAccess

PCSD_PORT: Final = 2224
START_SECONDS = 120.0

# pcsd.service starts after pcsd-ruby.service, so this delays both. They then start while Pacemaker only
# waits, instead of competing with corosync for the CPU.
AFTER_CLUSTER = "[Unit]\nAfter=corosync.service pacemaker.service\n"
# By default pcsd starts ten workers, which from pcs 0.12 on each import pcs, and polls them ten times a
# second. It adds temporary workers when all are blocked (pcs, pcs/daemon/async_tasks/scheduler.py).
# pcsd's own configuration file overrides these values.
ONE_WORKER = "[Service]\nEnvironment=PCSD_WORKER_COUNT=1 PCSD_CHECK_INTERVAL_MS=400\n"

# systemd knows whether pcsd is due: it has a start job, or on a slow node its timer is waiting
# (labctl.nodes.engine.guest_files). `systemctl start` joins that job. The unit is Type=notify, so the job
# ends when pcsd listens (pcs, pcs/daemon/run.py).
AWAIT = f"""
{RELEASE_PCSD}
until jobs=$(systemctl list-jobs --no-legend --plain pcsd.service 2>/dev/null); do sleep 0.2; done
case $jobs in
  *start*) ;;
  *) [ -e {WANTS}/pcsd.service ] || exit 0
     [ "$(systemctl show --property=SubState --value {PCSD_TIMER})" = waiting ] || exit 0 ;;
esac
echo waited
exec systemctl start pcsd.service
"""


def unit_files() -> list[File]:
    """Drop-ins that make pcsd cheap enough for all nodes to share one host."""
    return [
        File(f"{UNITS}/pcsd-ruby.service.d/labctl-order.conf", AFTER_CLUSTER.encode()),
        File(f"{UNITS}/pcsd.service.d/labctl-workers.conf", ONE_WORKER.encode()),
    ]


def await_pcsd(node: NodeAccess, timeout: float = START_SECONDS) -> bool:
    """If pcsd is due to start on the node, wait until it accepts requests. Returns whether it was due.

    A pcsd that a user has stopped or disabled stays stopped. Raises TimedOut, CommandFailed.
    """
    return "waited" in node.run(["sh", "-c", AWAIT], timeout=timeout).stdout
