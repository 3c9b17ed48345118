"""Exit with 0 if no node can be fenced by a device other than the argument.

A node that has fencing levels is fenced by their devices only; any other node by every enabled device that
lists it or has no list (Pacemaker Explained, "Fencing Topologies").
"""

import re
import subprocess
import sys
from xml.etree import ElementTree as Tree


def value(element, section, name):
    pair = element.find(f"{section}/nvpair[@name='{name}']")
    return "" if pair is None else pair.get("value")


def applies(level, node):
    if pattern := level.get("target-pattern"):
        return bool(re.search(pattern, node.get("uname")))
    if attribute := level.get("target-attribute"):
        return value(node, "instance_attributes", attribute) == level.get("target-value")
    return level.get("target") == node.get("uname")


def devices(cib, node):
    levels = [level for level in cib.iter("fencing-level") if applies(level, node)]
    if levels:
        return {name for level in levels for name in level.get("devices").split(",")}
    found = set()
    for device in cib.iterfind("configuration/resources//primitive[@class='stonith']"):
        hosts = value(device, "instance_attributes", "pcmk_host_list")
        enabled = value(device, "meta_attributes", "target-role").lower() != "stopped"
        if enabled and (not hosts or node.get("uname") in re.split("[ ,;]", hosts)):
            found.add(device.get("id"))
    return found


cib = Tree.fromstring(subprocess.run(["cibadmin", "--query"], capture_output=True, check=True).stdout)
sys.exit(any(devices(cib, node) - {sys.argv[1]} for node in cib.iterfind("configuration/nodes/node")))
