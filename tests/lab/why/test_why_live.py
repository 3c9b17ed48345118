"""A running lab gives the same incident in the overview, for a name, and on the web page."""

import pytest
from playwright.sync_api import expect

from tests.rig.page import chromium, new_tab
from tests.rig.web import serving

pytestmark = [
    pytest.mark.needs("browser"),
    pytest.mark.minutes(2),
    pytest.mark.usefixtures("image"),
    pytest.mark.lab(nodes=2, storage="none"),
]

DISK_FULL = "error: cannot write <b>`it`</b>, password=hunter2: No space left on device"


def test_the_reason_of_a_failure_is_shown_everywhere(lab):
    node = lab.node("node1")
    host = node.run("crm_node", "--name").stdout.strip()
    node.run(
        "pcs",
        "resource",
        "create",
        "app",
        "ocf:pacemaker:Dummy",
        "state=/run/app.state",
        "op",
        "monitor",
        "interval=1s",
        "on-fail=stop",
        "--disabled",
    )
    node.run("pcs", "constraint", "location", "app", "prefers", host)
    node.run("pcs", "resource", "enable", "app")
    lab.wait_for_resource("app")
    lab.wait_for_idle()
    node.run("logger", "--tag=appd", DISK_FULL)
    node.run("rm", "/run/app.state")
    lab.wait_for_resource("app", state="stopped")

    [incident] = lab.why("app").incidents
    assert "disk-full" in [reason.code for reason in incident.reasons]
    assert "hunter2" not in str(incident.document())
    assert incident.summary in [other.summary for other in lab.overview().incidents]
    with serving(lab.name) as client, chromium() as browser, new_tab(browser) as tab:
        tab.open(client.url)
        tab.select_node("node1")
        tab.press("why")
        expect(tab.see(incident="operation-failed")).to_contain_text(incident.summary)
