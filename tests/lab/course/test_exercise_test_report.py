"""`labctl exercise test`, as a teacher runs it on their own exercises."""

import json
from pathlib import Path

import pytest
from junitparser import JUnitXml

from labctl.base.errors import FAILED
from labctl.base.paths import labs_root, students_root
from tests.rig.course import LONG, write_variant
from tests.rig.driver import FAMILY, labctl

pytestmark = pytest.mark.minutes(1)


def test_a_good_and_a_broken_exercise(image, tmp_path, monkeypatch):
    student = f"t-teacher-{tmp_path.parent.name}"[:32]
    monkeypatch.setenv("LABCTL_STUDENT", student)
    course, junit = tmp_path / "course", tmp_path / "report.xml"
    write_variant(course, "broken", ('"This is $(hostname -f)."', "hello"))
    write_variant(course, "motd")

    options = ["--family", FAMILY, "--course", str(course), "--journals", str(tmp_path / "journals")]
    result = labctl(
        "exercise",
        "test",
        *options,
        "--near-misses",
        "--json",
        "--junit",
        str(junit),
        check=False,
        timeout=LONG,
    )

    assert result.rc == FAILED, result.describe()
    broken, good = json.loads(result.stdout)["exercises"]
    assert good["status"] == "passed", good
    steps = ["lab", "start", "at-start", "solve", "check", "near-miss-1", "also-right-1"]
    assert [step["id"] for step in good["steps"]] == steps
    assert (broken["status"], broken["code"]) == ("failed", "exercise.wrong_grade")
    assert broken["steps"][-1]["id"] == "check"
    assert "named (node1)" in broken["details"]
    cases = {case.name: case.is_passed for suite in JUnitXml.fromfile(str(junit)) for case in suite}
    assert cases == {"extra/broken": False, "extra/motd": True}
    journals = Path(broken["journal"]).read_text(encoding="utf-8").split("\n== node")[1:]
    assert ["systemd[1]" in journal for journal in journals] == [True] * 4
    assert not (labs_root() / good["lab"]).exists()
    assert not [name for name in (student, "exercise-test") if (students_root() / f"{name}.json").exists()]
