"""The keys of a lab file that reproduce an existing cluster: node names and ids, and x-lab.cluster.cib."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from labctl.base.errors import BadFile
from labctl.base.text import Text
from labctl.base.yamlfile.mistake import Problem
from labctl.labfile.model import LabSpec
from labctl.labfile.parser.form import ComposePart
from labctl.pacemaker import cibfile
from labctl.pacemaker.cib.configuration import CibConfiguration


def identity_problems(form: ComposePart) -> Iterator[Problem]:
    """Report duplicate node names and ids in a cluster, and settings that conflict with x-lab.cluster.cib."""
    cluster = form.x_lab.cluster
    taken: dict[tuple[str, object], str] = {}  # the service that uses each (cluster, name or id)
    for position, (name, service) in enumerate(form.members_first(), start=1):
        settings = service.x_lab
        cluster_name = settings.cluster or cluster.name
        # The values that must be unique in the node's cluster, by their key in the lab file.
        identity: dict[str, object] = {"node_name": (settings.node_name or service.hostname).lower()}
        if settings.role == "member":
            identity["node_id"] = settings.node_id or position  # corosync's node id defaults to the position
        for key, value in identity.items():
            first_user = taken.setdefault((cluster_name, value), name)
            # Report only a clash that involves an explicit key: duplicate hostnames are reported elsewhere.
            is_explicit = getattr(settings, key) or getattr(form.services[first_user].x_lab, key)
            if first_user != name and is_explicit:
                message = Text(
                    "{address} is already used by {other}", address=value, other=f"services.{first_user}"
                )
                yield ("services", name, "x-lab", key), "duplicate-name", message
        if cluster.cib and settings.cluster not in ("", cluster.name):
            message = Text("a lab with x-lab.cluster.cib has only one cluster")
            yield ("services", name, "x-lab", "cluster"), "several-clusters", message
    has_qnetd = any(service.x_lab.role == "qnetd" for service in form.services.values())
    if cluster.quorum_device and not (cluster.cib and has_qnetd):
        message = Text("requires x-lab.cluster.cib, and a node with role qnetd")
        yield ("x-lab", "cluster", "quorum_device"), "quorum-device", message


def with_cib(lab: LabSpec, folder: Path) -> LabSpec:
    """Return the lab with the content of the file that x-lab.cluster.cib names, if any.

    Raises BadFile if that file is invalid, or lists a cluster node that the lab lacks.
    folder: the base of a relative path.
    """
    if not lab.cluster.cib:
        return lab
    path = folder / lab.cluster.cib
    cib = cibfile.read(path)
    members = {node.member_name.lower() for node in lab.members}
    for name, node in CibConfiguration(cib.root).nodes().items():
        if node.get("type") != "remote" and name.lower() not in members:
            raise BadFile(
                Text("{path} has a node {name!r}, but the lab does not.", path=path, name=name),
                fix=Text("Add a service with this x-lab.node_name, or remove the node from the CIB."),
                code="cib.unknown_node",
            )
    return lab.model_copy(update={"cib_text": cib.xml})
