"""What other programs are told of the nodes: ssh's configuration, Ansible's inventory, the key they need."""

from __future__ import annotations

import json
import os
import shlex
from pathlib import Path

import pytest

from labctl.api.ssh_access import inventory_groups
from labctl.base import callers
from labctl.base.callers import caller
from labctl.base.errors import NOT_PERMITTED, OK, USAGE
from labctl.base.paths import LabPaths
from labctl.base.run import run as start
from labctl.bubble.settings import BubbleForward, BubbleSettings
from labctl.cli.main import run
from labctl.lab import host_ports, lent_key
from labctl.labfile.load import load_lab

KEY = "a key\n"
PORTS = {"node1": 20016, "node2": 20018}


@pytest.fixture
def paths(tmp_path, monkeypatch):
    """A path with a space in it, which ssh's configuration must quote."""
    monkeypatch.setenv("LABCTL_STATE", str(tmp_path / "a b"))
    found = LabPaths("x", tmp_path / "a b/labs/x")
    found.root.mkdir(parents=True)
    return found


@pytest.fixture
def lab(paths, running_lab, tmp_path, monkeypatch) -> LabPaths:
    """A running lab that the user 1234 has made by sudo."""
    found = paths
    found.secrets.mkdir(parents=True)
    found.conf.mkdir()
    (found.secrets / "id_ed25519").write_text(KEY)
    found.ready.write_text(json.dumps({"forwards": [], "ssh": PORTS}))
    BubbleSettings("spike", "", "", [], {}, [], [], [], {}, "none", [], callers=[0, 1234]).save(
        found.conf / "bubble.json"
    )
    monkeypatch.setattr(LabPaths, "lent", tmp_path / "run/labctl/state/spike")
    monkeypatch.setattr(callers, "caller", lambda: 0)
    monkeypatch.setattr(os, "fchown", lambda *_: None)  # a test need not be root
    return found


def printed(capsys: pytest.CaptureFixture[str], *words: str) -> str:
    assert run([*words, "--lab", "x"]) == OK
    return capsys.readouterr().out


def understood(config: str, name: str, folder: Path) -> dict[str, str]:
    """What the real ssh makes of it."""
    file = folder / "config"
    file.write_text(config)
    lines = start(["ssh", "-G", "-F", file, name], timeout=20).stdout.splitlines()
    return dict(line.split(" ", 1) for line in lines if " " in line)


@pytest.mark.parametrize("name", ["node2", "node2.example.com", "node2.x"])
def test_ssh_understands_it(
    lab: LabPaths, capsys: pytest.CaptureFixture[str], tmp_path: Path, name: str
) -> None:
    seen = understood(printed(capsys, "ssh-config"), name, tmp_path)
    assert (seen["hostname"], seen["port"], seen["user"]) == ("127.0.0.1", "20018", "root")
    assert seen["identityfile"] == str(lab.secrets / "id_ed25519")
    assert seen["userknownhostsfile"] == "/dev/null"


@pytest.mark.usefixtures("lab")
def test_who_called_by_sudo_gets_a_key_of_their_own(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(callers, "caller", lambda: 1234)
    key = Path(understood(printed(capsys, "ssh-config"), "node1", tmp_path)["identityfile"])
    assert (key.name, key.read_text(), key.stat().st_mode & 0o777) == ("1234", KEY, 0o600)
    monkeypatch.setattr(callers, "caller", lambda: 1235)
    assert run(["ssh-config"]) == NOT_PERMITTED
    assert capsys.readouterr().out == ""


def test_a_node_without_a_port_is_named(lab: LabPaths, capsys: pytest.CaptureFixture[str]) -> None:
    lab.ready.write_text(json.dumps({"forwards": [], "ssh": {"node1": 20016}}))
    assert run(["ssh-config"]) == OK
    told = capsys.readouterr()
    assert "Host node2" not in told.out
    assert "node2" in told.err


def test_a_lent_key_follows_the_labs_and_goes_with_it(lab: LabPaths) -> None:
    key = lent_key.lend(lab, 1234)
    (lab.secrets / "id_ed25519").write_text("another\n")
    assert lent_key.lend(lab, 1234) == key
    assert key.read_text() == "another\n"
    lent_key.take_back(lab)
    assert not lab.lent.parents[1].exists()
    lent_key.take_back(lab)


@pytest.mark.usefixtures("lab")
def test_the_inventory_is_what_ansible_asks_for(capsys: pytest.CaptureFixture[str]) -> None:
    document = json.loads(printed(capsys, "inventory", "--list"))
    assert document == json.loads(printed(capsys, "inventory"))
    assert document["nodes"] == document["containers"] == {"hosts": ["node1", "node2"]}
    assert "machines" not in document
    hosts = document["_meta"]["hostvars"]
    assert (hosts["node1"]["ansible_host"], hosts["node1"]["ansible_port"]) == ("127.0.0.1", 20016)
    options = shlex.split(hosts["node1"]["ansible_ssh_common_args"])
    assert options[::2] == ["-o"] * (len(options) // 2)
    assert json.loads(printed(capsys, "inventory", "--host", "node2")) == hosts["node2"]
    assert run(["inventory", "--host", "nod"]) == USAGE


def test_a_lab_has_the_same_ports_after_every_start_and_others_have_others(tmp_path: Path) -> None:
    def asked(name: str) -> list[BubbleForward]:
        found = load_lab(name, environment={})
        return list(host_ports.for_ssh(found, LabPaths(name, tmp_path / name)).values())

    first = asked("one")
    assert first == asked("one")
    assert [listener.first for listener in first] == list(range(first[0].first, first[0].first + 4))
    assert len({asked(name)[0].first for name in "abcdefgh"}) > 6
    assert first[1] == BubbleForward(first[1].first, 32767, "192.168.90.120", 22)


def test_who_called(tmp_path: Path) -> None:
    nobody, somebody = tmp_path / "none", tmp_path / "login"
    somebody.write_text("1001")
    assert caller({}, login=nobody) == 0
    assert caller({"SUDO_UID": "0"}, login=nobody) == 0
    assert caller({"SUDO_UID": "1000"}, login=somebody) == 1000
    assert caller({"DOAS_USER": "daemon"}, login=nobody) == 1
    assert caller({}, login=somebody) == 1001


def test_no_group_has_the_name_of_a_host():
    lab = load_lab("x", scenario="booth")
    hosts = {node.name: {} for node in lab.nodes}
    inventory = inventory_groups(lab, hosts)
    assert not set(inventory) & set(hosts)
    assert inventory["arbitrator_nodes"] == ["arbitrator"]


def test_no_group_has_a_node_without_an_ssh_port():
    lab = load_lab("x", scenario="booth")
    reachable = [node.name for node in lab.nodes if node.name not in ("node1", "arbitrator")]
    inventory = inventory_groups(lab, reachable)
    assert {host for hosts in inventory.values() for host in hosts} == set(reachable)
