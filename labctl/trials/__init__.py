"""Tests that act on a running lab and end with a verdict.

drills/ measures a service's recovery from faults, agents/ tests an OCF resource agent, and acceptance/ proves
a node image on this host. A new drill or a new step of `agent test` belongs here.
"""
