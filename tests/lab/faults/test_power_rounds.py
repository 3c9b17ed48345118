"""Seeded rounds of overlapping crashes, fencings, resets and power cycles, while each node writes.

Every node returns, none boots unasked, and no synced write is lost. LABCTL_TEST_POWER_ROUNDS sets the number
of rounds, and LABCTL_TEST_SEED selects them.
"""

import os
import random
import re
import threading
import time
from collections import Counter
from functools import partial

import pytest

from labctl import Lab
from labctl.base.errors import ActionFailed, LabError, UsageError
from labctl.base.threads import ThreadPool, in_parallel
from labctl.base.wait import wait_until
from tests.rig import power_control
from tests.rig.driver import FQDN, Driver
from tests.rig.releases import SEED

ROUNDS = int(os.environ.get("LABCTL_TEST_POWER_ROUNDS", "3"))
pytestmark = [
    pytest.mark.minutes(1 + ROUNDS / 2),
    pytest.mark.needs("test"),
    pytest.mark.timeout(600 * ROUNDS),
]

NODES = ("node1", "node2", "node3")
LONGEST_PAUSE = 1.2  # s between two events; a boot takes about as long
# Whether a node should run after each request.
REQUESTS = {
    "off": False,
    "on": True,
    "cycle": True,
    "fence-off": False,
    "fence-reboot": True,
    "bmc-cycle": True,
}
BLOCKS_PER_NODE = 50_000
# Appends the record $0 to a file on the node's disk, and writes it to the block $1 of a shared disk.
WRITE = """test -b /dev/sdd && echo "$0" >>/root/records && sync /root/records /root &&
echo "$0" | dd of=/dev/sdd bs=4096 seek="$1" conv=sync,notrunc oflag=direct,dsync status=none &&
echo synced"""
READ = """cat /root/records; echo SHARED
dd if=/dev/sdd bs=4096 skip="$0" count="$1" iflag=direct status=none | tr -d '\\0'"""


def disable(lab, *units):
    script = 'systemctl disable --now "$@" && sync --file-system /etc'
    in_parallel(lambda node: lab.on(node, "sh", "-c", script, "sh", *units), NODES)


@pytest.fixture(scope="module")
def lab(image):
    driver = Driver("t-rounds")
    try:
        driver.up("--nodes=3", "--no-snapshot")
        disable(driver, "pcsd")  # its start is the most expensive part of a boot
        yield driver
    finally:
        driver.down()


class Records:
    """Numbered writes of one node, and which of them it has acknowledged."""

    def __init__(self, lab, node):
        self._lab, self._node = lab, node
        self._first_block = NODES.index(node) * BLOCKS_PER_NODE
        self._prefix = f"{time.monotonic_ns()}-"
        self._sent = 0
        self.synced = set()

    def write_until(self, stop):
        pause = 0
        while not stop.wait(pause):
            record, block = f"<{self._prefix}{self._sent}>", self._first_block + self._sent
            self._sent += 1
            written = self._lab.on(self._node, "sh", "-c", WRITE, record, str(block), check=False)
            pause = 0.1 if "synced" in written.stdout else 0.5  # a failure is expensive
            if "synced" in written.stdout:
                self.synced.add(record)

    def check(self):
        argv = ("bash", "-o", "pipefail", "-c", READ, str(self._first_block), str(self._sent))
        local, _, shared = self._lab.on(self._node, *argv).stdout.partition("SHARED")
        for disk, text in (("its own", local), ("the shared", shared)):
            lost = self.synced - set(re.findall(r"<[\d-]+>", text))
            assert not lost, f"{self._node} has lost synced writes on {disk} disk"


class Round:
    """For each victim, one thread makes requests, and another causes accidents, which must not change them.

    A cluster also makes requests. They are taken from what the BMCs log.
    """

    def __init__(self, lab, number, *, has_cluster):
        self._lab, self._api, self._has_cluster = lab, Lab.open(lab.name), has_cluster
        dice = random.Random(f"{SEED}/{number}")  # noqa: S311
        accidents = ["crash", "reset", *(["stonith"] if has_cluster else [])]

        victims = dice.sample(NODES, k=dice.choice([1, 2, 2, 2, 3]))

        def script(events):
            chosen = dice.choices(events, k=dice.choice([1, 1, 2]))
            return [(dice.uniform(0, LONGEST_PAUSE), event) for event in chosen]

        self.scripts = [(node, script(events)) for node in victims for events in (list(REQUESTS), accidents)]
        self.restarts_daemon_after = dice.uniform(0, 2 * LONGEST_PAUSE) if dice.random() < 0.2 else None
        self._should_run = dict.fromkeys(NODES, True)
        self._log_before_request = dict.fromkeys(NODES, len(power_control.daemon_log(lab)))
        self._daemon_is_back = threading.Event()
        self.happened = Counter()

    def disturb(self):
        jobs = [self._restart_daemon, *(partial(self._play, *script) for script in self.scripts)]
        in_parallel(lambda job: job(), jobs)

    def _restart_daemon(self):
        if self.restarts_daemon_after is not None:
            time.sleep(self.restarts_daemon_after)
            power_control.restart_daemon(self._lab, "HUP")
            self.happened["restart of labd"] += 1
        self._daemon_is_back.set()

    def _play(self, node, script):
        for pause, event in script:
            time.sleep(pause)
            may_meet_restart = self.restarts_daemon_after is not None and not self._daemon_is_back.is_set()
            try:
                self._cause(node, event)
            except ActionFailed:
                if not may_meet_restart:
                    raise
                assert self._daemon_is_back.wait(self._lab.timeout)
                self._cause(node, event)  # a request that got no answer may or may not have counted

    def _cause(self, node, event):
        if event in REQUESTS:
            self._log_before_request[node] = len(power_control.daemon_log(self._lab))
            self._should_run[node] = REQUESTS[event]
            self._request(node, event)
        elif event == "reset":
            power_control.reset(self._lab, node)
        elif event == "stonith":
            peer = NODES[NODES.index(node) - 1]
            self._lab.on(
                peer, "systemd-run", "--quiet", "stonith_admin", "--reboot", node + FQDN, check=False
            )
        elif not self._crash(node):
            return
        self.happened[event] += 1

    def _request(self, node, request):
        if request.startswith("fence-"):
            self._fence_off(node)
            if request == "fence-reboot":
                power_control.ask_bmc(self._lab, node, "on")
        elif request == "bmc-cycle":
            power_control.ask_bmc(self._lab, node, "cycle")
        else:
            self._api.power(request, node)

    def _fence_off(self, node):
        power_control.ask_bmc(self._lab, node, "off")

        def is_done():
            is_off = "is off" in power_control.ask_bmc(self._lab, node, "status").stdout
            return is_off or self._last_bmc_action(node) == "on"  # the cluster's reboot came in between

        wait_until(f"the BMC of {node} to report off", is_done, timeout=self._lab.timeout)

    def _crash(self, node):
        try:
            self._api.inject_fault("crash", node)
        except (UsageError, ActionFailed) as error:
            if error.code not in ("fault.node_not_running", "fault.already_active"):
                raise
            return False
        return True

    def _bmc_actions(self, node):
        """What the node's BMC has done since this round's last request for the node began."""
        log = power_control.daemon_log(self._lab)[self._log_before_request[node] :]
        return re.findall(rf"BMC of {node}: power (\w+) done", log)

    def _last_bmc_action(self, node):
        return ["", *self._bmc_actions(node)][-1]

    def _is_fenced_off(self, node):
        """Whether the cluster has powered the node off. Its agent may then have died."""
        return self._has_cluster and self._last_bmc_action(node) == "off"

    def check_power(self):
        for node in filter(self._should_run.get, NODES):
            wait_until(
                f"{node} to return",
                lambda node=node: self._lab.engine.is_on(node) or self._is_fenced_off(node),
                timeout=self._lab.timeout,
            )
        if off := [node for node in NODES if not self._should_run[node]]:
            time.sleep(2 * LONGEST_PAUSE)
        for node in off:
            is_on = self._lab.engine.is_on(node)
            was_asked = self._has_cluster and "on" in self._bmc_actions(node)
            assert was_asked or not is_on, f"{node} has booted unasked"
            self.happened["stayed off"] += not is_on
            self._api.power("on", node)

    def await_all_back(self):
        def is_back(node):
            return self._lab.on(node, "test", "-b", "/dev/sdd", check=False).ok

        def has_recovered():
            if not self._has_cluster:
                return all(map(is_back, NODES))
            for node in filter(self._is_fenced_off, NODES):
                if not any(self._runs_fence_agent(peer) for peer in NODES):
                    self._log_before_request[node] = len(power_control.daemon_log(self._lab))
                    self._api.power("on", node)
                    self.happened["left off by a fence agent"] += 1
            view = self._lab.view(*NODES)
            return view and view.quorate and len(view.healthy) == len(NODES) and all(map(is_back, NODES))

        wait_until("all nodes to be back", has_recovered, timeout=self._lab.timeout, every=0.5)

    def _runs_fence_agent(self, node):
        return self._lab.on(node, "pgrep", "-f", "fence_ipmila[n]", check=False).ok


@pytest.mark.parametrize("has_cluster", [True, False], ids=["pacemaker", "bare"])
def test_every_node_returns_none_boots_unasked_and_no_synced_write_is_lost(lab, has_cluster):
    """Without Pacemaker, a round is short, and only the test's requests can explain a boot."""
    if not has_cluster:
        disable(lab, "pacemaker", "corosync")
    all_records, happened = [Records(lab, node) for node in NODES], Counter()
    for number in range(ROUNDS):
        round_, stop = Round(lab, number, has_cluster=has_cluster), threading.Event()
        try:
            with ThreadPool(len(NODES)) as pool:
                writers = [pool.submit(records.write_until, stop) for records in all_records]
                try:
                    round_.disturb()
                finally:
                    stop.set()
            for writer in writers:
                writer.result()
            round_.check_power()
            round_.await_all_back()
            for records in all_records:
                wait_until(
                    "a node that stays on to be read", partial(was_checked, records), timeout=lab.timeout
                )
        except (AssertionError, LabError) as error:
            error.add_note(f"round {number}: {round_.scripts}, labd after {round_.restarts_daemon_after}")
            raise
        happened += round_.happened
        print(f"round {number} passed at {time.strftime('%X')}", flush=True)  # noqa: T201
    print(dict(happened), "synced:", [len(records.synced) for records in all_records])  # noqa: T201
    assert all(records.synced for records in all_records)


def was_checked(records):
    """A fencing that was still pending may hit the node, which then cannot read until it has its disks."""
    try:
        records.check()
    except ActionFailed:
        return False
    return True
