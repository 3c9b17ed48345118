"""Judges which devices would fence each node. Arguments: `only` or `kdump_first`, and its arguments."""

import re
import subprocess
import sys
from xml.etree import ElementTree as Tree


def problem(english, korean):
    """Exit with this finding, which the grader shows in the student's language."""
    sys.exit(f"\x1e{english}\x1f{korean}\x1e")


def output(*argv):
    return subprocess.run(argv, capture_output=True, check=False).stdout.decode().strip()


def parameter(device, name):
    return output("crm_resource", "--resource", device, "--get-parameter", name)


def hosts_of(device):
    """The nodes in the device's pcmk_host_list and pcmk_host_map."""
    names = f"{parameter(device, 'pcmk_host_list')} {parameter(device, 'pcmk_host_map')}"
    return {re.split("[:=]", name)[0] for name in re.findall(r"[^\s,;]+", names.lower())}


def enabled_devices():
    """Return the agent of each enabled fence device, by the device's id.

    crm_mon resolves templates and defaults. It names a clone's instance ID:N, and an agent stonith:AGENT.
    """
    status = Tree.fromstring(output("crm_mon", "--output-as=xml", "--inactive"))
    return {
        resource.get("id").partition(":")[0]: resource.get("resource_agent").partition(":")[2]
        for resource in status.iterfind("resources//resource")
        if resource.get("resource_agent").startswith("stonith:")
        and resource.get("target_role", "").lower() != "stopped"
    }


def target_for(level, node):
    """Return a fencing level's target as pcs writes it, e.g. regexp%node.*; None unless it has the node."""
    if pattern := level.get("target-pattern"):
        return f"regexp%{pattern}" if re.search(pattern, node) else None
    if name := level.get("target-attribute"):
        pair = CIB.find(f"configuration/nodes/node[@uname='{node}']/instance_attributes/*[@name='{name}']")
        return (
            f"attrib%{name}" if pair is not None and pair.get("value") == level.get("target-value") else None
        )
    return node if level.get("target").lower() == node else None


def check_only_device(wanted):
    """Fail if a node can be fenced by another device than the one with the id `wanted`.

    A node that has fencing levels is fenced by their devices only; any other node by every enabled device
    that lists it or has no list (Pacemaker Explained, "Fencing Topologies").
    """
    for element in CIB.iterfind("configuration/nodes/node"):
        node = element.get("uname")
        levels = [level for level in CIB.iter("fencing-level") if target_for(level, node)]
        devices = {name for level in levels for name in level.get("devices").split(",")}
        if not levels:
            devices = {name for name in DEVICES if node in (hosts_of(name) or {node})}
        if others := ", ".join(sorted(devices - {wanted})):
            name = node.partition(".")[0]
            if levels:
                problem(f"the levels of {name} have {others}", f"{name}의 레벨에 있는 다른 장치: {others}")
            problem(
                f"{name} has no fencing level, and can be fenced by {others}",
                f"{name}에 펜싱 레벨이 없고, 다른 장치({others})로 이 노드를 펜싱할 수 있습니다",
            )


def check_bmc(device, node, port):
    """Fails unless the device of a node's second level restarts it through the BMC at this port."""
    name = node.partition(".")[0]
    # Each finding begins with these words.
    english, korean = f"{device} in the second level of {name}", f"{name}의 두 번째 레벨에 있는 {device} 장치"
    if device not in DEVICES:
        problem(f"{english} is not an enabled fence device", f"{korean}가 활성 펜스 장치가 아닙니다")
    if DEVICES[device] != "fence_ipmilan":
        problem(f"{english} uses the agent {DEVICES[device]}", f"{korean}의 에이전트: {DEVICES[device]}")
    hosts = hosts_of(device)
    if hosts and node not in hosts:
        listed = ", ".join(sorted(hosts))
        problem(f"{english} is only for {listed}", f"{korean}의 대상: {listed}")
    for option, allowed in (("ipport", [port]), ("pcmk_reboot_action", ["", "reboot"])):
        if (value := parameter(device, option)) not in allowed:
            problem(f"{english} has {option}={value}", f"{korean}의 설정: {option}={value}")


def kdump_first(*pairs):
    """Fails unless each node is fenced by kdump, or else by its own BMC. pairs: NODE=PORT of the BMC."""
    for pair in pairs:
        check_levels(*pair.split("="))


def check_levels(node, port):
    """Fail unless a node's first fencing level is kdump alone, and its second is its BMC at this port.

    Pacemaker uses the levels of only one target: the node's name, or else any pattern or attribute that
    matches (find_topology_for_host() in daemons/fenced/fenced_remote.c). It joins levels of the same number.
    """
    name = node.partition(".")[0]
    targets = {}  # for each target that selects the node, the devices of each level by its number
    for level in sorted(CIB.iter("fencing-level"), key=lambda level: int(level.get("index"))):
        if target := target_for(level, node):
            devices = targets.setdefault(target, {}).setdefault(level.get("index"), set())
            devices.update(level.get("devices").split(","))
    if not targets:
        problem(f"{name} has no fencing levels", f"{name}에 펜싱 레벨이 없습니다")
    targets_in_use = [targets[node]] if node in targets else targets.values()
    for levels in targets_in_use:
        first, *later = levels.values()
        if "kdump" not in first and node in targets and len(targets) > 1:
            problem(
                f"{name} has levels under its own name, so those of a pattern or an attribute do not apply",
                f"{name}에는 자기 이름으로 된 레벨이 있어서 패턴이나 속성의 레벨은 적용되지 않습니다",
            )
        if "kdump" not in first:
            listed = ", ".join(sorted(first))
            problem(f"the first level of {name} has {listed}", f"{name}의 첫 레벨에 있는 장치: {listed}")
        if len(first) > 1:
            problem(
                f"{name} has another device in the same level as kdump, so both would have to succeed",
                f"{name}에서 kdump와 같은 레벨에 다른 장치가 있어서 둘 다 성공해야 합니다",
            )
        if not later:
            problem(f"{name} has no level after kdump", f"{name}에 kdump 다음 레벨이 없습니다")
        for device in sorted(later[0]):
            check_bmc(device, node, port)


CIB = Tree.fromstring(output("cibadmin", "--query"))
DEVICES = enabled_devices()
{"only": check_only_device, "kdump_first": kdump_first}[sys.argv[1]](*sys.argv[2:])
