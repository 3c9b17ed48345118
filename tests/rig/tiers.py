"""The markers that a test gets from its directory: its tier, whether it makes labs, and its timeout."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

TESTS = Path(__file__).parents[1]
SKIP = "LABCTL_SKIP_LAB_TESTS"
WITHOUT_A_LAB = ("lint", "unit")
TIER_OF = {"lint": "quick", "unit": "quick", "quick": "quick", "release": "release"}
# The default timeout of each directory in seconds, in the order in which the directories run.
TIMEOUTS = {
    "lint": 900,
    "unit": 300,
    "quick": 900,
    "release": 1800,
    "lab": 1800,
    "machines": 7200,
    "hosts": 7200,
}
FOLDERS = tuple(TIMEOUTS)


def folder_of(item):
    folder = item.path.relative_to(TESTS).parts[0]
    if folder not in FOLDERS:
        raise pytest.UsageError(f"{item.path} is in no directory that tests/rig/tiers.py lists")
    return folder


def makes_labs(item):
    return folder_of(item) not in WITHOUT_A_LAB


def has_marker(item, *names):
    return any(item.get_closest_marker(name) for name in names)


def add_markers(item):
    folder = folder_of(item)
    if folder in TIER_OF:
        item.add_marker(TIER_OF[folder])
    if not has_marker(item, "timeout"):
        # A lab's fixtures may have to build an image or wait for another run, and have their own timeouts.
        item.add_marker(pytest.mark.timeout(TIMEOUTS[folder], func_only=makes_labs(item)))
    if makes_labs(item):
        item.add_marker(pytest.mark.lab)
        if reason := os.environ.get(SKIP):
            item.add_marker(pytest.mark.skip(reason=f"{SKIP}: {reason}"))
