"""A failed check names the resources that are down after a failure, on the recorded status of a real lab."""

from __future__ import annotations

from dataclasses import replace

import pytest

from labctl.api.course.marks import of_checks
from labctl.base.paths import lab_paths
from labctl.base.run import RunResult, run
from labctl.course.causes.resources import CauseFinder
from labctl.course.checks.evaluate import evaluate
from labctl.course.checks.fact_checks import ExerciseFacts
from labctl.course.environment import ExerciseEnv
from labctl.pacemaker.status import parse_crm_mon
from tests.fakes import recorded
from tests.fakes.course import FakeLabControl
from tests.fakes.engine import FakeEngine
from tests.unit.course.test_attempt import ALL, LAB, check, made

FAULTS = parse_crm_mon((recorded.FOLDER / "many-faults.crm_mon.xml").read_text())
REASON = "systemd unit cron not found"  # of web, on node1 to node3
LOGGED = "cannot open /etc/crontab: Permission denied"
JOURNAL = f"""\
1797743711.1 node1 cron[7]: (CRON) INFO (pidfile fd = 3)
1797743711.2 node1 cron[7]: {LOGGED}; password=hunter2
1797743711.3 node1 systemd[1]: cron.service: Failed with result 'exit-code'.
"""


@pytest.fixture(autouse=True)
def _state_directory(monkeypatch, tmp_path):
    monkeypatch.setenv("LABCTL_STATE", str(tmp_path))
    lab_paths(LAB.name).logs.mkdir(parents=True)


def observed(**changes) -> ExerciseFacts:
    view = replace(FAULTS, **changes)
    return ExerciseFacts(LAB, ALL, recorded.edited(lambda facts: replace(facts, cluster=view)), {})


def environment() -> ExerciseEnv:
    engine = FakeEngine(on=ALL)
    engine.script(["bash"], lambda words, _: run(words, timeout=10, check=False))
    engine.script(["journalctl"], lambda words, _: RunResult(words, 0, JOURNAL, ""))
    return ExerciseEnv(LAB, FakeLabControl(engine), {}, {})


def unrecovered(facts: ExerciseFacts):
    return CauseFinder(environment(), facts).failures(only_down=True)


def graded(**keys):
    """The results of a command check on all nodes, and what its task shows."""
    env, exercise = environment(), made(checks=[check("page", "command", task=1, **keys)])
    finder, [page] = CauseFinder(env, observed()), exercise.checks
    results = [finder.with_advice(finder.explain(result)) for result in evaluate(env, observed(), page)]
    [task] = of_checks(env, exercise, results).tasks
    return results, [finding for problem in task.problems for finding in problem.found]


@pytest.mark.parametrize("anywhere", [False, True])
def test_the_failed_resource_comes_once_and_after_the_observation(anywhere: bool) -> None:
    results, shown = graded(run="false", found={"en": "no answer"}, any=anywhere)
    [cause] = [finding for finding in shown if REASON in finding]
    assert "web" in cause
    assert "node1, node2, node3" in cause
    assert "node4" not in cause
    assert shown[0].endswith("no answer")
    assert all(result.message.index(REASON) > result.message.index("no answer") for result in results)


def test_the_logged_line_is_a_finding_without_its_password_and_the_cleanup_is_advice() -> None:
    results, shown = graded(run="false")
    assert LOGGED in "".join(shown)
    assert "pcs resource cleanup web" not in "".join(shown)
    assert "pcs resource cleanup web" in results[0].advice
    assert results[0].advice in results[0].message
    assert "hunter2" not in "".join(shown)
    assert "journalctl" in results[0].hint


@pytest.mark.parametrize(("marker", "names_action"), [("exam", True), ("concealed", False)])
def test_a_student_who_has_to_find_the_fault_gets_no_cause(marker: str, names_action: bool) -> None:
    getattr(lab_paths(LAB.name), marker).touch()
    [result, *_], _ = graded(run="false")
    assert (LOGGED in result.message, "journalctl" in result.hint) == (False, False)
    assert (REASON in result.message) is names_action


def test_a_command_that_names_its_problem_gets_no_other_cause() -> None:
    results, _ = graded(run="problem 'no file system'")
    assert {result.found for result in results} == {("no file system",)}


def test_a_check_that_passes_names_no_failure() -> None:
    results, shown = graded(run="true")
    assert not any(result.failed or result.found for result in results)
    assert shown == []


@pytest.mark.parametrize("state", [{"role": "Started"}, {"role": "Stopped", "disabled": True}])
def test_the_old_failure_of_a_recovered_or_disabled_resource_is_no_cause(state) -> None:
    resources = tuple(replace(resource, failed=False, **state) for resource in FAULTS.resources)
    assert unrecovered(observed())
    assert unrecovered(observed(resources=resources)) == []


def test_without_quorum_a_failure_is_not_the_cause() -> None:
    assert unrecovered(observed(quorate=False)) == []
