"""Nodes and a lab's directory that were damaged by hand."""

from __future__ import annotations

import shutil
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from labctl.base.errors import BAD_FILE, FAILED, OK
from tests.rig.driver import Driver, labctl, refused

pytestmark = pytest.mark.minutes(3)

TWO = ("--nodes", "2", "--until", "nodes")


def garbage(path: Path) -> None:
    path.write_bytes(b'{"lab": \x00\xff')


def emptied(path: Path) -> None:
    path.write_bytes(b"")


def remove(path: Path) -> None:
    shutil.rmtree(path) if path.is_dir() else path.unlink()


def format_0(path: Path) -> None:
    path.write_text('{"format": 0, "version": "0.0.1", "lab": "t-worn"}')


def newer(path: Path) -> None:
    path.write_text('{"format": 99, "version": "99.0.1", "lab": "t-worn"}')


@pytest.fixture(scope="module")
def worn(image: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Driver]:
    """A lab of bare nodes, to be damaged."""
    lab = Driver("t-worn")
    lab.log = tmp_path_factory.mktemp("worn")
    yield lab
    lab.down()


BROKEN_INIT = "#!/bin/sh\necho 'this init is broken on purpose' >&2\nexit 1\n"


def test_a_node_that_does_not_boot(worn: Driver) -> None:
    """Its last words are shown, the exit code says that it failed, and `down` works."""
    worn.up(*TWO)
    worn.on("node2", "sh", "-c", f"printf %s \"{BROKEN_INIT}\" > /usr/sbin/i && chmod +x /usr/sbin/i"
           " && mv -f /usr/sbin/i /usr/sbin/init && sync -f /")  # fmt: skip
    worn("podman", "--", "kill", "node2")
    result = worn("up", *TWO, check=False)
    refused(result, FAILED, "node2", "this init is broken on purpose", fix="labctl logs node2 --lab t-worn")
    assert "this init is broken on purpose" in worn("logs", "node2", check=False).stdout
    document = worn.json("validate", check=False)
    assert document["failed"] > 0
    assert worn("podman", "--", "rm", "-f", "node2").ok
    worn.up(*TWO)
    assert worn.json("status")["state"] == "nodes"


def test_a_daemon_that_does_not_run_is_reported(worn: Driver) -> None:
    worn.up(*TWO)
    worn.on("node2", "systemctl", "stop", "sshd.service")
    assert {node for _, node in worn.failed_checks()} == {"node2"}


DAMAGES = [
    *((what, damage) for what in ("lab.json", "secrets/secrets.json") for damage in (garbage, format_0)),
    ("lab.json", newer),
    *((what, emptied) for what in ("lab.json", "secrets/secrets.json", "conf/bubble.json", "ready.json")),
    *(
        (what, remove)
        for what in ("lab.json", "secrets", "conf/bubble.json", "ready.json", "networks", "conf")
    ),
]


@pytest.mark.parametrize(
    ("what", "damage"), DAMAGES, ids=[f"{what}-{damage.__name__}" for what, damage in DAMAGES]
)
def test_a_damaged_folder(worn: Driver, what: str, damage: Callable[[Path], None]) -> None:
    """`up` either repairs it or says how; `down`, which needs no file to be whole, always works."""
    path = worn.paths.root / what
    if not worn.runs():
        worn.up(*TWO)
    damage(path)
    seen = worn("up", *TWO, check=False)
    for verb in ("status", "validate", "ls"):
        told = labctl(verb, *([] if verb == "ls" else ["--lab", worn.name]), check=False)
        assert "Traceback" not in told.stderr, told.stderr
        assert told.rc in {OK, FAILED, BAD_FILE}
    if seen.rc == OK:
        assert worn("up", *TWO).rc == OK
        return
    refused(seen, BAD_FILE, fix=f"labctl down --lab {worn.name} && labctl up --lab {worn.name}")
    if damage is newer:
        refused(seen, BAD_FILE, "99.0.1", error="lab.unsupported_version")
    elif what == "lab.json":  # no version has written format 0
        refused(seen, BAD_FILE, error="lab.state_damaged")
    worn.down()
    assert not worn.runs()
    assert not worn.paths.root.exists()
