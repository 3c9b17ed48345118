import os
import subprocess
import sys
import xml.etree.ElementTree as ET


def order(element):
    element.tail = element.text = None
    element[:] = sorted(map(order, element), key=lambda one: (one.tag, one.get("id", "")))
    return element


def configuration(**more):
    told = subprocess.run(
        ["cibadmin", "-Q", "-o", "configuration"], capture_output=True, env={**os.environ, **more}
    )
    return ET.canonicalize(ET.tostring(order(ET.fromstring(told.stdout))))


try:
    sys.exit(configuration() != configuration(CIB_file="/root/stonith_cfg"))
except ET.ParseError:
    sys.exit(1)
