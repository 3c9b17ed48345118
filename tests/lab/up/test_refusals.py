"""Bad input and bad hosts: each with its exit code, and words that say what to do."""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from labctl.base import packaged
from labctl.base.errors import BAD_FILE, HOST_LACKS, NOT_PERMITTED, OK, USAGE
from labctl.base.run import run
from tests.rig.driver import LABCTL, ROOT, labctl, refused
from tests.rig.labs import MakeLab

# -- the command line ----------------------------------------------------------------------


ROOTS_ONLY = [
    "up", "down", "status", "ls", "validate", "build", "exec node1", "ssh node1", "logs", "podman",
    "forward node1:22", "cp x node1:/x",
]  # fmt: skip


@pytest.mark.parametrize("line", ROOTS_ONLY)
def test_not_root(line: str) -> None:
    words = line.split()
    nobody = ["setpriv", "--reuid", "65534", "--regid", "65534", "--clear-groups", "--"]
    lab = [] if words[0] in {"ls", "build"} else ["--lab", "t-nobody"]
    argv = [*nobody, *LABCTL, words[0], *lab, *words[1:]]
    result = run(argv, timeout=60, check=False, cwd=ROOT, env={"PYTHONDONTWRITEBYTECODE": "1"})
    refused(result, NOT_PERMITTED, error="host.root_required", fix=f"sudo labctl {words[0]}")


def test_an_unknown_lab() -> None:
    for verb in (["status"], ["validate"], ["exec", "node1", "--", "true"], ["logs"]):
        result = labctl(verb[0], "--lab", "t-nothing", *verb[1:], check=False)
        refused(result, USAGE, "'t-nothing'", fix="labctl up --lab t-nothing")


@pytest.mark.parametrize("name", ["", "T-Big", "t/../x", "-t", "t" * 40, "t x"])
def test_names_that_are_none(name: str) -> None:
    refused(labctl("up", f"--lab={name}", check=False), USAGE, error="lab.invalid_name")


MISFITS = [
    "--nodes 1", "--nodes 17", "--nodes four", "--family gentoo", "--mode zeppelin", "--until never",
    "--scenario none-such",
]  # fmt: skip


@pytest.mark.parametrize("line", MISFITS)
def test_options_that_do_not_fit(make_lab: MakeLab, line: str) -> None:
    lab = make_lab("t-options")
    refused(lab("up", *line.split(), check=False), USAGE)
    assert not lab.paths.root.exists()


# -- the lab's description --------------------------------------------------------------------


@pytest.fixture
def compose(tmp_path: Path) -> Path:
    """A copy of the lab's description, to be broken."""
    copied = tmp_path / "compose.yaml"
    copied.write_text(packaged.data_file("compose.yaml").read_text())
    return copied


def change(file: Path, old: str, new: str) -> None:
    text = file.read_text()
    assert old in text
    file.write_text(text.replace(old, new, 1))


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("hostname: node2.example.com", "hostnam: node2.example.com"),
        ("192.168.90.120", "192.168.90.110"),
        ("192.168.90.120", "192.168.91.120"),
        ("first_port: 7751", "first_port: seven"),
        ("networks:\n  default:", "networks: [\n  default:"),
    ],
    ids=["unknown key", "address twice", "out of the subnet", "type", "syntax"],
)
def test_a_broken_description(make_lab: MakeLab, compose: Path, old: str, new: str) -> None:
    lab = make_lab("t-broken")
    change(compose, old, new)
    result = lab("up", "--file", str(compose), check=False)
    refused(result, BAD_FILE, f"{compose}:")
    assert not lab.runs()


# -- what the host lacks -------------------------------------------------------------------------


def path_without(folder: Path, *programs: str) -> str:
    """A PATH with every program of the host but these."""
    for place in os.environ["PATH"].split(os.pathsep):
        for program in Path(place).glob("*") if Path(place).is_dir() else ():
            link = folder / program.name
            if program.name not in programs and not link.is_symlink():
                link.symlink_to(program)
    return str(folder)


def test_podman_is_missing(make_lab: MakeLab, tmp_path: Path) -> None:
    lab = make_lab("t-lack")
    result = lab("up", check=False, env={"PATH": path_without(tmp_path, "podman"), "LABCTL_NO_INSTALL": "1"})
    refused(result, HOST_LACKS, "podman", fix="podman")
    assert not lab.paths.root.exists()


def test_podman_is_too_old(make_lab: MakeLab, tmp_path: Path) -> None:
    lab = make_lab("t-lack")
    old = tmp_path / "podman"
    old.write_text("#!/bin/sh\necho podman version 3.4.4\n")
    old.chmod(0o755)
    result = lab("up", check=False, env={"PATH": f"{tmp_path}{os.pathsep}{os.environ['PATH']}"})
    refused(result, HOST_LACKS, "3.4.4", error="host.podman_unsupported", fix="upgrade")


@pytest.fixture
def full_disk(tmp_path: Path) -> Iterator[Path]:
    """A disk with 32 MiB."""
    tiny = tmp_path / "tiny"
    tiny.mkdir()
    run(["mount", "-t", "tmpfs", "-o", "size=32m", "tiny", str(tiny)], timeout=10)
    yield tiny
    run(["umount", "-l", str(tiny)], timeout=10)


def test_no_room_for_an_image(full_disk: Path) -> None:
    result = labctl("build", "--family", "debian", check=False, env={"LABCTL_STATE": str(full_disk)})
    refused(result, HOST_LACKS, str(full_disk), error="host.disk_full", fix="LABCTL_STATE")


def test_no_room_for_an_image_during_up(full_disk: Path) -> None:
    env = {"LABCTL_STATE": str(full_disk)}
    refused(
        labctl("up", "--lab", "t-full", check=False, env=env),
        HOST_LACKS,
        error="host.disk_full",
        fix="LABCTL_STATE",
    )
    assert labctl("down", "--lab", "t-full", env=env).rc == OK


def test_a_state_folder_with_a_long_name(tmp_path: Path) -> None:
    long = tmp_path / ("x" * 100)
    refused(labctl("up", "--lab", "t-long", check=False, env={"LABCTL_STATE": str(long)}), USAGE, "too long",
            fix="LABCTL_STATE")  # fmt: skip
    refused(labctl("ls", check=False, env={"LABCTL_STATE": "not/absolute"}), USAGE, "absolute")
