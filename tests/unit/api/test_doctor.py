"""The rules of `labctl doctor`, with given findings instead of this host's."""

import json
from types import SimpleNamespace

import pytest

from labctl import Context
from labctl.api.common import handle
from labctl.api.doctor import check_host
from labctl.base.errors import HOST_LACKS
from labctl.cli.main import run
from labctl.host import doctor, vm_needs
from labctl.host.needs import HostFinding
from tests.rig.errors import raises_code

MISSING = HostFinding.of(
    "program-nft", False, "nft is missing", "apt install nftables", ("apt", "install", "nftables")
)


@pytest.fixture(autouse=True)
def host_without_nft(paths, monkeypatch):
    monkeypatch.setattr(doctor, "examine", lambda _: [MISSING])
    monkeypatch.setattr(vm_needs, "findings", lambda *_: [])


def test_a_blocking_finding_sets_the_exit_code_and_skips_acceptance(capsys):
    assert run(["doctor", "--accept", "--json"]) == HOST_LACKS
    document = json.loads(capsys.readouterr().out)
    assert document["ready"] is False
    assert document["findings"][0] == {
        "id": "program-nft", "status": "failed", "message": "nft is missing", "mend": "apt install nftables",
        "fix": ["apt", "install", "nftables"], "required": True,
    }  # fmt: skip
    assert "acceptance" not in [finding["id"] for finding in document["findings"]]


def test_only_changes_and_reports_need_root(monkeypatch, tmp_path):
    monkeypatch.setattr(handle, "os", SimpleNamespace(geteuid=lambda: 1000))
    assert check_host(Context()).findings[0].blocks
    for options in ({"fix": True}, {"accept": True}, {"report": tmp_path / "report.json"}):
        with raises_code("host.root_required"):
            check_host(Context(), **options)


def test_a_family_needs_accept():
    with raises_code("doctor.accept_required"):
        check_host(Context(), family="debian")
