"""The browser for the tests of the web page."""

import pytest

from tests.rig.page import chromium, new_tab


@pytest.fixture(scope="module")
def browser():
    with chromium() as launched:
        yield launched


@pytest.fixture
def tab(browser):
    with new_tab(browser) as opened:
        yield opened
