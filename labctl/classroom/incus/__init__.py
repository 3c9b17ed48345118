"""A class on Incus: one instance per student (docs/class-incus.md)."""
