"""Pausing a lab for the host's sleep, with a real D-Bus and a stand-in for logind."""

import contextlib
import os
import threading
import time

import pytest

from labctl.base.errors import ActionFailed
from labctl.base.wait import wait_until
from labctl.bubble import host_sleep
from labctl.bubble.faults import record
from labctl.host import logind as client
from labctl.nodes.engine.base import State
from tests.fakes.engine import FakeEngine
from tests.rig.logind import PrivateBus, StandInLogind

pytestmark = pytest.mark.needs("dbus")

VMS = ("node1", "node2")
MACHINES = (*VMS, "container")


@pytest.fixture
def bus(tmp_path_factory):
    with contextlib.closing(PrivateBus(tmp_path_factory.mktemp("bus"))) as bus:
        yield bus


@pytest.fixture
def logind(bus):
    with contextlib.closing(StandInLogind(bus)) as logind:
        yield logind


@pytest.fixture
def engine():
    return FakeEngine(on=MACHINES, strict=False)


@pytest.fixture
def daemon(paths, engine, bus, tmp_path, monkeypatch):
    """Runs the daemon's task during a block."""
    monkeypatch.setattr(host_sleep, "POLL_SECONDS", 0.1)
    monkeypatch.setattr(host_sleep, "PAUSED_POLL_SECONDS", 0.1)

    @contextlib.contextmanager
    def running():
        pause, stop = host_sleep.SleepPause(paths, engine, VMS, tmp_path), threading.Event()
        thread = threading.Thread(target=host_sleep.watch, args=("x", pause, bus.socket, stop))
        thread.start()
        try:
            yield
        finally:
            stop.set()
            thread.join(60)

    return running


def frozen(engine):
    return {name for name, machine in engine.observe().items() if machine.state is State.FROZEN}


def await_clocks(engine, names):
    """Return the seconds by which these VMs have been set ahead of the host."""

    def times():
        return {call.node: float(call.arguments[0][-1][1:]) for call in engine.calls if call.method == "run"}

    wait_until("the clocks", lambda: set(times()) == set(names), timeout=60, every=0.02)
    return {name: seconds - time.time() for name, seconds in times().items()}


def test_machines_are_paused_before_each_sleep_and_continue_with_the_hosts_time(daemon, logind, engine):
    with daemon():
        for _ in range(2):
            logind.sleep()
            assert frozen(engine) == set(MACHINES)
            engine.calls.clear()
            logind.wake()
            assert await_clocks(engine, VMS) == pytest.approx(dict.fromkeys(VMS, 0), abs=60)
            assert not frozen(engine)
    assert {(what, mode) for what, _, _, mode in logind.requests} == {("sleep", "delay")}
    assert not logind.locks


def test_faults_outlast_a_sleep(daemon, logind, engine, monkeypatch):
    shift = record.ActiveFault("f1", record.Fault("clock", ("node1",)), 0.0, None, {"step": 3600.0})
    monkeypatch.setattr(record, "active", lambda *_, **__: (shift,))
    engine.freeze("node2")
    with daemon():
        logind.sleep()
        engine.power_off("container")
        logind.wake()
        assert await_clocks(engine, ["node1"]) == pytest.approx({"node1": 3600}, abs=60)
    assert frozen(engine) == {"node2"}
    assert not engine.is_on("container")


def test_a_restarted_daemon_resumes_the_machines_only_after_the_sleep(daemon, logind, engine):
    with daemon():
        logind.sleep()
    engine.calls.clear()
    with daemon():
        wait_until("the daemon", lambda: engine.called("observe"), timeout=60, every=0.02)
        assert frozen(engine) == set(MACHINES)
    logind.wake()
    with daemon():
        await_clocks(engine, VMS)
    assert not frozen(engine)


def test_the_machines_continue_if_logind_ends_and_its_successor_is_used(daemon, bus, logind, engine):
    with daemon():
        logind.sleep()
        logind.close()
        await_clocks(engine, VMS)
        assert not frozen(engine)
        with contextlib.closing(StandInLogind(bus)) as successor:
            successor.sleep()
            assert frozen(engine) == set(MACHINES)


def test_a_failing_engine_neither_keeps_the_host_awake_nor_the_machines_paused(daemon, logind, engine):
    with daemon():
        engine.failures["freeze"] = ActionFailed("libvirt is restarting.")
        logind.sleep()
        engine.failures = {"thaw": ActionFailed("The disk is full.")}
        wait_until("the pause", lambda: frozen(engine) == set(MACHINES), timeout=60, every=0.02)
        logind.wake()
        wait_until("an attempt", lambda: engine.called("thaw"), timeout=60, every=0.02)
        engine.failures = {}
        await_clocks(engine, VMS)
    assert not frozen(engine)


def test_a_restart_by_exec_does_not_inherit_the_lock(bus, logind):
    with client.connect(bus.socket) as host:
        host.delay_sleep("labctl", "test")
        assert not os.get_inheritable(host._inhibitor)
