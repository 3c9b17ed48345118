"""The page in Chromium with generated states, which replace the server's event socket."""

from __future__ import annotations

import re
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import expect

from tests.rig import page_states as states
from tests.rig.page import HANGUL, MARKUP
from tests.rig.page_states import show
from tests.rig.web import page_without_lab

pytestmark = pytest.mark.minutes(2)


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with page_without_lab(tmp_path_factory.mktemp("page")) as client:
        yield client


def test_the_page_needs_the_token_and_keeps_it_out_of_the_address(server, tab):
    for fragment in ("", "#token=wrong", "#token=%ED%95%9C"):
        tab.page.goto(server.address(f"/{fragment}"))
        tab.see(connection="unauthorized")
    tab.assert_accessible()
    tab.open(server.url)
    assert urlsplit(tab.page.url).fragment == ""
    tab.page.reload()
    tab.see(connection="open")


def test_language_and_theme_outlast_a_reload(server, tab):
    tab.open(server.url)
    tab.go("course")
    background = tab.page.locator("body")
    light = background.evaluate("(body) => getComputedStyle(body).backgroundColor")
    tab.press("language")
    tab.press("theme")
    for _ in range(2):
        expect(tab.see(exercise=True)).to_contain_text(HANGUL)  # from the server
        expect(tab.see(go="course")).to_contain_text(HANGUL)  # from the page
        expect(background).not_to_have_css("background-color", light)
        tab.page.reload()


def test_a_double_click_acts_once_and_confirms_nothing(server, tab):
    requests = []

    def refuse(route):
        requests.append(route.request.post_data_json)
        route.abort()

    show(tab, server, states.one_link_down())
    tab.page.route("**/operations?*", refuse)
    tab.go("snapshots")
    tab.page.fill("[name=name]", "once")
    tab.find(do="create").dblclick()
    tab.see(problem="page.unreachable")
    assert [request["action"] for request in requests] == ["snapshot.create"]

    tab.select_node("node1")
    tab.press("power-off")
    box = tab.see(do="agree").bounding_box()  # as if the button that opens the dialog had been there
    tab.page.mouse.move(box["x"] + 5, box["y"] + 5)
    tab.page.mouse.down(click_count=2)
    tab.page.mouse.up(click_count=2)
    tab.press("decline")
    assert len(requests) == 1


def test_the_navigation_fits_a_laptops_browser(server, tab):
    tab.page.set_viewport_size({"width": 1366, "height": 620})
    show(tab, server, states.one_link_down())
    expect(tab.find(do="help")).to_be_in_viewport(ratio=1)


def boxes(locator):
    return [shape.locator("> rect").bounding_box() for shape in locator.all()]


def overlap(a, b):
    return all(
        a[at] < b[at] + b[size] and b[at] < a[at] + a[size] for at, size in (("x", "width"), ("y", "height"))
    )


@pytest.mark.parametrize(
    "state",
    [
        states.sixteen_nodes,
        states.two_sites,
        states.split_brain,
        states.one_link_down,
        states.without_cluster,
    ],
)
def test_every_node_is_visible_without_scrolling(server, tab, state):
    show(tab, server, state())
    nodes = tab.find(node=True)
    expect(nodes).to_have_count(len(state().nodes))
    for node in nodes.all():
        expect(node).to_be_in_viewport(ratio=1)
    for drawn in (boxes(nodes), boxes(tab.find(resource=True))):
        assert not any(overlap(a, b) for index, a in enumerate(drawn) for b in drawn[:index])
    tab.assert_accessible()


def test_the_details_can_take_the_full_height(server, tab):
    show(tab, server, states.split_brain())
    details = tab.see(details="timeline")
    before = details.bounding_box()
    tab.press("enlarge")
    expect(tab.find(do="enlarge")).to_have_attribute("aria-pressed", "true")
    after = details.bounding_box()
    assert after["height"] > 2 * before["height"]
    assert not overlap(after, tab.page.locator(".terminals").bounding_box())
    tab.assert_accessible()


def test_the_details_say_why_a_node_has_not_booted(server, tab):
    state, reason = states.lab(others=["node1", "node2"], off=["node2"]), "it waits for its disk"
    nodes = [state.nodes[0], state.nodes[1].model_copy(update={"boot_delay": reason})]
    show(tab, server, state.model_copy(update={"nodes": nodes}))
    tab.select_node("node2")
    expect(tab.see(**{"boot-delay": True})).to_have_text(reason)
    tab.select_node("node1")
    expect(tab.find(**{"boot-delay": True})).to_have_count(0)


def test_sites_have_their_own_resources(server, tab):
    show(tab, server, states.two_sites())
    expect(tab.see(frame="siteA")).to_contain_text("web-ticket")
    expect(tab.see(frame="siteB")).not_to_contain_text("web-ticket")
    expect(tab.see(resource="web", state="stopped")).to_contain_text("siteB")
    assert tab.node_of("web") == "node1"


def test_a_split_brain_shows_the_resource_twice(server, tab):
    show(tab, server, states.split_brain())
    for node in ("node1", "node3"):
        tab.see(resource="vip", on=node, state="twice")
    expect(tab.see(summary="twice")).to_contain_text("vip")
    tab.see(endangered="true")
    assert tab.page.locator(".frame.good, .disk.good, .belief.good").count() == 0


def test_a_resource_that_no_side_runs_is_shown_as_stopped(server, tab):
    show(tab, server, states.tie())
    tab.see(resource="vip", state="stopped")


def test_a_command_in_the_headline_is_code(server, tab):
    problem = states.tie().diagnosis[0].model_copy(update={"message": "Run `pcs resource cleanup`."})
    show(tab, server, states.tie().model_copy(update={"diagnosis": [problem]}))
    expect(tab.see(summary=True).locator("code")).to_have_text("pcs resource cleanup")


def test_a_split_leaves_out_a_node_that_is_off(server, tab):
    kind = {"kind": "cut", "about": "", "options": ["nodes", "between"]}
    tab.page.route("**/faults?*", lambda route: route.fulfill(json={"kinds": [kind]}))
    show(tab, server, states.lab(others=states.names(3), off=["node3"]))
    tab.go("faults")
    tab.page.check("[name=nodes][value=node1]")
    tab.page.check("[name=split]")
    expect(tab.page.locator("form .command")).to_contain_text(re.compile(r"--between node1/node2(?!,)"))


def test_a_broken_link_is_marked_at_its_nodes(server, tab):
    show(tab, server, states.one_link_down())

    def ports(network):
        return [port.get_attribute("data-port") for port in tab.find(tab.see(network=network), of=True).all()]

    assert ports("internal") == ["up", "up", "up", "down"]
    assert ports("storage") == ["partial", "partial", "up", "up"]


def test_markup_in_names_stays_text(server, tab):
    show(tab, server, states.with_markup(MARKUP))
    tab.find(resource=MARKUP).click()
    expect(tab.see(details="resource")).to_contain_text(MARKUP)
    for part in (".cluster", ".storage[role=button]"):
        tab.page.locator(part).click()
        expect(tab.see(details=True)).to_contain_text(MARKUP)
        tab.assert_no_markup()


@pytest.mark.parametrize("state", [states.absent, states.starting, states.stopped])
def test_a_lab_that_is_not_running_says_what_to_do(server, tab, state):
    show(tab, server, state())
    tab.see(busy=True) if state().busy else tab.see(do="up")
    tab.assert_accessible()


def test_the_page_works_below_a_path_prefix(server, tab):
    paths = []

    def gateway(route):
        paths.append(urlsplit(route.request.url).path)
        route.fulfill(response=route.fetch(url=route.request.url.replace("/students/kim/", "/")))

    tab.page.route("**/*", gateway)
    sockets = show(tab, server, states.two_sites(), "/students/kim/")
    tab.go("guide")
    expect(tab.page.locator("article")).to_be_visible()
    assert len(sockets) == 2
    assert [
        path for path in [*paths, *(urlsplit(url).path for url in sockets)] if "/students/kim/" not in path
    ] == []
