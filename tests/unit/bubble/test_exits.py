"""Reading podman's event log while it is being written and rotated."""

import json
from types import SimpleNamespace

import pytest

from labctl.bubble.exits import exits
from tests.fakes.engine import FakeEngine


def event(name, status="died", **more):
    return json.dumps({"Name": name, "Status": status, **more}).encode() + b"\n"


def followed(log, *steps, engine=None, on_start=lambda name: None):
    """The exits seen if one step happens in each pause. A step is bytes to append, or a function."""
    remaining = list(steps)

    def wait(_):
        if not remaining:
            return True
        step = remaining.pop(0)
        step() if callable(step) else log.write_bytes(log.read_bytes() + step)
        return False

    return list(exits(engine or FakeEngine(), SimpleNamespace(wait=wait), on_start, log))


@pytest.fixture
def log(tmp_path):
    path = tmp_path / "events.log"
    path.write_bytes(event("earlier", ContainerExitCode=1))
    return path


def test_only_new_exits_of_containers_count(log):
    lines = event("node1", "exec_died") + event("node2", ContainerExitCode=129) + event("target")
    assert followed(log, lines) == [("node2", 129), ("target", 0)]


def test_running_containers_are_reported_and_then_those_that_start(log):
    started = []
    lines = event("node2", "init") + event("node2", "start") + event("node2", "exec")
    assert followed(log, lines, engine=FakeEngine(on=["node1"]), on_start=started.append) == []
    assert started == ["node1", "node2"]


def test_a_line_counts_when_it_is_complete(log):
    line = event("node2", ContainerExitCode=129)
    for cut in range(len(line)):
        assert followed(log, line[:cut], line[cut:]) == [("node2", 129)]


def test_a_line_that_was_begun_earlier_is_skipped(log):
    log.write_bytes(event("node1")[:9])
    assert followed(log, event("node1")[9:], event("node2")) == [("node2", 0)]


def test_containers_that_are_already_off_come_first(log):
    engine = FakeEngine(on=["node1", "node2"])
    engine.power_off("node2")
    assert [name for name, _ in followed(log, event("node1"), engine=engine)] == ["node2", "node1"]


@pytest.mark.parametrize("replaced", [True, False])
def test_a_rotation_ends_the_reading(log, replaced):
    def rotate():
        if replaced:
            log.unlink()
        log.write_bytes(b"x" * 1000 if replaced else b"")

    assert followed(log, rotate, lambda: pytest.fail("the old log is still followed")) == []
