"""Exercises that are about one of several things: their files, and which case a learner gets."""

from __future__ import annotations

from pathlib import Path

import pytest

from labctl.api.common.exercise_env import variable_names
from labctl.base.errors import UsageError
from labctl.base.paths import LabPaths
from labctl.base.run import run
from labctl.course import catalog, next_exercise
from labctl.course.checks.problem import PROBLEM, problem_message
from labctl.course.files import cases
from labctl.course.files.exercise import Exercise
from labctl.course.lint import lint
from labctl.course.records import progress
from labctl.course.records.progress import CourseProgress
from labctl.labfile.load import load_lab
from tests.fakes.course import read_exercise

VARIABLES = variable_names()
OWN = catalog.load(variables=VARIABLES)
FAULTS = OWN.find("day4/break-fix")
WITH_CASES = [exercise for exercise in OWN.exercises if exercise.cases]


@pytest.fixture
def faults(tmp_path: Path) -> Path:
    """labctl's exercise with two of its cases, as a teacher's. Returns its file."""
    built_in = catalog.BUILT_IN_DIRECTORY / "day4" / "break-fix.yaml"
    path = tmp_path / built_in.name
    path.write_text(built_in.read_text(encoding="utf-8"), encoding="utf-8")
    cases_of(path).mkdir()
    for name in ("ban", "firewall"):
        text = (cases_of(built_in) / f"{name}.yaml").read_text(encoding="utf-8")
        (cases_of(path) / f"{name}.yaml").write_text(text, encoding="utf-8")
    return path


def cases_of(path: Path) -> Path:
    return path.with_suffix(cases.FOLDER)


# -- files ------------------------------------------------------------------------------------------


def test_there_are_at_least_twelve_faults_to_find() -> None:
    assert len(FAULTS.cases) >= 12


@pytest.mark.parametrize(
    "exercise",
    [exercise.in_case(name) for exercise in WITH_CASES for name in exercise.cases],
    ids=lambda exercise: exercise.word,
)
def test_a_case_adds_to_its_exercise(exercise: Exercise) -> None:
    whole = OWN.find(exercise.id)
    added = whole.cases[exercise.case]
    assert exercise.prepare == (*whole.prepare, *added.prepare)
    assert set(exercise.at_start) > set(whole.at_start), "what was broken does not show"
    assert "{case." not in exercise.model_dump_json()
    assert exercise.in_case(exercise.case) == exercise, "in a case already, nothing is added again"


def test_the_symptom_of_a_case_continues_the_aim() -> None:
    symptom, aim = FAULTS.cases["ban"].aim, FAULTS.in_case("ban").aim
    assert (aim.en, aim.ko) == (f"{FAULTS.aim.en} {symptom.en}", f"{FAULTS.aim.ko} {symptom.ko}")


def test_an_unknown_variable_in_a_cases_aim_is_reported_in_its_file(faults: Path) -> None:
    (cases_of(faults) / "typo.yaml").write_text("aim: {en: '{vip.wbe} is silent.'}\n")
    [mistake] = lint([faults.parent], variables=VARIABLES).mistakes
    assert (Path(mistake.where.file).name, mistake.code) == ("typo.yaml", "variable")


def test_the_task_lists_the_names_of_all_cases() -> None:
    assert "ban, colocation, " in FAULTS.in_case("ban").tasks[0].en


@pytest.mark.parametrize(
    ("answer", "verdict"),
    [
        ("maintenance-mode", "right"),
        ('"Maintenance mode".', "right"),
        ("MAINTENANCE_MODE입니다", "right"),
        ("Full disk", "wrong"),
        ("maintenance", "not listed"),
        ("maintenance-mode, full-disk", "not listed"),
        ("", "not listed"),
    ],
)
def test_the_cause_that_is_asked_for_is_the_name_of_the_case(
    tmp_path: Path, answer: str, verdict: str
) -> None:
    [asked] = [check for check in FAULTS.in_case("maintenance-mode").checks if check.id == "cause"]
    (tmp_path / "cause").write_text(f"{answer}\n", encoding="utf-8")
    script = PROBLEM + asked.run.replace("</root/cause", f"<{tmp_path}/cause")
    done = run(["bash", "-c", script], timeout=30, check=False)
    assert verdict == ("right" if done.ok else "not listed" if problem_message(done.stderr) else "wrong")


def test_cases_are_no_exercises_of_their_own(faults: Path) -> None:
    found = lint([faults.parent], variables=VARIABLES)
    [good], wrong = found.exercises, found.mistakes
    assert (good.id, sorted(good.cases), wrong) == ("day4/break-fix", ["ban", "firewall"], [])


@pytest.mark.parametrize(
    ("old", "new", "code", "key"),
    [
        ("hints:", "hint:", "unknown-key", "cases.ban.hint"),
        ("[home]", "[hom]", "reference", "cases.ban.at_start.0"),
        ("- on: node1\n    run: crm", "- on: node9\n    run: crm", "node", "cases.ban.prepare.0.on"),
        ("--node {node1.hostname}", "--node {node1.hostnam}", "variable", "cases.ban.prepare.0.run"),
        ("hints:", "hints: [", "yaml", ""),
    ],
)
def test_a_mistake_in_a_case_is_seen_where_it_is(
    faults: Path, old: str, new: str, code: str, key: str
) -> None:
    path = cases_of(faults) / "ban.yaml"
    text = path.read_text(encoding="utf-8")
    assert old in text
    path.write_text(text.replace(old, new, 1), encoding="utf-8")
    _, found = read_exercise(faults, variables=VARIABLES)
    [mistake] = found
    assert (mistake.code, ".".join(map(str, mistake.path))) == (code, key)
    assert mistake.where.file == str(path)
    assert mistake.where.line > 1


def test_a_mistake_of_all_cases_is_told_once(faults: Path) -> None:
    text = faults.read_text(encoding="utf-8").replace("at_start: [cause]", "at_start: [caus]")
    faults.write_text(text, encoding="utf-8")
    _, found = read_exercise(faults, variables=VARIABLES)
    assert [(mistake.code, mistake.path, mistake.where.file) for mistake in found] == [
        ("reference", ("at_start", 0), str(faults))
    ]


# -- which one --------------------------------------------------------------------------------------


def known(**cases_begun: str) -> CourseProgress:
    """The record of a learner who has begun day4/break-fix in a case, and finished it."""
    made = CourseProgress(lab="x")
    return made.with_case(FAULTS.id, cases_begun["last"]) if cases_begun else made


def test_each_start_brings_another_case_until_all_were_there() -> None:
    record, seen = known(), []
    for _ in FAULTS.cases:
        begun = cases.in_case_to_start(FAULTS, record)
        seen.append(begun.case)
        record = record.with_case(begun.id, begun.case)
    assert sorted(seen) == sorted(FAULTS.cases)
    assert seen != sorted(seen), "the order tells nothing"
    assert cases.in_case_to_start(FAULTS, record).case == seen[0]


def test_beginning_anew_brings_the_same_case() -> None:
    record = known(last="firewall").model_copy(update={"active": FAULTS.id})
    assert cases.in_case_to_start(FAULTS, record).case == "firewall"
    assert cases.in_last_started_case(FAULTS, record).case == "firewall"


def test_a_case_that_is_gone_is_followed_by_any() -> None:
    assert cases.in_case_to_start(FAULTS, known(last="gone")).case in FAULTS.cases
    assert cases.in_last_started_case(FAULTS, known(last="gone")) == FAULTS


@pytest.mark.parametrize("before", ["day4/break-fix", "break-fix"])
def test_a_case_goes_by_its_name_and_by_a_number(before: str) -> None:
    assert OWN.find(f"{before}/ban").case == "ban"
    third = OWN.find(f"{before}/3")
    assert third.word == f"day4/break-fix/{cases.case_names(FAULTS)[2]}"
    assert OWN.find(f"{before}/{3 + len(FAULTS.cases)}") == third
    assert cases.in_case_to_start(third, known(last="ban")) == third


@pytest.mark.parametrize("word", ["break-fix/bna", "break-fix/0", "break-fix/-1", "break-fix/"])
def test_a_case_that_does_not_exist(word: str) -> None:
    with pytest.raises(UsageError) as caught:
        OWN.find(word)
    assert "ban, colocation" in caught.value.details


def test_an_exercise_without_cases_is_as_it_is() -> None:
    names = OWN.find("day1/names")
    assert cases.in_case_to_start(names, known()) is names
    assert cases.in_last_started_case(names, known()) is names
    assert (names.case, names.word) == ("", "day1/names")
    with pytest.raises(UsageError):
        OWN.find("day1/names/1")


def test_what_follows_is_told_of_a_case_as_of_its_exercise() -> None:
    lab, record = load_lab("default"), known()
    for name in ("ban", "firewall"):
        following = next_exercise.suggestion_after(OWN, record, lab, FAULTS.in_case(name))
        assert following == next_exercise.suggestion_after(OWN, record, lab, FAULTS)


# -- the record -------------------------------------------------------------------------------------


def test_the_record_knows_the_case(paths: LabPaths) -> None:
    progress.change(
        paths, lambda now: now.with_case(FAULTS.id, "ban").model_copy(update={"active": FAULTS.id})
    )
    assert cases.in_last_started_case(FAULTS, progress.load(paths)).case == "ban"
