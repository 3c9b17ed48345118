"""Turns the merged logs of a cluster into incidents, each with its first cause (docs/how-to/outage.md).

losses, failures and plans each combine the records of one occurrence. grouping assigns those to incidents,
confirm asks the scheduler about them, and account puts them into words.
"""
