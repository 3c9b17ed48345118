"""A copy of the image store."""

from tests.rig.broken_families import debian, family  # noqa: F401 (fixtures)
