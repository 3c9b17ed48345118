"""Checks of the shared disks: target, ACLs, sessions, block devices, and a write read back elsewhere."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from labctl.base.text import Joined, Text
from labctl.diagnose.checks.causes import TARGET, of_machine, of_machines
from labctl.diagnose.checks.nodes import without_facts
from labctl.diagnose.checks.result import CheckProblem, CheckResult, judged, skipped
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.facts import Facts, NodeFacts, StorageFacts

OF_LAB = ("storage.target", "storage.access", "storage.stranger", "storage.same", "storage.data")
OF_NODE = ("storage.session", "storage.disks")
MIB = 1024 * 1024
TARGET_LOG = "labctl logs target"


def check_target(lab: LabSpec, storage: StorageFacts) -> CheckResult:
    """storage.target: the iSCSI target responds and exports every disk with the correct size."""
    problems = []
    if storage.target.trouble:
        problems.append(Text("the iSCSI target is not responding: {reason}", reason=storage.target.trouble))
    else:
        size_by_disk = storage.target.luns or {}
        for disk in lab.storage.disks:
            size = size_by_disk.get(disk.name)
            if size is None:
                problems.append(Text("the iSCSI target does not provide disk {disk}", disk=disk.name))
            elif size != disk.size * MIB:
                problems.append(
                    Text(
                        "the size of disk {disk} is {found:.0f} MiB instead of {right} MiB",
                        disk=disk.name,
                        right=disk.size,
                        found=size / MIB,
                    )
                )
    good = Text(
        "The iSCSI target {target} provides these disks: {disks}.",
        target=lab.storage.target,
        disks=", ".join(disk.name for disk in lab.storage.disks),
    )
    return judged("storage.target", None, _as_target_problems(problems), good=good, hint=TARGET_LOG)


def check_access(lab: LabSpec, storage: StorageFacts) -> CheckResult:
    """storage.access: the ACLs list exactly the nodes' initiators, and CHAP matches the lab file."""
    problems = []
    node_by_initiator = {node.initiator: node.name for node in lab.members}
    allowed_initiators = set(storage.target.acls)
    problems += [
        Text(
            "the iSCSI target's ACL lacks initiator {initiator} of {node}",
            initiator=name,
            node=node_by_initiator[name],
        )
        for name in sorted(set(node_by_initiator) - allowed_initiators)
    ]
    problems += [
        Text("the iSCSI target's ACL allows initiator {initiator}, which belongs to no node", initiator=name)
        for name in sorted(allowed_initiators - set(node_by_initiator))
    ]
    if storage.target.chap != bool(lab.storage.chap):
        problems.append(
            Text("CHAP authentication is disabled on the iSCSI target, but the lab file requires it")
            if lab.storage.chap
            else Text("CHAP authentication is enabled on the iSCSI target, but the lab file does not use it")
        )
    good = (
        Text(
            "The iSCSI target's ACL allows {count} initiators and requires CHAP.",
            count=len(node_by_initiator),
        )
        if lab.storage.chap
        else Text("The iSCSI target's ACL allows {count} initiators.", count=len(node_by_initiator))
    )
    return judged("storage.access", None, _as_target_problems(problems), good=good, hint=TARGET_LOG)


def _as_target_problems(texts: Sequence[str]) -> list[CheckProblem]:
    return [CheckProblem(text, breaks=TARGET) for text in texts]


def _as_disk_problems(node: NodeSpec, texts: Sequence[str]) -> list[CheckProblem]:
    """Turn texts into problems of a node's shared disks, which a broken target would explain."""
    of_disks = of_machine(node.name, "disks")
    return [CheckProblem(text, breaks=of_disks, explained_by=of_disks | TARGET) for text in texts]


def check_session(lab: LabSpec, storage: StorageFacts, node: NodeSpec) -> CheckResult:
    """storage.session: the node's initiator is logged in to the target.

    With the userspace driver, it must also have logged in from the node's address on the storage network.
    """
    node_addresses = {str(nic.address) for nic in node.interfaces if nic.network == lab.storage.network}
    session_addresses = {address for name, address in storage.target.sessions if name == node.initiator}
    problems = []
    if not session_addresses:
        problems.append(
            Text("initiator {initiator} is not logged in to the iSCSI target", initiator=node.initiator)
        )
    elif storage.driver == "userspace" and not session_addresses <= node_addresses:
        problems.append(
            Text(
                "initiator {initiator} is logged in from unexpected addresses: {addresses}",
                initiator=node.initiator,
                addresses=", ".join(sorted(session_addresses - node_addresses)),
            )
        )
    hint = f"labctl exec {node.name} -- iscsiadm -m session"
    return judged(
        "storage.session",
        node.name,
        _as_disk_problems(node, problems),
        good=Text("Logged in to the iSCSI target as {initiator}.", initiator=node.initiator),
        hint=hint,
    )


def check_node_disks(lab: LabSpec, node: NodeSpec, facts: NodeFacts) -> CheckResult:
    """storage.disks: the node has every disk under its name and with its size, and can read it."""
    problems = []
    expected_sizes = {disk.name: disk.size * MIB for disk in lab.storage.disks}
    found_sizes = {name: device.size for name, device in facts.disks.items()}
    # A virtual machine's kernel chooses the device names, so the right sizes may be there under other names.
    if node.runtime.own_kernel and sorted(expected_sizes.values()) == sorted(found_sizes.values()):
        expected_sizes = found_sizes
    for disk in lab.storage.disks:
        device = facts.disks.get(disk.name)
        if device is None:
            problems.append(Text("/dev/{disk} does not exist", disk=disk.name))
        elif device.size != expected_sizes[disk.name]:
            problems.append(
                Text(
                    "the size of /dev/{disk} is {found:.0f} MiB instead of {right} MiB",
                    disk=disk.name,
                    right=disk.size,
                    found=device.size / MIB,
                )
            )
        elif device.trouble:
            problems.append(
                Text("/dev/{disk} cannot be read: {reason}", disk=disk.name, reason=device.trouble)
            )
    good = Text(
        "These disks are present and readable: {disks}.",
        disks=", ".join("/dev/" + disk.name for disk in lab.storage.disks),
    )
    hint = f"labctl exec {node.name} -- iscsiadm -m session -P 3"
    return judged("storage.disks", node.name, _as_disk_problems(node, problems), good=good, hint=hint)


def check_same_disks(lab: LabSpec, facts: Facts) -> CheckResult:
    """storage.same: a device name leads to the same disk on every node, judged by its world-wide name.

    A virtual machine's kernel names disks in the order in which it finds them (sd(4) is asynchronous). So
    it is enough that a virtual machine has the same disks, under any names.
    """
    # For each device name, such as sdb, this is the world-wide name (WWN) on each node that has the device.
    wwns_by_device = {disk.name: _wwn_by_node(lab, facts, disk.name) for disk in lab.storage.disks}
    if not any(len(wwn_by_node) > 1 for wwn_by_node in wwns_by_device.values()):
        return skipped(
            "storage.same",
            None,
            Text(
                "No shared disk is visible on two nodes, so none can be compared; see the result of check"
                " `storage.disks`."
            ),
        )
    all_have_same_disks = _all_have_same_disks(wwns_by_device)
    containers = {node.name for node in lab.members if not node.runtime.own_kernel}
    problems: list[str] = []
    renamed_devices: list[str] = []
    for name, wwn_by_node in wwns_by_device.items():
        nodes_by_wwn = _nodes_by_wwn(wwn_by_node)
        where = Joined(
            "; ",
            [Text("disk WWN {wwn} on {nodes}", wwn=wwn, nodes=nodes) for wwn, nodes in nodes_by_wwn.items()],
        )
        nodes_disagree = len(nodes_by_wwn) > 1
        wwns_in_containers = {wwn for node, wwn in wwn_by_node.items() if node in containers}
        containers_agree = len(wwns_in_containers) <= 1
        if nodes_without_wwn := nodes_by_wwn.get(""):  # the WWN is empty if its link is missing
            values = {"disk": name, "nodes": nodes_without_wwn}
            problems.append(Text("{disk} has no /dev/disk/by-id/wwn- link on {nodes}", **values))
        elif nodes_disagree and all_have_same_disks and containers_agree:
            # Only virtual machines have named the disks differently, which is acceptable.
            renamed_devices.append(Joined(": ", [name, where]))
        elif nodes_disagree:
            problems.append(
                Text("{disk} refers to different disks on different nodes: {where}", disk=name, where=where)
            )
    hint = f"labctl exec {lab.nodes[0].name} -- ls -l /dev/disk/by-id"
    good = Text("Each device name refers to the same shared disk on all nodes.")
    if renamed_devices:
        good = Text(
            "All nodes have the same disks, but under different device names ({whereabouts}); use"
            " /dev/disk/by-id.",
            whereabouts=Joined("; ", renamed_devices),
        )
    return judged("storage.same", None, problems, good=good, hint=hint)


def _nodes_by_wwn(wwn_by_node: Mapping[str, str]) -> dict[str, str]:
    """Return for each world-wide name, in sorted order, the comma-separated nodes that have it."""
    return {
        wwn: ", ".join(node for node, node_wwn in wwn_by_node.items() if node_wwn == wwn)
        for wwn in sorted(set(wwn_by_node.values()))
    }


def _all_have_same_disks(wwns_by_device: Mapping[str, Mapping[str, str]]) -> bool:
    """Whether all nodes see the same set of world-wide names, regardless of the device names."""
    wwns_by_node: dict[str, set[str]] = {}
    for wwn_by_node in wwns_by_device.values():
        for node, wwn in wwn_by_node.items():
            wwns_by_node.setdefault(node, set()).add(wwn)
    return len({frozenset(wwns) for wwns in wwns_by_node.values()}) <= 1


def check_unknown_initiator(storage: StorageFacts) -> CheckResult:
    """storage.stranger: an initiator without an ACL cannot log in."""
    trial = storage.trial
    if trial.untried:
        return skipped("storage.stranger", None, Text("Not tested: {reason}.", reason=trial.untried))
    login_report = trial.stranger  # empty if the target has rejected the login
    problems = [CheckProblem(login_report, explained_by=TARGET)] if login_report else []
    good = Text("The iSCSI target rejects an initiator that is not in its ACL.")
    return judged("storage.stranger", None, problems, good=good, hint=TARGET_LOG)


def check_shared_data(storage: StorageFacts) -> CheckResult:
    """storage.data: one node reads back what another wrote to the lab's test disk."""
    trial = storage.trial
    if trial.untried:
        return skipped("storage.data", None, Text("Not tested: {reason}.", reason=trial.untried))
    write_error, read_error = trial.written, trial.read  # each is empty if its step has succeeded
    values = {"writer": trial.writer, "reader": trial.reader, "reason": write_error or read_error}
    if write_error:
        text = Text("{writer} cannot write to the shared test disk: {reason}", **values)
    else:
        text = Text(
            "{reader} cannot read back the data that {writer} wrote to the shared test disk: {reason}",
            **values,
        )
    good = Text("{reader} read back the data that {writer} wrote to the shared test disk.", **values)
    # A broken iSCSI target, or broken disks on either node, would explain the problem.
    possible_causes = TARGET | of_machines([trial.writer, trial.reader], "disks")
    problems = [CheckProblem(text, explained_by=possible_causes)] if write_error or read_error else []
    return judged("storage.data", None, problems, good=good, hint=TARGET_LOG)


def skip_all(lab: LabSpec, reason: str) -> list[CheckResult]:
    """All storage checks, skipped for the same reason."""
    results = [skipped(check, node.name, reason) for check in OF_NODE for node in lab.members]
    return results + [skipped(check, None, reason) for check in OF_LAB]


def check_all(lab: LabSpec, facts: Facts, storage: StorageFacts) -> list[CheckResult]:
    """All checks of the shared disks."""
    is_target_down = bool(storage.target.trouble)
    target_down = Text("The iSCSI target is not responding; see the result of check `storage.target`.")
    results = [check_target(lab, storage)]
    results.append(
        skipped("storage.access", None, target_down) if is_target_down else check_access(lab, storage)
    )
    for node in lab.members:
        node_facts = facts.get(node.name)
        if not isinstance(node_facts, NodeFacts):
            results += [without_facts(check, node) for check in OF_NODE]
            continue
        results.append(
            skipped("storage.session", node.name, target_down)
            if is_target_down
            else check_session(lab, storage, node)
        )
        results.append(check_node_disks(lab, node, node_facts))
    return [
        *results,
        check_same_disks(lab, facts),
        check_unknown_initiator(storage),
        check_shared_data(storage),
    ]


def _wwn_by_node(lab: LabSpec, facts: Facts, device: str) -> dict[str, str]:
    """Return the world-wide name of this device on each member that has the device."""
    return {
        node.name: node_facts.disks[device].wwn
        for node in lab.members
        if isinstance(node_facts := facts.get(node.name), NodeFacts) and device in node_facts.disks
    }
