"""The versions by which the node's monitor reuses results."""

import os
import time
from types import SimpleNamespace

import pytest

from labctl.guest.scripts import changes, monitor, probe
from tests.rig.host_values import host_value


@pytest.mark.parametrize(
    ("output", "versions", "runs"),
    [
        ("echo fine", (1, 1, 1), 1),
        ("echo fine", (1, 2, 2), 2),
        ("echo fine", (None, None, None), 3),
        ("exit 102", (1, 1, 1), 3),
        ("echo '<failure op_key=\"a\"/>'", (1, 1, 1), 3),
        ("echo '<fence_event target=\"a\"/>'", (1, 1, 1), 3),
    ],
)
def test_a_tool_runs_again_unless_its_result_must_be_the_same(tmp_path, monkeypatch, output, versions, runs):
    monkeypatch.setitem(probe.TOOLS, "crm_mon", ["sh", "-c", f"echo >>{tmp_path}/runs; {output}"])
    request = {**host_value("request"), "member": True, "only": ["crm_mon"], "pace": 10.0}
    results = monitor.KeptResults()
    answers = [results.collect(request, {"pacemaker": version})["commands"] for version in versions]
    assert answers == [answers[0]] * 3
    assert (tmp_path / "runs").read_text() == "\n" * runs


@pytest.mark.parametrize(("versions", "runs"), [((1, 1, 2), 2), ((None, None, None), 3)])
def test_the_sockets_are_listed_once_for_each_version(tmp_path, monkeypatch, versions, runs):
    monkeypatch.setitem(probe.TOOLS, "crm_mon", ["echo", 'ocf:heartbeat:IPaddr2" role="Started"'])
    monkeypatch.setitem(probe.TOOLS, "cib", ["echo", "<configuration/>"])
    monkeypatch.setitem(probe.TOOLS, "listeners", ["sh", "-c", f"echo >>{tmp_path}/runs; echo LISTEN"])
    request = {**host_value("request"), "member": True, "only": ["crm_mon", "listeners"], "pace": 10.0}
    results = monitor.KeptResults()
    for version in versions:
        answer = results.collect(request, {"sockets": version})["commands"]
        assert (answer["listeners"]["out"], answer["crm_mon"]["cib"]) == ("LISTEN\n", "<configuration/>\n")
    assert (tmp_path / "runs").read_text() == "\n" * runs


def test_a_status_runs_no_tool_whose_result_the_versions_have_given(tmp_path, monkeypatch):
    for name in ("quorum", "jobs", "failed", "boot"):
        monkeypatch.setitem(probe.TOOLS, name, ["sh", "-c", f"echo {name} | tee -a {tmp_path}/runs"])
    monkeypatch.setattr(changes, "MANAGER", ["cat", str(tmp_path / "manager")])
    unchanged = SimpleNamespace(versions=lambda: {"access": 1, "corosync": 1})
    monkeypatch.setattr(monitor, "NodeChanges", lambda: unchanged)
    only = ["units", "quorum", "jobs", "failed", "boot"]
    request = {**host_value("request"), "member": True, "only": only, "pace": 10.0, "lab": "a"}
    node = monitor.NodeMonitor()

    (tmp_path / "manager").write_text("NJobs=0\nNFailedUnits=0\nSystemState=running\n")
    node.answer({"access": True, "pace": 10.0})
    results = node.answer(request)["commands"]
    assert (results["quorum"]["out"], results["boot"]["out"]) == ("quorum\n", "running\n")
    assert (tmp_path / "runs").read_text() == "quorum\n"

    (tmp_path / "manager").write_text("NJobs=0\nNFailedUnits=1\nSystemState=degraded\n")
    assert node.answer(request)["commands"]["failed"]["out"] == "failed\n"


def test_the_log_changes_with_every_line_that_the_probe_has_not_caused(tmp_path):
    path = tmp_path / "log"
    log = changes.DaemonLog(str(path))
    assert log.version() is None
    versions = []
    for mode, line in [("a", "a"), ("a", "Current ping state: S_IDLE"), ("a", "Diff: +++"), ("w", "b")]:
        with path.open(mode) as file:
            print(line, file=file, flush=True)
            assert log.is_open_in(str(os.getpid()))
        versions.append(log.version())
    assert versions[0] == versions[1]
    assert len(set(versions)) == 3
    assert not log.is_open_in(str(os.getpid()))


def test_without_systemd_its_units_have_no_version(monkeypatch):
    monkeypatch.setattr(changes, "MANAGER", ["false"])
    assert changes.systemd_version(10.0) is None


def test_the_units_have_a_new_version_when_one_ends_without_a_job(tmp_path, monkeypatch):
    monkeypatch.setattr(changes, "MANAGER", ["echo", "NJobs=0"])
    monkeypatch.setattr(changes, "RUNNING_UNITS", str(tmp_path))
    (link := tmp_path / "invocation:pcsd.service").touch()
    versions = [changes.systemd_version(10.0) for _ in range(2)]
    time.sleep(0.02)  # the resolution of a file's times
    link.unlink()
    assert versions[0] == versions[1] != changes.systemd_version(10.0)


@pytest.mark.parametrize(
    ("members", "runs"),
    [("1 1 a (local)\\n2 1 b", 3), ("1 1 a\\n2 1 b (local)", 2), ("1 1 a\\n2 1 b (local)\\n0 1 Qdevice", 3)],
)
def test_only_the_first_member_keeps_looking_at_the_votes(tmp_path, monkeypatch, members, runs):
    tool = ["sh", "-c", f"echo >>{tmp_path}/runs; printf 'Nodeid Votes Name\\n{members}\\n'"]
    monkeypatch.setitem(probe.TOOLS, "quorum", tool)
    watch = monitor.VoteWatch()
    for corosync in (1, 1, 2):
        watch.version(corosync, 10.0)
    assert (tmp_path / "runs").read_text() == "\n" * runs
