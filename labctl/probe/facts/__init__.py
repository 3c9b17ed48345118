"""What is known about a node: typed facts, parsed from the probe's one JSON document."""

from labctl.cibfile.elements import INFINITY
from labctl.probe.facts.clones import Clone, parse_clones, primitive_of
from labctl.probe.facts.cluster import (
    ClusterNode,
    ClusterView,
    FailCount,
    FailedAction,
    Fencing,
    Resource,
    authoritative_node,
    parse_crm_mon,
)
from labctl.probe.facts.configuration import (
    ClusterPolicy,
    Dependency,
    FenceDevice,
    FenceSetup,
    Location,
    is_fencing_on,
    parse_cib,
    parse_configuration,
)
from labctl.probe.facts.corosync import Corosync, CorosyncLink, parse_corosync
from labctl.probe.facts.disks import DataTestFacts, DiskFacts, StorageFacts, TargetFacts
from labctl.probe.facts.elements import PROMOTED, UNPROMOTED
from labctl.probe.facts.history import OF_NODES, LogEvent, history
from labctl.probe.facts.membership import Membership, RemoteConnection, parse_connections, parse_hosts
from labctl.probe.facts.node import (
    FORMAT,
    TIMED_OUT,
    Facts,
    Nic,
    NodeFacts,
    ProbeFailure,
    TimeSource,
    Unit,
    parse_node,
)
from labctl.probe.facts.scores import Scores

__all__ = [
    "FORMAT",
    "INFINITY",
    "OF_NODES",
    "PROMOTED",
    "TIMED_OUT",
    "UNPROMOTED",
    "Clone",
    "ClusterNode",
    "ClusterPolicy",
    "ClusterView",
    "Corosync",
    "CorosyncLink",
    "DataTestFacts",
    "Dependency",
    "DiskFacts",
    "Facts",
    "FailCount",
    "FailedAction",
    "FenceDevice",
    "FenceSetup",
    "Fencing",
    "Location",
    "LogEvent",
    "Membership",
    "Nic",
    "NodeFacts",
    "ProbeFailure",
    "RemoteConnection",
    "Resource",
    "Scores",
    "StorageFacts",
    "TargetFacts",
    "TimeSource",
    "Unit",
    "authoritative_node",
    "history",
    "is_fencing_on",
    "parse_cib",
    "parse_clones",
    "parse_configuration",
    "parse_connections",
    "parse_corosync",
    "parse_crm_mon",
    "parse_hosts",
    "parse_node",
    "primitive_of",
]
