"""Checks of the shared disks: target, ACLs, sessions, block devices, and a write read back elsewhere."""

from __future__ import annotations

from collections.abc import Sequence

from labctl.base.text import Joined, Text
from labctl.diagnose.checks.causes import TARGET, of_machine, of_machines
from labctl.diagnose.checks.nodes import without_facts
from labctl.diagnose.checks.result import CheckProblem, CheckResult, judged, skipped
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.facts import DiskFacts, Facts, NodeFacts, StorageFacts

OF_LAB = ("storage.target", "storage.access", "storage.stranger", "storage.same", "storage.data")
OF_NODE = ("storage.session", "storage.disks")
MIB = 1024 * 1024
TARGET_LOG = "labctl logs target"


def target(lab: LabSpec, storage: StorageFacts) -> CheckResult:
    """storage.target: the iSCSI target responds and exports every disk with the correct size."""
    check, problems = "storage.target", []
    if storage.target.trouble:
        problems.append(Text("the iSCSI target is not responding: {reason}", reason=storage.target.trouble))
    else:
        served = storage.target.luns or {}
        for disk in lab.storage.disks:
            size = served.get(disk.name)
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
    return judged(check, None, [CheckProblem(text, TARGET) for text in problems], good=good, hint=TARGET_LOG)


def access(lab: LabSpec, storage: StorageFacts) -> CheckResult:
    """storage.access: the ACLs list exactly the nodes' initiators, and CHAP matches the lab file."""
    problems = []
    wanted = {node.initiator: node.name for node in lab.members}
    seen = set(storage.target.acls)
    problems += [
        Text(
            "the iSCSI target's ACL lacks initiator {initiator} of {node}", initiator=name, node=wanted[name]
        )
        for name in sorted(set(wanted) - seen)
    ]
    problems += [
        Text("the iSCSI target's ACL allows initiator {initiator}, which belongs to no node", initiator=name)
        for name in sorted(seen - set(wanted))
    ]
    if storage.target.chap != bool(lab.storage.chap):
        problems.append(
            Text("CHAP authentication is disabled on the iSCSI target, but the lab file requires it")
            if lab.storage.chap
            else Text("CHAP authentication is enabled on the iSCSI target, but the lab file does not use it")
        )
    good = (
        Text("The iSCSI target's ACL allows {count} initiators and requires CHAP.", count=len(wanted))
        if lab.storage.chap
        else Text("The iSCSI target's ACL allows {count} initiators.", count=len(wanted))
    )
    return judged(
        "storage.access", None, [CheckProblem(text, TARGET) for text in problems], good=good, hint=TARGET_LOG
    )


def _as_disk_problems(node: NodeSpec, texts: Sequence[str]) -> list[CheckProblem]:
    """Turn texts into problems of a node's shared disks, which a broken target would explain."""
    of_disks = of_machine(node.name, "disks")
    return [CheckProblem(text, of_disks, of_disks | TARGET) for text in texts]


def session(lab: LabSpec, storage: StorageFacts, node: NodeSpec) -> CheckResult:
    """storage.session: the target sees the node under its own name, from its own address."""
    addresses = {str(nic.address) for nic in node.interfaces if nic.network == lab.storage.network}
    found = {address for name, address in storage.target.sessions if name == node.initiator}
    problems = []
    if not found:
        problems.append(
            Text("initiator {initiator} is not logged in to the iSCSI target", initiator=node.initiator)
        )
    elif storage.driver == "userspace" and not found <= addresses:
        problems.append(
            Text(
                "initiator {initiator} is logged in from unexpected addresses: {addresses}",
                initiator=node.initiator,
                addresses=", ".join(sorted(found - addresses)),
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


def disks(lab: LabSpec, node: NodeSpec, facts: NodeFacts) -> CheckResult:
    """storage.disks: the node has every disk by its name, in its size, and can read it now."""
    problems = []
    expected_sizes = {disk.name: disk.size * MIB for disk in lab.storage.disks}
    found_sizes = {name: seen.size for name, seen in facts.disks.items()}
    # A virtual machine's kernel chooses the device names, so the right sizes may be there under other names.
    if node.runtime.own_kernel and sorted(expected_sizes.values()) == sorted(found_sizes.values()):
        expected_sizes = found_sizes
    for disk in lab.storage.disks:
        seen = facts.disks.get(disk.name)
        if seen is None:
            problems.append(Text("/dev/{disk} does not exist", disk=disk.name))
        elif seen.size != expected_sizes[disk.name]:
            problems.append(
                Text(
                    "the size of /dev/{disk} is {found:.0f} MiB instead of {right} MiB",
                    disk=disk.name,
                    right=disk.size,
                    found=seen.size / MIB,
                )
            )
        elif seen.trouble:
            problems.append(Text("/dev/{disk} cannot be read: {reason}", disk=disk.name, reason=seen.trouble))
    good = Text(
        "These disks are present and readable: {disks}.",
        disks=", ".join("/dev/" + disk.name for disk in lab.storage.disks),
    )
    hint = f"labctl exec {node.name} -- iscsiadm -m session -P 3"
    return judged("storage.disks", node.name, _as_disk_problems(node, problems), good=good, hint=hint)


def same(lab: LabSpec, facts: Facts) -> CheckResult:
    """storage.same: a device name leads to the same disk on every node, judged by its world-wide name.

    A virtual machine's kernel names disks in the order in which it finds them (sd(4) is asynchronous). So
    there it is enough that it has the same disks, under any names.
    """
    disks_by_device = {disk.name: _disk_by_node(lab, facts, disk.name) for disk in lab.storage.disks}
    if not any(len(found) > 1 for found in disks_by_device.values()):
        return skipped(
            "storage.same",
            None,
            Text(
                "No shared disk is visible on two nodes, so none can be compared; see the result of check"
                " `storage.disks`."
            ),
        )
    nodes = {node for found in disks_by_device.values() for node, _ in found}
    wwns_per_node = [
        {disk.wwn for found in disks_by_device.values() for owner, disk in found if owner == node}
        for node in nodes
    ]
    all_have_same_disks = all(wwns == wwns_per_node[0] for wwns in wwns_per_node)
    containers = {node.name for node in lab.members if not node.runtime.own_kernel}
    problems: list[str] = []
    renamed_devices: list[str] = []
    for name, found in disks_by_device.items():
        nodes_by_wwn = {
            wwn: ", ".join(node for node, disk in found if disk.wwn == wwn)
            for wwn in sorted({disk.wwn for _, disk in found})
        }
        where = Joined(
            "; ",
            [Text("disk WWN {wwn} on {nodes}", wwn=wwn, nodes=nodes) for wwn, nodes in nodes_by_wwn.items()],
        )
        containers_agree = len({disk.wwn for node, disk in found if node in containers}) < 2
        # Different disks under one name are acceptable only if the virtual machines alone have other names.
        if "" in nodes_by_wwn:
            values = {"disk": name, "nodes": nodes_by_wwn[""]}
            problems.append(Text("{disk} has no /dev/disk/by-id/wwn- link on {nodes}", **values))
        elif len(nodes_by_wwn) > 1 and all_have_same_disks and containers_agree:
            renamed_devices.append(Joined(": ", [name, where]))
        elif len(nodes_by_wwn) > 1:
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


def stranger(storage: StorageFacts) -> CheckResult:
    """storage.stranger: an initiator without an ACL cannot log in."""
    trial = storage.trial
    if trial.untried:
        return skipped("storage.stranger", None, Text("Not tested: {reason}.", reason=trial.untried))
    problems = [CheckProblem(trial.stranger, after=TARGET)] if trial.stranger else []
    good = Text("The iSCSI target rejects an initiator that is not in its ACL.")
    return judged("storage.stranger", None, problems, good=good, hint=TARGET_LOG)


def data(storage: StorageFacts) -> CheckResult:
    """storage.data: one node reads back what another wrote to the lab's test disk."""
    trial = storage.trial
    if trial.untried:
        return skipped("storage.data", None, Text("Not tested: {reason}.", reason=trial.untried))
    values = {"writer": trial.writer, "reader": trial.reader, "reason": trial.written or trial.read}
    if trial.written:
        text = Text("{writer} cannot write to the shared test disk: {reason}", **values)
    else:
        text = Text(
            "{reader} cannot read back the data that {writer} wrote to the shared test disk: {reason}",
            **values,
        )
    good = Text("{reader} read back the data that {writer} wrote to the shared test disk.", **values)
    after = TARGET | of_machines([trial.writer, trial.reader], "disks")
    problems = [CheckProblem(text, after=after)] if trial.written or trial.read else []
    return judged("storage.data", None, problems, good=good, hint=TARGET_LOG)


def none(lab: LabSpec, reason: str) -> list[CheckResult]:
    """All storage checks, skipped for the same reason."""
    results = [skipped(check, node.name, reason) for check in OF_NODE for node in lab.members]
    return results + [skipped(check, None, reason) for check in OF_LAB]


def every(lab: LabSpec, facts: Facts, storage: StorageFacts) -> list[CheckResult]:
    """All checks of the shared disks."""
    is_silent = bool(storage.target.trouble)
    silent = Text("The iSCSI target is not responding; see the result of check `storage.target`.")
    results = [target(lab, storage)]
    results.append(skipped("storage.access", None, silent) if is_silent else access(lab, storage))
    for node in lab.members:
        answer = facts.get(node.name)
        if not isinstance(answer, NodeFacts):
            results += [without_facts(check, node) for check in OF_NODE]
            continue
        results.append(
            skipped("storage.session", node.name, silent) if is_silent else session(lab, storage, node)
        )
        results.append(disks(lab, node, answer))
    return [*results, same(lab, facts), stranger(storage), data(storage)]


def _disk_by_node(lab: LabSpec, facts: Facts, disk: str) -> list[tuple[str, DiskFacts]]:
    """Return each member that has a device of this name, with its facts about the device."""
    found = [(node.name, facts.get(node.name)) for node in lab.members]
    return [
        (name, answer.disks[disk])
        for name, answer in found
        if isinstance(answer, NodeFacts) and disk in answer.disks
    ]
