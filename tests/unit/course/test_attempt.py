"""Beginning, grading, solving and finishing an exercise, against a fake engine and a fake host."""

from __future__ import annotations

import errno
import json
from pathlib import Path
from typing import Any

import pytest

from labctl.base.errors import ActionFailed, BadFile, TimedOut, UsageError
from labctl.base.language import load
from labctl.base.paths import LabPaths
from labctl.base.run import RunResult
from labctl.base.text import translate as in_language
from labctl.course import attempt
from labctl.course import grade as grading
from labctl.course.checks.problem import PROBLEM
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import Exercise
from labctl.course.files.variables import of_lab
from labctl.course.records import progress
from labctl.course.steps import UNTIL, run_solution_step, run_step, run_steps
from labctl.diagnose import intent
from labctl.diagnose.checks.result import CheckStatus
from labctl.guest import scripts
from labctl.labfile.load import load_lab
from labctl.nodes.cluster import pcs
from labctl.nodes.engine.base import State
from labctl.pacemaker.idle import QUERY_PROPERTIES
from tests.fakes import recorded
from tests.fakes.course import FakeLabControl
from tests.fakes.engine import FakeEngine
from tests.rig.errors import raises_code

LAB = load_lab("spike", environment={})
ALL = tuple(node.name for node in LAB.nodes)
UNITS = {"chrony": "chrony.service"}
PROBE = ["python3", "-I", "-S", "-c", scripts.source("probe.py")]
TEXT = {"en": "words", "ko": "말"}


def made(**changes: Any) -> Exercise:
    """A small exercise."""
    return Exercise.model_validate(
        {
            "id": "day1/small",
            "title": TEXT,
            "aim": TEXT,
            "tasks": [TEXT],
            "hints": [TEXT],
            "nodes": list(ALL),
            "start": "nodes",
            "prepare": [{"on": ["node1"], "run": "prepare it"}],
            "solution": [{"on": ["all"], "run": "solve it", "why": TEXT}],
            "checks": [
                check("name", "hostname"),
                check("said", "command", run="say it", equals="yes", on=["node1"], requires=["name"]),
                check("reboot", "again", reboot=True, on=["node2"], checks=["name"], requires=["said"]),
            ],
            "at_start": ["said"],
            "near_miss": [
                {"why": TEXT, "steps": [{"on": ["node1"], "run": "miss it"}], "fails": "said", "says": "x"}
            ],
            "slide": "none",
            "links": ["https://example.com/"],
        }
        | changes
    )


def check(name: str, kind: str, **words: object) -> dict[str, object]:
    return {"id": name, "type": kind, "point": TEXT, "look": "look", **words}


@pytest.fixture
def engine() -> FakeEngine:
    """Four nodes whose probes print what was recorded of a healthy lab."""
    fake = FakeEngine(on=ALL, strict=False)
    for node in ALL:
        probed(fake, node)
    fake.script(["bash", "-c", "say it"], RunResult((), 0, "yes\n", ""))
    fake.script(["systemctl", "is-system-running"], RunResult((), 0, "running\n", ""))
    return fake


def probed(fake: FakeEngine, node: str, **changes: object) -> None:
    document = recorded.document("healthy", node) | changes
    document["commands"] = {"boot": {"rc": 0, "out": "running", "err": ""}} | document["commands"]
    fake.script(["python3", "-I"], RunResult((), 0, json.dumps(document), ""), node=node)


@pytest.fixture
def host(engine: FakeEngine) -> FakeLabControl:
    return FakeLabControl(engine)


@pytest.fixture
def here(host: FakeLabControl) -> ExerciseEnv:
    return ExerciseEnv(LAB, host, of_lab(LAB, {"unit": UNITS}), UNITS)


@pytest.fixture
def paths(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> LabPaths:
    monkeypatch.setenv("LABCTL_STATE", str(tmp_path))
    return LabPaths("spike", tmp_path)


def commands(engine: FakeEngine, word: str) -> list[tuple[str, str]]:
    """(node, command) of all shell commands that hold a word, in order."""
    found = []
    for call in engine.calls:
        words = call.arguments[0] if call.method == "run" else ()
        if isinstance(words, tuple) and words[:1] == ("bash",) and word in str(words[-1]):
            found.append((call.node, str(words[-1])))
    return found


def statuses(results: list[Any]) -> dict[str, set[str]]:
    found: dict[str, set[str]] = {}
    for result in results:
        found.setdefault(result.id, set()).add(result.status.value)
    return found


def all_passed(results) -> bool:
    return all(result.status is CheckStatus.PASSED for result in results)


# -- grading ----------------------------------------------------------------------------------------


def test_all_right_but_the_proof_was_left_out(here: ExerciseEnv, engine: FakeEngine) -> None:
    results = grading.grade(here, made(), proofs=False)
    assert statuses(results) == {"name": {"passed"}, "said": {"passed"}, "reboot": {"skipped"}}
    assert not all_passed(results)
    assert commands(engine, "reboot") == []


def test_a_proof_reboots_and_looks_again(here: ExerciseEnv, engine: FakeEngine) -> None:
    def reboot(words: tuple[str, ...], _: str | None) -> RunResult:
        probed(engine, "node2", uptime=0.0)
        return RunResult(words, 0, "", "")

    engine.script(["systemctl", "reboot"], reboot)
    results = grading.grade(here, made())
    assert all_passed(results), statuses(results)


@pytest.mark.parametrize("machines", [(), ("node2", "node3")])
def test_machines_flush_their_system_disk_before_a_proof(here, engine, machines):
    engine.with_disks.update(machines)
    proof = check("again", "again", run="cut the power", on=["node1"], checks=["name"])

    assert all_passed(grading.grade(here, made(checks=[check("name", "hostname"), proof])))

    runs = [(call.node, call.arguments[0]) for call in engine.calls if call.method == "run"]
    before_proof = runs[: runs.index(("node1", ("bash", "-c", PROBLEM + "cut the power")))]
    assert {node for node, argv in before_proof if argv[:2] == ("sync", "--file-system")} == set(machines)


def test_a_proof_that_breaks_something_fails_in_words(here: ExerciseEnv, engine: FakeEngine) -> None:
    def reboot(words: tuple[str, ...], _: str | None) -> RunResult:
        probed(engine, "node2", uptime=0.0, hostname="lost")
        return RunResult(words, 0, "", "")

    engine.script(["systemctl", "reboot"], reboot)
    [proof] = [result for result in grading.grade(here, made()) if result.id == "reboot"]
    assert proof.status is CheckStatus.FAILED
    assert "after a reboot of node2" in proof.message
    assert "is lost, not node2.example.com" in proof.message


def test_what_builds_upon_a_failure_is_not_tried(here: ExerciseEnv, engine: FakeEngine) -> None:
    probed(engine, "node3", hostname="lost")
    results = grading.grade(here, made())
    assert statuses(results) == {"name": {"passed", "failed"}, "said": {"skipped"}, "reboot": {"skipped"}}
    assert "name" in next(result.message for result in results if result.id == "said")
    assert commands(engine, "say it") == []


@pytest.mark.parametrize("works", [True, False])
def test_a_proof_by_a_command_is_put_back(here: ExerciseEnv, engine: FakeEngine, works: bool) -> None:
    proof = check("again", "again", run="shake it", undo="calm it", on=["node1", "node2"], checks=["name"])
    if not works:
        engine.script(["bash", "-c", PROBLEM + "shake it"], RunResult((), 1, "", "no way"), node="node2")
    results = grading.grade(here, made(checks=[check("name", "hostname"), proof]))
    assert all_passed(results) is works
    assert works or "`shake it` failed on node2: no way" in results[-1].message
    assert [node for node, _ in commands(engine, "calm it")] == ["node1", "node2"]


@pytest.mark.parametrize("wrote", ["no way", ""])
def test_a_proof_that_ends_badly_is_told_in_its_own_words(
    here: ExerciseEnv, engine: FakeEngine, wrote: str
) -> None:
    found = {"en": "It does not bear shaking", "ko": "흔들리지 않습니다"}
    proof = check("again", "again", run="shake it", found=found, on=["node2"], checks=["name"])
    engine.script(["bash", "-c", PROBLEM + "shake it"], RunResult((), 1, "", wrote), node="node2")
    results = grading.grade(here, made(checks=[check("name", "hostname"), proof]))
    assert results[-1].found[0].startswith("It does not bear shaking")
    assert ("(no way)" in results[-1].message) is bool(wrote)
    assert "shake it" not in results[-1].message


def test_a_proof_that_is_cut_off_says_so(here: ExerciseEnv, engine: FakeEngine) -> None:
    proof = check("again", "again", run="shake it", on=["node2"], checks=["name"])
    engine.script(["bash", "-c", PROBLEM + "shake it"], RunResult((), 124, "", "", timed_out=True))
    results = grading.grade(here, made(checks=[check("name", "hostname"), proof]))
    assert "it timed out after 60 s" in results[-1].message


def test_points_and_findings_name_the_labs_own_values(here: ExerciseEnv, engine: FakeEngine) -> None:
    named = {"en": "of {cluster.name}", "ko": "{cluster.name}의 것"}
    definition = check("it", "command", run="say it", equals="no", on=["node1"], found=named) | {
        "point": named
    }
    [found] = grading.grade(here, made(checks=[definition]), wait=False)
    filled = f"of {LAB.cluster.name}"
    assert (found.expected, found.found) == (filled, (filled,))
    assert found.message == f"Expected: {filled}. Found: {filled}."


@pytest.mark.parametrize(("name", "good"), [("{cluster.name}", True), ("other", False)])
def test_the_clusters_name_may_be_the_labs_own(
    here: ExerciseEnv, engine: FakeEngine, name: str, good: bool
) -> None:
    definition = {**check("it", "cluster", members=list(ALL)), "name": name}
    near = {"why": TEXT, "steps": [{"on": ["node1"], "run": "x"}], "fails": "it", "says": "x"}
    [found] = grading.grade(here, made(checks=[definition], at_start=["it"], near_miss=[near]))
    assert found.failed is not good, found.message


def test_a_silent_node_is_told_in_the_learners_language(here: ExerciseEnv, engine: FakeEngine) -> None:
    engine.stop("node3", timeout=1)
    results = grading.grade(here, made(), proofs=False, wait=False)
    [message] = [
        in_language(result.message, load("ko"))
        for result in results
        if result.failed and result.node == "node3"
    ]
    assert "전원이 꺼져 있습니다" in message
    assert "switched off" not in message


def test_a_failed_engine_gives_no_grade(here: ExerciseEnv, engine: FakeEngine) -> None:
    engine.failures["observe"] = failure = ActionFailed("The lab's podman service does not answer.")
    with pytest.raises(ActionFailed) as raised:
        grading.grade(here, made())
    assert raised.value is failure


@pytest.mark.parametrize(
    ("boot", "left", "waits"),
    [
        ("", [], True),  # systemd does not answer yet
        ("offline", [], True),
        ("starting", ["ssh", "pcsd"], True),
        ("starting", ["pcsd"], True),
        ("running", [], False),
    ],
)
def test_a_node_that_boots_is_waited_for(
    here: ExerciseEnv, engine: FakeEngine, boot: str, left: list[str], waits: bool
) -> None:
    run = "say it"
    jobs = "".join(f"{number} {name}.service start running\n" for number, name in enumerate(left))
    commands = recorded.document("healthy", "node3")["commands"]
    systemd = {"jobs": {"rc": 0, "out": jobs, "err": ""}, "boot": {"rc": 1, "out": boot, "err": ""}}
    looks = 0

    def probe(words: tuple[str, ...], _: str | None) -> RunResult:
        nonlocal looks
        looks += 1
        first = {"hostname": "lost", "uptime": 3.0, "commands": commands | systemd}
        document = recorded.document("healthy", "node3") | (first if looks == 1 else {})
        return RunResult(words, 0, json.dumps(document), "")

    def answer(words: tuple[str, ...], _: str | None) -> RunResult:
        return RunResult(words, 0, "yes" if looks > 1 else "no", "")

    engine.script(PROBE, probe, node="node3")
    engine.script(["bash", "-c", run], answer, node="node1")
    said: list[str] = []
    of_all = check("name", "hostname")
    asking = check("said", "command", run=run, equals="yes", on=["node1"])
    results = grading.grade(
        here, made(checks=[of_all, asking], at_start=["said"]), proofs=False, say=said.append
    )
    assert statuses(results)["name"] == ({"passed"} if waits else {"passed", "failed"})
    assert ("waiting: node3 is still booting" in said) == waits


@pytest.mark.parametrize("recovers", [True, False])
def test_a_node_that_answers_too_late_is_looked_at_again(
    here: ExerciseEnv, engine: FakeEngine, recovers: bool
) -> None:
    document = recorded.document("healthy", "node3")
    late = {"rc": None, "out": "", "err": "no answer within 5 s"}
    looks = 0

    def probe(words: tuple[str, ...], _: str | None) -> RunResult:
        nonlocal looks
        looks += 1
        changes = (
            {}
            if looks > 1 and recovers
            else {"hostname": "", "commands": document["commands"] | {"cib": late}}
        )
        return RunResult(words, 0, json.dumps(document | changes), "")

    engine.script(PROBE, probe, node="node3")
    results = grading.grade(here, made(), proofs=False)
    assert statuses(results)["name"] == ({"passed"} if recovers else {"passed", "failed"})
    assert looks == (2 if recovers else 1 + grading.SLOW_RETRIES)


@pytest.mark.parametrize(("late", "status"), [(1, "passed"), (1 + grading.SLOW_RETRIES, "failed")])
def test_a_check_that_an_overloaded_host_does_not_answer_is_repeated(here, engine, late, status):
    calls = []

    def answer(words, _):
        calls.append(words)
        if len(calls) <= late:
            raise TimedOut("podman did not answer.", code="podman.timeout")
        return RunResult(words, 0, "yes\n", "")

    engine.script(["bash", "-c", "say it"], answer, node="node1")
    assert statuses(grading.grade(here, made(), proofs=False))["said"] == {status}


def test_a_late_answer_at_the_end_of_a_long_wait_is_no_verdict(here, engine):
    right = recorded.document("healthy", "node3")

    def wrong(**answers):
        return right | {"hostname": "", "uptime": 1.0, "commands": right["commands"] | answers}

    booting = wrong(jobs={"rc": 0, "out": "7 chrony.service start running", "err": ""})
    late = wrong(cib={"rc": None, "out": "", "err": "no answer within 5 s"})
    documents = iter([*[booting] * (1 + grading.SLOW_RETRIES), late, right])
    engine.script(
        ["python3", "-I"], lambda words, _: RunResult(words, 0, json.dumps(next(documents)), ""), node="node3"
    )
    assert statuses(grading.grade(here, made(), proofs=False))["name"] == {"passed"}


@pytest.mark.parametrize("final", [True, False])
def test_what_no_waiting_mends_is_told_at_once(here: ExerciseEnv, engine: FakeEngine, final: bool) -> None:
    """Although the lab would be waited for: one of its nodes does not answer in time."""
    late = {"rc": None, "out": "", "err": "no answer within 5 s"}
    document = recorded.document("healthy", "node3")
    told = json.dumps(document | {"commands": document["commands"] | {"cib": late}})
    looks = 0

    def probe(words: tuple[str, ...], _: str | None) -> RunResult:
        nonlocal looks
        looks += 1
        return RunResult(words, 0, told, "")

    engine.script(PROBE, probe, node="node3")
    spoilt = check("said", "command", run="say it", equals="no", on=["node1"], final=final)
    results = grading.grade(here, made(checks=[spoilt], at_start=["said"]))
    assert statuses(results) == {"said": {"failed"}}
    assert looks == (1 if final else 1 + grading.SLOW_RETRIES)


# -- steps ------------------------------------------------------------------------------------------


def test_steps_run_on_their_nodes_and_stop_at_a_failure(here: ExerciseEnv, engine: FakeEngine) -> None:
    assert [done.node for done in run_step(here, made(), made().solution[0])] == list(ALL)
    engine.script(["bash", "-e"], RunResult((), 3, "", "broken"), node="node2")
    with raises_code("exercise.step_failed") as caught:
        run_steps(here, made(), made().solution)
    assert caught.value.message.values == {"node": "node2", "rc": 3}
    assert "broken" in caught.value.details


def test_a_step_that_is_so_already_is_left_out(here: ExerciseEnv, engine: FakeEngine) -> None:
    step = {"on": ["node1"], "run": "solve it", "unless": "is it so", "why": TEXT}
    [done] = run_step(here, made(), made(solution=[step]).solution[0])
    assert done.skipped
    assert commands(engine, "solve it") == []
    engine.script(["bash", "-c", "is it so"], RunResult((), 1, "", ""))
    run_steps(here, made(), made(solution=[step]).solution)
    assert len(commands(engine, "solve it")) == 1


def test_a_step_fails_if_its_effect_does_not_come(here: ExerciseEnv, engine: FakeEngine) -> None:
    solution = made(solution=[{"on": ["node1"], "run": "move it", "until": "it moved", "why": TEXT}]).solution
    run_steps(here, made(), solution)
    engine.script(["bash", "-c", UNTIL], RunResult((), 124, "", ""))
    with raises_code("exercise.step_failed") as caught:
        run_steps(here, made(), solution)
    assert "it moved" in caught.value.details


def waits(words: tuple[str, ...]) -> bool:
    return words[:2] == ("bash", "-c") and "crm_simulate" in words[2]


def test_a_step_that_settles_waits_for_the_cluster_after_its_command(
    here: ExerciseEnv, engine: FakeEngine
) -> None:
    steps = made(prepare=[{"on": ["node1"], "run": "change it", "settle": True}]).prepare
    run_steps(here, made(), steps)
    ran = [call.arguments[0] for call in engine.calls if call.method == "run"]
    command, query, wait = ran
    assert command[-1] == "change it"
    assert query == QUERY_PROPERTIES  # for the transition delay, which the command may have changed
    assert waits(wait)


@pytest.mark.parametrize("at", ["command", "wait"])
def test_a_step_that_does_not_settle_has_failed(here: ExerciseEnv, engine: FakeEngine, at: str) -> None:
    steps = made(prepare=[{"on": ["node1"], "run": "change it", "settle": True}]).prepare
    broken = RunResult((), 124, "", "it is still busy")
    beginning = ["bash", "-e"] if at == "command" else ["bash", "-c"]
    engine.script(beginning, broken)
    with pytest.raises(ActionFailed, match=r"failed on node1 \(exit code 124\)") as caught:
        run_steps(here, made(), steps)
    assert "it is still busy" in caught.value.details
    assert len(engine.called("run")) == (1 if at == "command" else 3), "no wait after a command that failed"


def test_a_snapshot_that_is_not_there_need_not_go(here: ExerciseEnv, host: FakeLabControl) -> None:
    steps = made(cleanup=[{"on": "host", "run": "labctl snapshot delete old"}]).cleanup
    run_steps(here, made(), steps)
    assert host.calls == []
    host.ages["old"] = 1.0
    run_steps(here, made(), steps)
    assert host.calls == [("snapshot", "delete", "old")]


def test_steps_on_the_host_create_and_restore_snapshots(here: ExerciseEnv, host: FakeLabControl) -> None:
    commands = [{"on": "host", "run": f"labctl snapshot {action} mine"} for action in ("create", "restore")]
    steps = made(cleanup=commands).cleanup
    run_steps(here, made(), steps)
    assert host.calls == [("keep", "mine"), ("restore", "mine")]
    host.fails = BadFile("damaged")
    with raises_code("exercise.step_failed", ActionFailed) as caught:
        run_steps(here, made(), steps)
    assert "damaged" in caught.value.details


# -- an exercise's life -----------------------------------------------------------------------------


def test_the_first_exercise_keeps_the_lab_as_it_was(
    here: ExerciseEnv, host: FakeLabControl, paths: LabPaths
) -> None:
    assert attempt.start(here, paths, made()) == attempt.BACKUP
    assert attempt.start(here, paths, made()) == ""
    assert host.calls == [("keep", "before-course"), ("go_to", "nodes"), ("go_to", "nodes")]


def test_begin_prepares_and_remembers(here: ExerciseEnv, engine: FakeEngine, paths: LabPaths) -> None:
    said: list[str] = []
    attempt.start(here, paths, made(), say=said.append)
    assert commands(engine, "prepare it") == [("node1", "prepare it")]
    assert said[-1] == "preparing day1/small"
    known = progress.load(paths)
    assert known.active == "day1/small"
    assert known.of("day1/small").started


@pytest.mark.parametrize(("family", "way_out"), [("debian", "doctor --report"), ("alma9", "--family debian")])
def test_a_failed_preparation_is_no_dead_end_and_no_attempt(here, engine, paths, family, way_out):
    engine.script(["bash", "-e"], RunResult((), 3, "", "broken"))
    here.lab = here.lab.model_copy(update={"family": family})
    with raises_code("exercise.step_failed") as caught:
        attempt.start(here, paths, made())
    assert way_out in caught.value.fix
    assert "broken" in caught.value.details
    assert not progress.load(paths).exercises


@pytest.mark.parametrize(("family", "way_out"), [("debian", "doctor --report"), ("alma9", "--family debian")])
def test_a_failed_solution_advises_a_reset_and_what_to_do_if_that_fails(here, engine, family, way_out):
    engine.script(["bash", "-e"], RunResult((), 3, "", "broken"))
    here.lab = here.lab.model_copy(update={"family": family})
    with raises_code("exercise.step_failed") as caught:
        run_solution_step(here, made(), made().solution[0])
    assert caught.value.commands[0][:4] == ["labctl", "exercise", "day1/small", "--reset"]
    assert "broken" in caught.value.details
    assert way_out in caught.value.details


def test_a_standby_is_intended_only_during_its_exercise(here: ExerciseEnv, paths: LabPaths) -> None:
    with_client = made(standby=["node2"])
    attempt.start(here, paths, with_client)
    assert intent.load(paths).standby == {"node2"}
    attempt.start(here, paths, made())
    assert not intent.load(paths).standby
    attempt.start(here, paths, with_client)
    attempt.finish(here, paths, with_client)
    assert not intent.load(paths).standby


def test_a_preparations_files_are_on_the_disk_before_its_next_step_and_the_student(here, engine, paths):
    engine.with_disks.add("node2")
    steps = [{"on": ["node2"], "run": "write"}, {"on": ["node1"], "run": "fence"}]
    attempt.start(here, paths, made(prepare=steps))
    words = [word for call in engine.calls if call.method == "run" for word in call.arguments[0]]
    expected = ["write", "sync", "fence", "sync"]
    assert [word for word in words if word in expected] == expected


def test_a_preparation_that_settles_begins_before_the_fence_devices_run(
    here: ExerciseEnv, host: FakeLabControl, paths: LabPaths
) -> None:
    attempt.start(here, paths, made(prepare=[{"on": ["node1"], "run": "prepare it", "settle": True}]))
    assert host.calls[-1] == ("go_to", "nodes", "fencing later")


def test_a_start_worth_keeping_is_restored_the_next_time(
    here: ExerciseEnv, host: FakeLabControl, paths: LabPaths
) -> None:
    exercise = made(keep=True)
    attempt.start(here, paths, exercise)
    kept = attempt.prepared_snapshot(exercise)
    assert host.calls[1:] == [("go_to", "nodes"), ("keep", kept)]
    attempt.start(here, paths, exercise)
    assert host.calls[3:] == [("restore", kept)]
    other = made(keep=True, prepare=[{"on": ["node1"], "run": "another"}])
    assert attempt.prepared_snapshot(other) != kept


@pytest.mark.parametrize("error", [BadFile("damaged"), UsageError("other nodes")])
def test_a_kept_start_that_cannot_be_restored_is_made_anew(
    here: ExerciseEnv, host: FakeLabControl, paths: LabPaths, error: Exception
) -> None:
    exercise = made(keep=True)
    kept = attempt.prepared_snapshot(exercise)
    host.ages |= {
        kept: 1.0,
        "start-day1-small-00000000": 1.0,
        attempt.BACKUP: 1.0,
        "start-day1-smaller-1": 1.0,
    }
    host.fails = error
    attempt.start(here, paths, exercise)
    assert host.calls == [
        ("restore", kept),
        ("go_to", "nodes"),
        ("snapshot", "delete", kept),
        ("snapshot", "delete", "start-day1-small-00000000"),
        ("keep", kept),
    ]


def test_a_full_disk_does_not_bar_the_way_to_the_start(
    here: ExerciseEnv, host: FakeLabControl, paths: LabPaths, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The record cannot be written before the start has made room; then it is."""
    attempt.start(here, paths, made())
    save = progress.save

    def full(*words: Any) -> Any:
        if ("go_to", "nodes") not in host.calls:
            raise OSError(errno.ENOSPC, "No space left on device")
        return save(*words)

    host.calls.clear()
    monkeypatch.setattr(progress, "save", full)
    attempt.start(here, paths, made(), reset=True)
    assert host.calls == [("go_to", "nodes")]
    assert progress.load(paths).active == "day1/small"


def test_what_was_under_way_is_cleared_away_first(
    here: ExerciseEnv, host: FakeLabControl, paths: LabPaths
) -> None:
    left = made(cleanup=[{"on": "host", "run": "labctl snapshot delete old"}])
    host.ages |= {"old": 1.0, attempt.BACKUP: 1.0}
    attempt.start(here, paths, made(), previous=left)
    assert host.calls == [("snapshot", "delete", "old"), ("go_to", "nodes")]


def test_after_finish_the_next_one_needs_no_restore(
    here: ExerciseEnv, engine: FakeEngine, host: FakeLabControl, paths: LabPaths
) -> None:
    attempt.start(here, paths, made())
    attempt.finish(here, paths, made())
    assert (progress.load(paths).active, progress.load(paths).at) == ("", "nodes")
    before = len(host.calls)
    attempt.start(here, paths, made())
    assert host.calls[before:] == []
    attempt.finish(here, paths, made())
    probed(engine, "node1", corosync_conf=False)
    before = len(host.calls)
    attempt.start(here, paths, made())
    assert host.calls[before:] == [("go_to", "nodes")], "somebody has used the lab meanwhile"
    attempt.finish(here, paths, made())
    before = len(host.calls)
    attempt.start(here, paths, made(), reset=True)
    assert host.calls[before:] == [("go_to", "nodes")], "--reset takes nobody's word"


def test_a_preparation_that_fails_leaves_no_exercise_under_way(
    here: ExerciseEnv, engine: FakeEngine, paths: LabPaths
) -> None:
    engine.script(["bash", "-e"], RunResult((), 1, "", "broken"))
    with pytest.raises(ActionFailed) as caught:
        attempt.start(here, paths, made())
    assert progress.load(paths).active == ""
    assert caught.value.fix == "labctl doctor --report report.json"


def test_the_state_is_concealed_from_the_preparation_to_the_end(here, engine, paths):
    concealed = {}
    attempt.start(
        here, paths, made(conceal=True), say=lambda line: concealed.update({line: paths.concealed.exists()})
    )
    assert concealed["preparing day1/small"]
    attempt.finish(here, paths, made())
    assert not paths.concealed.exists()

    attempt.start(here, paths, made(conceal=True))
    attempt.start(here, paths, made(id="day1/other"))
    assert not paths.concealed.exists()

    engine.script(["bash", "-e"], RunResult((), 1, "", "broken"))
    with pytest.raises(ActionFailed):
        attempt.start(here, paths, made(conceal=True))
    assert not paths.concealed.exists()


def test_a_node_that_is_off_counts_as_used(here: ExerciseEnv, engine: FakeEngine, paths: LabPaths) -> None:
    attempt.start(here, paths, made())
    attempt.finish(here, paths, made())
    rest = progress.load(paths).rest
    assert attempt.is_unchanged(here, rest)
    engine.stop("node2", timeout=1)
    assert engine.observe()["node2"].state is State.OFF
    assert not attempt.is_unchanged(here, rest)
    assert not attempt.is_unchanged(here, "")


def commands_on(engine: FakeEngine, node: str, *wanted: str) -> list[str]:
    runs = [call.arguments[0] for call in engine.calls if call.method == "run" and call.node == node]
    return [word for argv in runs for word in wanted if word in argv]


@pytest.mark.parametrize("keep", [False, True])
def test_a_start_ends_by_waiting_for_pcsd(
    here: ExerciseEnv, engine: FakeEngine, paths: LabPaths, keep: bool
) -> None:
    engine.script(["bash", "-e"], RunResult((), 0, "", ""))
    attempt.start(here, paths, made(prepare=[{"on": ["node1"], "run": "./prepare"}], keep=keep))
    assert commands_on(engine, "node1", "./prepare", pcs.AWAIT) == ["./prepare", pcs.AWAIT]
    assert commands_on(engine, "node4", pcs.AWAIT) == [pcs.AWAIT]
    assert asked_for_boot(engine) == keep, "what is kept is a start that has come to its end"


def asked_for_boot(engine: FakeEngine) -> bool:
    return any(
        isinstance(call.arguments[0], tuple) and "is-system-running" in call.arguments[0]
        for call in engine.calls
        if call.method == "run"
    )
