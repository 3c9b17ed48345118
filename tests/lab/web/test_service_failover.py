"""The service view, the timeline and a drill follow a real Apache through the loss of its node."""

from __future__ import annotations

import contextlib
import re

import pytest
from playwright.sync_api import expect

from labctl import LabError
from tests.rig.apache_shop import SUSPEND, open_shop
from tests.rig.timelines import shown_steps

pytestmark = [
    pytest.mark.needs("browser"),
    pytest.mark.usefixtures("image"),
    pytest.mark.lab(nodes=3, storage="none"),
    pytest.mark.minutes(7),
]


@pytest.fixture
def shop(lab):
    with open_shop(lab) as opened:
        yield opened


def drill_from_the_page(shop):
    """Drill the failover of the shop, and return the result."""
    tab = shop.tab
    tab.go("service")
    tab.press("drill-service")
    expect(tab.page.locator("[name=resource]")).to_have_value("shop")
    tab.press("drill")
    with tab.page.expect_response(re.compile("/operations")) as started:
        tab.agree("drill failover")
    tab.see(verdict=True)
    return shop.server.get(f"operations/{started.value.json()['id']}")["result"]


def test_the_view_names_the_node_that_answers_also_after_a_hanging_request(lab, shop):
    tab, first = shop.tab, shop.first
    tab.go("service")
    heading = tab.find(service="content").content_frame.locator("h1")
    tab.see(answer=200, by=first)
    expect(tab.page.locator("[name=address]")).to_have_value(f"http://{shop.vip}/")
    expect(heading).to_have_text(first)

    lab.node(first).run("sh", "-c", SUSPEND)
    tab.cut_power(first)
    tab.see(period="none")
    second = tab.node_of("web", not_on=first)
    tab.see(answer=200, by=second)
    expect(heading).to_have_text(second)
    periods = tab.find(period=True).evaluate_all("(rows) => rows.map((row) => row.dataset.period)")
    assert periods[-3:] == [second, "none", first]


def test_a_drill_the_timeline_and_why_give_the_same_figures(lab, shop):
    tab = shop.tab
    lab.node("node1").run("pcs", "resource", "defaults", "update", "resource-stickiness=100")
    [fault] = drill_from_the_page(shop)["faults"]
    steps, outage = shown_steps(tab.see(outcome="failover", outage=f"{fault['gap']:g}"))
    assert steps["detect"] == fault["noticed"]
    assert steps["detect"] + steps["fence"] == pytest.approx(fault["fencing"])
    [explained] = [incident.outage for incident in lab.overview().incidents if not incident.intended]
    assert (explained.seconds, explained.steps) == (
        outage,
        {kind: time for kind, time in steps.items() if time},
    )

    # labctl has no record of this fault, so only the logs give its time.
    second = lab.wait_for_resource("web").node
    with contextlib.suppress(LabError):
        lab.node(second).run("systemctl", "reboot", "--force", "--force", timeout=5)
    lab.wait_for_resource("web", not_on=second)
    lab.wait_for_node(second)
    lab.wait_for_idle()
    crash = [incident.outage for incident in lab.overview().incidents if not incident.intended][-1]
    assert crash.start != explained.start
    assert shown_steps(tab.see(outcome="failover", outage=f"{crash.seconds:g}"))[1] == crash.seconds


def test_a_service_that_cannot_fail_over_fails_its_drill_and_stays_down(lab, shop):
    tab = shop.tab
    others = [node for node in lab.nodes if node.name != shop.first]
    for node in others:
        node.run("tee", f"{shop.dropins}/broken.conf", stdin="Nonsense\n")
    [fault] = drill_from_the_page(shop)["faults"]
    assert (fault["still_down"], fault["recovered"]) == (True, None)
    tab.see(verdict="bad")
    expect(tab.see(view="drill")).to_contain_text(re.compile(r"start.*\bweb\b|\bweb\b.*start"))
    assert "Failed Resource Actions" in others[0].run("pcs", "status").stdout

    figure = tab.see(failover=True, done="false")
    expect(tab.find(figure, **{"still-down": True})).to_contain_text("web")
    expect(tab.find(figure, phase="wait")).to_be_visible()
    for node in others:
        node.run("rm", f"{shop.dropins}/broken.conf")
    others[0].run("pcs", "resource", "cleanup")
    lab.wait_for_resource("web")
    expect(tab.find(failover=True, done="false")).to_have_count(0)
    steps, _ = shown_steps(tab.see(outcome="failover"))
    assert steps["wait"] > 0


def test_the_timeline_starts_again_after_a_restore(lab, shop):
    tab = shop.tab
    lab.create_snapshot("shop")
    lab.inject_fault("power-off", shop.first)
    tab.see(outcome="failover", done="true")
    lab.restore_snapshot("shop", save=False)
    lab.wait_for_resource("web")
    tab.node_of("web")
    oldest_event = tab.find(event=True).last
    expect(oldest_event).to_have_attribute("data-event", "restored")
    expect(oldest_event).to_contain_text("shop")
    assert tab.page.locator("[data-event=fault], [data-event=healed], [data-failover]").count() == 0
    lab.delete_snapshot("shop")
