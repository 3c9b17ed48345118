"""labctl in WSL, with stand-ins for WSL's programs."""

from __future__ import annotations

import os
import shutil
import socket
import struct
import subprocess

import pytest

from labctl import Context, Lab
from labctl.api.common import host_user
from labctl.base import packaged
from labctl.base.packaged import data_file
from labctl.base.wait import wait_until
from labctl.cli.main import run
from labctl.host import doctor, needs, packages, peers, wsl, wsl_needs
from tests.fakes.wsl import Distribution, keepers
from tests.rig.docs import page
from tests.rig.errors import raises_code


@pytest.fixture
def distribution(tmp_path, monkeypatch):
    return Distribution(tmp_path, monkeypatch)


def advice(state, images=None, general=()):
    return {
        finding.id: finding for finding in wsl_needs.advise(general, state, images or data_file("images"))
    }


def test_a_container_on_the_kernel_of_wsl_is_an_ordinary_host(distribution, tmp_path):
    distribution.use_mirrored_networking()
    wsl.INTEROP.rmdir()
    assert (advice(tmp_path), wsl.shares_loopback(), host_user.browser_command("URL", {})) == ({}, False, [])


def test_doctor_begins_with_wsl(distribution, tmp_path, monkeypatch):
    monkeypatch.setattr(os, "geteuid", lambda: 1000)  # skips the kernel's trials
    first, *others = doctor.examine(tmp_path / "state")
    assert (first.id, first.ok) == ("wsl-version", True)
    assert [finding.id for finding in others if finding.id.startswith("wsl-") and finding.blocks] == []


@pytest.mark.parametrize("problem", ["version", "state"])
def test_up_refuses_before_it_installs_anything(distribution, tmp_path, monkeypatch, problem):
    monkeypatch.setattr(packages, "missing", lambda _: pytest.fail("the packages were looked at"))
    state = tmp_path / "state"
    if problem == "version":
        distribution.use_version_1()
    else:
        state = distribution.drive / "not yet" / "state"
    assert advice(state)[f"wsl-{problem}"].blocks
    with raises_code(f"host.wsl_{problem}_unsupported"):
        Lab.up("x", context=Context(state_dir=state))


@pytest.mark.parametrize("line_end", [b"\n", b"\r\n"])
def test_a_clone_on_a_windows_drive_blocks_only_with_its_line_endings(distribution, tmp_path, line_end):
    images = distribution.drive / "labctl" / "images"
    (images / "common").mkdir(parents=True)
    (images / "common" / "install").write_bytes(b"#!/bin/sh" + line_end)
    findings = advice(tmp_path, images)
    assert findings["wsl-clone"].ok is None
    assert any(finding.blocks for finding in findings.values()) == (line_end == b"\r\n")
    assert "wsl-clone" not in advice(tmp_path)


@pytest.mark.parametrize("guide", ["windows-macos.md", "windows-macos.ko.md"])
def test_the_guide_shows_what_doctor_prints(distribution, monkeypatch, capsys, guide):
    clone = {"images": shutil.copytree(data_file("images"), distribution.drive / "labctl" / "images")}
    monkeypatch.setattr(packaged, "data_file", lambda name: clone.get(name) or data_file(name))
    monkeypatch.setattr(os, "geteuid", lambda: 1000)  # skips the kernel's trials
    run(["doctor"])
    page(f"how-to/{guide}").command("doctor").assert_shows(capsys.readouterr().out)


def test_a_full_windows_drive_is_only_a_warning(distribution, tmp_path, monkeypatch):
    monkeypatch.setattr(needs, "DISK_NEEDED", 2**70)
    monkeypatch.setattr(needs, "DISK_GOOD", 2**70)
    assert advice(tmp_path)["wsl-disk"].ok is None


def test_fixes_name_the_settings_of_wsl(distribution, tmp_path):
    distribution.use_mirrored_networking()
    kernel = needs.judge_trial("node-firewall", "rules", "no such file", "modprobe", required=False)
    files = needs.judge_nofile(10)
    findings = advice(tmp_path, general=[needs.judge_memory(0, 4), kernel, files])
    assert "memory=" in findings["memory"].mend
    assert "wsl --update" in findings["node-firewall"].mend
    assert "networkingMode=nat" in findings["wsl-network"].mend
    assert findings[files.id] == files


def test_a_trial_that_lacks_a_package_keeps_its_fix(distribution, tmp_path):
    untested = needs.HostFinding.of("bridge", None, "not tested", "install ip", packages=("iproute2",))
    assert advice(tmp_path, general=[untested])["bridge"] == untested


def test_the_browser_is_that_of_windows_unless_the_user_names_one(distribution):
    opener = [str(distribution.programs / "rundll32.exe"), "url.dll,FileProtocolHandler", "URL"]
    assert host_user.browser_command("URL", {"DISPLAY": ":0"}) == opener
    assert host_user.browser_command("URL", {"BROWSER": "true"})[1:] == ["URL"]


def test_a_session_keeps_the_distribution_running_until_the_process_exits(distribution):
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as process:
        assert wsl.keep_running(process.pid)
        assert len(keepers(process.pid)) == 1
    wait_until("the keeper to exit", lambda: not keepers(process.pid), timeout=30)
    options = (distribution.drive / "options").read_text().split()
    assert options[:4] == ["--distribution", "My-Ubuntu", "--user", "root"]


@pytest.mark.parametrize("name", ["wsl.exe", "wslpath"])
def test_a_distribution_without_interop_cannot_be_kept_running(distribution, tmp_path, name):
    next(tmp_path.rglob(name)).write_bytes(b"MZ\0")  # the kernel does not know this format
    assert not wsl.keep_running(os.getpid())


@pytest.mark.parametrize("client", ["open", "IPv6", "closed", "reset"])
def test_another_linux_user_is_not_mistaken_for_windows(client):
    with socket.create_server(("127.0.0.1", 0)) as server, peers.CONNECTIONS.open("rb") as table:
        address = "::ffff:127.0.0.1" if client == "IPv6" else "127.0.0.1"
        with socket.create_connection((address, server.getsockname()[1])) as theirs:
            ours, peer = server.accept()
            if client == "reset":
                theirs.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            if client in ("closed", "reset"):
                theirs.close()
            with ours:
                strangers = peers.WindowsPeerFilter(table.fileno(), frozenset({os.getuid() + 1}))
                assert not strangers.lets_in(server.getsockname(), peer)
