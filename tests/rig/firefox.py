"""Uses the page in Mozilla's own Firefox, with Selenium. Playwright drives only a patched build of it."""

from __future__ import annotations

import itertools
import re
from collections.abc import Iterator
from contextlib import contextmanager

from selenium import webdriver
from selenium.common.exceptions import StaleElementReferenceException
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support import expected_conditions
from selenium.webdriver.support.wait import WebDriverWait

from tests.rig import conda
from tests.rig.page import PROMPT, SCREEN, SECONDS, data_selector

# Firefox's own services must reach no other host.
WITHOUT_NETWORK = {"network.dns.disabled": True, "network.trr.mode": 5, "network.proxy.type": 0}


@contextmanager
def firefox(language: str) -> Iterator[Window]:
    """A window with a new profile. An uncaught exception in it is a failure."""
    programs = conda.installed("firefox", "geckodriver")
    options = webdriver.FirefoxOptions()
    options.binary_location = str(programs / "FirefoxApp" / "firefox")
    options.add_argument("--headless")
    options.enable_bidi = True
    for name, value in {**WITHOUT_NETWORK, "intl.accept_languages": language}.items():
        options.set_preference(name, value)
    with webdriver.Firefox(options, webdriver.FirefoxService(str(programs / "geckodriver"))) as driver:
        errors = []
        driver.script.add_javascript_error_handler(errors.append)
        driver.browsing_context.set_viewport(context=driver.current_window_handle, viewport=SCREEN)
        yield Window(driver)
        assert errors == []


class Window:
    """As tests.rig.page.Tab: elements are found by their data attributes."""

    def __init__(self, driver: webdriver.Firefox) -> None:
        self.driver = driver
        self._commands = itertools.count(1)

    def until(self, condition, what=""):
        wait = WebDriverWait(self.driver, SECONDS, ignored_exceptions=[StaleElementReferenceException])
        return wait.until(condition, what)

    def see(self, inside="", **data):
        """The first visible element with these attributes, or with the selector `inside` below it."""
        selector = f"{data_selector(data)} {inside}"
        visible = expected_conditions.visibility_of_any_elements_located((By.CSS_SELECTOR, selector))
        return self.until(visible, selector)[0]

    def click(self, inside="", **data):
        self.until(expected_conditions.element_to_be_clickable(self.see(inside, **data))).click()

    def type(self, text):
        webdriver.ActionChains(self.driver).send_keys(text).perform()

    def control(self, letter):
        keys = webdriver.ActionChains(self.driver)
        keys.key_down(Keys.CONTROL).send_keys(letter).key_up(Keys.CONTROL).perform()

    def read(self, node, pattern):
        """Wait for a regular expression in a node's terminal, and return its match."""
        rows = self.see(".xterm-rows", terminal=node, status="connected")
        return self.until(lambda _: re.search(pattern, rows.text), f"{pattern} in the terminal")

    def run(self, node, command):
        """Type a command into a node's terminal, and wait until it has succeeded."""
        self.click(tab=node)
        self.read(node, PROMPT)
        mark = f"status{next(self._commands)}="
        self.type(f"{command}; echo {mark}$?{Keys.ENTER}")
        found = self.read(node, rf"{mark}(\d+)")
        assert found[1] == "0", found.string
