"""Broken families for the tests of the acceptance test."""

from tests.rig.broken_families import family  # noqa: F401 (a fixture)
