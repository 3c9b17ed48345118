# ruff: noqa: INP001
"""Settings of Python's garbage collector for pcsd, and for the four pcs commands behind each node's status.

They spend a quarter of their time on collections, which find almost nothing among the classes they import.
Python has no variable for this, so a .pth file imports this module if a unit sets LABCTL_GC_THRESHOLD.
"""

import atexit
import gc
import os

gc.set_threshold(int(os.environ["LABCTL_GC_THRESHOLD"]))
atexit.register(gc.freeze)
