"""What labctl asks of Incus for virtual machines, recorded by a script in place of its client."""

import contextlib
import json
from types import SimpleNamespace

import pytest

from labctl.base.context import Context
from labctl.base.errors import ActionFailed, HostLacks
from labctl.base.run import run
from labctl.classroom.incus import image, resources
from labctl.classroom.incus.client import Incus
from labctl.classroom.incus.instances import Instances
from labctl.classroom.record import IncusSettings
from tests.rig.errors import raises_code

# The agent answers the second command, and reports no process count.
CLIENT = """#!/bin/sh
echo "$*" >>"$0.calls"
case $* in
    *" create "*) cat >"$0.created" ;;
    *:/1.0) echo '{"auth": "trusted"}' ;;
    */profiles/*) echo '{"devices": {"system": {"path": "/", "pool": "tank"}}}' ;;
    */1.0/resources*) echo '{"memory": {"total": 68719476736, "used": 1}}' ;;
    */tank/resources*) echo '{"space": {"total": 107374182400}}' ;;
    */storage-pools/tank*) [ -n "$DRIVER" ] && echo "{\\"driver\\": \\"$DRIVER\\"}" ;;
    */broken/state*) printf 'Error: Failed\\nqemu: no spice\\n: exit status 1\\n' >&2; exit 1 ;;
    */state*) echo '{"status": "Running", "processes": -1}' ;;
    *"-- true") [ -e "$0.agent" ] || { : >"$0.agent"; exit 1; } ;;
    *"image load"*) echo "$FAILURE" >&2; exit 1 ;;
esac
"""
RECORD = SimpleNamespace(name="a", key="k")


@pytest.fixture
def instances(tmp_path, monkeypatch):
    (tmp_path / "incus").write_text(CLIENT)
    (tmp_path / "incus").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    return Instances(Incus(IncusSettings(remote=("school",), memory_gib=3)), RECORD)


@pytest.mark.parametrize(("driver", "reserved"), [("btrfs", True), ("zfs", False), ("", False)])
def test_a_root_disk_on_btrfs_gets_twice_its_size_for_rewritten_blocks(
    instances, tmp_path, monkeypatch, driver, reserved
):
    monkeypatch.setenv("DRIVER", driver)
    instances.create(RECORD, "one", "base")
    created = (tmp_path / "incus.calls").read_text().splitlines()[-1].split()
    assert "system,size=20GiB" in created
    assert ("system,size.state=40GiB" in created) == reserved


def test_an_empty_pool_is_all_free(instances, monkeypatch):
    monkeypatch.setenv("DRIVER", "lvm")
    monkeypatch.setattr(resources.capacity, "nodes", lambda _: 4)
    resources.require_capacity(instances, RECORD, ["none"], starting=1, new=30)
    with pytest.raises(HostLacks, match="disk"):
        resources.require_capacity(instances, RECORD, ["none"], starting=1, new=300)


def test_a_machine_needs_no_signed_boot_loader(instances, tmp_path):
    instances.create(RECORD, "one", "base")
    assert json.loads((tmp_path / "incus.created").read_text())["config"]["security.secureboot"] == "false"


def test_a_machine_has_started_when_it_runs_a_command(instances, tmp_path):
    instances.start("one")
    assert (tmp_path / "incus.calls").read_text().count("exec one -- true") == 2


def test_a_machine_that_does_not_start_is_explained_by_qemu(instances):
    with pytest.raises(ActionFailed, match=r"^Incus reported an error: qemu: no spice\b"):
        instances.start("broken")


@pytest.mark.parametrize("code", [0, 65])
def test_loading_the_node_image_keeps_its_exit_code_and_removes_the_archive(tmp_path, code):
    (directory := tmp_path / "var/tmp").mkdir(parents=True)
    script = f"labctl() {{ return {code}; }}; {image.LOAD.replace('f=/', 'f=./')}"
    assert run(["sh", "-c", script], cwd=tmp_path, timeout=60, check=False).rc == code
    assert list(directory.iterdir()) == []


@pytest.mark.parametrize("failure", ["wrong architecture", "no space left on device"])
def test_a_failed_load_is_a_warning_unless_the_pool_is_full(instances, tmp_path, monkeypatch, failure):
    monkeypatch.setenv("FAILURE", failure)
    monkeypatch.setattr(image.images, "save", lambda _, path, __: path.touch())
    events, full = [], "space" in failure
    expected = raises_code("incus.full", HostLacks) if full else contextlib.nullcontext()
    with Context(on_event=events.append).active(), expected:
        image._copy_node_image(instances, "one", "debian", tmp_path / "archive")
    assert (failure in str(events)) != full
