"""The parts of `agent test` that need no cluster: metadata, modes, XML, notifications and the runner."""

from __future__ import annotations

import json
import sys
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from labctl.base.errors import ActionFailed
from labctl.base.run import run
from labctl.guest import scripts
from labctl.trials.agents import notifications
from labctl.trials.agents.agent import TIMED_OUT
from labctl.trials.agents.metadata import MetaData, parse_meta_data, seconds
from labctl.trials.agents.resource import AgentTestRequest, placement_xml, resource_xml
from tests.rig.errors import raises_code

PLAIN = MetaData({"start": 90, "stop": 20, "monitor": 30})
PROMOTABLE = MetaData({**PLAIN.actions, "promote": 20, "demote": 20, "notify": 5})


def test_timeout_formats():
    assert [seconds(text) for text in ("20", "20S", "1500ms", "2m", "99h")] == [20, 20, 1.5, 120, 3600]
    assert {seconds(text) for text in ("", "soon", "0", "5 years", "9" * 5000, "-3")} == {20}


def test_the_longest_timeout_counts_and_a_renamed_parameter_is_required_once():
    metadata = parse_meta_data("""<resource-agent><parameters><parameter name="new" required="1"/>
        <parameter name="old"><deprecated><replaced-with name="new"/></deprecated></parameter></parameters>
        <actions><action name="monitor" timeout="60"/><action name="monitor" timeout="10"/></actions>
        </resource-agent>""")
    assert metadata.timeout("monitor") == 60
    assert [metadata.missing(given) for given in ([], ["new"], ["old"])] == [["new"], [], []]


@pytest.mark.parametrize(
    ("metadata", "meta", "mode", "modes"),
    [
        (PLAIN, {}, None, ["primitive", "clone"]),
        (PROMOTABLE, {}, None, ["primitive", "promotable", "clone"]),
        (PROMOTABLE, {"allow-migrate": "true"}, "primitive", ["primitive"]),
        (PROMOTABLE, {"clone-max": "2"}, None, ["promotable", "clone"]),
        (PROMOTABLE, {"promotable": "No"}, None, ["clone"]),
        (PLAIN, {"master-max": "2"}, None, ["promotable"]),
    ],
)
def test_the_modes_that_are_offered(metadata, meta, mode, modes):
    assert [
        candidate.mode for candidate in AgentTestRequest.checked({}, meta, mode).candidates(metadata, 3)
    ] == modes


def test_an_unknown_mode():
    with raises_code("agent.invalid_mode"):
        AgentTestRequest.checked({}, {}, "master")


def test_several_instances_on_a_node_are_unique():
    clone = AgentTestRequest.checked({}, {"clone-node-max": "2"}, None).configuration("clone", PLAIN, 3)
    assert (clone.is_unique, len(clone.instance_ids), clone.instances(2)) == (True, 6, 4)


def test_the_xml_keeps_values_and_uses_the_agents_timeouts():
    value = "<a> & \"b\"\n\t'c'"
    configuration = AgentTestRequest().configuration("promotable", PROMOTABLE, 3)
    clone = ET.fromstring(ET.tostring(resource_xml(configuration, "it", {"note": value}, PROMOTABLE)))
    assert clone.find(".//instance_attributes/nvpair").get("value") == value
    timeouts = {(op.get("name"), op.get("role")): op.get("timeout") for op in clone.iter("op")}
    assert timeouts["start", None] == "90000ms"
    assert timeouts["monitor", "Promoted"] == timeouts["monitor", "Unpromoted"] == "30000ms"
    ids = [element.get("id") for element in clone.iter() if element.get("id")]
    assert len(ids) == len(set(ids))


def test_nodes_without_the_agent_are_not_even_probed():
    constraints = placement_xml("it", ["a", "remote"], ["a"])
    assert [
        (constraint.get("score"), constraint.get("resource-discovery")) for constraint in constraints
    ] == [
        ("0", "always"),
        ("-INFINITY", "never"),
    ]


@pytest.mark.parametrize("end", ["", "8 pre-stop 1\n"])
def test_a_notification_that_fails_or_never_ends(end):
    log = notifications.parse_log("node1", f"7 post-start\n8 pre-stop\n7 post-start 0\n{end}")
    with pytest.raises(ActionFailed, match="pre-stop") as caught:
        notifications.judge(log)
    assert "post-start" not in caught.value.message


def run_agent(tmp_path: Path, script: str, *actions: str, timeout: float = 30):
    agent = tmp_path / "agent"
    agent.write_text(f"#!/bin/sh\n{script}\n")
    agent.chmod(0o755)
    calls = [{"action": action, "environment": {"OWN": action}, "timeout": timeout} for action in actions]
    plan = {"file": str(agent), "parameters": {"GIVEN": "a b"}, "actions": {actions[0]: calls}}
    argv = ["env", f"AGENT_PLAN={json.dumps(plan)}", "CALLERS=1", sys.executable, "-c"]
    return run([*argv, scripts.source("run_agent.py"), actions[0]], timeout=60, check=False)


def test_the_runner_passes_only_the_planned_variables_and_ignores_notifications(tmp_path):
    script = 'echo "$OWN/$GIVEN/$CALLERS"; [ "$1" = notify ] && exit 1; exit 6'
    result = run_agent(tmp_path, script, "start", "notify")
    assert (result.rc, result.stdout) == (6, "start/a b/\nnotify/a b/\n")
    assert run_agent(tmp_path, script, "meta-data").stdout == "meta-data//\n"


def test_the_runner_tells_a_timeout_from_an_exit_code(tmp_path):
    assert run_agent(tmp_path, "sleep 20", "start", timeout=0.1).rc == TIMED_OUT
    assert run_agent(tmp_path, "exit 124", "start").rc == 124
    assert run_agent(tmp_path, "kill -9 $$", "start").rc == 1
