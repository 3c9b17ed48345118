"""Fails unless each node is fenced by kdump, or else by its own BMC. Arguments: NODE=PORT of the BMC.

Pacemaker uses the levels of only one target: the node's name, or else any pattern or attribute that matches
(find_topology_for_host() in daemons/fenced/fenced_remote.c). It joins levels that have the same number.
"""

import re
import subprocess
import sys
from xml.etree import ElementTree as Tree


def problem(english, korean):
    sys.exit(f"\x1e{english}\x1f{korean}\x1e")


def value(element, section, name):
    pair = element.find(f"{section}/nvpair[@name='{name}']")
    return "" if pair is None else pair.get("value")


def target_of(level, node):
    """The level's target if it applies to the node."""
    if pattern := level.get("target-pattern"):
        return re.search(pattern, node) and f"regexp%{pattern}"
    if name := level.get("target-attribute"):
        given = value(CIB.find(f"configuration/nodes/node[@uname='{node}']"), "instance_attributes", name)
        return given == level.get("target-value") and f"attrib%{name}"
    return level.get("target") == node and node


def is_bmc(name, node, port):
    device = CIB.find(f"configuration/resources//primitive[@id='{name}'][@type='fence_ipmilan']")
    return (
        device is not None
        and value(device, "instance_attributes", "ipport") == port
        and value(device, "instance_attributes", "pcmk_reboot_action") in ("", "reboot")
        and value(device, "meta_attributes", "target-role").lower() != "stopped"
        and node in re.split("[ ,;]", value(device, "instance_attributes", "pcmk_host_list") or node)
    )


def check(node, port):
    name, targets = node.partition(".")[0], {}
    for level in sorted(CIB.iter("fencing-level"), key=lambda level: int(level.get("index"))):
        if target := target_of(level, node):
            devices = targets.setdefault(target, {}).setdefault(level.get("index"), set())
            devices.update(level.get("devices").split(","))
    if not targets:
        problem(f"{name} has no fencing levels", f"{name}에 펜싱 레벨이 없습니다")
    for levels in [targets[node]] if node in targets else targets.values():
        first, *later = levels.values()
        if "kdump" not in first and node in targets and len(targets) > 1:
            problem(
                f"{name} has levels under its own name, so those of a pattern or an attribute do not apply",
                f"{name}에는 자기 이름으로 된 레벨이 있어서 패턴이나 속성의 레벨은 적용되지 않습니다",
            )
        if "kdump" not in first:
            problem(f"the first level of {name} does not have kdump", f"{name}의 첫 레벨에 kdump가 없습니다")
        if len(first) > 1:
            problem(
                f"{name} has another device in the same level as kdump, so both would have to succeed",
                f"{name}에서 kdump와 같은 레벨에 다른 장치가 있어서 둘 다 성공해야 합니다",
            )
        if not later:
            problem(f"{name} has no level after kdump", f"{name}에 kdump 다음 레벨이 없습니다")
        if not all(is_bmc(device, node, port) for device in later[0]):
            problem(
                f"the second level of {name} is not an enabled device that restarts it through its own BMC",
                f"{name}의 두 번째 레벨이 자기 BMC로 노드를 재시작하는 활성 장치가 아닙니다",
            )


CIB = Tree.fromstring(subprocess.run(["cibadmin", "--query"], capture_output=True, check=True).stdout)
for argument in sys.argv[1:]:
    check(*argument.split("="))
