"""Exit with 0 if the cluster has the configuration of a CIB file or a pcs backup, the argument."""

import os
import subprocess
import sys
import tarfile
from xml.etree import ElementTree as Tree

# Pacemaker writes these properties itself, last-lrm-refresh at every cleanup and refresh.
AUTOMATIC = {"cluster-infrastructure", "cluster-name", "dc-version", "have-watchdog", "last-lrm-refresh"}
SHOWN_IDS = 3


def normalised(element):
    """Attributes and children, without white space. Order counts only in groups and resource sets."""
    children = [normalised(child) for child in element if child.get("name") not in AUTOMATIC]
    ordered = element.tag in ("group", "resource_set")
    return element.tag, sorted(element.attrib.items()), children if ordered else sorted(children)


def entries(element):
    """The attributes of all elements below a normalised one, each as a tuple."""
    for child in element[2]:
        yield tuple(child[1])
        yield from entries(child)


def problem(english, korean):
    sys.exit(f"\x1e{english}\x1f{korean}\x1e")


def read(path):
    if tarfile.is_tarfile(path):
        return tarfile.open(path).extractfile("cib.xml").read()
    with open(path, "rb") as file:
        return file.read()


path = sys.argv[1]
if not os.path.exists(path):
    problem(f"{path} is missing", f"{path} 파일이 없습니다")
cib = subprocess.run(["cibadmin", "--query"], capture_output=True, check=True).stdout
try:
    saved = normalised(next(Tree.fromstring(read(path)).iter("configuration")))
except (Tree.ParseError, KeyError, StopIteration):
    problem(f"{path} does not contain a CIB", f"{path} 파일에 CIB가 없습니다")
live = normalised(next(Tree.fromstring(cib).iter("configuration")))
if live != saved:
    ids = sorted({dict(entry).get("id") for entry in set(entries(live)) ^ set(entries(saved))} - {None})
    where = ", ".join(ids[:SHOWN_IDS]) + (", …" if len(ids) > SHOWN_IDS else "")
    problem(
        f"the configuration in {path} differs from that of the cluster" + (f" in: {where}" if ids else ""),
        f"{path}의 설정과 클러스터의 설정이 다릅니다" + (f": {where}" if ids else ""),
    )
