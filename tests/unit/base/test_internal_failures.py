"""An operation learns of labctl's own failures, also if a lower layer catches them."""

import pytest

from labctl.api.common.result import CheckReport
from labctl.base import crashes, internal_failures
from labctl.base.errors import ActionFailed
from labctl.base.threads import in_parallel
from labctl.base.wait import wait_until
from labctl.diagnose.checks.result import after_internal_failure, failed, passed
from tests.rig.errors import raises_code

UNREACHABLE = ActionFailed("No answer.", code="podman.unreachable")


@pytest.fixture(autouse=True)
def logs(paths):
    paths.logs.mkdir()


def test_a_failure_in_a_worker_thread_replaces_the_result(paths):
    with raises_code(UNREACHABLE.code), internal_failures.raising(paths):
        in_parallel(internal_failures.noted, [UNREACHABLE])


def test_a_crash_ends_a_wait_and_comes_before_its_consequence(paths):
    calls = []

    def condition():
        calls.append(internal_failures.noted(UNREACHABLE))
        crashes.record(paths, "podman", "panic", "", lasting=False)

    with raises_code(crashes.CODE, naming="panic"), internal_failures.raising(paths):
        wait_until("nothing", condition, timeout=5)
    assert len(calls) == 1


def test_other_errors_stay_as_they_are(paths):
    crashes.record(paths, "podman", "before the operation", "", lasting=False)
    with raises_code("cluster.not_formed"), internal_failures.watching(paths):
        raise ActionFailed("No cluster.", code="cluster.not_formed")


def test_only_a_lasting_crash_ends_an_operation_that_tolerates_restarts(paths):
    with internal_failures.watching(paths, tolerate_restarts=True) as watch:
        internal_failures.noted(UNREACHABLE)
        crashes.record(paths, "podman", "panic", "", lasting=False)
        assert watch.failure() is None
        crashes.record(paths, "BMC", "AttributeError", "", lasting=True)
        assert watch.failure().code == crashes.CODE


@pytest.mark.parametrize("results", [[], [passed("a", None, "")], [failed("a", "node1", "Wrong.", "hint")]])
def test_a_report_without_a_verdict_is_no_pass_and_blames_nothing(results):
    report = CheckReport.of(after_internal_failure(results, UNREACHABLE))
    assert (report.ok, report.document()["not_judged"]["code"]) == (False, UNREACHABLE.code)
    assert all(check.not_judged for check in report.checks if check.status == "failed")
    assert "not_judged" not in CheckReport.of(results).document()
