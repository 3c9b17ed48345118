"""Creates and restores snapshots of a whole lab (docs/how-to/snapshots.md)."""
