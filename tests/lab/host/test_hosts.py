"""Hosts that differ: doctor tries a container, and `up` names a program that does not fit the others."""

from __future__ import annotations

import json
import shlex
import signal
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from labctl.base.errors import HOST_LACKS
from labctl.base.paths import state_root
from labctl.base.run import RunResult, run
from labctl.host.containers_conf import candidates
from tests.rig.driver import FAMILY, LABCTL, ROOT, TIMEOUT, Begun, Driver, labctl, refused

# left_behind() would see the trial of another process.
pytestmark = [pytest.mark.alone, pytest.mark.minutes(1)]

# Programs of other versions: they answer, and refuse what they are asked to do.
UNFIT = """\
#!/bin/sh
case " $* " in
    *" --version "*) echo "{name} version 2.0.99" ;;
    *) echo "unknown version specified" >&2; exit 1 ;;
esac
"""
Unfit = Callable[..., RunResult]


def container(findings: dict[str, Any]) -> dict[str, Any]:
    [found] = [finding for finding in findings["findings"] if finding["id"] == "container"]
    return dict(found)


def left_behind() -> list[str]:
    """What a trial makes: its folder, its namespaces' processes, its control group."""
    folders = [str(path) for path in state_root().glob(".try-*")]
    processes = run(["pgrep", "-f", "[.]try-[^ ]*/bubble.json"], timeout=10, check=False).stdout.split()
    return folders + processes


def test_doctor_starts_a_container_beside_a_running_lab(calm: Driver) -> None:
    before = calm.bubble()
    found = container(json.loads(labctl("doctor", "--json", check=False).stdout))
    assert found["status"] == "ok", found
    for program in ("podman 4", "podman 5", "podman 6"):
        if program in found["message"]:
            break
    else:
        pytest.fail(found["message"])
    for name in ("crun", "conmon", "netavark"):
        assert f"{name} " in found["message"]
    assert left_behind() == []
    assert calm.bubble() == before


@pytest.mark.usefixtures("image")
def test_an_interrupted_doctor_leaves_nothing(tmp_path: Path) -> None:
    began = Begun([*LABCTL, "doctor"], tmp_path / "log", None)
    folders = f"{state_root()}/.try-*/x/conf/bubble.json"
    wait = f"while ! ls {folders} >/dev/null 2>&1; do sleep 0.01; done"
    run(["sh", "-c", wait], timeout=TIMEOUT)
    began.signal(signal.SIGINT)
    assert began.end() != 0
    assert left_behind() == []


@pytest.fixture
def with_unfit(tmp_path: Path) -> Unfit:
    """Runs labctl where a program of the host is an unfit one: in mounts of its own, which end with it."""

    def call(name: str, *words: str) -> RunResult:
        unfit = tmp_path / name
        unfit.write_text(UNFIT.format(name=name))
        unfit.chmod(0o755)
        paths = [str(path.resolve()) for path in candidates(name)]
        assert paths, f"this host has no {name}"
        hide = " && ".join(shlex.join(["mount", "--bind", str(unfit), place]) for place in paths)
        inside = ["unshare", "--mount", "--propagation", "private", "--", "sh", "-c", f'{hide} && exec "$@"']
        argv = [*inside, "sh", sys.executable, "-m", "labctl", *words]
        return run(argv, timeout=TIMEOUT, check=False, cwd=ROOT)

    return call


@pytest.mark.usefixtures("image")
@pytest.mark.parametrize("name", ["crun", "conmon", "netavark"])
def test_doctor_names_the_program_that_does_not_fit(name: str, with_unfit: Unfit) -> None:
    result = with_unfit(name, "doctor", "--json")
    assert result.rc == HOST_LACKS, result.describe()
    found = container(json.loads(result.stdout))
    assert found["status"] == "failed"
    assert f"{name} 2.0.99" in found["message"]
    assert "is not compatible with podman" in found["message"]
    assert found["mend"].endswith(name)
    assert left_behind() == []


def doctor_with(statement, directory):
    """Return the states of `doctor`'s findings when a statement breaks each of its Python processes."""
    imports = "from labctl.base import files, syscalls; from labctl.nodes.engine import node_disk"
    (directory / "sitecustomize.py").write_text(f"{imports}\n{statement}\n")
    result = labctl("doctor", "--json", check=False, env={"PYTHONPATH": str(directory)})
    assert left_behind() == []
    return result.rc, {finding["id"]: finding["status"] for finding in json.loads(result.stdout)["findings"]}


@pytest.mark.parametrize(
    ("statement", "code", "problems"),
    [
        ("", 0, {}),
        ("node_disk.MKE2FS = ('false',)", 0, {"node-disk": "warning"}),
        (
            "files.is_mount_point = lambda _: False; node_disk.SECONDS = 5",
            HOST_LACKS,
            {"node-disk": "failed"},
        ),
        ("syscalls.SYS_PIDFD_OPEN = 9999", HOST_LACKS, {"system-calls": "failed"}),
        ("syscalls.PTRACE_SEIZE = 9999", 0, {"tracing": "warning"}),
    ],
)
def test_doctor_tries_a_disk_and_the_daemons_system_calls(tmp_path, statement, code, problems):
    exit_code, states = doctor_with(statement, tmp_path)
    tried = ("node-disk", "system-calls", "tracing")
    assert (exit_code, {name: states[name] for name in tried if states[name] != "ok"}) == (code, problems)


def test_up_names_it_too(make_lab: Callable[[str], Driver], with_unfit: Unfit) -> None:
    lab = make_lab("t-unfit")
    result = with_unfit("crun", "up", "--lab", lab.name, "--family", FAMILY, "--nodes", "2")
    refused(
        result,
        HOST_LACKS,
        "crun 2.0.99",
        "unknown version specified",
        error="host.container_start_failed",
        fix="crun",
    )


def test_nodes_are_led_out_by_one_ruleset(calm: Driver) -> None:
    """Whatever netavark's version, it adds no rules; internal networks are not led out."""
    rules = calm.inside("nft", "list", "ruleset").stdout
    assert rules.count("masquerade") == 1
    assert "ip saddr 192.168.122.0/24" in rules
    assert "NETAVARK" not in rules.upper()
    assert calm.inside("cat", "/proc/sys/net/ipv4/conf/br-internal/forwarding").stdout == "0\n"
