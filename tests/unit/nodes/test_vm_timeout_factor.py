"""labctl.nodes.engine.timeout_factor: one factor, and every time-out that follows from it."""

from __future__ import annotations

import shlex
import time

import pytest
from hypothesis import given
from hypothesis import strategies as st

from labctl.base.deadline import FACTOR_MAX, SLOWDOWN_VARIABLE, Deadline
from labctl.base.run import run
from labctl.host.acceleration import Acceleration
from labctl.nodes.engine import timeout_factor
from labctl.nodes.engine.guest_files import (
    DRBD_CONF,
    PCS_CRM_RESOURCE,
    cluster_timeout_files,
    pcs_timeout_files,
)
from labctl.nodes.engine.timeout_factor import (
    REFERENCE_BOOT_SECONDS,
    ClusterTimeouts,
    measured_timeouts,
)

FACTORS = st.floats(min_value=1.0, max_value=FACTOR_MAX)


def tcg(seconds: float) -> Acceleration:
    return Acceleration("tcg", "because", seconds)


def test_a_good_laptop_keeps_every_default() -> None:
    quick = measured_timeouts(
        Acceleration("kvm", "because", REFERENCE_BOOT_SECONDS * 0.7), guests=4, processors=8
    )
    assert quick == ClusterTimeouts(1.0)
    assert quick.token_ms is None
    assert quick.stonith_seconds == 60
    assert quick.watchdog_seconds == 5
    assert quick.load_threshold == "80%"
    assert quick.operation_seconds(20) == 20


def test_kvm_on_few_processors_keeps_corosyncs_token() -> None:
    crowded = measured_timeouts(
        Acceleration("kvm", "because", REFERENCE_BOOT_SECONDS), guests=5, processors=2
    )
    assert crowded.factor == 2.5
    assert crowded.token_ms is None
    assert crowded.operation_seconds(20) == 50


def test_what_was_worked_by_hand_under_emulation() -> None:
    """Four emulated nodes and a target, two cores: start 200 s, monitor 100 s, stonith 180 s, token 10 s."""
    slow = measured_timeouts(tcg(2.8), guests=5, processors=2)
    assert slow.token_ms == 10_000
    assert slow.operation_seconds(20) == 200
    assert slow.operation_seconds(10) == 100
    assert 180 <= slow.stonith_seconds <= 200
    assert slow.load_threshold == "800%"


def test_guests_and_slowness_both_count() -> None:
    slow = tcg(3 * REFERENCE_BOOT_SECONDS)
    assert measured_timeouts(slow, guests=1, processors=2).factor == 3.0
    assert measured_timeouts(slow, guests=2, processors=2).factor == 3.0
    assert measured_timeouts(slow, guests=4, processors=2).factor == 6.0
    assert measured_timeouts(slow, guests=4, processors=0).factor == 12.0


@given(seconds=st.floats(0, 1e6), guests=st.integers(0, 100), processors=st.integers(0, 1000))
def test_the_factor_has_limits(seconds: float, guests: int, processors: int) -> None:
    assert 1.0 <= measured_timeouts(tcg(seconds), guests, processors).factor <= FACTOR_MAX


@given(FACTORS, FACTORS, st.floats(1, 300))
def test_slower_never_waits_less(first: float, second: float, base: float) -> None:
    quick, slow = ClusterTimeouts(min(first, second)), ClusterTimeouts(max(first, second))
    assert base <= quick.operation_seconds(base) <= slow.operation_seconds(base)
    assert 60 <= quick.stonith_seconds <= slow.stonith_seconds
    assert (quick.token_ms or 0) <= (slow.token_ms or 0)


@given(FACTORS, st.floats(1, 100_000))
def test_nothing_grows_beyond_sense(factor: float, base: float) -> None:
    """Pacemaker takes any number; a person who waits does not."""
    slow = ClusterTimeouts(factor)
    assert slow.operation_seconds(base) <= max(base + 1, timeout_factor.OPERATION_MAX)
    assert slow.stonith_seconds <= timeout_factor.STONITH_MAX
    assert slow.watchdog_seconds <= timeout_factor.WATCHDOG_MAX
    assert (
        slow.token_ms is None
        or timeout_factor.TOKEN_DEFAULT_MS < slow.token_ms <= timeout_factor.TOKEN_MAX_MS
    )


@pytest.mark.parametrize(("factor", "token"), [(1.0, None), (3.0, None), (3.1, 3500), (20.0, 20_000)])
def test_the_token_is_set_only_where_corosyncs_is_too_short(factor: float, token: int | None) -> None:
    assert ClusterTimeouts(factor).token_ms == token


def test_slowed_clocks_give_emulated_machines_the_factor_of_kvm(monkeypatch):
    assert measured_timeouts(tcg(3.5), 4, 2).factor == 10
    monkeypatch.setenv(SLOWDOWN_VARIABLE, "10")
    assert measured_timeouts(tcg(3.5), 4, 2).factor == 1


def test_a_deadline_follows_the_slowed_clocks(monkeypatch):
    monkeypatch.setenv(SLOWDOWN_VARIABLE, "10")
    monkeypatch.setattr(time, "monotonic", lambda: 1000.0)
    deadline = Deadline(60, 1.0)
    monkeypatch.setattr(time, "monotonic", lambda: 1500.0)
    assert deadline.remaining == 10


def test_pcs_gets_longer_timeouts_from_agents_on_a_slow_node(tmp_path):
    metadata = '<parameter name="timeout"/>\n<action name="start" timeout="90s"/>\n<action\ttimeout="2"/>\n'
    real = tmp_path / "crm_resource"
    real.write_text(f"#!/bin/sh\nprintf %s '{metadata}'\nexit 3\n")
    real.chmod(0o755)
    [wrapper] = [file for file in pcs_timeout_files(9.6) if file.path == PCS_CRM_RESOURCE]
    script = wrapper.content.decode().replace("/usr/sbin/crm_resource", str(real))

    def call(option):
        result = run(["bash", "-c", script, "bash", option], timeout=30, check=False)
        return result.rc, result.stdout

    assert call("--show-metadata") == (3, metadata.replace("90s", "900s").replace('"2"', '"20"'))
    assert call("--list") == (3, metadata)


@pytest.mark.parametrize(
    ("line", "wanted"),
    [("# cmd-timeout-short 5;", "cmd-timeout-short 48;"), ("cmd-timeout-short 7;", "cmd-timeout-short 7;")],
)
def test_drbdadm_gets_a_longer_timeout_unless_the_user_has_set_one(tmp_path, line, wanted):
    conf = tmp_path / "global_common.conf"
    conf.write_text(f"global {{\n\t{line}\n}}\ncommon {{\n}}\n")
    [unit] = [
        file.content.decode() for file in cluster_timeout_files(9.6) if DRBD_CONF.encode() in file.content
    ]
    command = unit.partition("ExecStart=-")[2].replace(DRBD_CONF, str(conf))
    for _boot in range(2):
        run(shlex.split(command), timeout=60)
    settings = [text.strip() for text in conf.read_text().splitlines() if "#" not in text]
    assert settings == ["global {", wanted, "}", "common {", "}"]
