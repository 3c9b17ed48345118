"""Runs Pacemaker's scheduler on a copy of a CIB, in a node or in a sandbox."""
