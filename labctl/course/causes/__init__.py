"""Explains failed checks with evidence from the lab, and tells a student's mistakes from their consequences.

A failed check shows its own finding, then what the cluster has reported (resources.py), and then at most one
lead: a possible cause in the student's work. explain.py combines them. The sources of leads know no single
exercise or mistake (docs/adr/0092-causes-of-failed-checks.md).
"""
