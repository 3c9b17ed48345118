# ruff: noqa: INP001
"""Settings of Python's garbage collector for pcsd, and for the four pcs commands behind each node's status.

They spend a third of their time on collections, which find almost nothing among the classes that they import.
Python has no variable for these settings, so a .pth file imports this module if a unit sets LABCTL_GC_SETTINGS.
"""

import atexit
import gc

ALLOCATIONS_OF_IMPORTS = 200_000

gc.set_threshold(ALLOCATIONS_OF_IMPORTS)
atexit.register(gc.freeze)
