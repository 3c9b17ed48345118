"""The machines of a lab, and the files that labctl puts into them.

engine/ runs containers and virtual machines, storage/ attaches the shared disks, and cluster/ writes the
nodes' configuration files, keys and first CIB. facts.py parses what a node reports about its state.
"""
