"""An exercise that needs a package mirror, in a lab of fake nodes with and without one."""

from __future__ import annotations

import pytest
import yaml

from labctl import Context, Lab
from labctl.base import events
from labctl.course import catalog, mirror
from labctl.course.records import progress
from labctl.course.steps import AS_LOGGED_IN
from labctl.lab import resolved
from tests.rig import records
from tests.rig.errors import raises_code
from tests.unit.api.test_course_api import answer, directory, engine, exercise, host  # noqa: F401

INSTALL = "extra/install"  # the first of its day
TEST = [*AS_LOGGED_IN, "bash", "-c", mirror.TEST]


@pytest.fixture
def seen():
    return []


@pytest.fixture
def course(host, directory, seen, monkeypatch):  # noqa: F811
    monkeypatch.setattr(mirror, "REUSE_SECONDS", 0)
    (directory / "install.yaml").write_text(yaml.safe_dump(exercise(INSTALL) | {"needs": ["mirror"]}))
    return Lab("x", Context(on_event=seen.append)).course([directory])


@pytest.fixture
def offline(engine):  # noqa: F811
    answer(engine, TEST, rc=100)
    return engine


def test_the_start_is_refused_before_the_lab_changes(course, offline, host, paths):  # noqa: F811
    course.start("extra/small")
    host.calls.clear()
    with raises_code("exercise.no_mirror") as caught:
        course.start(INSTALL)
    assert "LABCTL_DEBIAN_MIRROR" in caught.value.fix
    assert host.calls == []
    assert progress.load(paths).active == "extra/small"


def test_a_day_continues_without_it_and_says_so(course, offline, seen):
    assert course.start("extra").exercise.id == "extra/small"
    assert any(isinstance(event, events.Warned) and INSTALL in event.message for event in seen)


def test_a_day_is_complete_without_it_until_a_mirror_answers(course, offline, paths):
    course.start("extra")
    for name in ("extra/small", "extra/zother"):
        records.record_pass(paths, name)
    assert course.start("extra").exercise is None
    assert course.next_steps().day_complete
    answer(offline, TEST)
    assert course.start("extra").exercise.id == INSTALL


def test_one_node_that_reaches_the_mirror_is_enough(course, offline):
    answer(offline, TEST, node="node2")
    assert course.start(INSTALL).exercise.id == INSTALL


def test_an_open_attempt_survives_the_loss_of_the_mirror(course, offline):
    answer(offline, TEST)
    course.start(INSTALL)
    answer(offline, TEST, rc=100)
    assert course.start("extra").resumed
    assert course.start(INSTALL).resumed


@pytest.mark.parametrize(("host_is_offline", "first"), [("", INSTALL), ("no route", "extra/small")])
def test_the_host_decides_if_no_node_has_a_network(course, offline, monkeypatch, host_is_offline, first):
    answer(offline, TEST, rc=mirror.UNTESTABLE)
    for variable in (mirror.VARIABLE, mirror.EL_VARIABLE):
        monkeypatch.delenv(variable, raising=False)
    monkeypatch.setattr(mirror, "host_proxy", lambda: None)
    monkeypatch.setattr(mirror, "why_no_outside", lambda: host_is_offline)
    assert course.start("extra").exercise.id == first


def test_an_isolated_lab_is_told_its_setting(course, paths):
    stored = resolved.known(paths)
    resolved.save(paths, stored.model_copy(update={"lab": stored.lab.model_copy(update={"isolated": True})}))
    with raises_code("exercise.no_mirror") as caught:
        course.start(INSTALL)
    assert "isolated" in caught.value.fix


@pytest.mark.usefixtures("course")
@pytest.mark.parametrize(
    ("day", "why_offline"), [("2027-05-31", ""), ("2027-06-01", ""), ("2027-06-01", "down")]
)
def test_after_the_end_of_life_the_advice_names_the_vault(paths, monkeypatch, set_today, day, why_offline):
    names_vault = day == "2027-06-01" and not why_offline
    lab = resolved.known(paths).lab.model_copy(update={"family": "centos"})
    for variable in (mirror.VARIABLE, mirror.EL_VARIABLE):
        monkeypatch.delenv(variable, raising=False)
    monkeypatch.setattr(mirror, "host_proxy", lambda: None)
    monkeypatch.setattr(mirror, "why_no_outside", lambda: why_offline)
    set_today(day)
    fix = mirror.refusal(catalog.load().find("day1/install"), lab, paths).fix
    assert ("LABCTL_EL_MIRROR=https://vault.centos.org" in fix, "2027-05-31" in fix) == (names_vault,) * 2
