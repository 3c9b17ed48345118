"""A lab whose file disables the cluster: its description, plan, checks and refusals."""

from __future__ import annotations

import time
from dataclasses import replace

import pytest

from labctl import Lab
from labctl.api.watching import live
from labctl.base.errors import OK, USAGE, BadFile
from labctl.bubble import start as bubble
from labctl.cli.main import run
from labctl.course import catalog, needs
from labctl.diagnose.checks.lab_checks import OF_MACHINE, validate
from labctl.lab import record, resolved
from labctl.lab.status import lab_status
from labctl.lab.up.observe import ObservedLab, ObservedStorage
from labctl.lab.up.options import LabOptions, UpOptions
from labctl.lab.up.plan import ClusterSetup, Do, Until, plan
from labctl.lab.up.request import UpRequest, asked_for
from labctl.lab.watch.observer import WatchedLab
from labctl.labfile.load import load_lab, read_files
from labctl.nodes.engine.base import ObservedMachine, State
from labctl.nodes.engine.hypervisors import hypervisor_of
from labctl.nodes.facts import ProbeFailure
from labctl.pacemaker.log_events import LogEvent
from tests.fakes import recorded
from tests.rig.errors import raises_code, refuses

DISABLED = "x-lab: {cluster: {enabled: false}}\n"
TWO_NODES = "services: {a: , b: }\n"


@pytest.fixture
def file(tmp_path):
    path = tmp_path / "lab.yaml"
    path.write_text(DISABLED)
    return path


@pytest.fixture
def lab(file):
    """The built-in lab without its cluster."""
    return load_lab("x", overrides=[file], environment={})


def machines(lab, state=State.ON):
    return {node.name: ObservedMachine(node.name, state, spec_hash=node.spec_hash(lab)) for node in lab.nodes}


@pytest.fixture
def ask(paths, file):
    """Store what `up` makes of this lab file, and return it."""

    def ask(text, until=Until.ALL, **options):
        file.write_text(text)
        request = UpRequest("x", UpOptions(file=file, **options), until=until)
        asked = asked_for(request, resolved.load(paths), hypervisor_of(paths))
        resolved.save(paths, asked)
        return asked

    return ask


@pytest.mark.parametrize(
    ("text", "key"),
    [
        ("services: {a: , b: {x-lab: {role: remote}}}\n" + DISABLED, "services.b.x-lab.role"),
        ("services: {a: , b: {x-lab: {role: qnetd}}}\n" + DISABLED, "services.b.x-lab.role"),
        ("services: {a: , b: {x-lab: {cluster: site}}}\n" + DISABLED, "services.b.x-lab.cluster"),
        (TWO_NODES + "x-lab: {cluster: {enabled: false, cib: cib.xml}}", "x-lab.cluster.cib"),
    ],
)
def test_a_part_of_a_cluster_is_a_mistake(file, text, key):
    file.write_text(text)
    mistakes = read_files([file], {}).mistakes
    assert [(mistake.code, ".".join(mistake.path)) for mistake in mistakes] == [("no-cluster", key)]


def test_one_node_is_enough_only_without_a_cluster(file):
    assert [node.name for node in load_lab("x", overrides=[file], nodes=1).nodes] == ["node1"]
    with raises_code("lab.invalid_node_count"):
        load_lab("x", overrides=[file], nodes=0)
    with raises_code("lab.invalid_node_count"):
        load_lab("x", nodes=1)
    file.write_text("services: {a: }\n" + DISABLED)
    assert len(load_lab("x", file=file).nodes) == 1
    file.write_text("services: {a: }\n")
    with pytest.raises(BadFile):
        load_lab("x", file=file)


def test_new_nodes_get_no_cluster(lab):
    actions = plan(lab, ObservedLab(image="i", bubble=True), Until.ALL)
    assert {(action.do, action.setup) for action in actions} == {(Do.CREATE_NODE, ClusterSetup.NONE)}


@pytest.mark.parametrize(
    "conf", ["", recorded.facts("healthy")["node1"].conf], ids=["bare", "the user's own"]
)
def test_running_nodes_get_their_disks_but_no_daemon(lab, conf):
    members = dict.fromkeys(machines(lab), recorded.running(conf=conf))
    seen = ObservedLab(image="i", bubble=True, machines=machines(lab), members=members)
    assert plan(lab, seen, Until.ALL) == []
    seen = replace(seen, storage=ObservedStorage(wanted=True, target=State.ON))
    assert {action.do for action in plan(lab, seen, Until.ALL)} == {Do.LOG_IN}


def test_only_machines_disks_and_power_control_are_checked(lab):
    results = validate(lab, recorded.facts("healthy"))
    ids = {result.id for result in results if not result.id.startswith("storage.")}
    assert ids == {"node.running", *OF_MACHINE, "bmc.answers"}
    assert [result for result in results if result.failed] == []


def test_the_lab_is_up_while_all_nodes_answer(lab):
    facts = dict.fromkeys(machines(lab), recorded.running())
    status = lab_status(lab, machines(lab), facts)
    assert (status.state, status.cluster.enabled, status.cluster.offline) == ("up", False, [])
    facts["node2"] = ProbeFailure("node2", "on", "no answer")
    assert lab_status(lab, machines(lab), facts).state == "degraded"
    assert lab_status(lab, machines(lab, State.OFF), {}).state == "stopped"


@pytest.mark.parametrize("text", ["", DISABLED])
def test_a_stored_lab_says_whether_it_has_a_cluster(ask, paths, text):
    ask(TWO_NODES + text)
    assert record.has_cluster(paths) is not bool(text)
    assert resolved.load(paths).lab.cluster.enabled is not bool(text)
    assert record.read_summary(paths)[1] == 2


@pytest.mark.parametrize(
    ("first", "until", "second"),
    [
        (TWO_NODES, Until.ALL, TWO_NODES + DISABLED),
        (TWO_NODES, Until.ALL, "services: {a: }\n" + DISABLED),
        (TWO_NODES + DISABLED, Until.ALL, TWO_NODES),
        (TWO_NODES + DISABLED, Until.NODES, "services: {a: , b: , c: {x-lab: {role: remote}}}"),
    ],
)
def test_an_existing_lab_keeps_its_kind_and_its_nodes(ask, first, until, second):
    before, after = ask(first, until), ask(second)
    assert "x-lab.cluster.enabled" in after.changes.held
    assert (after.lab.cluster, after.lab.nodes) == (before.lab.cluster, before.lab.nodes)


def test_bare_nodes_can_still_do_without_a_cluster(ask):
    before, after = ask(TWO_NODES, Until.NODES), ask(TWO_NODES + DISABLED)
    assert (after.with_cluster, after.changes.held) == (False, ())
    assert machines(after.lab) == machines(before.lab)


def test_the_stage_cluster_is_refused(paths, file):
    request = UpRequest("x", UpOptions(overrides=(file,), until="cluster"), until=Until.CLUSTER)
    with raises_code("lab.no_cluster"):
        asked_for(request, None, hypervisor_of(paths))


@pytest.mark.parametrize(
    "command",
    [
        "why",
        "why node1",
        "audit",
        "drill failover",
        "agent test ocf:heartbeat:Dummy",
        "wait resource web",
        "wait node node1",
        "wait quorum",
        "wait idle",
        "exercise day1/cluster",
        "exercise path",
        "exam start",
    ],
)
def test_a_command_that_needs_pacemaker_is_refused(running_lab, paths, lab, capsys, command):
    resolved.save(paths, resolved.ResolvedLab(options=LabOptions(), described=lab, lab=lab))
    refuses(capsys, command.split(), USAGE, "lab.no_cluster", fix="labctl ")
    assert Lab("x").description() == lab


@pytest.mark.parametrize("text", ["", DISABLED])
def test_only_a_lab_with_a_cluster_lists_its_daemons(ask, monkeypatch, capsys, text):
    ask(TWO_NODES + text)
    examples = " ".join(kind.example for kind in Lab("x").list_faults().kinds)
    assert ("corosync" in examples) == (not text)
    monkeypatch.setattr(bubble, "find", lambda _: object())
    monkeypatch.setattr(bubble, "forwards", lambda _: [(2224, 2224, "192.168.100.11", 2224)])
    assert run(["ls"]) == OK
    assert ("127.0.0.1:2224" in capsys.readouterr().out) == (not text)


def test_no_exercise_takes_such_a_lab_as_its_second_lab(lab):
    exercise = catalog.load().find("day1/cluster")
    assert needs.unmet_needs(exercise, lab)
    assert not needs.unmet_needs(exercise, load_lab("x", environment={}))


def test_the_timeline_waits_for_no_recovery(lab):
    def timeline(description):
        known = resolved.ResolvedLab(options=LabOptions(), described=description, lab=description)
        fault = LogEvent(time.time(), "fault", "unplug node2")
        return live._timeline(WatchedLab(exists=True, known=known, events=(fault,)))

    assert timeline(load_lab("x", environment={})).failovers
    assert (len(timeline(lab).events), timeline(lab).failovers) == (1, [])
