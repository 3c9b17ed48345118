"""The proof of a service leaves the lab as the student had it. Its verdicts are tested by the near misses."""

import pytest

from labctl import Context, Lab
from labctl.base.context import Cancellation
from labctl.base.errors import Cancelled
from labctl.course.grade import grade
from tests.rig.course import COURSE, place
from tests.rig.driver import Driver

pytestmark = pytest.mark.minutes(5)

STATE = """
cibadmin --query --scope configuration
crm_resource --resource mariadb_vip --locate
crm_mon -1 --include=none,nodes,failures | grep -v 'last updated'
mariadb -h 192.168.90.240 -ucourse -pcourse -N course -e 'SELECT * FROM visits; SHOW CREATE TABLE visits'
systemctl is-active labctl-client; ls -d /run/labctl-client; true
"""


@pytest.fixture(scope="module")
def lab(image):
    driver = Driver("t-service-proof")
    try:
        driver.up()
        course = Lab(driver.name).course()
        course.start("day3/mariadb")
        course.solve()
        # With stickiness, the service does not return to its node by itself.
        driver.on(
            "node1", "crm_attribute", "--type=rsc_defaults", "--name=resource-stickiness", "--update=100"
        )
        insert = "INSERT INTO visits (note) VALUES ('labctl is my tool')"
        driver.on("node4", "mariadb", "-h192.168.90.240", "-ucourse", "-pcourse", "-e", insert, "course")
        yield driver
    finally:
        driver.down()


def state(lab):
    return lab.on("node4", "sh", "-c", STATE).stdout.splitlines()


def test_after_a_pass(lab):
    before = state(lab)
    assert "1\tlabctl is my tool" in before
    result = Lab(lab.name).course().check()
    assert result.done, [check.message for check in result.checks if check.status != "passed"]
    assert state(lab) == before


def test_after_an_interruption_during_the_failover(lab):
    before, cancel = state(lab), Cancellation()

    def on_event(event):
        if "recover the service" in getattr(event, "message", ""):
            cancel.cancel()

    with pytest.raises(Cancelled):
        Lab(lab.name, Context(cancel=cancel, on_event=on_event)).course().check()
    assert state(lab) == before


def test_a_client_that_gets_too_few_confirmations_gives_no_verdict(lab):
    exercise = COURSE.find("day3/mariadb")
    checks = {check.id: check for check in exercise.checks}
    service = checks["survives"].service
    only_once = service.model_copy(update={"write": f"mkdir /run/written || exit\n{service.write}"})
    proof = checks["survives"].model_copy(
        update={"service": only_once, "timeout": 2, "requires": (), "checks": ("address",)}
    )
    before = state(lab)
    results = grade(place(lab), exercise.model_copy(update={"checks": (checks["address"], proof)}))
    assert results[-1].not_judged.code == "exercise.too_few_writes"
    assert state(lab) == before


def survival(lab):
    """The result of the failover alone, without the checks that would find a mistake beforehand."""
    exercise = COURSE.find("day3/mariadb")
    checks = {check.id: check for check in exercise.checks}
    proof = checks["survives"].model_copy(update={"requires": (), "checks": ("address",)})
    return grade(place(lab), exercise.model_copy(update={"checks": (checks["address"], proof)}))[-1]


def test_a_service_without_another_node_fails_before_any_fencing(lab):
    history = lab.on("node4", "stonith_admin", "--history=*").stdout
    home = lab.on("node4", "crm_resource", "--resource=mariadb", "--locate", "--quiet").stdout.strip()
    only_home = f"""<rsc_location id="only-home" rsc="mariadb"><rule id="elsewhere" score="-INFINITY">
      <expression id="name" attribute="#uname" operation="ne" value="{home}"/></rule></rsc_location>"""
    lab.on("node4", "cibadmin", "--create", "--scope=constraints", "--xml-text", only_home)
    try:
        assert survival(lab).failed
    finally:
        lab.on("node4", "cibadmin", "--delete", "--xpath=//rsc_location[@id='only-home']")
    assert lab.on("node4", "stonith_admin", "--history=*").stdout == history


def test_a_server_on_the_wrong_address_is_not_waited_for(lab):
    """The proof would wait for longer than this test may take."""
    exercise = COURSE.find("day3/mariadb")
    checks = [check for check in exercise.checks if check.id != "survives"]
    checks[-1] = checks[-1].model_copy(update={"requires": (), "timeout": 100_000})
    home = lab.on("node4", "crm_resource", "--resource=mariadb", "--locate", "--quiet").stdout
    forgotten = next(name for name in ("node1", "node2") if not home.startswith(name))
    settings = place(lab).fill("{path.mariadb_dropins}/99-cluster.cnf")
    lab.on(forgotten, "mv", settings, "/root/settings")
    try:
        result = grade(place(lab), exercise.model_copy(update={"checks": tuple(checks)}))[-1]
    finally:
        lab.on(forgotten, "mv", "/root/settings", settings)
    assert result.failed
    assert "127.0.0.1" in result.found[0]
    assert settings in result.lead


def test_a_server_that_syncs_late_loses_confirmed_writes(lab):
    home = lab.on("node4", "crm_resource", "--resource=mariadb", "--locate", "--quiet").stdout
    lab.on(home.partition(".")[0], "mariadb", "-e", "SET GLOBAL innodb_flush_log_at_trx_commit = 0")
    result = survival(lab)
    assert result.failed
    assert "confirmed writes are missing" in result.message
