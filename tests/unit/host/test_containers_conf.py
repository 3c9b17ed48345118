"""Which of the host's programs labctl's podman is given."""

from __future__ import annotations

import tomllib
from pathlib import Path

import pytest

from labctl.host import containers_conf
from labctl.host.containers_conf import Programs


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The root of a host that has only what a test puts there."""
    monkeypatch.setattr(containers_conf, "FOLDERS", ())
    monkeypatch.setattr(containers_conf, "HELPERS", (f"{tmp_path}/usr/lib/podman",))
    monkeypatch.setenv("PATH", f"{tmp_path}/usr/bin")
    for name in containers_conf.NAMED_BY:
        monkeypatch.delenv(name, raising=False)
    return tmp_path


def program(path: Path, says: str) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{says}\n")
    path.chmod(0o755)
    return path


def drop_in(host: Path, name: str, text: str) -> None:
    path = host / "etc/containers/containers.conf.d" / name
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def test_the_newest_runtime_is_taken_wherever_a_drop_in_has_it(host: Path) -> None:
    program(host / "usr/bin/crun", "echo crun version 1.9.1")
    newer = program(host / "opt/crun", "echo crun version 1.21")
    assert containers_conf.programs(host).runtime == host / "usr/bin/crun"
    drop_in(host, "50.conf", f'# why\n[engine.runtimes]\ncrun = ["{newer}", {{append=true}}]\n')
    assert containers_conf.programs(host).runtime == newer
    program(host / "usr/bin/crun", "echo crun version 1.21.1")
    assert containers_conf.programs(host).runtime == host / "usr/bin/crun"


def test_the_files_of_the_callers_environment_count_too(host: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    program(host / "usr/bin/crun", "echo crun version 1.9.1")
    newer = program(host / "opt/crun", "echo crun version 1.21")
    (host / "own.conf").write_text(f'[engine.runtimes]\ncrun = ["{newer}"]\n')
    monkeypatch.setenv("CONTAINERS_CONF_OVERRIDE", str(host / "own.conf"))
    assert containers_conf.programs(host).runtime == newer


def test_a_program_that_does_not_run_is_older_than_any(host: Path) -> None:
    program(host / "usr/bin/conmon", "echo conmon version 9; exit 1")
    works = program(host / "opt/conmon", "echo conmon version 2.1.6")
    drop_in(host, "50.conf", f'[engine]\nconmon_path = ["{works}"]\n')
    assert containers_conf.programs(host).conmon == works


def test_nobody_is_asked_where_there_is_no_choice(host: Path) -> None:
    only = program(host / "usr/bin/crun", f": >{host}/asked")
    (host / "usr/bin/again").symlink_to(only)
    drop_in(host, "50.conf", f'[engine.runtimes]\ncrun = ["{host}/usr/bin/again"]\n')
    assert containers_conf.programs(host).runtime == host / "usr/bin/again"
    assert not (host / "asked").exists()


def test_runc_is_no_substitute_for_crun(host: Path) -> None:
    program(host / "usr/bin/runc", "echo runc version 1.1.5")
    assert containers_conf.programs(host).runtime is None


def test_helpers_come_from_the_folder_with_the_newest_netavark(host: Path) -> None:
    program(host / "usr/lib/podman/netavark", "echo netavark 1.4.0")
    newer = program(host / "opt/podman/netavark", "echo netavark 1.14.0")
    drop_in(host, "50.conf", f'[engine]\nhelper_binaries_dir = ["{host}/opt/podman"]\n')
    found = containers_conf.programs(host)
    assert found.netavark == newer
    assert found.helpers == (f"{host}/opt/podman", f"{host}/usr/lib/podman")


def test_later_files_win_and_a_damaged_one_counts_as_none(host: Path) -> None:
    drop_in(host, "10.conf", '[engine]\nconmon_path = ["/a"]\n[engine.runtimes]\ncrun = ["/a/crun"]\n')
    drop_in(host, "20.conf", '[engine]\nconmon_path = ["/b"]\n[engine.runtimes]\nrunc = ["/b/runc"]\n')
    drop_in(host, "30.conf", "[engine\n")
    engine = containers_conf.host_engine(host)
    assert engine["conmon_path"] == ["/b"]
    assert engine["runtimes"] == {"crun": ["/a/crun"], "runc": ["/b/runc"]}


def test_the_file_is_toml_whatever_a_folder_is_called() -> None:
    odd = Path('/a "b"\\c')
    chosen = Programs(odd / "crun", odd / "conmon", None, ("/h",))
    text = containers_conf.containers_conf(chosen, networks=odd, tmp=odd, events="none", env={"A": "b"})
    read = tomllib.loads(text + "[containers]\npids_limit = 0\n")
    assert read["network"]["network_config_dir"] == str(odd)
    assert read["engine"]["runtimes"] == {"crun": [str(odd / "crun")]}
    assert read["engine"]["conmon_path"] == [str(odd / "conmon")]
    assert read["engine"]["env"] == ["A=b"]
