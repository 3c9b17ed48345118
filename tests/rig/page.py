"""Uses the page of `labctl web` in Chromium, as a student does. Elements are found by data attributes."""

from __future__ import annotations

import functools
import itertools
import re
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import pytest
from playwright.sync_api import Browser, Locator, Page, expect, sync_playwright

from labctl.web import vendor
from tests.rig.host_packages import browser_program

SECONDS = 240  # for any one thing, on a slow machine
SCREEN = {"width": 1366, "height": 768}
THEMES = ("light", "dark")
PROMPT = re.compile(r"[#$>]\s*$")
HANGUL = re.compile("[가-힣]")
MARKUP = "<img src=x onerror=alert(1)><b id=injected>bold</b>"
AXE_RUN = """async () => (await axe.run({resultTypes: ["violations"]})).violations
  .filter((one) => ["serious", "critical"].includes(one.impact))
  .flatMap((one) => one.nodes.map((node) => `${one.id}: ${node.html}: ${node.failureSummary}`))"""


@contextmanager
def chromium() -> Iterator[Browser]:
    program = browser_program()
    expect.set_options(timeout=SECONDS * 1000)
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(
            executable_path=program,
            args=["--disable-gpu"],  # an emulated GPU takes more CPU time than the page
            timeout=SECONDS * 1000,
        )
        try:
            yield browser
        finally:
            browser.close()


@contextmanager
def new_tab(browser: Browser, **options: Any) -> Iterator[Tab]:
    """A tab with empty storage. An uncaught exception or a violation of the CSP in it is a failure."""
    settings = {"viewport": SCREEN, "locale": "en-US", "reduced_motion": "reduce"} | options
    with browser.new_context(**settings) as context:
        context.set_default_timeout(SECONDS * 1000)
        tab = Tab(context.new_page())
        yield tab
        assert tab.errors == []


@pytest.fixture(scope="module")
def browser():
    with chromium() as launched:
        yield launched


@pytest.fixture
def tab(browser):
    with new_tab(browser) as opened:
        yield opened


@functools.cache
def _axe() -> str:
    return vendor.fetch(vendor.AXE)["axe.min.js"].decode()


def data_selector(data: dict[str, object]) -> str:
    """The CSS selector for these data attributes; True stands for any value."""
    return "".join(
        f"[data-{name}]" if value is True else f'[data-{name}="{value}"]' for name, value in data.items()
    )


class Tab:
    def __init__(self, page: Page) -> None:
        self.page = page
        self.errors: list[str] = []
        self._commands = itertools.count(1)
        page.on("pageerror", lambda error: self.errors.append(error.stack or error.message))
        page.on(
            "console", lambda line: "Content Security Policy" in line.text and self.errors.append(line.text)
        )

    def open(self, url: str) -> None:
        self.page.goto(url)
        expect(self.find(connection="open")).to_be_visible()

    def find(self, within: Locator | None = None, **data: object) -> Locator:
        return (within or self.page).locator(data_selector(data))

    def see(self, **data: object) -> Locator:
        found = self.find(**data).first
        expect(found).to_be_visible()
        return found

    def press(self, button: str) -> None:
        self.find(do=button).click()

    def go(self, view: str) -> None:
        self.find(go=view).click()
        self.see(view=view)

    def select_node(self, name: str) -> None:
        self.find(node=name).click(position={"x": 20, "y": 12})  # its resources cover its middle
        self.see(details="node")

    def agree(self, *words: str) -> None:
        """Confirm the open dialog, whose command must contain these words."""
        for word in words:
            expect(self.page.locator("dialog .command")).to_contain_text(word)
        self.press("agree")

    def finished(self, action: str) -> None:
        """Wait for the end of the action that the status line shows."""
        ended = self.page.locator(f'[data-action="{action}"]:not([data-state="running"])')
        expect(ended).to_be_visible(timeout=3 * SECONDS * 1000)
        assert ended.get_attribute("data-state") == "succeeded", self.page.locator(".toast").inner_text()

    def node_of(self, resource: str, *, not_on: str = "") -> str:
        """Wait until the picture shows the resource as running, and return its node."""
        chip = self.page.locator(
            f'[data-resource="{resource}"][data-state="started"]:not([data-on="{not_on}"])'
        )
        return chip.get_attribute("data-on") or ""

    def cut_power(self, node: str) -> None:
        self.select_node(node)
        self.press("power-off")
        self.agree("power off", node)

    def choose_exercise(self, name: str) -> None:
        self.go("course")
        group = self.see(group=name.partition("/")[0])
        group.locator("summary").click()
        self.find(group, exercise=name).click()

    def start_exercise(self, name: str) -> None:
        self.choose_exercise(name)
        self.agree("exercise", name)
        self.finished("course.start")
        self.see(assignment=name)

    def open_findings(self, task: int) -> Locator:
        """Open the findings of a failed task, which are closed until the student has begun."""
        missing = self.find(self.see(task=task, state="failed"), missing=True)
        expect(missing).not_to_have_attribute("open", "")
        missing.locator("summary").click()
        return self.find(missing, check=True)

    def assert_no_markup(self) -> None:
        assert self.page.locator("#injected, img[src=x]").count() == 0, "MARKUP was parsed"

    # -- terminals ----------------------------------------------------------------------------

    def terminal(self, name: str) -> Locator:
        """Show a terminal, wait for its prompt, and return its rows."""
        self.find(tab=name).click()
        rows = self.see(terminal=name, status="connected").locator(".xterm-rows")
        expect(rows).to_contain_text(PROMPT)
        return rows

    def type(self, text: str) -> None:
        self.page.keyboard.type(f"{text}\n")

    def run(self, node: str, command: str) -> Locator:
        """Type a command into a node's terminal, and wait until it has succeeded."""
        rows = self.terminal(node)
        mark = f"status{next(self._commands)}="
        self.type(f"{{ {command.strip()}\n}}; echo {mark}$?")
        expect(rows).to_contain_text(re.compile(rf"{mark}\d"))
        assert f"{mark}0" in rows.inner_text(), rows.inner_text()
        return rows

    # -- accessibility ------------------------------------------------------------------------

    def assert_accessible(self, themes: tuple[str, ...] = THEMES) -> None:
        """axe-core finds nothing serious in any theme, and the page fits its window."""
        if not self.page.evaluate("'axe' in window"):
            self.page.evaluate(_axe())
        for theme in themes:
            self.page.emulate_media(color_scheme=theme)
            assert self.page.evaluate(AXE_RUN) == [], theme
        overflow = "(root) => [root.scrollWidth - root.clientWidth, root.scrollHeight - root.clientHeight]"
        assert self.page.locator("html").evaluate(overflow) == [0, 0]
