"""The rate of the host's time stamp counter."""

from __future__ import annotations

from pathlib import Path

import pytest

from labctl.host import tsc


def test_the_tsc_rate_is_independent_of_the_measuring_time(monkeypatch: pytest.MonkeyPatch) -> None:
    first = tsc.counter_khz()
    if first is None:
        pytest.skip("this processor has no constant time stamp counter")
    monkeypatch.setattr(tsc, "MEASURED_SECONDS", 0.2)
    assert tsc.counter_khz() == pytest.approx(first, rel=1e-4)
    assert tsc.kernel_arguments().startswith("tsc_early_khz=")


def test_a_counter_that_is_not_constant_is_not_told(tmp_path: Path) -> None:
    (tmp_path / "cpuinfo").write_text("flags\t\t: fpu tsc msr\n")
    assert tsc.counter_khz(cpuinfo=tmp_path / "cpuinfo") is None
