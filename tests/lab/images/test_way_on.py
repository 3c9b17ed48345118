"""A family passes the acceptance test, but its web server cannot start. The student can still go on."""

import json
import shlex

import pytest

from labctl.base.errors import FAILED
from labctl.lab.down import labs
from tests.rig.broken_families import SECONDS, keep, up
from tests.rig.driver import Driver, labctl, refused
from tests.rig.small_course import BLOCK, EXERCISE, UNBLOCK, write_course

pytestmark = [pytest.mark.minutes(4), pytest.mark.alone]

NO_WEB_SERVER = "rm /usr/lib*/*/modules/mod_mime.so"
START_WEB_SERVER = "systemctl start {unit.web}"


def state_of_exercise(lab, course):
    listed = json.loads(
        labctl("exercise", "list", "--lab", lab.name, "--course", str(course), "--json").stdout
    )
    [state] = [exercise["state"] for exercise in listed["exercises"] if exercise["id"] == EXERCISE]
    return listed["active"], state


def offered_commands(result):
    [line] = [line for line in result.stderr.splitlines() if "labctl up" in line]
    return [shlex.split(command)[1:] for command in line[line.index("labctl up") :].split("&&")]


def test_a_failed_preparation_or_solution_leads_to_a_lab_that_works(debian, family, tmp_path):
    family("no-web", NO_WEB_SERVER)
    keep(debian)
    labctl("build", "--family", "no-web", timeout=SECONDS)
    up("t-way", "--storage", "none")
    first = Driver("t-way")
    assert first.json("status")["family"] == "no-web"

    course = write_course(tmp_path / "course", fault=f"{START_WEB_SERVER}; {BLOCK}")
    unprepared = first("exercise", EXERCISE, "--course", str(course), check=False)
    refused(unprepared, FAILED, error="exercise.step_failed", fix="--family debian")
    assert state_of_exercise(first, course) == ("", "todo")

    write_course(course, repair=f"{START_WEB_SERVER}; {UNBLOCK}")
    first("exercise", EXERCISE, "--course", str(course))
    unsolved = first("solve", check=False)
    refused(unsolved, FAILED, error="exercise.step_failed")
    assert state_of_exercise(first, course) == (EXERCISE, "open")
    assert offered_commands(unsolved) == offered_commands(unprepared)
    assert labs() == [first.name], "a second lab is only offered"

    second = Driver("t-way-debian")
    for command in offered_commands(unsolved):
        labctl(*command, timeout=SECONDS)
    second("solve")
    second("check")
    assert (first.json("status")["family"], second.json("status")["family"]) == ("no-web", "debian")
    assert state_of_exercise(first, course)[1] == state_of_exercise(second, course)[1] == "done"
