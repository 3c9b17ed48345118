"""A class on Incus: one instance per student (docs/how-to/class-incus.md)."""
