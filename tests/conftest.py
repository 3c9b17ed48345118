"""What holds for all tests: the language, which ones make real labs, and when those are skipped."""

from __future__ import annotations

import os
import signal
from pathlib import Path

import pytest

from labctl.course import student

pytest_plugins = [
    "labctl.pytest_plugin",
    "tests.rig.runs",
    "tests.rig.labs",
    "tests.rig.wheel",
    "tests.rig.user",
]
pytest.register_assert_rewrite("tests.rig")

TESTS = Path(__file__).parent
WITHOUT_A_LAB = (TESTS / "lint", TESTS / "unit")
SKIP = "LABCTL_SKIP_LAB_TESTS"


def pytest_configure(config):
    """What tests start would inherit the language of who runs them, and tests read English.

    A shell that starts us in the background has SIGINT ignored, which would be inherited, too.
    """
    os.environ["LC_ALL"] = "C.UTF-8"
    os.environ.pop("LABCTL_LANG", None)
    signal.signal(signal.SIGINT, signal.default_int_handler)
    config.option.lab_family = config.option.lab_family or os.environ.get("LABCTL_FAMILY")


@pytest.fixture(scope="session", autouse=True)
def student_of_the_tests():
    """Exercises that tests solve must not count for the user who runs them."""
    name = f"t-{os.getpid()}"
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("LABCTL_STUDENT", name)
        yield name
    if os.geteuid() == 0:
        student.delete(name)


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items):
    """Mark the tests that make real labs; skip them only for a reason that somebody gave."""
    reason = os.environ.get(SKIP)
    for item in items:
        if not any(item.path.is_relative_to(folder) for folder in WITHOUT_A_LAB):
            item.add_marker(pytest.mark.lab)
            if reason:
                item.add_marker(pytest.mark.skip(reason=f"{SKIP}: {reason}"))
