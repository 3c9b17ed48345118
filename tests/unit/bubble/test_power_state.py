"""Random lives of one node: its power state against a simulated machine, and against what was asked of it."""

import random
from collections import Counter
from dataclasses import replace

import pytest

from labctl.bubble import power_record
from labctl.bubble.power_record import PowerRecord
from labctl.bubble.power_state import EXIT_REBOOT, Actual, NodePower, PowerStep
from labctl.nodes.boot_delay import BootDelay, DelayCause
from labctl.nodes.engine.base import ObservedMachine, State

KILLED, SHUT_DOWN = 137, 130


class Life:
    """A machine and labd's work on it, in steps between which anything else may happen.

    should_run: the oracle. It follows the requests and the node's own deeds, and never reads `state`.
    may_write: the machine was killed, and no target has confirmed the end of its writes.
    """

    def __init__(self, seed, *, is_vm):
        self.random, self.is_vm = random.Random(seed), is_vm  # noqa: S311
        self.boots = 0
        self.machine = ObservedMachine("node1", State.OFF)
        self.state = NodePower()
        self.should_run = self.may_write = self.is_held = self.agent_awaits_off = False
        self.starting_from = None
        self.is_disconnecting = False
        self.history, self.counts = [], Counter()

    @property
    def runs(self):
        return self.machine.state is State.ON

    def boot(self):
        self.boots += 1
        self.machine = ObservedMachine("node1", State.ON, started=str(self.boots))
        self.may_write = self.agent_awaits_off = False

    def stop(self, code):
        if self.runs:
            ended = {"started": ""} if self.is_vm else {"ended": code}
            self.machine = replace(self.machine, state=State.OFF, **ended)
            self.may_write = code != SHUT_DOWN

    def event(self):
        """An event of podman, perhaps a repeated one, or a look at the machine."""
        self.state = self.state.observed(self.machine)
        assert self.state.observed(self.machine) == self.state

    # -- requests

    def off(self, *, by_bmc=False):
        self.state, self.should_run = self.state.switched_off(by_bmc=by_bmc), False

    def on(self, *, by_bmc=False):
        if self.state.actual is Actual.RUNNING:
            self.event()
        self.state, self.should_run = self.state.switched_on(by_bmc=by_bmc), True

    def fence_off(self):
        self.off(by_bmc=True)
        self.agent_awaits_off = True

    def fence_on(self):
        self.on(by_bmc=True)
        self.agent_awaits_off = False

    def cycle(self):
        self.state, self.should_run = self.state.switched_off().switched_on(), True

    def crash(self):
        self.event()
        self.state = self.state.crashed()

    def hold(self):
        self.is_held = True
        self.state = self.state.held(is_held=True)
        self.off()

    def heal(self):
        self.is_held = False
        self.state = self.state.held(is_held=False)
        self.on()

    # -- what labd learns only later. A request that overlaps with one of these may count before or after it.

    def reset(self):
        if self.runs and not self.is_vm:
            self.stop(EXIT_REBOOT)

    def shut_down(self):
        if self.runs and self.state.actual is Actual.RUNNING:
            self.stop(SHUT_DOWN)
            self.should_run = False

    def up(self):
        if self.state.actual is Actual.STOPPED and not self.runs:
            self.boot()
            self.should_run = True
            self.event()

    def restart_labd(self):
        self.starting_from, self.is_disconnecting = None, False
        self.state = self.state.after_restart()
        self.event()

    # -- labd's work

    def work(self, *, is_reliable=False):
        succeeds = is_reliable or self.random.random() < 0.7
        step = self.state.next_step
        if self.starting_from:
            self.finish_start()
        elif self.state.actual is Actual.CUTTING and (is_reliable or self.random.random() < 0.7):
            self.stop(KILLED)
            self.may_write &= not succeeds
            self.state = self.state.after_cut(is_confirmed=succeeds, at=len(self.history))
        elif self.is_disconnecting:
            self.is_disconnecting = False
            self.may_write &= not succeeds
            self.state = self.state.after_disconnect(is_confirmed=succeeds)
        elif step is PowerStep.DISCONNECT:
            self.is_disconnecting = True
        elif step is PowerStep.OBSERVE:
            self.event()
        elif step is PowerStep.BOOT and not self.state.is_held:
            self.begin_start(succeeds)

    def begin_start(self, succeeds):
        assert self.should_run, "it boots unasked"
        assert not self.is_held, "it boots during a fault"
        self.starting_from, self.state = self.state.actual, self.state.starting()
        self.has_started = succeeds
        if succeeds:
            self.boot()
            self.counts["boots"] += 1

    def finish_start(self):
        before, self.starting_from = self.starting_from, None
        self.state = self.state.after_start() if self.has_started else self.state.after_failed_start(before)

    # -- properties

    def check_bmc(self):
        if self.state.is_reported_on:
            is_settled = self.state.actual is Actual.STOPPED
            assert not (is_settled and self.agent_awaits_off), "the fence agent never sees it off"
        else:
            assert not self.runs, "the BMC reports a running node as off"
            assert not self.may_write, "the BMC reports a node as off that may still write"
            self.counts["reported off"] += 1

    def settle(self):
        """Nothing fails any more, so the node reaches the state that was last asked for."""
        for _ in range(8):
            self.event()
            self.work(is_reliable=True)
        if not self.is_held:
            assert self.runs == self.should_run
            assert self.state.next_step is None
        self.counts[f"settled {self.machine.state}"] += 1


STEPS = {
    "work": 24, "event": 5, "off": 2, "on": 3, "fence_off": 2, "fence_on": 3, "cycle": 1, "crash": 2,
    "hold": 1, "heal": 3, "reset": 5, "shut_down": 1, "up": 1, "restart_labd": 2, "settle": 1,
}  # fmt: skip


@pytest.mark.parametrize("is_vm", [False, True], ids=["container", "vm"])
def test_a_node_runs_if_and_only_if_it_should(is_vm):
    counts = Counter()
    for seed in range(500):
        life = Life(seed, is_vm=is_vm)
        for step in [*life.random.choices(list(STEPS), list(STEPS.values()), k=80), "settle"]:
            life.history.append(step)
            try:
                getattr(life, step)()
                life.check_bmc()
            except AssertionError as error:
                error.add_note(f"seed {seed}: {' '.join(life.history)}\n{life.state}\n{life.machine}")
                raise
        counts += life.counts
    assert all(counts[seen] > 100 for seen in ("boots", "reported off", "settled on", "settled off")), counts


def test_a_failed_init_is_retried_only_if_labd_has_begun_the_boot():
    """`up` reports the failure of a boot that it has begun."""
    running = ObservedMachine("node1", State.ON, started="1")
    failed = replace(running, state=State.OFF, ended=1)
    by_labd = NodePower().switched_on().starting().after_start()
    assert by_labd.observed(failed).next_step is PowerStep.BOOT
    assert by_labd.observed(running).observed(failed).next_step is PowerStep.BOOT
    assert NodePower().observed(running).observed(failed).next_step is None


@pytest.mark.parametrize("is_removal_seen", [False, True])
def test_a_recreated_node_is_left_to_up_until_it_is_powered_on(is_removal_seen):
    state = NodePower().switched_on().observed(ObservedMachine("node1", State.OFF, started="1"))
    if is_removal_seen:
        state = state.observed(None)
        assert (state.is_reported_on, state.next_step) == (True, None)
    created = ObservedMachine("node1", State.OFF, started="never")
    assert state.observed(created).next_step is None
    assert state.observed(created).switched_on().observed(created).next_step is PowerStep.BOOT


def test_a_boot_that_labd_has_missed_counts():
    off = NodePower().observed(ObservedMachine("node1", State.OFF, started="1", ended=EXIT_REBOOT))
    assert off.next_step is None
    again = off.observed(ObservedMachine("node1", State.OFF, started="2", ended=EXIT_REBOOT))
    assert again.after_disconnect(is_confirmed=True).next_step is PowerStep.BOOT


def test_the_state_is_stored_whole(tmp_path):
    (tmp_path / "run").mkdir()
    state = (
        NodePower().switched_off(by_bmc=True).after_cut(is_confirmed=False, at=1.5).switched_on(by_bmc=True)
    )
    record = PowerRecord(state, BootDelay(DelayCause.ERROR, "no space"))
    power_record.write(tmp_path, "node1", record)
    read = power_record.read(tmp_path, "node1")
    assert read == record
    assert (read.power.cycled_at, read.power.next_step) == (1.5, PowerStep.OBSERVE)
