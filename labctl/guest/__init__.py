"""What runs inside nodes and in the target's machine, with the standard library alone (Python 3.9 and up).

scripts/ holds programs of one file each, which are sent alone. All other packages are installed together,
under these names, in nodes whose target and sessions run in user space (labctl.nodes.storage.userspace).
"""
