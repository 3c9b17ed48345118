"""The service view follows a real Apache behind a virtual address through the loss of its node."""

from __future__ import annotations

import pytest
from playwright.sync_api import expect

from labctl.labfile.family import load_family
from tests.rig.page import chromium, new_tab
from tests.rig.web import serving

pytestmark = [
    pytest.mark.needs("browser"),
    pytest.mark.usefixtures("image"),
    pytest.mark.lab(nodes=3, storage="none"),
    pytest.mark.minutes(2),
]

PREPARE = """
! systemctl --quiet is-enabled "$3" || systemctl disable --now "$3"
echo "<h1>$4</h1>" >"$1/index.html"
printf '<Location /server-status>\\nSetHandler server-status\\nRequire local\\n</Location>\\n' >"$2/s.conf"
"""
CREATE = """
pcs resource create vip ocf:heartbeat:IPaddr2 ip="$1" --disabled
pcs resource create web ocf:heartbeat:apache configfile="$2" statusurl="$3" --disabled
pcs resource group add shop vip web
pcs resource enable vip web
"""


def test_the_view_names_the_node_that_answers(lab):
    description = lab.description()
    family, vip = load_family(description.family), str(description.vips.web)
    places = family.paths["web_root"], family.paths["web_dropins"], family.units["web"]
    for node in lab.nodes:
        node.run("sh", "-ec", PREPARE, "prepare", *places, node.name)
    options = vip, family.paths["web_conf"], family.values["web_status_url"]
    lab.node("node1").run("sh", "-ec", CREATE, "create", *options)
    first = lab.wait_for_resource("web").node

    with serving(lab.name) as server, chromium() as browser, new_tab(browser) as tab:
        tab.open(server.url)
        tab.go("service")
        heading = tab.find(service="content").content_frame.locator("h1")
        tab.see(answer=200, by=first)
        expect(tab.page.locator("[name=address]")).to_have_value(f"http://{vip}/")
        expect(heading).to_have_text(first)

        tab.cut_power(first)
        tab.see(period="none")
        second = tab.node_of("web", not_on=first)
        tab.see(answer=200, by=second)
        expect(heading).to_have_text(second)
        periods = tab.find(period=True).evaluate_all("(rows) => rows.map((row) => row.dataset.period)")
        assert periods[-3:] == [second, "none", first]

        tab.press("drill-service")
        expect(tab.page.locator("[name=resource]")).to_have_value("shop")
