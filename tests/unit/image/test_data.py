"""The families' data: package lists, unit names and scripts that the image's build reads."""

from __future__ import annotations

import os
import re
import sys
from pathlib import Path

import pytest

from labctl.base.errors import UsageError
from labctl.base.run import run
from labctl.image.bundle import source_family
from labctl.image.inputs import family_files, stage
from labctl.labfile.family import PATH_VARIABLE, Family, auto_families, families, load_family, sources

IMAGES = sources() / "images"
GROUPS = ["base", "cluster", "fencing", "arbitration", "storage", "services", "learner"]
each_family = pytest.mark.parametrize("family", families())


def words(path: Path) -> list[str]:
    return [word for line in path.read_text().splitlines() for word in line.partition("#")[0].split()]


@pytest.fixture
def merged(family: str, tmp_path: Path) -> Path:
    """The family's directory with all that it inherits."""
    stage(family_files(sources(), load_family(family), "."), tmp_path)
    return tmp_path


def test_the_released_names_keep_their_meaning() -> None:
    assert [load_family(name).base for name in auto_families()] == [
        "quay.io/centos/centos:stream9",
        "docker.io/library/debian:12",
    ]
    assert auto_families() == ["centos", "debian"]


def test_unknown_family_is_named_with_the_known_ones() -> None:
    with pytest.raises(UsageError, match="debian, debian13"):
        load_family("gentoo")


def test_families_speak_of_the_same_things() -> None:
    centos, debian = load_family("centos"), load_family("debian")
    for field in ("units", "paths", "values"):
        assert set(getattr(centos, field)) == set(getattr(debian, field)), field


@each_family
def test_every_unit_is_a_unit_and_every_path_absolute(family: str) -> None:
    loaded = load_family(family)
    assert all(re.fullmatch(r"[\w@-]+\.(service|socket)", unit) for unit in loaded.units.values())
    assert all(path.startswith("/") for path in loaded.paths.values())


@each_family
def test_every_package_group_has_a_list_without_duplicates(merged: Path) -> None:
    folder = merged / "packages"
    assert {path.stem for path in folder.glob("*.txt")} - {f"{group}-optional" for group in GROUPS} == set(
        GROUPS
    )
    listed = [word for path in sorted(folder.glob("*.txt")) for word in words(path)]
    assert sorted(listed) == sorted(set(listed))
    assert all(re.fullmatch(r"[a-zA-Z0-9][\w.+-]*", word) for word in listed)


def test_centos_units_all_have_a_source() -> None:
    proof = (IMAGES / "centos" / "SOURCES.md").read_text()
    missing = [unit for unit in load_family("centos").units.values() if f"`{unit}`" not in proof]
    assert missing == []


@each_family
def test_preset_enables_what_every_node_runs_and_no_cluster(family: str, merged: Path) -> None:
    loaded: Family = load_family(family)
    preset = words(merged / "root/etc/systemd/system-preset/00-labctl.preset")
    enabled = {unit for verb, unit in zip(preset[::2], preset[1::2], strict=True) if verb == "enable"}
    assert {loaded.units[name] for name in ("ssh", "chrony", "pcsd")} <= enabled
    assert "labctl-hostkeys.service" in enabled
    assert not {loaded.units[name] for name in ("corosync", "pacemaker", "sbd", "web", "firewalld")} & enabled
    assert "dnf-makecache.timer" not in enabled
    assert preset[-2:] == ["disable", "*"]


@each_family
def test_chronyd_never_sets_the_clock(family: str, merged: Path) -> None:
    loaded = load_family(family)
    root = merged / "root"
    assert '"-x"' in (root / loaded.paths["chrony_options"].lstrip("/")).read_text()
    drop_in = root / "etc/systemd/system" / f"{loaded.units['chrony']}.d" / "labctl.conf"
    assert "ConditionCapability=\n" in drop_in.read_text()


def test_container_masks_are_units_and_spare_what_a_node_needs() -> None:
    masks = words(IMAGES / "common" / "container-masks.txt")
    assert len(masks) == len(set(masks))
    assert all(
        re.fullmatch(r"[\w@-]+\.(service|socket|mount|automount|path|timer|target)", mask) for mask in masks
    )
    needed = {"systemd-journald.service", "systemd-tmpfiles-setup.service", "systemd-user-sessions.service"}
    for family in families():
        needed |= set(load_family(family).units.values())
    assert not needed & set(masks)


SCRIPTS = [
    path
    for path in sorted(IMAGES.rglob("*"))
    if path.is_file() and (path.suffix == ".sh" or path.read_bytes().startswith(b"#!"))
]


@pytest.mark.parametrize("script", SCRIPTS, ids=lambda path: str(path.relative_to(IMAGES)))
def test_scripts_are_valid(script: Path) -> None:
    is_python = script.read_text().startswith("#!/usr/bin/python3")
    parser = [sys.executable, "-m", "ast"] if is_python else ["sh", "-n"]
    result = run([*parser, script], timeout=10, check=False)
    assert (result.rc, result.stderr) == (0, "")


@pytest.mark.parametrize("script", SCRIPTS, ids=lambda path: str(path.relative_to(IMAGES)))
def test_scripts_in_a_node_are_executable_in_the_clone(script: Path) -> None:
    """`podman build` copies their modes from there."""
    assert os.access(script, os.X_OK) or not {"node", "root"} & set(script.relative_to(IMAGES).parts)


def test_the_default_build_arguments_are_those_of_the_families() -> None:
    defaults = dict(re.findall(r"(?m)^ARG (\w+)=(.+)", (sources() / "Containerfile.node").read_text()))
    assert defaults["BASE"] == load_family(defaults["FAMILY"]).base
    assert defaults["BUNDLE_BASE"] == source_family().base


def test_install_names_the_optional_package_that_is_not_there(tmp_path: Path) -> None:
    """images/common/install with a family of its own: required packages fail, optional ones do not."""
    (tmp_path / "packages").mkdir()
    (tmp_path / "packages" / "one.txt").write_text("# comment\ngood\nbetter # why\n")
    (tmp_path / "packages" / "one-optional.txt").write_text("rare\ngood\n")
    (tmp_path / "family.sh").write_text(
        "begin() { :; }\ntidy() { echo tidied; }\n"
        'install_packages() { echo "got $*"; case "$*" in *rare*) return 1;; esac; }\n'
    )
    script = (IMAGES / "common" / "install").read_text().replace("here=/usr/lib/labctl", f"here={tmp_path}")
    (tmp_path / "install").write_text(script)
    result = run(["sh", tmp_path / "install"], timeout=10)
    lines = result.stdout.splitlines()
    assert "got good better" in lines
    assert "labctl: optional package rare: not available, left out" in lines
    assert "labctl: optional package good: installed" in lines
    assert run(["sh", tmp_path / "install"], timeout=10).stdout == "", "a base that has them installs nothing"
    (tmp_path / "packages" / "one.txt").write_text("rare\n")
    assert run(["sh", tmp_path / "install"], timeout=10, check=False).rc == 1


each_enterprise_family = pytest.mark.parametrize("family", ["centos", "centos10", "alma9", "rocky9"])


@each_enterprise_family
def test_commands_of_the_guest_agent_create_readable_files(merged: Path) -> None:
    assert "UMask=0022" in words(merged / "vm/root/etc/systemd/system/qemu-guest-agent.service.d/labctl.conf")


@each_enterprise_family
def test_chronyd_needs_nothing_that_the_hosts_apparmor_profile_denies(family: str, merged: Path) -> None:
    """Debian's and Ubuntu's profile allows /etc/chrony/**, but not /run/systemd/notify."""
    directory = load_family(family).paths["chrony_dropins"]
    assert Path(directory).is_relative_to("/etc/chrony")
    assert directory in words(merged / "finish.sh")
    drop_in = words(merged / "root/etc/systemd/system/chronyd.service.d/labctl.conf")
    assert drop_in[-4:] == ["Type=forking", "ExecStart=", "ExecStart=/usr/sbin/chronyd", "$OPTIONS"]


@each_enterprise_family
@pytest.mark.parametrize(
    ("epel", "package", "installed"),
    [
        ("down", "dlm", True),
        ("down", "htop", False),
        ("up", "htop", True),
        ("", "dlm", True),
        ("", "htop", False),
    ],
)
def test_only_its_own_packages_need_epel(merged: Path, epel: str, package: str, installed: bool) -> None:
    script = """set -eu; . ./family.sh; state=$1; epel=epel.repo; [ -z "$state" ] || : >$epel
        dnf() {
            case $* in *--disablerepo=epel\\**) used= ;; *) used=$state ;; esac
            case $used:$* in down:*) return 1 ;; up:* | *dlm) ;; *) return 1 ;; esac
        }
        install_packages "$2"
    """
    assert run(["sh", "-c", script, "sh", epel, package], cwd=merged, timeout=60, check=False).ok == installed


METADATA = "Error: Failed to download metadata for repo 'appstream'"


@pytest.mark.parametrize(
    ("repo_file", "error", "users_mirror", "is_repeated"),
    [
        ("centos.repo", METADATA, False, True),
        ("centos.repo", "Error: Error downloading packages:", False, True),
        ("centos.repo", "Error: Unable to find a match: htop", False, False),
        ("centos.repo", METADATA, True, False),
        ("rocky.repo", METADATA, False, False),
    ],
)
def test_only_a_failed_download_from_streams_mirrors_is_repeated(
    tmp_path, repo_file, error, users_mirror, is_repeated
):
    script = (IMAGES / "centos/family.sh").read_text()
    script = script.replace("/etc/yum.repos.d", str(tmp_path)).replace("/run/labctl-host", str(tmp_path))
    (tmp_path / repo_file).write_text("[appstream]\n")
    if users_mirror:
        (tmp_path / "mirror").write_text("http://mine.test\n")
    dnf = tmp_path / "dnf"
    dnf.write_text('#!/bin/sh\ncase $* in *vault.centos.org*) exit ;; esac\necho "$ERROR" >&2\nexit 1\n')
    dnf.chmod(0o755)
    variables = {"PATH": f"{tmp_path}:{os.defpath}", "ERROR": error}
    result = run(["sh", "-euc", f"{script}dnf install pcs"], env=variables, timeout=60, check=False)
    assert (result.ok, result.stderr) == (is_repeated, f"{error}\n")


def test_the_stand_in_for_enterprise_linux_has_the_names_of_centos(monkeypatch):
    monkeypatch.setenv(PATH_VARIABLE, str(sources() / "tests/families"))
    stand_in, centos = load_family("el-like"), load_family("centos")
    different = {
        f"{part}.{key}"
        for part in ("units", "paths", "values")
        for key, value in getattr(centos, part).items()
        if getattr(stand_in, part)[key] != value
    }
    of_apt = {"package_manager", "package_refresh", "cluster_install_option", "pacemaker_tools"}
    assert different == {"units.dbus", "values.mail_server", "values.pcs_web_ui"} | {
        f"values.{key}" for key in of_apt
    }
    assert stand_in.capabilities == centos.capabilities
