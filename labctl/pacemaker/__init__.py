"""The one model of a Pacemaker cluster: its CIB, status, corosync.conf and log events, and its scheduler.

Whatever reads one of these formats belongs here, such as a new CIB attribute or a new kind of log line.
The modules take text and return types; they know nothing about labs or how the text was collected.
"""
