"""Creates and restores snapshots of a whole lab (docs/snapshots.md)."""
