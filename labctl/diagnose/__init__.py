"""Judges a cluster without changing it.

probe.py collects the facts of a lab's nodes. checks/ holds the checks of `validate` and `status`, and why/
the causes that `why` confirms with the scheduler. A new check or a new cause belongs here.
"""
