"""Node images and the base disks of virtual machines: building, storing, exporting and pulling them.

What goes into an image is data in the top-level directory images/.
"""
