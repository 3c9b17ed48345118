"""No view is green while a server runs beside its service address."""

import pytest
from playwright.sync_api import expect

from tests.rig.page import chromium, new_tab
from tests.rig.web import serving

pytestmark = [
    pytest.mark.needs("browser"),
    pytest.mark.minutes(2),
    pytest.mark.usefixtures("image"),
    pytest.mark.lab(nodes=2, storage="none", family="debian"),
]

ADDRESS = "192.168.90.211"
CREATE = f"""
pcs resource create vip ocf:heartbeat:IPaddr2 ip={ADDRESS} cidr_netmask=24 --group site
pcs resource create web ocf:heartbeat:apache configfile=/etc/apache2/apache2.conf \
    statusurl=http://127.0.0.1/server-status --group site
"""


def listen_on(lab, socket):
    for name in ("node1", "node2"):
        lab.node(name).run("sh", "-c", f"echo 'Listen {socket}' >/etc/apache2/ports.conf")


def answers(lab):
    return lab.node("node2").run("curl", "-s", "-m", "5", f"http://{ADDRESS}/", check=False).ok


def test_all_views_name_a_server_that_listens_only_on_loopback(lab):
    listen_on(lab, "127.0.0.1:80")
    lab.node("node1").run("sh", "-ec", CREATE)
    lab.wait_for_resource("web")
    lab.wait_for_idle()
    assert not answers(lab)

    assert [check.id for check in lab.validate().checks if check.status == "failed"] == [
        "resources.listening"
    ]
    for [problem] in (lab.status().diagnosis, lab.overview().diagnosis):
        assert (problem.code, problem.resources) == ("unreachable", ["web"])
        assert "127.0.0.1:80" in problem.cause
    assert "127.0.0.1:80" in lab.why("web").reasons[0].message
    with serving(lab.name) as client, chromium() as browser, new_tab(browser) as tab:
        tab.open(client.url)
        expect(tab.see(summary="unreachable")).to_be_visible()

        listen_on(lab, "80")
        lab.node("node1").run("pcs", "resource", "restart", "web")
        lab.wait_for_idle()
        assert answers(lab)
        expect(tab.see(summary="healthy")).to_be_visible()
    assert {check.id: check.status for check in lab.validate().checks}["resources.listening"] == "passed"
    assert lab.status().diagnosis == []
