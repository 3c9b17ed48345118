"""Judges a cluster without changing it.

gather.py collects the facts of a lab's nodes. checks/ holds the checks of `validate` and `status`, and why/
the causes that `why` confirms with the scheduler. audit/ predicts the effect of failures, and incidents/
explains past ones from the logs.
"""
