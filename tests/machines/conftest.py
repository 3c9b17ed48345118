"""Broken families for the tests of the fallback."""

from tests.rig.broken_families import debian, family  # noqa: F401 (fixtures)
