"""The default lab's recorded configuration with a virtual IP address, and changes to it."""

import json
from pathlib import Path
from xml.etree import ElementTree as ET

from labctl.labfile.load import load_lab
from labctl.nodes.cluster.corosync import corosync_conf
from labctl.pacemaker.corosync_conf import section
from tests.rig.cib_states import element, monitor, options

RECORDING = Path(__file__).parents[1] / "unit/recorded/healthy.json"
NODE1, NODE2, NODE3, NODE4 = NODES = [f"node{number}.example.com" for number in range(1, 5)]


class AuditedLab:
    """vip prefers node2. With fewer nodes, corosync.conf has only the nodelist and these quorum options."""

    def __init__(self, nodes=4, *device, **quorum):
        recorded = json.loads(RECORDING.read_text())["node1"]["document"]["commands"]["cib"]["out"]
        self.cib = ET.fromstring(f'<cib validate-with="pacemaker-3.9">{recorded}<status/></cib>')
        self.cib.attrib.update(crm_feature_set="3.16.1", admin_epoch="0", epoch="1", num_updates="0")
        self.conf = corosync_conf(load_lab("x", environment={}), cluster_uuid="0", logfile="/dev/null")
        for number in range(nodes + 1, 5):
            self.remove(f"[@uname='{NODES[number - 1]}']")
            self.remove_device(f"node{number}")
        if nodes < 4 or quorum or device:
            entries = [
                section("node", [("name", n), ("nodeid", n[4]), ("ring0_addr", n), ("ring1_addr", f"b{n}")])
                for n in NODES[:nodes]
            ]
            self.conf = (
                section("totem")
                + section("nodelist", (), entries)
                + section("quorum", quorum.items(), device)
            )
        address = options("instance_attributes", {"ip": "192.168.90.200"})
        agent = {"class": "ocf", "provider": "heartbeat", "type": "IPaddr2"}
        self.add(element("primitive", address, monitor(), id="vip", **agent))
        self.add(element("rsc_location", rsc="vip", node=NODE2, score=100))

    def get(self, name):
        return self.cib.find(f"configuration//*[@id='{name}']")

    def add(self, *parts):
        for part in parts:
            parent = {"fencing-level": "fencing-topology"}.get(part.tag, "resources")
            self.cib.find(f"configuration/{'constraints' if part.tag.startswith('rsc_') else parent}").append(
                part
            )
        return self

    def remove(self, condition):
        for parent in self.cib.findall(f".//*{condition}/.."):
            parent[:] = [child for child in parent if child not in parent.findall(f"*{condition}")]
        return self

    def remove_device(self, node):
        for key in ("id", "rsc", "devices"):
            self.remove(f"[@{key}='fence-{node}']")
        if not len(self.cib.find(".//fencing-topology")):
            self.cib[0].remove(self.cib.find(".//fencing-topology"))
        return self

    def set(self, name, kind="meta_attributes", **values):
        """Set options of a resource, or with the name `cluster` its properties."""
        owner = self.get("cib-bootstrap-options" if name == "cluster" else name)
        for key, value in values.items():
            key = key if kind == "instance_attributes" else key.replace("_", "-")  # noqa: PLW2901
            pair = element("nvpair", name=key, value=value)
            if (old := owner.find(f".//nvpair[@name='{key}']")) is not None:
                old.set("value", str(value))
            else:
                owner.append(pair if name == "cluster" else element(kind, pair))
        return self

    def save(self, directory, name="cib"):
        """The paths of the CIB and of corosync.conf."""
        cib, conf = directory / f"{name}.xml", directory / f"{name}.conf"
        cib.write_bytes(ET.tostring(self.cib))
        conf.write_text(self.conf)
        return cib, conf
