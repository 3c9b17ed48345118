"""Refuses the combinations of node profiles that labctl does not support, and finds how far `up` can go."""

from __future__ import annotations

from labctl.base.errors import UsageError
from labctl.base.text import Text
from labctl.lab.up.plan import Until
from labctl.labfile.model import LabSpec
from labctl.labfile.profile import Service
from labctl.nodes.storage.base import NONE

CODE = "lab.unsupported_profile"


def require_supported(lab: LabSpec) -> None:
    """Raise UsageError if a VM has an image of its own, or a member cannot use the lab's shared disks.

    A plain node runs the user's base image instead of a labctl image, and so has no iSCSI initiator.
    """
    for node in lab.nodes:
        has_own_image = node.is_plain or node.family not in ("", lab.family)
        if has_own_image and node.runtime.engine != "podman":
            raise UsageError(
                Text(
                    "{node} is a virtual machine, and only containers can have an image of their own.",
                    node=node.name,
                ),
                fix=Text("remove its x-lab.family or x-lab.base_image, or make it a container"),
                code=CODE,
            )
    lacking = lab.members_without(Service.ISCSI)
    if lacking and lab.storage.driver != NONE:
        raise UsageError(
            Text("Plain nodes cannot use the lab's shared disks: {nodes}.", nodes=", ".join(lacking)),
            fix=Text("create a lab without shared disks: {option}", option="--storage none"),
            code=CODE,
        )


def reachable_stage(lab: LabSpec, wanted: Until, *, is_explicit: bool) -> Until:
    """Return the stage at which `up` stops: NODES if a member lacks the cluster's software.

    is_explicit: the user has given --until. Raises UsageError if that stage cannot be reached.
    """
    lacking = lab.members_without(Service.CLUSTER) if lab.cluster.enabled else []
    if lacking and is_explicit and wanted is not Until.NODES:
        raise UsageError(
            Text(
                "labctl cannot set up a cluster, because the images of these nodes lack Pacemaker: {nodes}.",
                nodes=", ".join(lacking),
            ),
            fix=Text("omit --until, and install the cluster yourself, e.g. with a role"),
            code=CODE,
        )
    return Until.NODES if lacking else wanted
