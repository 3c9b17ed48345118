"""An acceptance test while a lab exists, which makes two labs at once."""

import pytest

from labctl.base.errors import HOST_LACKS
from tests.rig.broken_families import NO_AGENT, SECONDS, stages, up
from tests.rig.driver import Driver, labctl

pytestmark = [pytest.mark.alone, pytest.mark.minutes(2)]


def test_an_existing_lab_is_neither_tested_nor_replaced(family):
    family("no-agent", NO_AGENT)
    family("works")
    lab = Driver("t-kept")
    lab("up", "--nodes", "2", timeout=SECONDS, env={"LABCTL_ACCEPTANCE": "skip"})
    started = lab.started("node2")
    assert labctl("doctor", "--accept", "--family", "no-agent", check=False).rc == HOST_LACKS
    again = up("t-kept")
    assert "acceptance" not in stages(again)
    assert (again["changed"], lab.started("node2")) == (False, started)
    assert lab.json("status")["family"] == "no-agent"
    lab.down()
