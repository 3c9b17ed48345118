"""The live state of a lab, queried in parallel, as input for the plan."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from labctl.base.advice import or_recreate
from labctl.base.errors import ActionFailed
from labctl.base.paths import LabPaths
from labctl.base.text import Text
from labctl.base.threads import in_parallel
from labctl.diagnose.checks.roster import Roster, rosters_from
from labctl.labfile.model import LabSpec
from labctl.nodes.cluster import state
from labctl.nodes.engine.base import Engine, ObservedMachine, State
from labctl.nodes.facts import Facts, NodeFacts
from labctl.nodes.storage import disks
from labctl.nodes.storage.base import TARGET, NodeDisks
from labctl.nodes.storage.driver import Driver


@dataclass(frozen=True)
class ObservedStorage:
    """The state of the shared disks.

    wanted: the lab should have them.  machine_current, config_current: the target's machine and its
    configuration match the description.  nodes: the disks of each running node.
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

    def lacking(self, lab: LabSpec, node: str) -> list[str]:
        """Names of the lab's disks that a node lacks, in the lab's order."""
        return [disk.name for disk in lab.storage.disks if disk.name not in self.disks(node)]


@dataclass(frozen=True)
class ObservedLab:
    """The state of a lab.

    image: id of the node image, "" if it must be built.  machines, members: by node name; members holds only
    the nodes that are on.
    """

    image: str
    bubble: bool
    machines: Mapping[str, ObservedMachine] = field(default_factory=dict)
    members: Mapping[str, NodeFacts] = field(default_factory=dict)
    storage: ObservedStorage = ObservedStorage()

    def state(self, node: str) -> State:
        machine = self.machines.get(node)
        return machine.state if machine else State.MISSING

    def rosters(self, lab: LabSpec) -> tuple[Roster, ...]:
        """The clusters that the machines form."""
        return rosters_from(lab, {name: member.membership for name, member in self.members.items()})


def current_rosters(engine: Engine, lab: LabSpec) -> tuple[Roster, ...]:
    """Query the machines that are on, and return one roster (nodes and status) for each cluster.

    A machine that does not answer is ignored. Raises LabError.
    """
    machines = engine.observe()
    powered_on = [
        node.name for node in lab.nodes if node.name in machines and machines[node.name].state is State.ON
    ]
    answers = in_parallel(lambda name: state.membership(engine.node(name)), powered_on)
    memberships = {name: answer for name, answer in zip(powered_on, answers, strict=True) if answer}
    return rosters_from(lab, memberships)


def observe(
    engine: Engine,
    lab: LabSpec,
    paths: LabPaths,
    *,
    image: str,
    driver: Driver | None = None,
    facts: Facts | None = None,
) -> ObservedLab:
    """List the machines, and query those that are on.

    image: the id of the node image, which is only copied to the result.
    driver: the storage driver, if the lab should have its disks. Its question() is a shell fragment that
    prints a node's disks.
    facts: results of a recent probe that ran this fragment. A node is not queried again if that probe could
    read its systemd units.
    Raises ActionFailed if a disk file is damaged, or if replacing the target would destroy the disks.
    """
    machines = engine.observe()
    powered_on = [name for name, machine in machines.items() if machine.state is State.ON]
    storage_question = driver.question(lab) if driver else ""

    def node_facts(name: str) -> NodeFacts:
        answer = (facts or {}).get(name)
        if isinstance(answer, NodeFacts) and "units" not in answer.tool_errors:
            return answer
        # A node that was too busy for the probe may answer a short query. If it fails both, it is broken.
        return state.ask(engine.node(name), storage_question)

    members = dict(zip(powered_on, in_parallel(node_facts, powered_on), strict=True))
    storage = _observe_storage(engine, lab, paths, driver, members) if driver else ObservedStorage()
    return ObservedLab(image=image, bubble=True, machines=machines, members=members, storage=storage)


def _observe_storage(
    engine: Engine, lab: LabSpec, paths: LabPaths, driver: Driver, members: Mapping[str, NodeFacts]
) -> ObservedStorage:
    """Compare the iSCSI target with the lab's description, and read each node's disks from its facts."""
    target = engine.appliances().get(TARGET)
    # The hash covers the settings that require recreating the target. A missing target is not outdated.
    is_current = target is None or target.spec_hash == driver.appliance(lab, paths).spec_hash(target.image)
    if not is_current and not driver.disks_on_host:  # the disks are inside the target's VM
        raise ActionFailed(
            Text(
                "The iSCSI target's configuration changed. Recreating its VM would destroy the shared disks."
            ),
            fix=or_recreate(Text("undo the change"), lab.name),
            code="storage.target_changed",
        )
    return ObservedStorage(
        wanted=True,
        target=target.state if target else State.MISSING,
        machine_current=is_current,
        config_current=disks.current(lab, paths, on_host=driver.disks_on_host),
        nodes={name: driver.answered(member.answers) for name, member in members.items()},
    )
