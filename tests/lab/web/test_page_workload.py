"""The headline and the drill's form of a real lab whose file describes its service, in Chromium."""

import pytest
from playwright.sync_api import expect

from tests.rig.page import MARKUP
from tests.rig.web import serving

UNIT = """\
[Service]
ExecStart=python3 -m http.server --directory /srv 8000
[Install]
WantedBy=multi-user.target
"""


def install(lab):
    lab.node("app").run("tee", "/root/excuse", stdin=MARKUP)
    lab.node("db1").run("tee", "/etc/systemd/system/pages.service", "/srv/up", stdin=UNIT)
    lab.node("db1").run("systemctl", "enable", "--now", "pages")


pytestmark = [
    pytest.mark.minutes(2),
    pytest.mark.usefixtures("image"),
    pytest.mark.lab(file="workload.yaml", setup=install),
]


def test_the_headline_quotes_the_service_and_the_form_starts_from_the_file(lab, tab):
    with serving(lab.name) as client:
        tab.open(client.url)
        tab.see(summary="running")
        lab.node("db1").run("rm", "/srv/up")
        headline = tab.see(summary="workload.answers")
        expect(headline).to_contain_text("404")
        expect(headline).to_contain_text(MARKUP)
        tab.assert_no_markup()
        lab.node("db1").run("touch", "/srv/up")
        tab.see(summary="running")

        tab.go("drill")
        expect(tab.see(workload="probe")).to_contain_text("db1:8000/up")
        expect(tab.page.locator("[name=name][value=cts]")).to_have_count(0)
        limit, command = tab.page.locator("[name=max_outage]"), tab.see(view="drill").locator(".command")
        expect(limit).to_have_value("30")
        expect(command).to_contain_text(f"drill failover --lab {lab.name}")
        tab.assert_accessible()
        limit.fill("45")
        expect(command).to_contain_text("--max-outage 45")
        tab.press("drill")
        tab.agree("--max-outage 45")
        tab.see(node="db1", state="off")
        tab.find(tab.see(running="drill"), do="cancel").click()
        tab.see(verdict="cancelled")
