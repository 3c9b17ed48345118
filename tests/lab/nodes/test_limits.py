"""A user's own fence device, and steps that need a kernel, in a real lab of containers."""

import pytest

from tests.rig.docs import page
from tests.rig.driver import Driver, dos
from tests.rig.user import failed

pytestmark = pytest.mark.minutes(2)

NODE2 = "node2.example.com"


@pytest.fixture(scope="module")
def pair(image):
    lab = Driver("t-limits")
    try:
        lab.up("--nodes", "2", "--storage", "none", "--no-snapshot")
        yield lab
    finally:
        lab.down()


def typed(lab, *lines):
    """What node1's interactive shell prints for these lines; the cluster is idle afterwards."""
    script = 'printf "%s\\n" "$@" "crm_resource --wait" | bash --login --noediting -i 2>&1'
    return lab.on("node1", "sh", "-c", script, "sh", *lines).stdout


def test_what_needs_a_kernel_leads_to_virtual_machines(pair):
    create = "pcs resource create share Filesystem device=node2:/srv directory=/mnt fstype=nfs --group files"
    shown = typed(pair, create, "pcs resource create app ocf:pacemaker:Dummy --group files")
    try:
        [root] = [problem for problem in pair.json("status")["problems"] if "caused_by" not in problem]
        assert root["id"] == "resources.kernel"
        assert "--mode vm" in root["hint"]
        assert root["hint"] in shown
        assert {reason["hint"] for reason in pair.json("why", "app")["reasons"]} == {"", root["hint"]}
    finally:
        typed(pair, "pcs resource delete files")


def test_the_printed_commands_make_a_fence_test_use_the_users_device(pair):
    options = f"ip=192.168.122.1 ipport=7752 lanplus=1 username=centos password=centos pcmk_host_list={NODE2}"
    shown = typed(pair, f"pcs stonith create mine fence_ipmilan {options}", "echo hacluster:other | chpasswd")
    [block] = page("how-to/own-clusters.md").section("Your own fence device").blocks("sh")
    clear, disable = block.strip().splitlines()
    assert clear in shown
    assert disable in shown
    typed(pair, disable)
    assert failed(pair.json("validate", check=False)) == {"fencing.unused", "fencing.levels"}
    typed(pair, clear)
    assert dos(pair.up_json()) == []

    before = pair.started("node2")
    assert "labctl: " not in typed(pair, f"pcs stonith fence {NODE2}")
    pair.await_restart("node2", before)
    pair.on("node1", "journalctl", "--unit=pacemaker", "--grep=using mine returned 0")
