"""The machines of a lab, and what labctl puts into them.

engine/ runs containers and virtual machines, storage/ attaches the shared disks, cluster/ writes the nodes'
configuration files, keys and first CIB, and facts/ types what a node reports about its operating system.
"""
