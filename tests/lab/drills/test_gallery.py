"""The examples of docs/how-to/gallery.md: each weak form fails its drill, and each safe form passes it.

The tests of a class share a lab, which remembers an override. So the form without one comes first.
LABCTL_TEST_GALLERY_RUNS sets how often each weakness and each cure is drilled.
"""

import os
from functools import cache
from pathlib import Path

import pytest

from labctl import Lab
from labctl.cli.output.drill_output import print_drill
from tests.rig.docs import page
from tests.rig.driver import Driver

EXAMPLES = Path(__file__).parents[3] / "examples"
RUNS = int(os.environ.get("LABCTL_TEST_GALLERY_RUNS", "1"))

pytestmark = [pytest.mark.minutes(39), pytest.mark.timeout(1800 * RUNS)]


@pytest.fixture(scope="class")
def start(request, image, tmp_path_factory):
    """Start the class's example, with or without an override."""
    directory = EXAMPLES / request.cls.example
    driver = Driver(f"t-gallery-{directory.name}")
    driver.log = tmp_path_factory.mktemp(driver.name)

    @cache
    def start(override=None):
        options = ["--override", str(directory / override)] if override else []
        driver("up", "--file", str(directory / "lab.yaml"), *options, timeout=900)
        return Lab(driver.name)

    yield start
    driver.down()


@pytest.fixture
def drill(tmp_path):
    def drill(lab, name, **options):
        result = lab.drill(name, evidence=tmp_path, **options)
        for row in result.rows:
            print(row.model_dump_json(exclude={"checks", "repeat"}, exclude_none=True))  # noqa: T201
        return result

    return drill


@pytest.fixture(params=[f"run{number}" for number in range(1, RUNS + 1)])
def fault(drill):
    """Drill one fault. The test is repeated RUNS times."""
    return lambda lab, kind, **options: drill(lab, "fault", kind=kind, **options)


@pytest.fixture
def printed(capsys):
    """Return what the command line prints for a result."""

    def printed(result):
        print_drill(result)
        return capsys.readouterr().out

    return printed


def failures(result):
    return {check.id: check.message for check in result.checks if check.status == "failed"}


def rows_not_passed(result):
    """Return the ids of the failed checks of each such row."""
    rows = [row for row in result.rows if row.verdict != "passed"]
    return {row.failure: {check.id for check in row.checks} for row in rows}


def assert_loses_writes(result, also=()):
    assert set(failures(result)) == {"drill.writes", *also}, failures(result)
    assert result.lost > 0
    assert result.unexpected == 0


def assert_keeps_writes(result):
    assert failures(result) == {}
    assert result.writes_checked
    assert result.acknowledged > 0


def assert_survives_standard_failures(lab, drill):
    """They include the fault that the weak form fails."""
    for _ in range(RUNS):
        result = drill(lab, "all")
        assert rows_not_passed(result) == {}
        assert_keeps_writes(result)


def assert_moves(result):
    assert failures(result) == {}
    assert result.faults[0].served_by not in (None, [], result.rows[0].nodes)


class TestGalera:
    example = "galera"
    _, shown_weak, _, shown_safe, _ = page("how-to/gallery.md").section("Trying one").commands()

    def test_lazy_flushing_loses_writes(self, start, fault, printed):
        result = fault(start(), "power-off", on="all")
        assert_loses_writes(result)
        self.shown_weak.assert_shows(printed(result))

    def test_flushing_each_commit_keeps_them(self, start, fault, printed):
        result = fault(start("safe.yaml"), "power-off", on="all")
        assert_keeps_writes(result)
        self.shown_safe.assert_shows(printed(result))

    def test_standard_failures(self, start, drill):
        assert_survives_standard_failures(start("safe.yaml"), drill)


class TestEtcd:
    example = "etcd"

    def test_fsync_keeps_writes(self, start, fault):
        assert_keeps_writes(fault(start(), "power-off", on="all"))

    def test_no_fsync_loses_them(self, start, fault):
        result = fault(start("no-fsync.yaml"), "power-off", on="all")
        assert_loses_writes(result)
        assert result.lost > 10, "the power loss must follow a burst of writes"


class TestRabbitmq:
    example = "rabbitmq"

    def test_a_mirrored_queue_loses_messages(self, start, fault):
        assert_loses_writes(fault(start(), "cut", on="leader"), also=["drill.twice"])

    def test_standard_failures(self, start, drill):
        assert_survives_standard_failures(start("safe.yaml"), drill)


class TestRedis:
    example = "redis"

    def test_an_isolated_primary_loses_writes(self, start, fault):
        assert_loses_writes(fault(start(), "cut", on="leader"))

    def test_standard_failures(self, start, drill):
        assert_survives_standard_failures(start("safe.yaml"), drill)


class TestHaproxy:
    example = "haproxy"

    def test_the_address_stays_with_a_dead_haproxy(self, start, fault):
        result = fault(start(), "kill-daemon", daemon="haproxy", duration="15s")
        assert set(failures(result)) == {"drill.takeover", "drill.outage"}, failures(result)

    def test_a_killed_keepalived_leaves_its_address_behind(self, start, fault):
        result = fault(start(), "kill-daemon", daemon="keepalived")
        assert set(failures(result)) == {"drill.twice"}, failures(result)

    def test_without_a_weight_the_address_moves(self, start, fault):
        assert_moves(fault(start("safe.yaml"), "kill-daemon", daemon="haproxy", duration="15s"))

    def test_systemd_removes_the_address(self, start, fault):
        assert_moves(fault(start("safe.yaml"), "kill-daemon", daemon="keepalived"))

    def test_standard_failures(self, start, drill):
        assert rows_not_passed(drill(start("safe.yaml"), "all")) == {"cut leader": {"drill.twice"}}
