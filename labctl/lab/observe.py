"""What there is of a lab right now: asked once, in parallel, then only looked at."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace

from labctl.checks.cluster import best
from labctl.cluster import state
from labctl.cluster.state import Member
from labctl.description.model import Lab
from labctl.engine.base import Engine, Machine, State
from labctl.errors import ActionFailed
from labctl.paths import LabPaths
from labctl.probe.facts import ClusterView, Facts, NodeFacts
from labctl.storage import disks
from labctl.storage.base import TARGET, NodeDisks
from labctl.storage.driver import Driver
from labctl.text import Text
from labctl.threads import ThreadPool


@dataclass(frozen=True)
class StorageSeen:
    """One moment of the shared disks.

    wanted: the lab is to have them.  machine_current, config_current: the target's machine and its
    configuration are what the model says.  nodes: what each node that is on has, by name.
    """

    wanted: bool = False
    target: State = State.MISSING
    machine_current: bool = True
    config_current: bool = True
    nodes: Mapping[str, NodeDisks] = field(default_factory=dict)

    def configured(self, node: str) -> bool:
        """Whether a node is set up to log in by itself."""
        return self.nodes.get(node, NodeDisks()).configured

    def disks(self, node: str) -> frozenset[str]:
        """Names of the disks that a node has."""
        return self.nodes.get(node, NodeDisks()).disks

    def lacking(self, lab: Lab, node: str) -> list[str]:
        """Names of the lab's disks that a node lacks, in the lab's order."""
        return [disk.name for disk in lab.storage.disks if disk.name not in self.disks(node)]


@dataclass(frozen=True)
class Observed:
    """One moment of a lab.

    image: id of the node image, "" when it must be built.  machines and members by node name;
    members holds the nodes that are on.
    """

    image: str
    bubble: bool
    machines: Mapping[str, Machine] = field(default_factory=dict)
    members: Mapping[str, Member] = field(default_factory=dict)
    storage: StorageSeen = StorageSeen()

    def state(self, node: str) -> State:
        machine = self.machines.get(node)
        return machine.state if machine else State.MISSING

    def of(self, cluster: Lab) -> Observed:
        """What there is of one cluster's nodes."""
        names = {node.name for node in cluster.nodes}
        machines = {name: machine for name, machine in self.machines.items() if name in names}
        members = {name: member for name, member in self.members.items() if name in names}
        return replace(self, machines=machines, members=members)

    def view(self, lab: Lab) -> ClusterView | None:
        """The view of the cluster that counts. lab: as that cluster sees it."""
        seen = {name: member.view for name, member in self.members.items() if member.view}
        return best(lab, {node.name: seen[node.name] for node in lab.nodes if node.name in seen})


def observe(
    engine: Engine,
    lab: Lab,
    paths: LabPaths,
    *,
    image: str,
    driver: Driver | None = None,
    facts: Facts | None = None,
) -> Observed:
    """Look at every machine, and ask every one that is on.

    driver: the lab's storage driver when its disks are wanted.  facts: what nodes have told a moment ago,
    the driver's question included.  Raises ActionFailed for a disk whose
    file is damaged, and for a target that would have to be replaced with the disks in it.
    """
    machines = engine.observe()
    on = [name for name, machine in machines.items() if machine.state is State.ON]
    more = driver.question(lab) if driver else ""
    told = {
        name: own
        for name in on
        if isinstance(own := (facts or {}).get(name), NodeFacts) and "units" not in own.silent
    }
    # A node that was too busy for the probe may answer a short question: who is silent to both is broken.
    asked = [name for name in on if name not in told]
    with ThreadPool(max_workers=max(1, len(asked))) as pool:
        answers = pool.map(lambda name: state.ask(engine.node(name), more), asked)
        members = dict(zip(asked, answers, strict=True))
    members |= {name: state.member_of(own) for name, own in told.items()}
    storage = StorageSeen()
    if driver:
        machine = engine.appliances().get(TARGET)
        current = machine is None or machine.spec_hash == driver.appliance(lab, paths).spec_hash(
            machine.image
        )
        if not current and not driver.disks_on_host:
            raise ActionFailed(
                Text(
                    "The target's description changed, and its machine holds the shared disks: they would go."
                ),
                fix=Text(
                    "take the change back, or start from scratch: labctl down --lab {lab} && labctl up"
                    " --lab {lab}",
                    lab=lab.name,
                ),
            )
        storage = StorageSeen(
            wanted=True,
            target=machine.state if machine else State.MISSING,
            machine_current=current,
            config_current=disks.current(lab, paths, on_host=driver.disks_on_host),
            nodes={name: driver.answered(member.rest) for name, member in members.items()},
        )
    return Observed(image=image, bubble=True, machines=machines, members=members, storage=storage)
