"""A class continues on the next morning, with the same links and the students' work."""

import json
import shutil

import pytest

from labctl.base.paths import DEFAULT_STATE
from labctl.base.run import run
from tests.rig.classroom import EXERCISE, SECOND_EXERCISE, steps, write_class
from tests.rig.docs import page
from tests.rig.driver import FAMILY
from tests.rig.page import new_tab
from tests.rig.rebootable_host import rebootable_host

pytestmark = [pytest.mark.needs("browser", "rsync"), pytest.mark.minutes(5)]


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


def test_work_that_was_ready_gets_its_pass_although_the_lab_is_off(host, browser):
    links = class_(host, "links")
    class_(host, "exercise", EXERCISE)
    with new_tab(browser) as student, new_tab(browser) as teacher:
        student.open(links["students"][0]["url"])
        student.run("node1", "touch /root/done")
        teacher.open(links["teacher"])
        teacher.see(progress="ready")
    class_(host, "down", "--keep")
    [student] = class_(host, "exercise", SECOND_EXERCISE)["students"]
    assert student["graded"] == {"exercise": EXERCISE, "result": "passed"}


def test_a_copy_of_the_state_directory_has_the_work_and_its_snapshots(host):
    state, links = host.context.state_dir, class_(host, "up")["links"]
    lab = ("--lab", class_(host, "status")["students"][0]["lab"])
    class_(host, "exercise", EXERCISE)
    # A plain copy would lose the socket, and the extended attribute that hides a directory of the image.
    work = (
        "python3 -c \"import socket; socket.socket(socket.AF_UNIX).bind('/root/socket')\";"
        " rm -r /usr/share/doc; mkdir /usr/share/doc"
    )
    has_work = 'test -S /root/socket && test -z "$(ls /usr/share/doc)"'
    host.labctl("exec", "node1", *lab, "--", "sh", "-ec", work)
    host.labctl("snapshot", "create", "work", *lab)
    class_(host, "down", "--keep")

    copy = state.with_name(f"{state.name}-copy")
    command = page("how-to/class.md").section("Backing up and moving a class").command("rsync")
    command = command.replace(DEFAULT_STATE, str(state)).replace(f"root@new-host:{state}", str(copy))
    try:
        run(command.removeprefix("sudo ").split(), timeout=900)
        host.reboot()
        shutil.rmtree(state)
        copy.rename(state)
    finally:
        shutil.rmtree(copy, ignore_errors=True)

    assert class_(host, "up")["links"] == links
    assert class_(host, "status")["students"][0]["exercise"] == EXERCISE
    host.labctl("exec", "node1", *lab, "--", "sh", "-c", f"{has_work} && rm /root/socket")
    host.labctl("snapshot", "restore", "work", *lab)
    host.labctl("exec", "node1", *lab, "--", "sh", "-c", has_work)
