"""A teacher's worked example is recorded from a live lab, and its test fails if it says something untrue."""

import pytest

from labctl import Lab
from labctl.api.course.reading import read
from labctl.api.course.testing import select
from tests.rig.course import open_tester, write_worked_example

pytestmark = pytest.mark.minutes(1)

UNTRUE = {
    (r"Kernel \d", "Colonel"): "exercise.example_differs",
    ("cat /root/kernal", "cat /root/kernel"): "exercise.step_failed",
}


def test_an_example_is_recorded_only_if_it_is_true(image, tmp_path):
    course = tmp_path / "course"
    with open_tester(tmp_path, [course]) as tester:
        for replacement, code in UNTRUE.items():
            write_worked_example(course, replacement)
            result = tester.record_example(select([], [course])[0])
            assert (result.steps[-1].id, result.code) == ("example", code)
            assert not (course / "banner.example.json").exists()
        write_worked_example(course)
        assert tester.record_example(select([], [course])[0]).status == "passed"
    [sheet] = read(Lab("none"), "extra/motd", family="debian", examples=True, courses=[course]).sheets
    assert sheet.example.steps[0].output.startswith("Kernel ")
    assert "/root/kernal" in sheet.example.failure[0].output, "stderr belongs to the output"
