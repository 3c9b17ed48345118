"""A worked example in Chromium, on a real lab: its commands reach the right prompt, and do not run."""

from __future__ import annotations

import json
import re

import pytest
from playwright.sync_api import expect

from tests.rig.driver import FQDN, Driver
from tests.rig.page import new_tab
from tests.rig.web import serving

pytestmark = pytest.mark.minutes(2)

LITERAL = "/root/a-name-that-is-too-long-for-one-line-of-the-side-panel/and/has/to/wrap"
SEVERAL_LINES = "touch /root/first\ncat >/root/second <<'END'\n\tkept \\\nEND"
WORDS = {"en": "Words"}
EXERCISE = {
    "id": "own/shown",
    "title": WORDS,
    "aim": WORDS,
    "worked_example": "files",
    "tasks": [{"en": f"Create `{LITERAL}`."}],
    "hints": [WORDS],
    "nodes": ["node1"],
    "start": "cluster",
    "solution": [{"on": "node1", "run": f"mkdir -p {LITERAL}", "why": WORDS}],
    "checks": [
        {
            "id": "done",
            "type": "command",
            "task": 1,
            "on": "node1",
            "run": f"test -e {LITERAL}",
            "point": WORDS,
            "look": "labctl exec node1 -- ls /root",
        }
    ],
    "at_start": ["done"],
    "near_miss": [{"why": WORDS, "steps": [{"on": "node1", "run": "true"}], "fails": "done", "says": "exit"}],
    "slide": "Words",
    "links": ["https://example.com/"],
}
STEPS = {
    "lines": {"on": "node2", "run": SEVERAL_LINES},
    "each": {"on": ["node1", "node3"], "run": "touch /root/each"},
    "running": {"on": "all", "running": "app", "run": "touch /root/beside-app"},
    "host": {"on": "host", "run": "labctl snapshot list"},
}
EXAMPLE = {
    "title": WORDS,
    "intro": WORDS,
    "nodes": ["node1", "node2", "node3"],
    "start": "cluster",
    "steps": [step | {"why": WORDS} for step in STEPS.values()],
}


@pytest.fixture(scope="module")
def lab(image, tmp_path_factory):
    made = Driver("t-example")
    made.log = tmp_path_factory.mktemp("t-example")
    made.up("--until", "cluster")
    yield made
    made.down()


@pytest.fixture(scope="module")
def server(lab, tmp_path_factory):
    course = tmp_path_factory.mktemp("course")
    (course / "shown.yaml").write_text(json.dumps(EXERCISE))
    (course / "files.example.yaml").write_text(json.dumps(EXAMPLE))
    lab.json("exercise", "own/shown", "--course", str(course))
    with serving(lab.name, "--course", str(course)) as client:
        yield client


@pytest.fixture
def tab(server, browser):
    """Without navigator.clipboard, as on a class's plain HTTP address."""
    with new_tab(browser) as opened:
        opened.page.add_init_script("delete Navigator.prototype.clipboard")
        opened.open(server.url)
        opened.press("read-example")
        yield opened


def step(tab, name):
    return tab.find(step=True).nth(list(STEPS).index(name))


def assert_at_prompt(tab, terminal, text):
    expect(tab.see(terminal=terminal).locator(".xterm-rows")).to_contain_text(text)


def test_a_command_of_several_lines_waits_at_its_nodes_prompt(lab, tab):
    tab.assert_accessible()
    for _ in range(2):  # the first click starts the shell, and the second replaces the line
        step(tab, "lines").locator("pre").click()
        assert_at_prompt(tab, "node2", re.compile(r"# touch /root/first.*kept.*END\s*$"))
    # The shell has read all of the command when it shows the next key.
    tab.page.keyboard.type(" Z")
    assert_at_prompt(tab, "node2", "END Z")
    assert not lab.on("node2", "test", "-e", "/root/first", check=False).ok, "it ran without Enter"
    for key in ("Backspace", "Backspace", "Enter"):
        tab.page.keyboard.press(key)
    tab.run("node2", "test -e /root/first")
    assert lab.on("node2", "cat", "/root/second").stdout == "\tkept \\\n"


def test_a_step_goes_to_the_chosen_node_to_its_resource_or_to_labctl(lab, tab):
    tab.find(step(tab, "each"), place="node3").press("Enter")
    assert_at_prompt(tab, "node3", "touch /root/each")
    tab.page.keyboard.press("Control+u")

    lab.on("node1", "pcs", "resource", "create", "app", "ocf:pacemaker:Dummy")
    for node in ("node3", "node1"):
        rule = ("wish", "app", f"{node}{FQDN}", "INFINITY", "--force")
        lab.on("node1", "pcs", "constraint", "location", "add", *rule)
        expect(tab.find(step(tab, "running"), place=True)).to_have_text([node])
        tab.find(step(tab, "running"), do="type").press("Enter")
        assert_at_prompt(tab, node, "touch /root/beside-app")
        tab.page.keyboard.press("Control+u")

    step(tab, "host").locator("pre").click()
    assert_at_prompt(tab, "_labctl", "labctl snapshot list")


def test_a_literal_is_copied_and_so_is_a_command_for_a_busy_terminal(lab, tab):
    rows = tab.terminal("node2")
    tab.type("clear; echo reading-$?; cat >/root/pasted")
    expect(rows).to_contain_text("reading-0")

    literal = tab.find(tab.see(next=1), literal=True)
    literal.click()
    expect(literal).to_have_attribute("data-literal", "copied")
    tab.page.keyboard.press("Control+v")  # the terminal has kept the focus
    tab.type("")

    step(tab, "lines").locator("pre").click()
    tab.see(toast="not-typed")
    tab.page.keyboard.press("Control+v")
    tab.type("")
    tab.page.keyboard.press("Control+d")
    tab.run("node2", "true")
    assert lab.on("node2", "cat", "/root/pasted").stdout == f"{LITERAL}\n{SEVERAL_LINES}\n"
