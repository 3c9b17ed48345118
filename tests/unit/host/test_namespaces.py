"""The two ways into namespaces of one's own must not differ in what a command finds there."""

from __future__ import annotations

import os
import sys
import time
from pathlib import Path

import pytest

from labctl.base.run import run, spawn
from labctl.base.wait import wait_until
from labctl.bubble import start
from labctl.host import namespaces, processes
from tests.rig.markers import needs_root

ALL = ("--net", *namespaces.PRIVATE)
OURS = (sys.executable, "-I", "-S", str(Path(namespaces.__file__).with_name("unshare.py")))
WAYS = pytest.mark.parametrize("way", [("unshare",), OURS], ids=["unshare", "ours"])


@pytest.mark.parametrize(
    ("profiles", "enabled", "expected"),
    [
        ("unshare (enforce)\nunpriv_unshare (enforce)\n", "Y", True),
        ("/usr/bin/man (enforce)\nunpriv_unshare (enforce)\n", "Y", False),
        (None, "Y", True),  # in a container, where the list is not mounted
        (None, "N", False),
        (None, None, False),
    ],
)
def test_when_unshare_is_disarmed(
    tmp_path: Path, profiles: str | None, enabled: str | None, expected: bool
) -> None:
    for name, text in (("profiles", profiles), ("enabled", enabled)):
        if text is not None:
            (tmp_path / name).write_text(text)
    assert namespaces.disarmed(tmp_path / "profiles", tmp_path / "enabled") is expected


@needs_root
@WAYS
def test_what_a_command_finds(way: tuple[str, ...], tmp_path: Path) -> None:
    """It is PID 1, sees its own processes and links alone, keeps its mounts, and its exit code comes out."""
    look = (
        "echo $$; set -- /proc/[0-9]*; echo $#; grep -c : /proc/net/dev; "
        'mount -t tmpfs x "$0"; touch "$0/in"; '
        "grep CapEff /proc/self/status; exit 7"
    )
    result = run([*way, *ALL, "--", "sh", "-c", look, tmp_path], timeout=20, check=False)
    assert result.rc == 7, result.describe()
    mine = next(line for line in Path("/proc/self/status").read_text().splitlines() if "CapEff" in line)
    assert result.stdout.splitlines() == ["1", "1", "1", mine]
    assert list(tmp_path.iterdir()) == []


@needs_root
@WAYS
def test_an_unmount_of_the_host_reaches_the_command(way, tmp_path):
    host = """
    mount --make-rshared / && mount -t tmpfs stick "$0/stick" && mkfifo "$0/started" "$0/unmounted"
    "$@" sh -c 'echo >"$0/started"; read _ <"$0/unmounted"; grep -c ^stick /proc/mounts' "$0" &
    read _ <"$0/started"; umount "$0/stick"; echo >"$0/unmounted"; wait
    """
    (tmp_path / "stick").mkdir()
    result = run(["unshare", "--mount", "sh", "-ec", host, tmp_path, *way, *ALL, "--"], timeout=20)
    assert result.stdout == "0\n"


@needs_root
@WAYS
def test_a_command_ends_with_its_starter(way: tuple[str, ...], tmp_path: Path) -> None:
    beat = tmp_path / "beat"
    process = spawn([*way, *ALL, "--", "sh", "-c", f"while :; do echo >>{beat}; sleep 0.02; done"],
                    log_file=tmp_path / "log")  # fmt: skip
    wait_until("the command to run", beat.exists, timeout=20)
    process.kill()
    process.wait(timeout=10)
    time.sleep(0.2)
    size = beat.stat().st_size
    time.sleep(0.2)
    assert beat.stat().st_size == size


@WAYS
def test_a_bubble_is_found_whoever_started_it(
    way: tuple[str, ...], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Labs that run since before an upgrade were started by unshare(1)."""
    from labctl.base.paths import LabPaths

    settings = tmp_path / "lab/conf/bubble.json"
    inner = [sys.executable, "-m", start.MODULE, str(settings)]
    starter, init = os.getppid(), os.getpid()  # a bubble whose processes are gone is not found
    running = [(starter, [*way, *ALL, "--", *inner]), (init, inner)]
    monkeypatch.setattr(processes, "owned", lambda: iter(running))
    monkeypatch.setattr(processes, "parent_of_init", lambda pid: {init: starter}.get(pid, 0))
    assert start.find(LabPaths("lab", tmp_path / "lab")) == start.Bubble("lab", starter, init)
