"""A class continues on the next morning, with the same links and the students' work."""

import json

import pytest

from tests.rig.classroom import EXERCISE, SECOND_EXERCISE, steps, write_class
from tests.rig.driver import FAMILY
from tests.rig.page import new_tab
from tests.rig.rebootable_host import rebootable_host

pytestmark = [pytest.mark.needs("browser"), pytest.mark.minutes(3)]


def class_(host, *words):
    return json.loads(host.labctl("class", *words, "--json").stdout)


@pytest.fixture(scope="module")
def file(tmp_path_factory):
    lab = {"nodes": 2, "storage": "none", "family": FAMILY}
    return write_class(tmp_path_factory.mktemp("night"), b"name\nAda\n", lab=lab)


@pytest.fixture(scope="module")
def host(image, file):
    with rebootable_host() as started:
        try:
            class_(started, "up", file)
            yield started
        finally:
            class_(started, "down")


@pytest.mark.parametrize(("evening", "exercise"), [("power-off", EXERCISE), ("crash", SECOND_EXERCISE)])
def test_a_student_finishes_the_exercise_after_a_reboot(host, file, browser, evening, exercise):
    links = class_(host, "links")
    class_(host, "exercise", exercise)
    with new_tab(browser) as student:
        student.open(links["students"][0]["url"])
        student.run("node1", "touch /root/half")
    if evening == "power-off":
        class_(host, "down", "--keep")
    host.reboot()

    assert class_(host, "status")["students"][0]["state"] == "stopped"
    started = class_(host, "up", file)
    assert (steps(started), started["links"]) == ([("start", None)], links)
    with new_tab(browser) as student:
        student.open(links["students"][0]["url"])
        student.see(assignment=exercise)
        student.run("node1", "mv /root/half /root/done")
        student.press("check")
        student.finished("course.check")
    assert class_(host, "status")["students"][0]["passed"]
