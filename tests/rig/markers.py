"""Markers that several test files share."""

import os

import pytest

# `./lab test` becomes root; a plain `pytest tests/unit` does not.
needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="it needs root")
