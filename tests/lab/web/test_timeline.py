"""The page's timeline in Chromium, with the incidents that a real lab went through."""

from __future__ import annotations

import json
import re

import pytest
from playwright.sync_api import expect

from labctl.web.protocol import encoded
from tests.rig import page_states as states
from tests.rig.page import HANGUL
from tests.rig.timelines import recorded_failovers, recorded_lab, shown_steps
from tests.rig.web import page_without_lab

pytestmark = pytest.mark.minutes(1)

MEMBERS = states.names(4)
STATE = states.lab(states.cluster("lab", MEMBERS, states.side(MEMBERS, [states.resource("vip", "node1")])))


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with page_without_lab(tmp_path_factory.mktemp("page")) as client:
        yield client


def open_timeline(tab, server, now, *, events=(), failovers=()):
    def feed(socket):
        if "/events" in socket.url:
            socket.send(json.dumps({"type": "hello", "now": now, "server": "recorded"}))
            socket.send(states.message(STATE))
            socket.send(
                encoded({"type": "timeline", "events": list(events), "failovers": list(failovers)}, "en")
            )

    tab.page.route_web_socket(re.compile(""), feed)
    tab.open(server.url)


def show(tab, server, step):
    """Open the page as it was at the end of a recorded step, and return the uppermost incident."""
    open_timeline(tab, server, recorded_lab(step).now, failovers=recorded_failovers(step))
    tab.see(bar="outage")
    return tab.see(failover=True)


def test_the_outage_of_a_forced_reboot_is_the_sum_of_its_steps(server, tab):
    figure = show(tab, server, "reboot")
    assert shown_steps(figure) == ({"detect": 8.0, "fence": 0.8, "start": 0.2}, 9.0)
    expect(figure.locator(".total")).to_contain_text("9.0 s")


def test_a_failed_failover_continues_and_names_what_is_down(server, tab):
    figure = show(tab, server, "failed-start")
    expect(figure).to_have_attribute("data-done", "false")
    expect(tab.find(figure, **{"still-down": True})).to_contain_text("web")
    heading = figure.locator(".total")
    assert "Failover" not in heading.inner_text()
    steps, outage = shown_steps(figure)
    assert steps["wait"] > 15
    expect(heading).not_to_have_text(heading.inner_text())
    assert shown_steps(figure)[1] > outage
    tab.assert_accessible()
    tab.press("language")
    expect(heading).to_contain_text(HANGUL)


def test_the_wait_for_a_repair_is_no_stop(server, tab):
    steps, outage = shown_steps(show(tab, server, "cleanup"))
    assert (steps["wait"], steps["stop"], outage) == (238.0, 0.1, 247.8)


def test_the_move_back_leaves_the_failover_in_its_place(server, tab):
    figure = show(tab, server, "move-back")
    expect(figure).to_have_attribute("data-outcome", "failover")
    expect(figure).to_be_in_viewport(ratio=1)
    shown = tab.page.locator("[data-failover]:visible")
    assert [failover.get_attribute("data-outage") for failover in shown.all()] == ["12.1", "1.8"]
    shown_steps(shown.last)


def test_a_new_failure_replaces_the_last_one(server, tab):
    expect(show(tab, server, "failed-monitor")).to_have_attribute("data-outcome", "restart")
    expect(tab.page.locator("[data-failover]:visible")).to_have_count(1)


def test_a_restore_is_in_view_without_scrolling(server, tab):
    restore = {"at": states.NOW, "kind": "restored", "message": "restored to before"}
    starts = [{"at": states.NOW + number, "kind": "started", "message": "started"} for number in range(20)]
    open_timeline(tab, server, states.NOW, events=[restore, *starts])
    expect(tab.see(restored=True)).to_contain_text("before")
    expect(tab.see(restored=True)).to_be_in_viewport(ratio=1)
