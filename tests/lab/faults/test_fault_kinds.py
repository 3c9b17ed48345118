"""Every kind of fault in containers, what containers lack, and how faults end."""

from __future__ import annotations

import os
import signal
import time
from pathlib import Path
from typing import Any

import pytest

from labctl.base import files
from labctl.base.errors import HOST_LACKS, USAGE
from labctl.base.wait import wait_until
from labctl.bubble.faults.record import active
from tests.rig.driver import LABCTL, TIMEOUT, Begun, Driver, labctl, refused
from tests.rig.fault_contract import *  # noqa: F403  the tests themselves
from tests.rig.fault_contract import fault, heard_by_client, inject, tables

pytestmark = pytest.mark.minutes(10)


def test_a_clock_of_its_own_has_only_a_machine(lab: Driver) -> None:
    refused(fault(lab, "inject", "clock", "node1", check=False), HOST_LACKS, "clock", fix="--mode vm")


@pytest.mark.parametrize("moment", [0.0, 0.02, 0.1, 0.3])
def test_whatever_kills_labctl_a_fault_is_healed(lab: Driver, moment: float) -> None:
    argv = [*LABCTL, "fault", "inject", "cut", "node3", "--network", "storage", "--lab", lab.name]
    begun = Begun(argv, lab.log / "fault.log", None)
    wait_until(
        "the request",
        lambda: active(lab.paths) or not Path(f"/proc/{begun.pid}").exists(),
        timeout=60,
        every=0.002,
    )
    time.sleep(moment)
    os.kill(begun.pid, signal.SIGKILL)
    begun.end()
    fault(lab, "heal")
    assert (active(lab.paths), tables(lab)) == ((), [])


def daemon_of(lab: Driver) -> int:
    """The process id of the lab's daemon as the host sees it."""
    return int(lab.inside("pgrep", "-of", "labctl.bubble.labd").stdout)


def test_the_labs_daemon_is_killed(lab: Driver) -> None:
    """It starts again, and ends the fault at its time."""
    inject(lab, "cut", "node3", "--network", "storage", "--for", "20s")
    lab.inside("kill", "-9", str(daemon_of(lab)))
    assert tables(lab)
    wait_until("its end", lambda: not active(lab.paths), timeout=TIMEOUT)
    assert tables(lab) == []


def test_a_restarted_daemon_still_silences_a_forced_reboot(lab: Driver) -> None:
    def since() -> object:
        return files.read_object(lab.paths.ready).get("since")

    before = since()
    lab.inside("kill", "-9", str(daemon_of(lab)))
    wait_until("the next daemon", lambda: since() not in (None, before), timeout=TIMEOUT)
    assert heard_by_client(lab, "forced-reboot") == ["connected"]


def test_a_traced_init_survives_signals_and_its_own_exec(lab: Driver) -> None:
    lab.on("node2", "sh", "-c", "kill -STOP 1; kill -PIPE 1")
    lab.on("node2", "systemctl", "daemon-reexec")
    assert heard_by_client(lab, "forced-reboot") == ["connected"]


def test_nobody_has_to_look_for_the_cause(lab: Driver) -> None:
    name = inject(lab, "cut", "node3", "--network", "storage")
    told: list[Any] = [lab.json("status"), lab.json("why", "node3"), lab.json("validate", check=False)]
    assert [[fault["id"] for fault in document["faults"]] for document in told] == [[name]] * 3
    assert name in lab("status").stdout
    refused(labctl("snapshot", "create", "--lab", lab.name, check=False), 1, name, fix="labctl fault heal")
    again = fault(lab, "inject", "cut", "node3", "--network", "storage", check=False)
    refused(again, USAGE, fix=f"labctl fault heal {name} --lab {lab.name}")
    assert [fault.id for fault in active(lab.paths)] == [name]
    assert name in lab.up_json()["notes"][0]
    assert active(lab.paths) == ()
