"""pcsd, the daemon that pcs calls on every node: its port, and waiting for it to start."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from labctl.engine.base import RELEASE_PCSD, WANTS

if TYPE_CHECKING:
    from labctl.engine.base import Node

PCSD_PORT: Final = 2224
START_SECONDS = 120.0

# systemd knows whether pcsd is due: it has a start job, or on a slow node its timer is waiting
# (labctl.engine.guest_files). `systemctl start` joins that job. The unit is Type=notify, so the job ends when
# pcsd listens (pcs, pcs/daemon/run.py).
AWAIT = f"""
{RELEASE_PCSD}
until jobs=$(systemctl list-jobs --no-legend --plain pcsd.service 2>/dev/null); do sleep 0.2; done
case $jobs in
  *start*) ;;
  *) [ -e {WANTS}/pcsd.service ] || exit 0
     [ "$(systemctl show --property=SubState --value labctl-pcsd.timer)" = waiting ] || exit 0 ;;
esac
echo waited
exec systemctl start pcsd.service
"""


def await_pcsd(node: Node, timeout: float = START_SECONDS) -> bool:
    """If pcsd is due to start on the node, wait until it accepts requests. Returns whether it was due.

    A pcsd that a user has stopped or disabled stays stopped. Raises TimedOut, CommandFailed.
    """
    return "waited" in node.run(["sh", "-c", AWAIT], timeout=timeout).stdout
