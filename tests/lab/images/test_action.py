"""The run steps of action.yml with the real node image; its second job has no network at all."""

from __future__ import annotations

import shutil

import pytest

from labctl.base.errors import USAGE
from labctl.base.run import spawn
from labctl.base.wait import wait_until
from labctl.host.namespaces import unshare
from tests.rig.action import ACTION, STEPS, Job
from tests.rig.tiny_images import empty_state

pytestmark = pytest.mark.minutes(4)

LAB = "t-action"


@pytest.fixture
def offline(tmp_path):
    """The command prefix for a network namespace that has only its loopback interface."""
    log, script = tmp_path / "namespace.log", "ip link set lo up; echo up; exec sleep 7200"
    holder = spawn([*unshare("--net"), "sh", "-c", script], log_file=log)
    wait_until("the namespace", log.read_text, timeout=60)
    yield ("nsenter", f"--net=/proc/{holder.pid}/ns/net")
    holder.kill()
    holder.wait(timeout=30)


def test_one_job_fills_the_cache_and_the_next_needs_no_network(image, make_lab, offline, tmp_path):
    family = image.rpartition(":")[2]
    inputs = {"family": family, "nodes": "2", "args": "--storage 'userspace'"}
    lab, first = make_lab(LAB), Job(tmp_path / "first job", inputs)
    (first.directory / first.step("prepare")["archive"]).write_text("a damaged cache entry")
    filled = first.step("up")
    lab.down()
    assert (filled["family"], filled["cache-hit"]) == (family, "false")
    assert set(ACTION["outputs"]) <= set(filled)

    with empty_state() as new:
        second = Job(tmp_path / "second job", inputs, offline, **new.env, LABCTL_ACCEPTANCE="")
        assert second.run("ip", "route").stdout == ""
        prepared = second.step("prepare")
        assert prepared["key"] == filled["key"]
        shutil.move(first.directory / filled["archive"], second.directory / prepared["archive"])
        try:
            used = second.step("up")
            assert (used["cache-hit"], used["saved"], new.current(family)) == ("true", "", filled["saved"])
            assert new.json("prune", "--all")["removed"] == []
            assert new.json("ls")["images"][0]["used_by"] == [LAB, f"{LAB}/fresh"]
            second.labctl("validate")
        finally:
            second.labctl("down", "--all")
        new.json("prune", "--all")
        assert not new.contents()["directories"]


def test_families_have_cache_entries_of_their_own(tmp_path):
    keys = {Job(tmp_path / name, {"family": name}).step("prepare")["key"] for name in ("debian", "centos")}
    assert len(keys) == 2


@pytest.mark.parametrize(
    "inputs", [{"args": "'open"}, {"cache": "maybe"}, {"nodes": "$(touch ran)"}, {"args": "; touch ran"}]
)
def test_a_bad_input_fails_the_step_and_stays_text(tmp_path, inputs):
    job = Job(tmp_path / "job", inputs)
    assert job.run("bash", "-ec", STEPS["up"], check=False).rc == USAGE
    assert not list(job.directory.iterdir())
