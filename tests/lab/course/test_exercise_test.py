"""`labctl exercise test` finds each kind of broken exercise, and removes its lab however it ends."""

import re
import signal

import pytest

from labctl.api.course.testing import select
from labctl.base.errors import INTERRUPTED
from labctl.base.paths import labs_root
from labctl.base.wait import wait_until
from tests.rig.course import documented_example, open_tester, write_variant
from tests.rig.driver import FAMILY, LABCTL, TIMEOUT, Begun

pytestmark = pytest.mark.minutes(4)

WITHOUT_THE_REBOOT = (re.search(r"  - id: reboot\n.*?(?=at_start)", documented_example(), re.DOTALL)[0], "")
# The mistake in the documented example, and the step and error code that must report it.
BROKEN = {
    "prepare": (('": >/etc/motd"', "exit 3"), "start", "exercise.step_failed"),
    "solved-at-start": (('": >/etc/motd"', "hostname -f >/etc/motd"), "at-start", "exercise.wrong_grade"),
    "near-miss": (("says: does not name", "says: fails to name"), "near-miss-1", "exercise.wrong_grade"),
    "alternative": (("$(uname -n)", "nobody"), "also-right-1", "exercise.wrong_grade"),
    "only-once": (('echo "This', 'mkdir /root/once; echo "This'), "solve-again", "exercise.step_failed"),
}


def test_each_mistake_fails_at_its_step(image, tmp_path):
    course = tmp_path / "course"
    for name, (mistake, _, _) in BROKEN.items():
        write_variant(course, name, mistake, WITHOUT_THE_REBOOT)
    outcomes = {}
    with open_tester(tmp_path, [course]) as tester:
        for exercise in select([], [course]):
            result = tester.test(exercise, "thorough" if exercise.name == "only-once" else "near-misses")
            outcomes[exercise.name] = (result.steps[-1].id, result.code)
    assert outcomes == {name: (step, code) for name, (_, step, code) in BROKEN.items()}


@pytest.mark.parametrize(
    ("number", "code"), [(signal.SIGINT, INTERRUPTED), (signal.SIGKILL, -signal.SIGKILL)]
)
def test_an_interrupted_run_leaves_no_lab(image, tmp_path, number, code):
    arguments = ["exercise", "test", "day1/names", "--family", FAMILY, "--journals", str(tmp_path)]
    begun = Begun([*LABCTL, *arguments], tmp_path / "output", None)
    begun.await_words("waiting for the nodes to boot")
    lab = labs_root() / re.search(r"exercise-test-\w+", begun.said)[0]
    assert lab.exists()
    begun.signal(number)
    assert begun.end() == code, begun.said
    assert "Traceback" not in begun.said
    wait_until("the lab to be removed", lambda: not lab.exists(), timeout=TIMEOUT)
