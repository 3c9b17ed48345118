"""What holds for all tests: the plugins, the family and the student."""

from __future__ import annotations

import gc
import os

import pytest
from hypothesis import HealthCheck, settings

from labctl.course.records import student

# Collecting and parsing create millions of objects that stay. Python's default of 700 would make the garbage
# collector search them again and again, which doubles the time of the collection.
gc.set_threshold(50_000, 20, 100)

# Hypothesis's time limits would fail a correct test on a busy host.
settings.register_profile(
    "labctl", derandomize=True, deadline=None, suppress_health_check=[HealthCheck.too_slow]
)
settings.load_profile("labctl")

pytest_plugins = [
    "labctl.pytest_plugin",
    "tests.rig.environment",
    "tests.rig.runs",
    "tests.rig.host_packages",
    "tests.rig.labs",
    "tests.rig.fast_host",
    "tests.rig.wheel",
    "tests.rig.user",
]
pytest.register_assert_rewrite("tests.rig")


def pytest_configure(config):
    # With Python 3.14, gc.freeze() below hides from Hypothesis that it holds its own random generator.
    config.addinivalue_line("filterwarnings", "ignore:It looks like `register_random`")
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


def pytest_collection_finish():
    """The collected tests stay until the end, where pytest would search them for garbage several times."""
    gc.freeze()


@pytest.fixture
def without_garbage_collection():
    """For input that exhausts the stack: a finalizer of an earlier test's object would find no room on it."""
    gc.disable()
    yield
    gc.enable()
