"""A lab's hardware: its namespaces, PID 1, bridges, forwarded ports, and the daemon labd.

labd switches the nodes' power, serves their BMCs (bmc/) and injects faults (faults/). A new kind of fault
or an IPMI command belongs here.
"""
