"""The user's own fence devices, and resources that need a kernel, in the recorded lab."""

from xml.etree import ElementTree as ET

import pytest

from labctl.diagnose.checks.lab_checks import validate
from labctl.guest.scripts import own_fencing
from labctl.lab.up.heal import repairs
from labctl.labfile.kernel_features import feature_of
from labctl.labfile.load import load_lab
from labctl.nodes.cluster.cib import fence_devices
from labctl.pacemaker.cib import building
from labctl.pacemaker.cib.elements import ResourceAgent
from labctl.pacemaker.fence_methods import INSUFFICIENT_AGENTS
from labctl.pacemaker.status import ActionFailure
from tests.fakes.recorded import edited
from tests.unit.diagnose.test_checks import N3, added, cib, own_device, primitive, resource

LAB = load_lab("default", environment={})
LABS = "fence-node3"
CLEAR, DISABLE = f"pcs stonith level clear target {N3}", f"pcs stonith disable {LABS}"


def failures(*edits, lab=LAB):
    def all_edits(facts):
        for edit in edits:
            facts = edit(facts)
        return facts

    return {result.id: result for result in validate(lab, edited(all_edits)) if result.failed}


def with_levels(levels):
    def edit(facts):
        topology = {**facts.fencing.topology, N3: tuple(tuple(level.split(",")) for level in levels)}
        return cib(topology={node: found for node, found in topology.items() if found})(facts)

    return edit


def prompt_commands(agent, levels, disabled):
    root = ET.fromstring(fence_devices(LAB, without_level=frozenset({N3})))
    device = building.primitive("mine", ResourceAgent("stonith", "", agent), {"pcmk_host_list": N3}, [])
    root.find("resources").append(device)
    for level in levels:
        ET.SubElement(root.find("fencing-topology"), "fencing-level", target=N3, devices=level)
    for name in disabled:
        stopped = building.option_set("meta_attributes", "stopped", {"target-role": "Stopped"})
        root.find(f".//primitive[@id='{name}']").append(stopped)
    return own_fencing.commands(root, INSUFFICIENT_AGENTS)


@pytest.mark.parametrize(
    ("agent", "levels", "disabled", "failed", "commands"),
    [
        ("fence_ipmilan", [LABS], [], {"unused"}, [CLEAR, DISABLE]),
        ("fence_ipmilan", [LABS], [LABS], {"unused", "levels"}, [CLEAR]),
        ("fence_ipmilan", [], [], {"unused"}, [DISABLE]),
        ("fence_ipmilan", [], [LABS], set(), []),
        ("fence_ipmilan", [LABS], ["mine"], set(), []),
        ("fence_ipmilan", ["mine"], [], set(), []),
        ("fence_ipmilan", ["mine"], ["mine"], {"levels"}, []),
        ("fence_ipmilan", [LABS, "mine"], [LABS], set(), []),
        ("fence_ipmilan", [f"{LABS},mine"], [LABS], {"levels"}, []),
        ("fence_kdump", [LABS], [], {"unused"}, []),
        ("fence_kdump", ["mine"], [], {"levels"}, []),
        ("fence_kdump", ["mine", LABS], [], set(), []),
    ],
)
def test_validate_and_the_prompt_agree_on_a_users_device(agent, levels, disabled, failed, commands):
    stopped = (resource(name, role="Stopped", nodes=(), disabled=True) for name in disabled)
    found = failures(own_device("mine", N3, agent), with_levels(levels), *stopped)
    assert found.keys() == {f"fencing.{check}" for check in failed}
    hints = " ".join(result.hint for result in found.values())
    assert [command for command in (CLEAR, DISABLE) if command in hints] == commands
    assert prompt_commands(agent, levels, disabled) == commands
    assert repairs(found.values()) == []


def test_the_limit_is_the_root_of_a_resources_failures():
    failure = ActionFailure("locks", "start", N3, "not installed", "")
    edit = added(primitive("locks", agent="ocf:pacemaker:controld"), failures=(failure,))
    [root] = [result for result in failures(edit).values() if not result.cause]
    assert (root.id, root.hint) == ("resources.kernel", "labctl up --lab vm --mode vm")
    assert "resources.kernel" not in failures(edit, lab=LAB.with_mode("vm"))


@pytest.mark.parametrize(("mode", "blamed"), [("container", True), ("vm", False)])
def test_in_a_mixed_lab_only_a_failure_in_a_container_counts(mode, blamed):
    lab = load_lab("default", scenario="mixed", environment={})
    node = next(node.member_name for node in lab.nodes if node.mode == mode)
    failure = ActionFailure("nfs", "start", node, "error", "")
    edit = added(primitive("nfs", agent="systemd:nfs-server"), failures=(failure,))
    assert ("resources.kernel" in failures(edit, lab=lab)) is blamed


def test_a_twins_stub_needs_no_kernel():
    assert "resources.kernel" not in failures(added(primitive("locks", agent="ocf:stub:controld")))


@pytest.mark.parametrize(
    ("device", "fstype", "name"),
    [
        ("/dev/vg0/a", "gfs2", "GFS2"),
        ("/dev/vg0/a", "xfs", "LVM"),
        ("/dev/drbd1", "xfs", "DRBD"),
        ("/dev/sdb", "xfs", None),
    ],
)
def test_a_file_system_needs_what_its_type_and_device_need(device, fstype, name):
    feature = feature_of("ocf:heartbeat:Filesystem", {"device": device, "fstype": fstype})
    assert (feature and feature.name) == name
