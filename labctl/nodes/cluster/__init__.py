"""Bootstraps the cluster software in nodes: files, keys, the first CIB, and the daemons' state."""
