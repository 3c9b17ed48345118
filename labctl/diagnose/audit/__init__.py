"""Predicts what each failure would do to the services of a cluster (docs/adr/0036-audit.md)."""
