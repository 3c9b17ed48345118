"""Advice at the prompt for the ways in which a lab differs from newly installed servers."""

from __future__ import annotations

import shlex
from collections.abc import Iterator

from labctl.base.text import Text
from labctl.guest import scripts
from labctl.lab.prompt.prompt_rule import Rule, literal
from labctl.labfile.kernel_features import FEATURES, KernelFeature, vm_command
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.labfile.other_lab import second_lab_name
from labctl.nodes.cluster.cib import fence_options
from labctl.pacemaker.fence_methods import INSUFFICIENT_AGENTS, TEST_AGENTS, UNFENCING_AGENTS

# The command of pcs or crmsh that creates a resource, up to its agent.
CREATE = "((resource|stonith) +create|primitive) +(-[^ ]+ +)*[^ ]+ +"
QUERY_SECONDS = 5


def rules(lab: LabSpec, node: NodeSpec) -> Iterator[Rule]:
    if not node.runtime.own_kernel:
        yield from _kernel_features(lab)
        yield from _shared_kernel(lab)
    if not lab.cib_text:  # a lab with its own CIB does not have the lab's fence devices
        yield _unusable_fence_agent(lab, node)
        yield _missing_hypervisor(lab)
        yield _shadowed_fence_device(node)
    yield from _already_built(lab)


def _kernel_features(lab: LabSpec) -> Iterator[Rule]:
    """Yield the shell's advice for commands that need a kernel feature that a container node lacks.

    A Rule has a condition on the exit status, a regular expression for the command line, the advice, and a
    command to suggest. Of the rules with the same topic, only the first that applies is shown.
    """
    for feature in FEATURES:
        advice = _with_vm_lab(feature.limit)
        for condition, patterns in (
            ("always", _patterns_failing_later(feature)),
            ("failed", _patterns_failing_at_once(feature)),
        ):
            pattern = "|".join(filter(None, patterns))
            yield Rule(condition, pattern, advice, feature.command(lab), topic="kernel")
    # Creating such a fence device succeeds, but every start then waits for unfencing, which fails here.
    yield Rule(
        "succeeded",
        f"{CREATE}(stonith:)?({'|'.join(UNFENCING_AGENTS)})",
        Text("In this lab, no resource can start until you delete the device:"),
        "pcs stonith delete DEVICE",
    )


def _patterns_failing_later(feature: KernelFeature) -> Iterator[str]:
    """Yield regular expressions for commands that succeed without the kernel feature, but fail later.

    CREATE matches a pcs or crmsh command that creates a resource, up to the name of its agent.
    """
    if agents := "|".join(feature.agents):  # creating a resource with one of its agents
        yield f"{CREATE}([^ ]*:)?({agents}|{agents.lower()})"
    if units := "|".join(feature.units):  # starting one of its services, or making it a resource
        resource_or_start = f"{CREATE}(systemd|service):|systemctl +(start|restart|enable) +([^;&|]* )?"
        yield rf"({resource_or_start})({units})(\.service)?"
    if file_systems := "|".join(feature.file_systems):  # creating such a file system, or a resource for it
        yield rf"(fstype=.?|mkfs\.)({file_systems})"
    if feature.devices:  # creating a resource on one of its block devices
        yield f"{CREATE}.*device=.?{feature.devices}"


def _patterns_failing_at_once(feature: KernelFeature) -> Iterator[str]:
    """Yield regular expressions for commands that fail at once without the kernel feature.

    These are its own tools, and commands that name its devices, services, modules or file systems.
    """
    yield from feature.commands
    if feature.devices:
        yield feature.devices
    if units := "|".join(feature.units):
        yield rf"(systemctl .*|modprobe) +({units})(\.service)?"
    if file_systems := "|".join(feature.file_systems):
        yield rf"(mount .*-t *|mount\.|modprobe +)({file_systems})"


def _shared_kernel(lab: LabSpec) -> Iterator[Rule]:
    """Yield the shell's advice for commands that fail because a container shares the host's kernel.

    A Rule has a condition on the exit status, a regular expression for the command line, the advice, and a
    command to suggest. Its `test` is shell code that must also succeed. Of the rules with the same topic,
    only the first that applies is shown.
    """
    yield Rule(
        "failed",
        "/proc/sysrq-trigger",
        Text("The host's kernel has no SysRq. On this node, use:"),
        "echo c > /run/sysrq-trigger",
        test="test -p /run/sysrq-trigger && ! test -e /proc/sysrq-trigger",
        topic="kernel",
    )
    limits_by_pattern = {
        "date +(-s|--set)|hwclock|timedatectl +set-time|chronyc +(-a +)?makestep": Text(
            "A container node uses the host's clock and cannot set it"
        ),
        "sysctl|/(proc/sys|sys/kernel|sys/module)/[^ ]*": Text(
            "Of the kernel's settings, a container node can change only most of net.*"
        ),
        "modprobe|(ins|rm|ls)mod|systemd-modules-load": Text("A container node cannot load kernel modules"),
    }
    for pattern, limit in limits_by_pattern.items():
        yield Rule("failed", pattern, _with_vm_lab(limit), vm_command(lab.name, lab.family), topic="kernel")
    yield Rule(
        "failed",
        "(pv|vg|lv)(create|change|remove|extend|scan|s)",
        _with_vm_lab(
            Text("Set use_lvmlockd = 0 in /etc/lvm/lvm.conf, because a container node cannot run lvmlockd")
        ),
        vm_command(lab.name, lab.family, ["dlm"]),
        test="lvmconfig global/use_lvmlockd | grep -q =1",
        topic="kernel",
    )
    empty = Text(
        "blkid lists only formatted disks, and a container node has no system disk. To see all disks:"
    )
    yield Rule("failed", "blkid *$", empty, "ls -l /dev/disk/by-id")
    yield Rule(
        "succeeded", "[cs]?fdisk +/dev/[^ ]+", Text("If the new partition is missing, run:"), "partprobe DISK"
    )
    yield Rule(
        "failed",
        "crm +cluster +(init|join)",
        Text(
            "crmsh's bootstrap needs csync2, and a watchdog, which a container node lacks."
            " Create the cluster with pcs, and then use crm as usual:"
        ),
        "pcs host auth -u hacluster NODE NODE\npcs cluster setup NAME NODE NODE --start --force",
        # SBDManager.sbd_init() in crmsh 4 asks for a watchdog even if SBD is not wanted. By then, a
        # corosync.conf exists, which pcs replaces only with --force.
        test="hash crm && ! test -s /var/lib/pacemaker/cib/cib.xml",
    )
    no_log = Text("A container node has no kernel log. For its other messages, use:")
    yield Rule("always", "dmesg|journalctl( [^|;&]*)? (-k|--dmesg)", no_log, "journalctl -b")
    no_loop = Text("A container node has no loop devices. Use one of the shared disks:")
    yield Rule("failed", "losetup|mount .*loop", no_loop, "lsblk")
    no_udev = Text("A container node has no udev. To identify its disks, use:")
    yield Rule("failed", "udevadm|lsscsi|/dev/disk/by-(uuid|label)", no_udev, "blkid; ls -l /dev/disk/by-id")


def _with_vm_lab(limit: Text) -> Text:
    return Text("{limit}. To create a lab of virtual machines, run on the host:", limit=limit)


def _agents_needing_kernel() -> list[str]:
    return [agent for feature in FEATURES for agent in feature.agents]


def _unusable_fence_agent(lab: LabSpec, node: NodeSpec) -> Rule:
    """Return the shell's advice for a user who creates a fence device that cannot switch the nodes' power.

    The Rule matches every command that creates a fence device. Its `test`, shell code that reads the command
    line as $line, then exempts the devices that need no such advice.
    """
    # Matches an IPMI agent with the lab's BMC address, or with an address from a shell variable. The address
    # alone is not enough, because libvirt's default network has its hypervisor at the same one.
    lab_bmc_pattern = f"(ipmi|idrac|ilo[345]|imm).*({literal(str(lab.bmc_address))}([^0-9]|$)|=.?[$])"
    # Exempt such devices, agents that only supplement power fencing, and agents that need a kernel feature,
    # which have their own advice.
    supplementary_agents = [agent for agent in INSUFFICIENT_AGENTS if agent not in TEST_AGENTS]
    exempt_pattern = "|".join([*supplementary_agents, *_agents_needing_kernel(), lab_bmc_pattern])
    bmc_options = fence_options(lab, node)
    return Rule(
        "always",
        f"{CREATE}(stonith:[^ ]+|fence_[^ ]+)",
        Text(
            "Only the nodes' IPMI BMCs can switch their power. `labctl inventory` on the host lists them."
            " For this node, use:"
        ),
        "pcs stonith create DEVICE fence_ipmilan lanplus=1 \\\n"
        f"  ip={bmc_options['ip']} ipport={bmc_options['ipport']} \\\n"
        f"  username={shlex.quote(bmc_options['username'])} password=PASSWORD pcmk_host_list=NODE",
        test=f"known={shlex.quote(exempt_pattern)}; ! [[ $line =~ $known ]]",
        topic="fencing",
    )


def _missing_hypervisor(lab: LabSpec) -> Rule:
    """Return the shell's advice for a user who tries to log in to a hypervisor at the BMCs' address."""
    return Rule(
        "failed",
        f"ssh(-copy-id)? .*{literal(str(lab.bmc_address))}",
        Text(
            "This address has only the nodes' BMCs, and no hypervisor. Skip this step,"
            " and fence with fence_ipmilan."
        ),
        topic="fencing",
    )


def _shadowed_fence_device(node: NodeSpec) -> Rule:
    """Return the shell's advice for a user whose fence device is not used, because the lab's comes first.

    The Rule matches the commands that configure or test fencing, and applies if its shell `test` succeeds.
    """
    # own_fencing.py reads the CIB and prints the commands that leave fencing to the user's devices, or fails
    # if there are none. Its arguments are the agents that cannot replace a BMC.
    insufficient = list(INSUFFICIENT_AGENTS)
    if not node.runtime.own_kernel:
        insufficient += _agents_needing_kernel()
    own_fencing_command = shlex.join(
        ["python3", "-IS", "-c", scripts.source("own_fencing.py"), *insufficient]
    )
    return Rule(
        "always",
        f"stonith +(create|fence|disable)|cib-push|{CREATE}stonith:[^ ]+|node +fence"
        "|stonith_admin .*(--reboot|--fence|-B|-F)",
        Text(
            "The lab's own fencing takes the place of your device, so a fence test says nothing about yours."
            " To use only your device:"
        ),
        test=f"timeout {QUERY_SECONDS} cibadmin --query --scope=configuration | {own_fencing_command}",
        topic="fencing",
    )


def _already_built(lab: LabSpec) -> Iterator[Rule]:
    """Yield the shell's advice for setup steps that this lab has already done, or has no machines for.

    Each Rule applies if a command that matches its pattern fails and its shell `test`, if any, succeeds. It
    suggests the command that creates a second lab, in which the step works.
    """

    def up_command(kind: str, option: str) -> str:
        return f"labctl up --lab {second_lab_name(lab.name, kind)} {option}"

    yield Rule(
        "failed",
        "pcs +cluster +setup|crm +cluster +init",
        Text(
            "This node is in a cluster already, which `pcs cluster destroy --all` would remove. For a lab"
            " without a cluster, run on the host:"
        ),
        up_command("bare", "--until nodes"),
        test="test -s /var/lib/pacemaker/cib/cib.xml",
    )
    yield Rule(
        "failed",
        "iscsiadm .*(--login|-l)",
        Text(
            "This node is logged in to a target already; `iscsiadm -m session` lists the sessions. For a lab"
            " without shared disks, run on the host:"
        ),
        up_command("iscsi", "--until cluster"),
        test="((status == 15))",  # ISCSI_ERR_SESS_EXISTS, iscsiadm(8)
    )
    if len(lab.clusters) == 1:
        site = Text("A recovery site is a second cluster. For a lab that has one, run on the host:")
        yield Rule("failed", "pcs +dr +set-recovery-site", site, up_command("dr", "--scenario dr"))
    if all(node.role != "qnetd" for node in lab.nodes):
        yield Rule(
            "failed",
            "quorum +device +add|auth .*qdevice",
            Text(
                "A quorum device needs a host outside the cluster. For a lab that has one, run on the host:"
            ),
            up_command("qdevice", "--scenario qdevice"),
        )
