"""A check type is one declaration: loading, lint, the filling of variables and grading follow from it."""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path
from typing import Literal

import pytest
import yaml
from pydantic import TypeAdapter

from labctl.api.common.exercise_env import variable_names
from labctl.course.checks.evaluate import evaluator_of
from labctl.course.files.base_check import BaseCheck, Node
from labctl.course.files.check_types import CHECK_TYPES, Check, HostnameCheck
from labctl.course.files.roles import with_variables
from labctl.course.needs import require
from labctl.labfile.load import load_lab
from labctl.labfile.sections import Frozen
from tests.fakes.course import read_exercise
from tests.rig.errors import raises_code

VARIABLES = variable_names()
REFERENCE = Path(__file__).parents[3] / "docs" / "reference" / "exercise-file.md"
EXERCISE = """
id: extra/trial
title: {en: A trial}
aim: {en: Try a check.}
tasks: [{en: Do it.}]
hints: [{en: Use pcs.}]
nodes: [node1, node2, node3]
start: cluster
solution: [{on: node1, run: "true", why: {en: It works.}}]
checks:
  - {id: first, type: hostname, point: {en: The name}, look: hostname}
  - {id: goal, point: {en: The goal}, look: labctl status, KEYS}
at_start: [goal]
near_miss: [{why: {en: Nothing.}, steps: [{on: node1, run: "true"}], fails: goal, says: x}]
slide: none
links: [https://clusterlabs.org/]
"""
# Together, the examples of a type use each of its keys.
EXAMPLES = [
    "type: hostname, task: 1, on: node1, requires: [first], final: true",
    "type: resolve, reach: false",
    "type: address, networks: [internal, storage]",
    "type: unit, units: [chrony], active: true, enabled: false",
    "type: time, server: node3",
    "type: pcs_hosts, hosts: [node1, node2], found: {en: none}",
    "type: cluster, members: [node1, node2], name: '{cluster.name}', found: {en: none}",
    "type: quorum, members: 3",
    "type: fencing, allow_disabled: true",
    "type: links, networks: [internal]",
    "type: cib, xpath: //primitive, count: 0, effective: true, found: {en: none}",
    (
        "type: scheduler, down: [node1, node2], down_count: 1, stopped: web, failed: vip, moved: vip,"
        " forget: resource-stickiness, where: {'{vip.web}': somewhere}, may: {vip: node1},"
        " never: {vip: [node4]}, prefers: {vip: node2}, watched: vip, every: {vip: 10}, restarts: vip,"
        " steps: [vip stop], scores: {vip: {node1: 100, node2: -INFINITY}}, found: {en: none}"
    ),
    (
        "type: command, run: 'echo {vip.web}', rc: null, equals: a, contains: a, lacks: b, matches: 'a+',"
        " found: {en: none}, quote: .+, any: true, timeout: 5"
    ),
    (
        "type: events, happened: [{event: started, resource: vip, node: node1, running: web}],"
        " never: [{event: logged, program: systemd, matches: Failed}], found: {en: none}"
    ),
    "type: login, source: node1, user: hacluster",
    "type: password, user: hacluster, password: '{password.hacluster}'",
    "type: port, source: node1, port: 5405, protocol: udp, open: false",
    "type: restored, snapshot: mine, only_exists: true",
    "type: intact, ignore: [node1], only: [fencing], strict: true",
    "type: again, on: node1, checks: [first], reboot: true, together: true",
    "type: again, on: node1, checks: [first], run: 'true', undo: 'true', found: {en: none}, timeout: 5",
    "type: again, on: node1, checks: [first], moves: vip",
    (
        "type: again, on: node1, checks: [first], failover: standby,"
        " service: {address: vip, parts: web, read: cat a, write: tee -a a, remove: rm a}"
    ),
]


def load(tmp_path, keys):
    """Read an exercise whose second check has these keys, as `exercise lint` does."""
    path = tmp_path / "trial.yaml"
    path.write_text(EXERCISE.replace("KEYS", keys), encoding="utf-8")
    return read_exercise(path, variables=VARIABLES)


def parsed(keys):
    content = yaml.safe_load(f"{{id: goal, point: {{en: The goal}}, look: labctl status, {keys}}}")
    return TypeAdapter(Check).validate_python(content)


@pytest.mark.parametrize("name", CHECK_TYPES)
def test_every_key_of_a_type_is_documented_and_loads_from_yaml(tmp_path, name):
    used = set()
    for keys in (example for example in EXAMPLES if example.startswith(f"type: {name},")):
        exercise, mistakes = load(tmp_path, keys)
        assert mistakes == []
        used |= exercise.checks[1].model_fields_set
    own_keys = set(CHECK_TYPES[name].model_fields) - set(BaseCheck.model_fields)
    assert own_keys - used == set(), "add them to EXAMPLES"
    documented = set(re.findall(r"`(\w+)[`:]", REFERENCE.read_text(encoding="utf-8")))
    assert {name, *used} - documented == set()


@pytest.mark.parametrize(
    ("keys", "code", "key"),
    [
        ("type: scheduler, down: [nod3], watched: vip", "node", "down"),
        ("type: scheduler, may: {vip: [node1, nod3]}", "node", "may"),
        ("type: scheduler, never: {vip: nod3}", "node", "never"),
        ("type: scheduler, prefers: {vip: nod3}", "node", "prefers"),
        ("type: scheduler, scores: {vip: {nod3: INFINITY}}", "node", "scores"),
        ("type: scheduler, where: {'{vip.wbe}': somewhere}", "variable", "where"),
        ("type: scheduler, where: {web: '{vip.wbe}'}", "variable", "where"),
        ("type: scheduler, failed: '{vip.wbe}', watched: vip", "variable", "failed"),
        ("type: again, on: node1, checks: [first], moves: '{vip.wbe}'", "variable", "moves"),
        ("type: again, on: node1, checks: [frist], reboot: true", "reference", "checks"),
        (
            "type: again, on: node1, checks: [first], service: {address: a, read: '{a.b}'}",
            "variable",
            "service.read",
        ),
        ("type: events, never: [{event: left}, {event: fenced, node: node4}]", "node", "never.1.node"),
        ("type: cluster, members: [node1, node4]", "node", "members"),
        ("type: cib, xpath: //a, found: {en: none, ko: '{vip.wbe} 없음'}", "variable", "found"),
        ("type: unit, units: [crony], active: true", "unit", "units"),
        ("type: links, networks: [internl]", "network", "networks"),
    ],
)
def test_lint_reports_a_wrong_name_at_its_key(tmp_path, keys, code, key):
    _, [mistake] = load(tmp_path, keys)
    assert (mistake.code, ".".join(map(str, mistake.path))) == (code, f"checks.1.{key}")


def test_an_exercise_needs_the_nodes_that_only_its_scheduler_check_names(tmp_path):
    exercise, mistakes = load(tmp_path, "type: scheduler, never: {vip: node5}")
    assert mistakes == []
    with raises_code("exercise.needs_unmet"):
        require(exercise, load_lab("spike", environment={}))


def test_variables_are_quoted_in_commands_bare_in_values_and_left_in_messages():
    values = {"a.b": "x y", "c.d": "{a.b}"}
    command = with_variables(
        parsed("type: command, run: 'echo {a.b}', equals: '{a.b}', lacks: '{c.d}', found: {en: '{a.b}'}"),
        values,
    )
    assert (command.run, command.equals, command.found.en) == ("echo 'x y'", "x y", "{a.b}")
    assert command.lacks == "{a.b}", "a value, such as a password, is not searched for variables"
    scheduler = parsed("type: scheduler, where: {'{a.b}': '{a.b}'}, scores: {'{a.b}': {node1: INFINITY}}")
    scheduler = with_variables(scheduler, values)
    assert (scheduler.where, scheduler.scores) == ({"x y": "x y"}, {"x y": {"node1": "INFINITY"}})
    events = with_variables(parsed("type: events, never: [{event: stopped, resource: '{a.b}'}]"), values)
    assert events.never[0].resource == "x y"


class PartWithoutRole(Frozen):
    name: str


@pytest.mark.parametrize("annotation", [str, tuple[str, ...] | None, Mapping[Node, str], PartWithoutRole])
def test_a_string_without_a_role_is_rejected_when_the_type_is_defined(annotation):
    with pytest.raises(TypeError, match="Role"):
        type("Trial", (BaseCheck,), {"__annotations__": {"key": annotation}, "__module__": __name__})


@pytest.mark.parametrize("base", [BaseCheck, HostnameCheck])
@pytest.mark.parametrize(
    "evaluator", [None, "node_checks.absent", "fact_checks.silent", "node_checks.hostname"]
)
def test_a_type_without_an_evaluator_of_its_own_is_rejected(base, evaluator):
    namespace = {"__annotations__": {"type": Literal["trial"]}, "__module__": __name__}
    trial = type("Trial", (base,), namespace | ({"evaluator": evaluator} if evaluator else {}))
    with pytest.raises(TypeError, match=evaluator or "Trial"):
        evaluator_of(trial)
