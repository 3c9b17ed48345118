"""A lab's hardware: its namespaces, PID 1, bridges, forwarded ports, and the daemon labd.

The "bubble" is the set of namespaces (mount, PID, cgroup, network) in which all of a lab's processes run.
labd switches the nodes' power, serves their BMCs (bmc/) and injects faults (faults/). A new kind of fault
or an IPMI command belongs here.
"""
