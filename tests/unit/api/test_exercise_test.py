"""Which exercises `labctl exercise test` takes, in which labs, and what it refuses before starting one."""

import pytest

from labctl.api.course.tester import LabChoice
from labctl.api.course.testing import select
from labctl.base.errors import BAD_FILE, USAGE, BadFile, UsageError
from labctl.cli.main import run
from tests.rig.course import COURSE, EXERCISES, IN_DEFAULT_LAB, IN_MACHINES, IN_SCENARIOS, write_variant
from tests.rig.errors import error_codes


def words(exercises):
    return [exercise.word for exercise in exercises]


def test_the_default_is_the_course_in_every_case():
    assert words(select([])) == words(EXERCISES)


def test_days_cases_and_repeated_names():
    chosen = words(select(["names", "day1", "break-fix/ban", "day1/names"]))
    assert chosen[0] == "day1/names"
    assert sorted(chosen) == sorted([*words(COURSE.of_day("day1")), "day4/break-fix/ban"])


def test_a_teachers_directory_stands_for_its_own_exercises(tmp_path):
    write_variant(tmp_path, "motd")
    assert words(select([], [tmp_path])) == ["extra/motd"]
    assert words(select(["day1/ssh", "motd"], [tmp_path])) == ["day1/ssh", "extra/motd"]


def test_a_directory_without_exercises_is_an_error(tmp_path):
    with pytest.raises(UsageError) as refused:
        select([], [tmp_path])
    assert refused.value.code == "course.empty"


def test_an_invalid_file_is_not_skipped(tmp_path):
    write_variant(tmp_path, "motd")
    write_variant(tmp_path, "typo", ("start: nodes", "start: ndoes"))
    with pytest.raises(BadFile) as refused:
        select([], [tmp_path])
    assert refused.value.exit_code == BAD_FILE


def test_each_exercise_gets_the_lab_that_it_needs():
    choice = LabChoice(family="debian")
    assert all(choice.options_for(exercise) == {"family": "debian"} for exercise in IN_DEFAULT_LAB[::8])
    assert {choice.options_for(exercise)["mode"] for exercise in IN_MACHINES} == {"vm"}
    assert {choice.options_for(exercise)["scenario"] for exercise in IN_SCENARIOS} == {
        "qdevice",
        "dr",
        "booth",
    }


def test_with_mode_vm_exercises_share_one_lab():
    choice = LabChoice(mode="vm")
    assert choice.options_for(COURSE.find("day1/ssh")) == choice.options_for(COURSE.find("day3/gfs2"))


@pytest.mark.parametrize(
    ("choice", "name", "skipped"),
    [
        (LabChoice(mode="container"), "day3/gfs2", True),
        (LabChoice(mode="container"), "day3/apache", False),
        (LabChoice(storage="none"), "day3/apache", True),
        (LabChoice(family="centos"), "day3/drbd", True),
        (LabChoice(family="debian"), "day3/drbd", False),
        (LabChoice(), "day3/drbd", False),
    ],
)
def test_what_the_options_rule_out_is_skipped(choice, name, skipped):
    assert bool(choice.obstacle(COURSE.find(name))) == skipped


@pytest.mark.parametrize(
    ("arguments", "error"),
    [
        (["test", "day1/nmaes"], "exercise.not_found"),
        (["--family", "debian", "test", "day1/nmaes"], "exercise.not_found"),
        (["test", "day1/names", "--junit", "/absent/report.xml"], "output.invalid_path"),
        (["test", "day1/names", "--journals", "/dev/null/journals"], "output.invalid_path"),
    ],
)
def test_mistakes_are_refused_before_a_lab_starts(arguments, error, capsys, monkeypatch):
    monkeypatch.setattr("os.geteuid", lambda: 0)
    assert run(["exercise", *arguments]) == USAGE
    assert error in error_codes(capsys.readouterr().err)


def test_its_options_are_not_ignored_by_start():
    assert run(["exercise", "day1/names", "--family", "debian"]) == USAGE
