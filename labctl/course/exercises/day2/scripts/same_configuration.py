"""Exit with 0 if the cluster has the configuration of a CIB file or a pcs backup, the argument."""

import subprocess
import sys
import tarfile
from xml.etree import ElementTree as Tree

# Pacemaker writes these properties itself, last-lrm-refresh at every cleanup and refresh.
AUTOMATIC = {"cluster-infrastructure", "cluster-name", "dc-version", "have-watchdog", "last-lrm-refresh"}


def normalised(element):
    """Attributes and children, without white space. Order counts only in groups and resource sets."""
    children = [normalised(child) for child in element if child.get("name") not in AUTOMATIC]
    ordered = element.tag in ("group", "resource_set")
    return element.tag, sorted(element.attrib.items()), children if ordered else sorted(children)


def read(path):
    if tarfile.is_tarfile(path):
        return tarfile.open(path).extractfile("cib.xml").read()
    with open(path, "rb") as file:
        return file.read()


live = subprocess.run(["cibadmin", "--query"], capture_output=True, check=True).stdout
one, other = (
    normalised(next(Tree.fromstring(cib).iter("configuration"))) for cib in (live, read(sys.argv[1]))
)
sys.exit(one != other)
