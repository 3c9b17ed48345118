"""The lab file of a twin."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

import yaml

from labctl.labfile.twin.corosync import CorosyncSettings
from labctl.labfile.twin.nodes import TwinNode

CIB_NAME = "cib.xml"
HEADER = (
    "# The twin of a cluster, written by `labctl import`. Edit it and cib.xml, then run `labctl up` again.\n"
)


class _Dumper(yaml.SafeDumper):
    """Quotes every string that begins with a digit: a lab file is YAML 1.2, in which 1e3 is a number."""


_Dumper.add_implicit_resolver("tag:yaml.org,2002:float", re.compile("[0-9]"), list("0123456789"))


def lab_file(machines: Sequence[TwinNode], corosync: CorosyncSettings, *, fencing: bool, family: str) -> str:
    """Return the compose.yaml of the lab that reproduces an imported cluster.

    Nothing needs escaping: all names have been validated, so none has a `$` for Compose to substitute.
    """
    links = [f"link{number}" for number in range(corosync.links)]
    quorum = {key: int(value) if value.isdecimal() else value for key, value in corosync.quorum.items()}
    cluster = {
        "name": corosync.name or None,
        "cib": CIB_NAME,
        "links": links,
        **corosync.cluster,
        "totem": corosync.totem or None,
        "quorum": quorum or None,
        "quorum_device": corosync.quorum_device,
    }
    document = {
        "services": {machine.service: _service(machine, links) for machine in machines},
        "networks": {link: {"internal": True} for link in links},
        "x-lab": {
            "isolated": True,
            "family": family,
            "cluster": {key: value for key, value in cluster.items() if value is not None},
            "fencing": {"enabled": fencing},
            "storage": {"driver": "none"},
        },
    }
    return HEADER + yaml.dump(document, Dumper=_Dumper, sort_keys=False, default_flow_style=None, width=110)


def _service(machine: TwinNode, links: Sequence[str]) -> dict[str, Any]:
    """Return a node's Compose service. links: the networks to attach it to, one per corosync link."""
    settings: dict[str, object] = {}  # only those that may differ from a lab file's defaults
    if machine.role == "member":
        settings["node_id"] = machine.id
    else:
        settings["role"] = machine.role
    if machine.name != machine.hostname and machine.role != "qnetd":
        settings["node_name"] = machine.name
    if machine.votes != 1:
        settings["votes"] = machine.votes
    return {"hostname": machine.hostname, "networks": list(links), "x-lab": settings}
