"""Every fault against running programs, in virtual machines, which are the reference for containers."""

import pytest

from tests.rig.driver import Driver
from tests.rig.fault_contract import fault, inject
from tests.rig.fault_victims import *  # noqa: F403  the tests themselves
from tests.rig.fault_victims import NETWORK, PLACES, WITHOUT_CLUSTER, await_work, clocks, recorded, working
from tests.rig.machines import MACHINES, UP_SECONDS, WITHOUT_ACCEPTANCE

pytestmark = pytest.mark.minutes(25)
MTU = "networks: {internal: {driver_opts: {mtu: 1400}}}\n"


@pytest.fixture(scope="module")
def main(image, tmp_path_factory):
    lab, override = Driver("t-vm-victims"), tmp_path_factory.mktemp("victims") / "override.yaml"
    lab.timeout = UP_SECONDS
    override.write_text(WITHOUT_CLUSTER + MTU)
    lab.up(*MACHINES, "--override", str(override), "--nodes", "3", "--no-snapshot", env=WITHOUT_ACCEPTANCE)
    yield lab
    lab.down()


def test_a_network_has_its_mtu(lab):
    assert lab.on("node1", "cat", "/sys/class/net/eth1/mtu", "/sys/class/net/eth2/mtu").stdout.split() == [
        "1400",
        "1500",
    ]


@pytest.mark.usefixtures("victims")
def test_a_delay_holds_back_every_sender(lab):
    inject(lab, "delay", "node2", "--amount", "20s", "--network", "storage")
    began = clocks(lab)
    await_work(lab, ["listening"])
    assert working(lab, began) & set(NETWORK) == {"listening"}
    fault(lab, "heal")
    await_work(lab, PLACES)


@pytest.mark.usefixtures("victims")
def test_running_programs_see_a_shifted_clock(lab):
    inject(lab, "clock", "node2", "--amount", "+1h")
    await_work(lab, ["connected", "virtual", "local-file"])
    times, now = recorded(lab), clocks(lab)["node1"]
    assert all(max(times[victim]) > now + 3000 for victim in ("connected", "virtual", "local-file"))
