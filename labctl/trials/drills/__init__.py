"""Drills: inject faults under load, measure the recovery, and give a verdict (docs/how-to/drills.md)."""
