"""Turns the merged logs of a cluster into incidents, each with its first cause (docs/how-to/outage.md).

1. failures, losses and plans combine the records that report the same occurrence.
2. linking gives each occurrence its cause, by the rules in node_links, fence_links and resource_links.
3. reasons adds the messages that say why; other_faults lists those that belong to no incident.
4. confirm asks the scheduler, and formatter puts the result into words.

The timeline and a drill take the first two steps in recoveries, and failovers formats the timeline.
All three take an incident's outage from incident_outage, and its steps from recovery_steps.
"""
