import pytest

VIP = "192.168.90.210"


@pytest.mark.lab(nodes=3)
def test_the_address_survives_a_power_failure(lab):
    lab.node("node1").run("pcs", "resource", "create", "vip", "ocf:heartbeat:IPaddr2", f"ip={VIP}")
    first = lab.wait_for_resource("vip").node

    with lab.fault("power-off", first):
        second = lab.wait_for_resource("vip", not_on=first).node
        assert VIP in lab.node(second).run("ip", "address").stdout
