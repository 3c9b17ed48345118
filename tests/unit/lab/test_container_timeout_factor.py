"""LABCTL_TIMEOUT_FACTOR: the timeouts of a lab of containers on a slow host."""

from __future__ import annotations

import pytest

from labctl.base.errors import UsageError
from labctl.base.paths import LabPaths
from labctl.lab.engine import engine_of
from labctl.lab.resolved import ResolvedLab
from labctl.lab.up.request import UpRequest, asked_for
from labctl.nodes.engine.hypervisors import hypervisor_of


@pytest.fixture
def paths(tmp_path) -> LabPaths:
    return LabPaths("slow", tmp_path)


def test_a_lab_keeps_the_timeout_factor_that_it_was_created_with(paths, monkeypatch) -> None:
    monkeypatch.setenv("LABCTL_TIMEOUT_FACTOR", "10")
    stored = asked_for(UpRequest("slow"), None, hypervisor_of(paths)).model_dump_json()
    monkeypatch.delenv("LABCTL_TIMEOUT_FACTOR")
    first = ResolvedLab.model_validate_json(stored)
    for known in (first, asked_for(UpRequest("slow"), first, hypervisor_of(paths))):
        assert known.timeout_factor == engine_of(paths, known).timeout_factor == 10
        assert known.lab.cluster.token_ms == 10_000


def test_without_it_the_factor_is_one(paths, monkeypatch) -> None:
    monkeypatch.setenv("LABCTL_TIMEOUT_FACTOR", "")
    known = asked_for(UpRequest("slow"), None, hypervisor_of(paths))
    assert (known.timeout_factor, known.lab) == (1, known.described)
    assert known.container_pace == 1


@pytest.mark.parametrize("given", ["0", "0.5", "-3", "21", "nan", "inf", "slow", "2,5"])
def test_a_bad_value_is_refused(given, paths, monkeypatch) -> None:
    monkeypatch.setenv("LABCTL_TIMEOUT_FACTOR", given)
    with pytest.raises(UsageError, match="LABCTL_TIMEOUT_FACTOR"):
        asked_for(UpRequest("slow"), None, hypervisor_of(paths))
