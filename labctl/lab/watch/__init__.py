"""Follows a lab's state as it changes: a watcher in each node, and the lab's files on the host."""
