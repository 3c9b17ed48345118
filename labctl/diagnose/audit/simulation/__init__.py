"""Plays one failure through on a copy of the CIB, as corosync, the controller and the fencer would."""
