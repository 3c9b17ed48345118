"""`check` waits for a busy cluster, also if the exercise is not about the node that is its DC."""

import pytest

from tests.rig.course import graded, wrong
from tests.rig.driver import FQDN, Driver
from tests.rig.small_course import EXERCISE, write_course

pytestmark = pytest.mark.minutes(2)

APP_IS_STOPPED = "! crm_resource --locate --resource app | grep 'is running'"
# Each action takes op_sleep seconds, and the resource is probed before it starts.
CREATE_SLOW_APP = "pcs resource create app ocf:pacemaker:Dummy op_sleep=10"


@pytest.fixture
def lab(image):
    made = Driver("t-busy-cluster")
    try:
        made.up("--nodes", "2", "--storage", "none")
        yield made
    finally:
        made.down()


def test_check_waits_for_a_dc_outside_the_exercise(lab, tmp_path):
    task = {"fault": "true", "has_fault": APP_IS_STOPPED, "repair": CREATE_SLOW_APP}
    write_course(tmp_path, nodes=["node1"], start="fresh", **task)
    lab("exercise", EXERCISE, "--course", str(tmp_path))
    lab.on("node1", "sh", "-ec", "pcs cluster stop; pcs cluster start --wait")
    assert lab.await_online("node1", "node2").dc == f"node2{FQDN}"
    lab.on("node1", "crm_resource", "--wait")
    assert list(wrong(graded(lab))) == ["open"]

    lab.on("node1", "sh", "-ec", CREATE_SLOW_APP)
    assert wrong(graded(lab)) == {}
