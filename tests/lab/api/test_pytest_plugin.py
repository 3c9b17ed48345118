"""The pytest plugin in a user's suite, on real labs. They have no cluster, which keeps the runs short."""

from __future__ import annotations

import re
import signal

import pytest

from labctl import Lab
from labctl.base.wait import wait_until
from tests.rig.driver import FAMILY, TIMEOUT
from tests.rig.suite import HEAD, TWO_WRITERS, suite_labs

pytestmark = pytest.mark.minutes(4)


def test_each_test_starts_from_the_state_that_it_asks_for(suite):
    suite.write("tests/lab.yaml", "services: {left: , right: }")
    suite.write(
        "tests/test_it.py",
        HEAD
        + """
        installs = []

        def install(lab):
            installs.append(lab.name)
            lab.node("node1").run("touch", "/root/installed", "/run/in-memory")

        @pytest.mark.lab(readonly=True)
        def test_hosts(lab, lab_hosts):
            host = lab_hosts["node2"]
            assert (list(lab_hosts), host.check_output("hostname -s")) == (["node1", "node2"], "node2")
            assert host.file("/bin/true").content == lab.node("node2").read_bytes("/bin/true")
            assert host.run("echo %s >&2; exit 3", "a b").stderr == "a b\\n"
            assert host.run("exit 3").rc == 3
            lab.node("node1").run("touch", "/run/no-restore")

        def test_fails(lab):
            assert has(lab, "/run/no-restore")
            lab.node("node1").run("touch", "/root/written")
            lab.node("node1").run("sh", "-c", "logger canary-$((6 * 7)); journalctl --sync")
            lab.inject_fault("power-off", "node1")
            raise RuntimeError("on purpose")

        @pytest.mark.lab(setup=install, readonly=True)
        @pytest.mark.parametrize("number", [1, 2])
        def test_setup(lab, number):
            assert len(installs) == 1 and has(lab, "/root/installed")
            assert not has(lab, "/run/in-memory") and not has(lab, "/root/written")

        def test_without_setup(lab):
            assert not has(lab, "/root/installed") and not lab.list_faults().active
            lab.node("node2").run("true")

        @pytest.mark.lab(scenario="nowhere")
        def test_bad_scenario(lab):
            pass

        @pytest.mark.lab(file="lab.yaml", nodes=None)
        def test_file(lab):
            assert [node.name for node in lab.nodes] == ["left", "right"]

        def test_released():
            from labctl import Lab
            assert not Lab(installs[0]).exists
        """,
    )
    output = suite.run().stdout
    problems = suite.problems()
    assert len(problems) == 8, output
    assert {name for name, text in problems.items() if text} == {"test_fails", "test_bad_scenario"}, output
    assert "RuntimeError: on purpose" in problems["test_fails"]
    assert "two-node" in problems["test_bad_scenario"]
    assert re.search(r"journal of node1 .*canary-42.*journal of node2 ", output, re.DOTALL)


def test_a_cib_reset_replaces_the_restore_unless_it_is_incomplete(suite):
    suite.write(
        "test_it.py",
        HEAD
        + """
        def install(lab):
            lab.node("node1").run("crm_attribute", "--name=installed", "--update=1")

        pytestmark = pytest.mark.lab(nodes=2, storage="none", setup=install, reset="cib")

        def has_property(lab, name):
            return lab.node("node1").run("crm_attribute", f"--name={name}", check=False).ok

        def test_changes_the_cib(lab):
            lab.node("node1").run("touch", "/run/no-restore")
            lab.node("node1").run("crm_attribute", "--name=changed", "--update=1")

        def test_stops_a_service(lab):
            assert has(lab, "/run/no-restore")
            assert has_property(lab, "installed") and not has_property(lab, "changed")
            lab.node("node2").run("systemctl", "stop", "pcsd")

        def test_after_the_fallback(lab):
            assert not has(lab, "/run/no-restore") and has_property(lab, "installed")
        """,
    )
    result = suite.run("-n", "1")
    assert result.ok, result.stdout
    assert re.findall(r"::(test_\w+) .*\[reset.incomplete]", result.stdout) == ["test_stops_a_service"]


def test_a_cib_reset_is_not_enough_for_the_end_of_a_run_on_an_existing_lab(suite):
    suite.write(
        "test_it.py",
        HEAD
        + """
        @pytest.mark.lab(reset="cib")
        def test_write(lab):
            lab.node("node1").run("touch", "/root/written")
            lab.inject_fault("freeze", "node2")

        @pytest.mark.lab(readonly=True)
        def test_read(lab):
            assert has(lab, "/root/written") and not lab.list_faults().active
        """,
    )
    with Lab.up("t-mine", nodes=2, until="nodes", storage="none", family=FAMILY, snapshot=False) as mine:
        suite.passes("--lab-use", mine.name)
        mine.node("node1").run("test", "!", "-e", "/root/written")


def test_an_existing_lab_is_restored_and_never_removed(suite):
    suite.write("test_it.py", HEAD + TWO_WRITERS)
    with Lab.up("t-mine", nodes=2, until="nodes", storage="none", family=FAMILY, snapshot=False) as mine:
        mine.node("node1").run("touch", "/root/mine")
        suite.passes("--lab-use", mine.name)
        assert {path.read_text() for path in suite.directory.glob("lab-*")} == {mine.name}
        mine.node("node1").run("test", "-e", "/root/mine", "-a", "!", "-e", "/root/written")
        assert mine.list_snapshots().names == []

        suite.passes("--lab-use", mine.name, "--lab-keep", "-k", "1")
        assert not suite.run("--lab-use", mine.name).ok
        assert all("snapshot restore before-pytest" in text for text in suite.problems().values())
        assert mine.list_snapshots().names == ["before-pytest"]


@pytest.mark.parametrize(
    ("number", "moment"),
    [(signal.SIGINT, "up"), (signal.SIGINT, "test"), (signal.SIGKILL, "up")],
    ids=["ctrl-c-during-up", "ctrl-c-during-test", "killed-during-up"],
)
def test_an_interrupted_run_leaves_no_lab(suite, number, moment):
    suite.write(
        "test_it.py",
        HEAD
        + """
        def test_it(lab):
            print("test started", flush=True)
            lab.node("node1").run("sleep", "100")
        """,
    )
    running = suite.begin("-s")
    if moment == "test":
        running.await_words("test started")
    else:
        wait_until("the lab", lambda: any(Lab(name).running for name in suite_labs()), timeout=TIMEOUT)
    running.signal(number)
    if number == signal.SIGINT:
        assert running.end() == pytest.ExitCode.INTERRUPTED, running.said
    else:
        assert running.end() == -number
        wait_until("the helper process to remove the lab", lambda: not suite_labs(), timeout=TIMEOUT)
