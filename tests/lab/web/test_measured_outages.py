"""The page and `why` give the outage that an independent client sees, and forget it after a restore."""

from __future__ import annotations

import time
from itertools import pairwise

import pytest
from playwright.sync_api import expect

from tests.rig.apache_shop import SUSPEND, open_shop

pytestmark = [
    pytest.mark.needs("browser"),
    pytest.mark.usefixtures("image"),
    pytest.mark.lab(file="with_client.yaml"),
    pytest.mark.minutes(7),
]

MEMBERS = ("node1", "node2", "node3")
CURL_LOOP = """
for _ in `seq 9000`; do
  { curl -sf --noproxy '*' --max-time 2 -o /dev/null "$1" && date +%s.%N >>/run/answers; } &
  sleep 0.2
done
"""


@pytest.fixture
def shop(lab):
    with open_shop(lab) as opened:
        opened.tab.go("service")
        opened.tab.see(answer=200)
        yield opened


def curl_outage(client, since):
    client.wait_for_command("awk", f"$1 > {time.time()} {{ seen = 1 }} END {{ exit !seen }}", "/run/answers")
    times = sorted(map(float, client.read_bytes("/run/answers").split()))
    return max(end - begin for begin, end in pairwise(times) if end > since)


def test_the_service_view_the_timeline_and_why_agree_with_curl(lab, shop, record_property):
    tab, client, pcs = shop.tab, lab.node("client"), ("pcs", "resource")
    lab.node("node1").run(*pcs, "defaults", "update", "resource-stickiness=100")
    lab.node("node1").run(*pcs, "update", "web", "op", "monitor", "interval=5s", "timeout=10s")
    client.run("tee", "/run/loop.sh", stdin=CURL_LOOP)
    client.run("systemd-run", "sh", "/run/loop.sh", f"http://{shop.vip}/")
    client.wait_for_command("test", "-s", "/run/answers")

    def split(node):
        lab.inject_fault("cut", between=f"{node}/{','.join(name for name in MEMBERS if name != node)}")

    faults = [
        ("move", lambda node: lab.node(node).run(*pcs, "move", "shop", timeout=180)),
        ("restart", lambda node: lab.node(node).run("sh", "-c", SUSPEND)),
        ("failover", split),
        ("failover", lambda node: lab.inject_fault("power-off", node)),
    ]
    figures = []
    for outcome, inject in faults:
        lab.heal_faults()
        for node in MEMBERS:
            lab.wait_for_node(node)
        lab.wait_for_idle()
        holder, began = lab.wait_for_resource("web").node, time.time()
        inject(holder)
        expect(tab.find(failover=True, done="true", measured="true")).to_have_count(len(figures) + 1)
        incident = tab.see(failover=True)
        expect(incident).to_have_attribute("data-outcome", outcome)
        tab.see(answer=200)
        in_view = tab.find(tab.see(period="none"), seconds=True).inner_text()
        explained = [found.outage for found in lab.overview().incidents if found.outage][-1]
        shown = float(in_view.split()[0]), float(incident.get_attribute("data-outage")), explained.seconds
        figures.append((curl_outage(client, began), *shown))
        record_property("curl, service view, timeline, why", figures[-1])
    for curl, *shown in figures:
        assert shown == pytest.approx([curl] * 3, abs=1), figures


def test_a_restore_clears_the_audit_and_who_answered(lab, shop):
    tab = shop.tab
    lab.create_snapshot("shop")
    lab.node("node1").run("pcs", "resource", "ban", "shop")
    lab.wait_for_resource("web", not_on=shop.first)
    expect(
        tab.page.locator(f'[data-period]:not([data-period="{shop.first}"], [data-period=none])')
    ).to_be_visible()
    tab.go("audit")
    tab.press("audit")
    tab.finished("audit")
    tab.see(verdict=True)

    starts = tab.page.locator("[data-period] .muted")
    tab.go("service")
    discarded = set(starts.all_inner_texts())
    assert discarded
    tab.go("audit")
    lab.restore_snapshot("shop", save=False)
    expect(tab.find(verdict=True)).to_have_count(0)
    tab.go("service")
    tab.see(answer=200, by=lab.wait_for_resource("web").node)
    assert discarded.isdisjoint(starts.all_inner_texts())
    tab.page.reload()
    tab.go("audit")
    tab.see(do="audit")
    assert tab.find(verdict=True).count() == 0
    lab.delete_snapshot("shop")
