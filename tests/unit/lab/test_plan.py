"""From what is wanted and what is there to what must be done: no I/O, every case by hand."""

from __future__ import annotations

from dataclasses import replace

import pytest

from labctl.lab.up.observe import ObservedLab, ObservedStorage
from labctl.lab.up.plan import ClusterSetup, Do, PlanAction, Until, plan
from labctl.labfile.load import load_lab
from labctl.labfile.model import LabSpec
from labctl.nodes.engine.base import ObservedMachine, State
from labctl.nodes.facts import NodeFacts
from labctl.nodes.storage.base import NodeDisks
from tests.fakes import recorded

NAMES = ("node1", "node2", "node3", "node4")


@pytest.fixture(scope="module")
def lab() -> LabSpec:
    return load_lab("plan").model_copy(update={"family": "debian"})


def conf(lab: LabSpec, *names: str) -> str:
    nodes = "".join(f"    node {{\n        name: {lab.node(name).hostname}\n    }}\n" for name in names)
    return f"totem {{\n    cluster_name: x\n}}\nnodelist {{\n{nodes}}}\n"


def machine(lab: LabSpec, name: str, state: State = State.ON, spec: str | None = None) -> ObservedMachine:
    return ObservedMachine(name, state, spec_hash=spec if spec is not None else lab.node(name).spec_hash(lab))


def healthy(lab: LabSpec, **changed: NodeFacts) -> ObservedLab:
    member = recorded.running("corosync", "pacemaker", "pcsd", conf=conf(lab, *NAMES))
    return ObservedLab(
        image="i",
        bubble=True,
        machines={name: machine(lab, name) for name in NAMES},
        members={name: changed.get(name, member) for name in NAMES},
    )


def does(actions: list[PlanAction]) -> list[tuple[Do, str, ClusterSetup]]:
    return [(action.do, action.node, action.setup) for action in actions]


def test_nothing_to_do_on_a_healthy_lab(lab: LabSpec) -> None:
    assert plan(lab, healthy(lab), Until.ALL) == []


def test_a_restore_starts_the_nodes_that_up_would_replace(lab: LabSpec) -> None:
    machines = {name: machine(lab, name, State.OFF, spec="other") for name in NAMES}
    machines["node5"] = ObservedMachine("node5", State.OFF)
    actions = plan(lab, ObservedLab(image="i", bubble=True, machines=machines), Until.ALL, keep_nodes=True)
    assert does(actions) == [(Do.START_NODE, name, ClusterSetup.KEEP) for name in NAMES]


def test_from_nothing_every_node_is_made_into_a_new_cluster(lab: LabSpec) -> None:
    actions = plan(lab, ObservedLab(image="", bubble=False), Until.ALL)
    assert does(actions) == [
        (Do.BUILD_IMAGE, "", ClusterSetup.NONE),
        (Do.START_BUBBLE, "", ClusterSetup.NONE),
        *((Do.CREATE_NODE, name, ClusterSetup.FIRST) for name in NAMES),
    ]
    assert all(action.reason for action in actions)


def test_until_nodes_makes_no_cluster(lab: LabSpec) -> None:
    actions = plan(lab, ObservedLab(image="i", bubble=True), Until.NODES)
    assert {action.setup for action in actions} == {ClusterSetup.NONE}


def test_bare_nodes_are_joined_into_a_new_cluster_later(lab: LabSpec) -> None:
    bare = recorded.running("pcsd")
    observed = healthy(lab, **dict.fromkeys(NAMES, bare))
    assert does(plan(lab, observed, Until.ALL)) == [
        (Do.JOIN_CLUSTER, name, ClusterSetup.FIRST) for name in NAMES
    ]
    assert plan(lab, observed, Until.NODES) == []


def test_a_removed_node_joins_the_cluster_that_lives(lab: LabSpec) -> None:
    whole = healthy(lab)
    observed = ObservedLab(
        image="i",
        bubble=True,
        machines={name: whole.machines[name] for name in NAMES[:3]},
        members={name: whole.members[name] for name in NAMES[:3]},
    )
    assert does(plan(lab, observed, Until.ALL)) == [
        (Do.CREATE_NODE, "node4", ClusterSetup.JOIN),
    ]


def test_a_cluster_built_by_hand_is_left_alone(lab: LabSpec) -> None:
    three = recorded.running("corosync", "pacemaker", "pcsd", conf=conf(lab, *NAMES[:3]))
    observed = healthy(lab, **dict.fromkeys(NAMES[:3], three), node4=recorded.running("pcsd"))
    assert plan(lab, observed, Until.ALL) == []


def test_no_new_cluster_while_a_machine_that_is_off_may_hold_the_old_one(lab: LabSpec) -> None:
    observed = ObservedLab(
        image="i",
        bubble=True,
        machines={"node1": machine(lab, "node1", State.OFF)},
        members={},
    )
    actions = plan(lab, observed, Until.ALL)
    assert (Do.START_NODE, "node1", ClusterSetup.KEEP) in does(actions)
    created = [action for action in actions if action.do is Do.CREATE_NODE]
    assert [action.setup for action in created] == [ClusterSetup.NONE] * 3


@pytest.mark.parametrize(("state", "expected"), [(State.OFF, Do.START_NODE), (State.FROZEN, Do.THAW_NODE)])
def test_a_machine_that_is_not_on_comes_back(lab: LabSpec, state: State, expected: Do) -> None:
    whole = healthy(lab)
    members = {name: member for name, member in whole.members.items() if name != "node2"}
    machines = {**whole.machines, "node2": machine(lab, "node2", state)}
    actions = plan(lab, ObservedLab("i", bubble=True, machines=machines, members=members), Until.ALL)
    assert does(actions) == [(expected, "node2", ClusterSetup.KEEP)]


def test_daemons_that_do_not_run_are_started(lab: LabSpec) -> None:
    stopped = recorded.running("corosync", conf=conf(lab, *NAMES))
    assert does(plan(lab, healthy(lab, node3=stopped), Until.ALL)) == [
        (Do.START_CLUSTER, "node3", ClusterSetup.KEEP),
        (Do.START_PCSD, "node3", ClusterSetup.NONE),
    ]


def test_a_silent_node_is_power_cycled(lab: LabSpec) -> None:
    [action] = plan(lab, healthy(lab, node1=NodeFacts(failure="no answer")), Until.ALL)
    assert (action.do, action.node) == (Do.START_NODE, "node1")
    assert "no answer" in action.reason


def test_a_changed_description_makes_the_node_anew(lab: LabSpec) -> None:
    whole = healthy(lab)
    machines = {**whole.machines, "node2": machine(lab, "node2", spec="old")}
    actions = plan(lab, ObservedLab("i", bubble=True, machines=machines, members=whole.members), Until.ALL)
    assert does(actions) == [
        (Do.REMOVE_NODE, "node2", ClusterSetup.NONE),
        (Do.CREATE_NODE, "node2", ClusterSetup.JOIN),
    ]


@pytest.mark.parametrize("state", [State.ON, State.OFF])
def test_nodes_that_are_all_recreated_form_a_new_cluster(lab: LabSpec, state: State) -> None:
    machines = {name: machine(lab, name, state, spec="other") for name in NAMES}
    members = healthy(lab).members if state is State.ON else {}
    actions = plan(lab, ObservedLab(image="i", bubble=True, machines=machines, members=members), Until.ALL)
    assert [action.setup for action in actions if action.do is Do.CREATE_NODE] == [ClusterSetup.FIRST] * 4


def test_a_machine_that_is_not_described_goes(lab: LabSpec) -> None:
    whole = healthy(lab)
    machines = {**whole.machines, "node9": ObservedMachine("node9", State.ON)}
    actions = plan(lab, ObservedLab("i", bubble=True, machines=machines, members=whole.members), Until.ALL)
    assert does(actions) == [(Do.REMOVE_NODE, "node9", ClusterSetup.NONE)]


# -- shared disks ----------------------------------------------------------------------------

ALL_DISKS = NodeDisks(configured=True, disks=frozenset({"sdb", "sdc", "sdd"}))


def with_disks(lab: LabSpec, **changed: object) -> ObservedLab:
    seen = ObservedStorage(wanted=True, target=State.ON, nodes=dict.fromkeys(NAMES, ALL_DISKS))
    return replace(healthy(lab), storage=replace(seen, **changed))  # type: ignore[arg-type]


def test_nothing_to_do_where_every_node_has_its_disks(lab: LabSpec) -> None:
    assert plan(lab, with_disks(lab), Until.ALL) == []


def test_from_nothing_the_target_is_served_along_with_the_nodes(lab: LabSpec) -> None:
    nothing = ObservedLab(image="i", bubble=True, storage=ObservedStorage(wanted=True))
    actions = plan(lab, nothing, Until.ALL)
    assert does(actions) == [
        (Do.SERVE_DISKS, "target", ClusterSetup.NONE),
        *((Do.CREATE_NODE, name, ClusterSetup.FIRST) for name in NAMES),
    ]


@pytest.mark.parametrize(
    ("changed", "do"),
    [
        ({"target": State.MISSING}, Do.SERVE_DISKS),
        ({"target": State.OFF}, Do.SERVE_DISKS),
        ({"target": State.FROZEN}, Do.SERVE_DISKS),
        ({"machine_current": False}, Do.SERVE_DISKS),
        ({"config_current": False}, Do.UPDATE_TARGET),
    ],
)
def test_a_target_that_is_not_as_wanted_is_mended(lab: LabSpec, changed: dict[str, object], do: Do) -> None:
    actions = [
        action for action in plan(lab, with_disks(lab, **changed), Until.ALL) if action.node == "target"
    ]
    assert [action.do for action in actions] == [do]
    assert actions[0].reason


def test_a_node_that_lacks_a_disk_logs_in(lab: LabSpec) -> None:
    some = NodeDisks(configured=True, disks=frozenset({"sdb"}))
    observed = with_disks(lab, nodes={**dict.fromkeys(NAMES, ALL_DISKS), "node3": some})
    [action] = plan(lab, observed, Until.ALL)
    assert (action.do, action.node) == (Do.LOG_IN, "node3")
    assert action.reason.endswith(": sdc, sdd")


def test_nobody_logs_in_to_a_target_that_is_off(lab: LabSpec) -> None:
    observed = with_disks(lab, target=State.OFF, nodes={})
    assert [action.do for action in plan(lab, observed, Until.ALL)] == [Do.SERVE_DISKS]
