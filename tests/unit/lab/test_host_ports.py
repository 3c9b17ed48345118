"""Which ports a lab opens on a host that cannot tell who connects."""

import pytest

from labctl.host import relay
from labctl.lab import host_ports
from labctl.labfile.load import load_lab
from labctl.labfile.sections import Credentials
from tests.fakes.wsl import Distribution


@pytest.fixture(autouse=True)
def plain_host(tmp_path, monkeypatch):
    monkeypatch.setattr(relay, "LIMA", tmp_path / "lima")
    monkeypatch.setattr(relay, "WORKSPACES", tmp_path / "workspaces")
    monkeypatch.setattr(relay, "CONTAINER_MARKERS", (tmp_path / "marker",))


@pytest.mark.parametrize(
    ("traits", "is_relayed"),
    [
        ("", False), ("wsl", True), ("wsl mirrored", False), ("lima", True), ("REMOTE_CONTAINERS", True),
        ("CODESPACES", True), ("workspaces marker", True), ("workspaces", False), ("marker", False),
    ],
)  # fmt: skip
def test_relayed_hosts_are_recognized(tmp_path, monkeypatch, traits, is_relayed):
    for trait in traits.split():
        if trait == "wsl":
            distribution = Distribution(tmp_path, monkeypatch)
        elif trait == "mirrored":
            distribution.use_mirrored_networking()
        elif trait.isupper():
            monkeypatch.setenv(trait, "true")
        else:
            (tmp_path / trait).mkdir()
    assert relay.is_loopback_relayed() == is_relayed


@pytest.mark.parametrize(
    ("root", "hacluster", "is_open"),
    [("centos", "centos", False), ("own", "centos", False), ("centos", "own", False), ("own", "own", True)],
)
def test_only_passwords_of_ones_own_open_the_ports(paths, root, hacluster, is_open):
    relay.LIMA.mkdir()
    credentials = Credentials(root_password=root, hacluster_password=hacluster)
    lab = load_lab("x", environment={}).model_copy(update={"credentials": credentials})
    assert [forward.port for forward in host_ports.published(lab)] == ([2224] if is_open else [])
    assert bool(host_ports.notes(lab)) != is_open
    sources = {forward.source for forward in host_ports.for_ssh(lab, paths).values()}
    assert sources == {None if is_open else relay.LOCAL_SOURCE}
