import json
import subprocess
import sys
import xml.etree.ElementTree as ET

try:

    def ask(*words):
        return ET.fromstring(subprocess.run(words, capture_output=True).stdout)

    with open("/root/cluster.json") as file:
        told = json.load(file)
    nodes = ask("crm_mon", "-1", "--output-as=xml").findall("./nodes/node[@online='true']")
    right = bool(nodes) and told["username"] == "hacluster"
    right &= {node.get("name") for node in nodes} == set(told["pacemaker_online"])
    right &= {element.get("id") for element in ask("cibadmin", "-Q", "-o", "resources")} == {
        resource["id"] for resource in told["resource_list"]
    }
except (OSError, ValueError, LookupError, TypeError, ET.ParseError):
    right = False
sys.exit(not right)
