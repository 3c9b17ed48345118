"""All suspects of a cluster, by the resources that they apply to."""

from __future__ import annotations

from collections.abc import Iterable

from labctl.diagnose.why import suspects_constraints
from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.diagnose.why.links import DependencyGraph
from labctl.diagnose.why.suspect import Suspect
from labctl.diagnose.why.suspects_cluster import of_cluster, of_node
from labctl.diagnose.why.suspects_history import of_history
from labctl.diagnose.why.suspects_resources import of_resources


class Suspects:
    """Everything in a cluster that might keep a resource off a node. A search tests which does."""

    def __init__(self, cluster: ExplainedCluster) -> None:
        """Collect all suspects (possible causes) in a cluster, and index them by their resources."""
        self.cluster = cluster
        self.links = DependencyGraph(cluster)
        self.locations = list(cluster.locations())
        self.all = [*of_cluster(cluster), *of_resources(cluster)]
        for location in self.locations:
            self.all += suspects_constraints.of_location(cluster, location)
        for node_name in cluster.nodes:
            self.all += of_history(cluster, node_name)
        for node in cluster.nodes.values():
            self.all += of_node(cluster, node)
        self.all += suspects_constraints.of_opt_in(cluster, self.locations)
        for link in self.links.all:
            self.all += suspects_constraints.of_link(cluster, link)
        self._by_resource: dict[str, list[Suspect]] = {}
        for suspect in self.all:
            # The key "" has the suspects that apply to every resource.
            for name in suspect.resources or [""]:
                self._by_resource.setdefault(name, []).append(suspect)

    @property
    def general(self) -> list[Suspect]:
        """The suspects that apply to every resource, including failures that disabled a whole node."""
        # A failure disables its node through on-fail=standby (`failed_there`), or by having it fenced. A node
        # that awaits such a fencing is unclean but, unlike a lost one, still online.
        out_of_service = {
            name
            for name, node in self.cluster.nodes.items()
            if node.failed_there or (node.unclean and node.online)
        }
        # The suspect for a failure has exactly one node.
        failures = [
            suspect
            for suspect in self.all
            if suspect.code == "failed" and suspect.keeps_off_nodes and suspect.nodes[0] in out_of_service
        ]
        without_resource = self._by_resource.get("", ())
        return [*failures, *without_resource]

    def of(self, primitives: Iterable[str]) -> list[Suspect]:
        """List the suspects of these primitives, each followed by those of its group, clone or bundle."""
        names = dict.fromkeys(
            name for primitive in primitives for name in self.cluster.names_with_parents(primitive)
        )
        return list(dict.fromkeys(suspect for name in names for suspect in self._by_resource.get(name, ())))
