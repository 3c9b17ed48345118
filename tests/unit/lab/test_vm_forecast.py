"""The statement before a lab of virtual machines follows the host and the lab."""

import pytest

from labctl.host import acceleration, capacity
from labctl.lab.up.options import LabOptions
from labctl.lab.up.vm_forecast import forecast


@pytest.fixture
def on_host(monkeypatch, tmp_path):
    def expected(*, nodes=4, available=60_000, tested=None, unusable=""):
        host = capacity.HostCapacity(available, available, 99_000, 2)
        monkeypatch.setattr(capacity, "read_host", lambda _: host)
        monkeypatch.setattr(acceleration, "remembered", lambda _: tested)
        monkeypatch.setattr(acceleration, "unusable", lambda *_: unusable)
        return forecast(LabOptions(mode="vm", nodes=nodes).describe("vm"), tmp_path)

    return expected


def test_kvm_is_said_to_work_only_after_its_test(on_host):
    working = on_host(tested=acceleration.Acceleration("kvm", "", 0.7))
    hanging = on_host(tested=acceleration.Acceleration("tcg", "", 3.0))
    absent, untested = on_host(unusable="no device"), on_host()
    assert [host.kvm for host in (working, hanging, absent, untested)] == [True, False, False, None]
    assert working.minutes < absent.minutes
    assert untested.minutes == (working.minutes[0], absent.minutes[1])


def test_the_memory_is_what_the_machines_would_get(on_host):
    assert on_host(nodes=2).memory_mib < on_host().memory_mib
    assert on_host(available=6500).memory_mib < 6500 < on_host().memory_mib


def test_the_text_has_the_number_and_the_size_of_the_nodes(on_host):
    expected = on_host(nodes=3, available=5000)
    sizes = [machine.memory_mib for machine in expected.machines]
    assert sizes == [sizes[0]] * 3 + [512]
    assert {"3", str(sizes[0]), "512"} <= set(expected.text.split())
    assert "4" not in expected.text.partition(".")[0].split()
