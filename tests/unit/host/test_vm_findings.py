"""labctl.host.vm_needs: what `up --mode vm` stops for, and doctor notes."""

from __future__ import annotations

import json
import platform
from pathlib import Path

import pytest

from labctl.base.errors import HostLacks
from labctl.host import capacity, packages, vm_needs
from labctl.host.boot import boot_id
from labctl.host.needs import HostFinding
from tests.rig.errors import raises_code

ROWS = {need.programs[0]: need for need in packages.table() if need.group == "vm"}
BINDING = next(need for name, need in ROWS.items() if name.endswith("libvirt.py"))
QEMU = ROWS["qemu-system-x86_64"]


def lacks(monkeypatch: pytest.MonkeyPatch, *needs: packages.Need, binds: bool = True) -> None:
    """This host lacks what these rows of the table have; binds: whether the binding can be loaded."""

    def load() -> None:
        if not binds:
            raise HostLacks("no binding", fix="build it")

    monkeypatch.setattr(packages, "missing", lambda groups: needs if "vm" in groups else ())
    monkeypatch.setattr(packages, "manager", lambda: "apt")
    monkeypatch.setattr(platform, "machine", lambda: "x86_64")
    monkeypatch.setattr(vm_needs, "agent_binding", load)


def noted(tmp_path: Path, guests: list[capacity.Guest] | None = None) -> dict[str, HostFinding]:
    wanted = [capacity.Guest("node1", 768, 1)] if guests is None else guests
    found = vm_needs.findings(tmp_path, wanted, cache=tmp_path / "cache", device=tmp_path / "kvm")
    return {finding.id: finding for finding in found}


def test_nothing_missing(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    lacks(monkeypatch)
    vm_needs.require()
    assert noted(tmp_path)["vm-programs"].ok is True


def test_what_is_missing_is_named_with_the_command(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    lacks(monkeypatch, QEMU, BINDING, binds=False)
    with pytest.raises(HostLacks) as caught:
        vm_needs.require()
    assert "qemu-system-x86_64, libvirt's Python binding" in caught.value.message
    assert caught.value.fix.endswith("install python3-libvirt qemu-system-x86")
    finding = noted(tmp_path)["vm-programs"]
    assert (finding.ok, finding.mend) == (None, caught.value.fix)


def test_another_processor_is_told_before_anything_is_installed_or_built(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    lacks(monkeypatch, QEMU)
    monkeypatch.setattr(platform, "machine", lambda: "aarch64")
    with raises_code("vm.unsupported", HostLacks, naming="aarch64") as caught:
        vm_needs.require()
    assert [(finding.id, finding.ok, finding.mend) for finding in noted(tmp_path).values()] == [
        ("vm-programs", None, caught.value.fix)
    ]


def test_bindings_installed_with_pip_are_accepted(monkeypatch: pytest.MonkeyPatch) -> None:
    lacks(monkeypatch, BINDING, binds=True)
    vm_needs.require()


def test_a_binding_that_does_not_load_is_lacking(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    lacks(monkeypatch, binds=False)
    with pytest.raises(HostLacks, match="no binding"):
        vm_needs.require()
    assert noted(tmp_path)["vm-programs"].mend == "build it"


def test_no_finding_blocks_a_host_for_containers(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Nor may doctor --fix install virtual machines' programs unasked."""
    lacks(monkeypatch, *ROWS.values(), binds=False)
    found = noted(tmp_path, [capacity.Guest(f"node{n}", 10**6, 1, floor_mib=10**6) for n in range(4)])
    assert set(found) == {"vm-programs", "vm-kvm", "vm-room"}
    assert not any(finding.blocks or finding.fix or finding.packages for finding in found.values())
    assert found["vm-room"].ok is None
    assert "--mode container" in found["vm-room"].mend
    assert json.dumps([finding.document() for finding in found.values()])


def test_kvm_is_told_as_tried(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    lacks(monkeypatch)
    assert f"{tmp_path / 'kvm'} does not exist" in noted(tmp_path)["vm-kvm"].message
    (tmp_path / "kvm").touch()
    assert "will be tested" in noted(tmp_path)["vm-kvm"].message
    known = {"kind": "tcg", "reason": "Guests are emulated, because I say so.", "boot_seconds": 9.0}
    (tmp_path / "cache").write_text(json.dumps({boot_id() + " x kvm,tcg": known}))
    assert noted(tmp_path)["vm-kvm"].message == known["reason"]
