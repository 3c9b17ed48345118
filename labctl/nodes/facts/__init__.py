"""What is known about a node: typed facts, parsed from the probe's one JSON document."""

from labctl.nodes.facts.disks import DataTestFacts, DiskFacts, StorageFacts, TargetFacts
from labctl.nodes.facts.node import (
    FORMAT,
    TIMED_OUT,
    Facts,
    NicFacts,
    NodeFacts,
    ProbeFailure,
    TimeSource,
    Unit,
    parse_node,
)

__all__ = [
    "FORMAT",
    "TIMED_OUT",
    "DataTestFacts",
    "DiskFacts",
    "Facts",
    "NicFacts",
    "NodeFacts",
    "ProbeFailure",
    "StorageFacts",
    "TargetFacts",
    "TimeSource",
    "Unit",
    "parse_node",
]
