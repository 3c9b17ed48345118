"""`labctl power`: the command's end of the socket, and the daemon's."""

from __future__ import annotations

import json
import threading
from types import SimpleNamespace

import pytest

from labctl.base.errors import FAILED, OK, USAGE, ActionFailed
from labctl.base.paths import LabPaths
from labctl.base.wait import wait_until
from labctl.bubble import switch
from labctl.cli.main import run
from tests.fakes.engine import FakeEngine
from tests.rig.errors import refuses


@pytest.fixture
def engine(paths, running_lab):
    def cycle(name):
        running_lab.power_off(name)
        running_lab.power_on(name)

    supply = SimpleNamespace(power_off=running_lab.power_off, power_on=running_lab.power_on, cycle=cycle)
    threading.Thread(target=switch.serve, args=(paths.power, supply), daemon=True).start()
    wait_until("the switch", paths.power.exists, timeout=20)
    return running_lab


def test_power_switches_the_node_and_reports_its_state(
    engine: FakeEngine, capsys: pytest.CaptureFixture[str]
) -> None:
    for action, state in (("off", "off"), ("on", "on"), ("cycle", "on")):
        assert run(["power", action, "node1.example.com", "--lab", "x", "--json"]) == OK
        assert json.loads(capsys.readouterr().out) == {"lab": "x", "node": "node1", "power": state}
        assert engine.is_on("node1") is (state == "on")
    assert engine.called("power_off", "power_on") == [
        (action, "node1") for action in ("power_off", "power_on", "power_off", "power_on")
    ]


def test_a_node_without_a_machine_is_not_switched_on(
    engine: FakeEngine, capsys: pytest.CaptureFixture[str]
) -> None:
    """Its BMC's lamp is lit, so that the others may consider it fenced; nothing boots."""
    engine.remove("node2")
    refuses(capsys, ["power", "on", "node2"], FAILED, "node.missing", fix="labctl up")
    assert run(["power", "off", "node2"]) == OK
    engine.freeze("node1")
    assert run(["power", "on", "node1"]) == OK
    assert "frozen" in capsys.readouterr().err


def test_a_refusal_is_told(engine: FakeEngine, capsys: pytest.CaptureFixture[str]) -> None:
    engine.failures["power_off"] = ActionFailed("the disk is busy")
    assert run(["power", "off", "node2"]) == FAILED
    assert "the disk is busy" in capsys.readouterr().err
    assert run(["power", "off", "node9"]) == USAGE
    assert run(["power", "of", "node1"]) == USAGE


@pytest.mark.usefixtures("engine")
def test_a_lab_whose_daemon_has_no_switch_is_to_be_started_again(
    paths: LabPaths, capsys: pytest.CaptureFixture[str]
) -> None:
    paths.power.unlink()
    assert run(["power", "off", "node1"]) == FAILED
    assert "down --keep" in capsys.readouterr().err
