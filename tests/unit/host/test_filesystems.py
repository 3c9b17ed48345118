"""The host's file system modules, with a modprobe that records its calls."""

import pytest

from labctl.host import filesystems


@pytest.fixture
def modprobe(tmp_path, monkeypatch):
    monkeypatch.setattr(filesystems, "REGISTERED", tmp_path / "filesystems")
    filesystems.REGISTERED.write_text("nodev\tsysfs\n\text4\n")
    monkeypatch.setenv("PATH", str(tmp_path))
    program = tmp_path / "modprobe"
    program.write_text('#!/bin/sh\necho "$@" >>"$0.calls"\n')
    program.chmod(0o755)
    return program


def test_only_a_missing_file_system_is_loaded_and_doctor_loads_none(modprobe):
    assert filesystems.finding().document()["status"] == "ok"
    filesystems.load()
    assert modprobe.with_suffix(".calls").read_text().splitlines() == ["--dry-run xfs", "xfs"]


@pytest.mark.parametrize(
    "damage", [lambda path: path.unlink(), lambda path: path.write_text("#!/bin/sh\nexit 1")]
)
def test_a_host_without_the_module_gets_a_warning_and_still_a_lab(modprobe, damage):
    damage(modprobe)
    filesystems.load()
    finding = filesystems.finding()
    assert (finding.document()["status"], finding.blocks) == ("warning", False)
    assert "modprobe -a xfs" in finding.mend
