"""Virtual machines across a sleep that a stand-in for logind announces.

Their QEMU processes are stopped meanwhile, as by a real sleep. A machine that was not paused would find its
clock advanced, as it does with KVM.
"""

import contextlib
import sys
import time

import psutil
import pytest

from labctl import Lab
from labctl.base.paths import lab_paths
from labctl.base.run import run
from labctl.base.wait import wait_until
from labctl.bubble import start
from labctl.nodes.engine.base import State
from tests.rig.driver import FAMILY, Driver
from tests.rig.logind import PrivateBus, StandInLogind
from tests.rig.machines import BOOT_ID, MACHINES, UP_SECONDS, WITHOUT_ACCEPTANCE, outputs

pytestmark = [
    pytest.mark.needs("vm", "dbus"),
    pytest.mark.alone,
    pytest.mark.minutes(8),
    pytest.mark.timeout(3600),
]

SLEEP_SECONDS = 60
WITH_BUS = 'mkdir -p /run/dbus && mount --bind "$0" /run/dbus && exec "$@"'
CLOCKS = ("sh", "-c", "cut -d ' ' -f 1 /proc/uptime; date +%s")
RING = ("sh", "-c", "corosync-quorumtool -s | grep 'Ring ID'")


@pytest.fixture(scope="module")
def host(image, tmp_path_factory):
    """A lab, and the logind of the private mount namespace from which it was started."""
    lab = Driver("t-sleep")
    lab.timeout = UP_SECONDS
    with contextlib.ExitStack() as cleanup:
        bus = cleanup.enter_context(contextlib.closing(PrivateBus(tmp_path_factory.mktemp("bus"))))
        logind = cleanup.enter_context(contextlib.closing(StandInLogind(bus)))
        cleanup.callback(lab.down)
        private = ["unshare", "--mount", "--propagation", "slave", "sh", "-c", WITH_BUS, bus.socket.parent]
        up = ["up", "--lab", lab.name, "--family", FAMILY, *MACHINES, "--nodes", "2", "--no-snapshot"]
        run([*private, sys.executable, "-m", "labctl", *up], timeout=UP_SECONDS, env=WITHOUT_ACCEPTANCE)
        yield lab, logind


def processes(lab, word):
    init = psutil.Process(start.find(lab_paths(lab.name)).init)
    found = []
    for process in init.children(recursive=True):
        with contextlib.suppress(psutil.Error):
            if word in " ".join(process.cmdline()):
                found.append(process)
    return found


def states(lab):
    return {machine.state for machine in (lab.engine.observe() | lab.engine.appliances()).values()}


def clocks(lab):
    """How far node1's monotonic clock and its time are ahead of the host's, at least and at most."""
    before = time.time()
    readings = lab.on("node1", *CLOCKS).stdout.split()
    return [(float(reading) - time.time(), float(reading) - before) for reading in readings]


def await_waking(lab):
    wait_until("the machines to continue", lambda: states(lab) == {State.ON}, timeout=60)
    wait_until("the host's time", lambda: clocks(lab)[1][1] > -SLEEP_SECONDS / 4, timeout=120)


def test_the_cluster_does_not_notice_a_sleep(host):
    lab, logind = host
    before = outputs(lab, *BOOT_ID), outputs(lab, *RING)
    (_, uptime_before), _ = clocks(lab)
    logind.sleep()
    assert states(lab) == {State.FROZEN}
    emulators = processes(lab, "-sandbox")
    assert len(emulators) == 3
    try:
        for emulator in emulators:
            emulator.suspend()
        time.sleep(SLEEP_SECONDS)
    finally:
        for emulator in emulators:
            emulator.resume()
    logind.wake()
    await_waking(lab)
    (uptime_after, _), _ = clocks(lab)
    assert uptime_before - uptime_after > SLEEP_SECONDS
    assert (outputs(lab, *BOOT_ID), outputs(lab, *RING)) == before
    wait_until("a healthy lab", lambda: not Lab(lab.name).status().problems, timeout=120)


def test_a_killed_daemon_leaves_neither_a_lock_nor_a_paused_machine(host):
    lab, logind = host
    logind.sleep()
    [daemon] = processes(lab, "labctl.bubble.labd")
    daemon.kill()
    logind.wake()
    await_waking(lab)
    logind.await_lock()
    assert logind.locks == 1
    lab.down()
    assert not logind.locks
