"""Exit with 0 if the XPath in the argument matches a CIB that this node's scheduler has worked on.

The DC saves the input of every transition. A refresh, a cleanup or a restored backup keeps these files.
"""

import bz2
import glob
import os
import sys

from lxml import etree


def matches(path):
    """Tell whether the XPath in the script's argument matches the compressed CIB in this file."""
    try:
        with bz2.open(path) as file:
            return etree.parse(file).xpath(sys.argv[1])
    except (OSError, EOFError, etree.XMLSyntaxError):
        return False  # the scheduler is still writing it


inputs = sorted(glob.glob("/var/lib/pacemaker/pengine/pe-*.bz2"), key=os.path.getmtime, reverse=True)
sys.exit(not any(map(matches, inputs)))
