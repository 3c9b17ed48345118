"""The guarantees of fencing and quorum."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from labctl.base.text import Text
from labctl.course.attempt_notes import Guarantee
from labctl.course.checks.fact_checks import FENCING_DISABLED, QUORUM_IGNORED, ExerciseFacts
from labctl.course.checks.guarantees import Assessment
from labctl.diagnose.checks.fencing import fencer_of, reported_fence_setup
from labctl.diagnose.checks.resource_state import find_instances
from labctl.diagnose.checks.roster import ClusterMember, Roster
from labctl.labfile.model import LabSpec
from labctl.pacemaker.fencer import FencerModel, seconds
from labctl.pacemaker.protections import weakens
from labctl.pacemaker.status import ClusterView

STARTUP_OPTIONS: Final = ("startup-fencing", "enable-startup-probes")
IPMI_PORT: Final = "623"


def of_fencing(observed: ExerciseFacts, roster: Roster) -> Iterator[Assessment]:
    """Assess a cluster's quorum policy and fencing options, and whether each of its nodes can be fenced.

    Yields each guarantee with its problem, which is "" if the guarantee holds.
    roster: the cluster's nodes and its status.
    """
    view = roster.view
    reported_setup = reported_fence_setup(roster, observed.facts)
    if view is None or reported_setup is None:
        return
    reporting_machine, fence_setup = reported_setup
    quorum_problem = QUORUM_IGNORED if view.no_quorum == "ignore" else ""
    yield Guarantee("quorum"), quorum_problem
    if not (fence_setup.devices or fence_setup.watchdog):
        return  # a cluster without any means of fencing must have it disabled, so that is no problem
    fencing_problem = "" if view.stonith else FENCING_DISABLED
    yield Guarantee("fencing"), fencing_problem
    configuration = observed.facts_by_responding_node[reporting_machine].configuration
    for option in STARTUP_OPTIONS:
        is_off = configuration and weakens(option, configuration.properties.get(option, ""))
        text = Text("{option} is off, so a resource may run twice after the cluster starts", option=option)
        yield Guarantee("startup", option), text if is_off else ""
    fencer = fencer_of(roster, observed.facts, reporting_machine, fence_setup)
    yield from _assess_fencing_of_nodes(observed.lab, roster, view, fencer)


def _assess_fencing_of_nodes(
    lab: LabSpec, roster: Roster, view: ClusterView, fencer: FencerModel
) -> Iterator[Assessment]:
    """Predict whether each node of a cluster can be fenced, and yield its guarantee with the problem or "".

    roster: the cluster's nodes.
    fencer: a model of Pacemaker's fencer with the cluster's devices.
    """
    broken_devices = [device for device in fencer.devices if _is_broken(lab, view, fencer, device)]
    members = {member.name for member in roster.members}
    for target in roster.entries:
        if target.machine and target.kind != "guest":
            executors = (members - {target.name}) or members  # a cluster's only node must fence itself
            attempt = fencer.attempt(target.name, executors, broken_devices)
            obstacle = attempt.obstacle if attempt.succeeds is False else ""  # None means unknown
            yield Guarantee("fenceable", target.machine), obstacle or _false_success(lab, fencer, target)


def _is_broken(lab: LabSpec, view: ClusterView, fencer: FencerModel, device: str) -> bool:
    """Whether a fence device cannot work: it has a wrong password, too short a timeout, or has failed.

    A device that is merely not started is not broken, because the fencer uses it anyway.
    """
    options = fencer.devices[device].options
    # `passwd` is the option's old name. A device with neither is assumed to have the right password.
    password = options.get("password", options.get("passwd", lab.fencing.password))
    if fencer.agents[device] == "fence_ipmilan" and password != lab.fencing.password:
        return True
    if fencer.timeout(device) < seconds(options.get("delay")) + 1:  # the delay leaves the agent under 1 s
        return True
    is_started = any(instance.is_started and not instance.failed for instance in find_instances(view, device))
    return view.has_failed(device) and not is_started


def _false_success(lab: LabSpec, fencer: FencerModel, member: ClusterMember) -> str:
    """Return why a fence device would report success while this member keeps running, or "".

    That is worse than a failure, because no other device is tried after it. It happens if the device's action
    is replaced by one that does not cut the power, or if its IPMI port is not that of the member's BMC.
    """
    bmc_port = str(lab.node(member.machine).bmc_port)
    considered_devices = set(fencer.candidates(member.name))  # with fencing levels, only their devices
    for device in sorted(considered_devices.intersection(fencer.enabled_for(member.name))):
        options = fencer.devices[device].options
        # Only a device that can fence without another one is expected to cut the power.
        fences_alone = fencer.is_sufficient(device)
        wrong_options = [
            f"{option}={options[option]}"
            for option in ("pcmk_reboot_action", "pcmk_off_action")
            if fences_alone and option in options and options[option] not in ("off", "reboot")
        ]
        device_port = options.get("ipport", IPMI_PORT)
        if fencer.agents[device] == "fence_ipmilan" and device_port != bmc_port:
            wrong_options.append(f"ipport={device_port}")
        if wrong_options:
            return Text(
                "with {option}, fence device {device} would leave {name} running",
                option=wrong_options[0],
                device=device,
                name=member.machine,
            )
    return ""
