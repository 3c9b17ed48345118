"""The timeout factor applies to a wait exactly once."""

from __future__ import annotations

import json
import math
from types import SimpleNamespace

import pytest

from labctl.base.deadline import Deadline, WallSeconds, scaled
from labctl.base.errors import TimedOut
from labctl.base.wait import wait_until
from labctl.nodes.engine.libvirt import LibvirtEngine
from labctl.nodes.engine.podman import PodmanEngine

SLOW_LAB = SimpleNamespace(timeout_factor=20.0)


@pytest.fixture
def clock(monkeypatch):
    clock = SimpleNamespace(now=1000.0, monotonic=lambda: clock.now)
    monkeypatch.setattr("labctl.base.deadline.time", clock)
    return clock


@pytest.mark.parametrize("lab", [SLOW_LAB, 20.0, 20])
def test_a_deadline_expires_after_its_seconds_times_the_factor(clock, lab):
    deadline = Deadline(3, lab)
    clock.now += 59
    assert (deadline.seconds, deadline.remaining, deadline.expired) == (60, 1, False)
    clock.now += 1
    assert deadline.expired
    clock.now += 1
    assert (deadline.seconds, deadline.remaining, deadline.expired) == (60, 0, True)


@pytest.mark.parametrize(("seconds", "expired"), [(0, True), (3, False), (math.inf, False)])
def test_a_fixed_deadline_has_the_given_length(clock, seconds, expired):
    deadline = Deadline.fixed(seconds)
    assert (deadline.remaining, deadline.expired) == (seconds, expired)


def test_the_factor_does_not_apply_twice(clock):
    deadline = Deadline(3, SLOW_LAB)
    for seconds in (scaled(3, SLOW_LAB), deadline.seconds, deadline.remaining):
        assert scaled(seconds, SLOW_LAB) == Deadline(seconds, SLOW_LAB).seconds == 60


def test_scaled_seconds_reach_other_programs_as_numbers():
    seconds = scaled(3, SLOW_LAB)
    assert (str(seconds), json.dumps(seconds)) == ("60.0", "60.0")


@pytest.mark.parametrize(("timeout", "limit"), [(3, 60), (WallSeconds(3), 3)])
def test_a_node_scales_only_nominal_timeouts(timeout, limit):
    calls = []

    def in_container(name, argv, stdin, timeout):
        calls.append((float(argv[3]), scaled(timeout, SLOW_LAB)))  # as the podman API does
        return 0, b"", b""

    def in_machine(name, argv, stdin, timeout):
        calls.append((float(argv[3]), timeout))
        return 0, b"", b""

    for kind, execute in ((PodmanEngine, in_container), (LibvirtEngine, in_machine)):
        engine = SimpleNamespace(timeout_factor=20.0, execute=execute, _run_directory=lambda _: None)
        kind.node(engine, "node1").run(["true"], timeout=timeout)
    assert calls == [(limit, limit + 100), (limit, limit + 200)]


def test_a_wait_ends_at_its_deadline_and_reports_the_whole_length(clock):
    def never():
        clock.now += 10

    deadline = Deadline(3, SLOW_LAB)
    clock.now += 30
    with pytest.raises(TimedOut, match=r"\b60\b"):
        wait_until("nothing", never, timeout=deadline, every=0)
    assert clock.now == 1060


def test_a_wait_checks_once_even_after_its_deadline():
    assert wait_until("a result", lambda: "result", timeout=Deadline.fixed(0)) == "result"
