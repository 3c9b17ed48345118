"""The browser for the tests of the web page, and the tester of exercises."""

import pytest

from tests.rig.course import open_tester
from tests.rig.page import browser, tab  # noqa: F401 (fixtures)


@pytest.fixture(scope="module")
def tester(image, tmp_path_factory):
    with open_tester(tmp_path_factory.mktemp("journals")) as opened:
        yield opened
