"""A virtual machine with conda-forge's Python, which the distribution's libvirt bindings do not fit."""

import sys

import pytest

from tests.rig.conda import launcher_with_python
from tests.rig.driver import FAMILY, Driver

pytestmark = [pytest.mark.minutes(8), pytest.mark.needs("vm")]

ONE_MACHINE = """
services: {node1: {x-lab: {mode: vm}}}
x-lab: {cluster: {enabled: false}, storage: {driver: none}}
"""


@pytest.mark.usefixtures("image")
def test_up_provides_the_bindings_and_starts_a_machine(tmp_path):
    driver = Driver("t-conda-vm")
    version = "3.14" if sys.version_info[:2] == (3, 12) else "3.12"
    lab = launcher_with_python(version, tmp_path / "venv", driver.name, timeout=3600)
    (tmp_path / "lab.yaml").write_text(ONE_MACHINE)
    try:
        lab("up", "--file", tmp_path / "lab.yaml", "--mode", "vm", "--family", FAMILY, "--no-snapshot")
        assert lab("exec", "node1", "--", "systemd-detect-virt").stdout.strip() in ("qemu", "kvm")
        # labd needs the bindings, too.
        lab("power", "off", "node1")
        assert driver.json("status", check=False)["nodes"][0]["state"] == "off"
    finally:
        driver.down()
