"""The audit's view in Chromium, with the result for a saved CIB. No lab is started."""

from __future__ import annotations

import json
import re

import pytest
from playwright.sync_api import expect

from labctl import Context
from labctl.api.audit import audit_saved
from labctl.web.protocol import Operation, encoded
from tests.rig import page_states as states
from tests.rig.audited import NODE2, AuditedLab
from tests.rig.page import HANGUL, MARKUP, new_tab
from tests.rig.web import page_without_lab

STATE = states.one_link_down()
OPERATION = Operation(id="1", lab="x", action="audit", request={}, command="labctl audit", started=states.NOW)


@pytest.fixture(scope="module")
def audit(image, tmp_path_factory):
    cib, conf = AuditedLab().remove_device("node2").save(tmp_path_factory.mktemp("audit"))
    result = audit_saved(Context(), cib, corosync_conf=conf, family=image.rpartition(":")[2])
    return result.model_copy(update={"assumptions": [*result.assumptions, MARKUP]})


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    with page_without_lab(tmp_path_factory.mktemp("page")) as client:
        yield client.url


def show(tab, url, audit, state=STATE, language="en"):
    """Returns the event socket."""
    sockets, ended = [], OPERATION.model_copy(update={"state": "succeeded", "result": audit})

    def feed(socket):
        if "/events" in socket.url:
            sockets.append(socket)
            socket.send(json.dumps({"type": "hello", "now": states.NOW, "server": "generated"}))
            socket.send(states.message(state))
            socket.send(encoded({"type": "operation", "operation": ended}, language))

    tab.page.route_web_socket(re.compile(""), feed)
    tab.open(url)
    tab.go("audit")
    return sockets[0]


@pytest.mark.parametrize("language", ["en", "ko"])
def test_the_worst_failure_comes_first(browser, url, audit, language, tmp_path):
    with new_tab(browser, locale=language) as tab:
        show(tab, url, audit, language=language)
        tab.see(verdict="bad")
        expect(tab.page.locator("[data-service-verdict=down]")).to_contain_text("vip")
        expect(tab.see(failures=True).locator("p")).to_have_count(3)
        tab.page.check("[name=pairs]")
        expect(tab.page.locator("form .command")).to_contain_text("audit --depth 2")
        expect(tab.see(finding=True)).to_have_attribute("data-severity", "error")
        expect(tab.find(scenario=True)).to_have_count(len(audit.scenarios))
        expect(tab.find(tab.find(scenario=f"node:{NODE2}"), outcome="down")).to_contain_text("vip")
        assert bool(HANGUL.search(tab.see(finding=True).inner_text())) == (language == "ko")
        tab.see(reproduce=True).locator("summary").click()
        tab.page.screenshot(path=tmp_path / "findings.png")
        tab.assert_no_markup()
        tab.assert_accessible()
        tab.find(scenario="monitor:vip").scroll_into_view_if_needed()
        tab.page.screenshot(path=tmp_path / "scenarios.png")


def test_an_exam_or_a_concealed_fault_hides_even_an_earlier_result(browser, url, audit):
    with new_tab(browser) as tab:
        socket = show(tab, url, audit, STATE.model_copy(update={"concealed": True}))
        tab.see(audit="concealed")
        expect(tab.page.locator("[data-finding], [data-do=audit]")).to_have_count(0)
        socket.send(states.message(STATE))
        tab.see(finding=True)
        exam = {"state": "running", "sitting": {}, "title": "", "intro": "", "tasks": []}
        socket.send(json.dumps({"type": "exam", "exam": exam, "problem": None}))
        tab.see(view="exam")
        tab.go("audit")
        tab.see(audit="exam")
        expect(tab.page.locator("[data-finding], [data-do=audit]")).to_have_count(0)
