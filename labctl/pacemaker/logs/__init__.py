"""The logs of Pacemaker and corosync: their line formats, their messages, and the clocks of their nodes."""
