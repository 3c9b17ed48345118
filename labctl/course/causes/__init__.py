"""Finds the causes of failed checks in evidence from the lab, and tells mistakes from their consequences.

The sources know no single exercise or mistake (docs/adr/0092-causes-of-failed-checks.md).
"""
