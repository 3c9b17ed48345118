"""The guarantees of fencing and quorum."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from labctl.base.text import Text
from labctl.course.attempt_notes import Guarantee
from labctl.course.checks.fact_checks import FENCING_DISABLED, QUORUM_IGNORED, ExerciseFacts
from labctl.course.checks.guarantees import Assessment
from labctl.diagnose.checks.fencing import fencer_of, setup
from labctl.diagnose.checks.resource_state import find
from labctl.diagnose.checks.roster import ClusterMember, Roster
from labctl.labfile.model import LabSpec
from labctl.pacemaker.fencer import FencerModel, seconds
from labctl.pacemaker.protections import weakens
from labctl.pacemaker.status import ClusterView

AT_STARTUP: Final = ("startup-fencing", "enable-startup-probes")
IPMI_PORT: Final = "623"


def of_fencing(observed: ExerciseFacts, roster: Roster) -> Iterator[Assessment]:
    """Assess a cluster's quorum policy and fencing options, and whether each of its nodes can be fenced."""
    view, found = roster.view, setup(roster, observed.facts)
    if view is None or found is None:
        return
    machine, cib = found
    yield Guarantee("quorum"), QUORUM_IGNORED if view.no_quorum == "ignore" else ""
    if not (cib.devices or cib.watchdog):
        return  # such a cluster runs resources only if fencing is disabled
    yield Guarantee("fencing"), "" if view.stonith else FENCING_DISABLED
    policy = observed.answered[machine].configuration
    for option in AT_STARTUP:
        is_off = policy and weakens(option, policy.properties.get(option, ""))
        text = Text("{option} is off, so a resource may run twice after the cluster starts", option=option)
        yield Guarantee("startup", option), text if is_off else ""
    fencer = fencer_of(roster, observed.facts, machine, cib)
    broken = [device for device in fencer.devices if _is_broken(observed.lab, view, fencer, device)]
    members = {member.name for member in roster.members}
    for member in roster.entries:
        if member.machine and member.kind != "guest":
            attempt = fencer.attempt(member.name, members - {member.name} or members, broken)
            obstacle = attempt.obstacle if attempt.succeeds is False else ""
            yield (
                Guarantee("fenceable", member.machine),
                obstacle or _false_success(observed.lab, fencer, member),
            )


def _is_broken(lab: LabSpec, view: ClusterView, fencer: FencerModel, device: str) -> bool:
    """Whether a fence device cannot work: it has a wrong password, too short a timeout, or has failed.

    A device that is merely not started is not broken, because the fencer uses it anyway.
    """
    options = fencer.devices[device].options
    password = options.get("password", options.get("passwd", lab.fencing.password))
    if fencer.agents[device] == "fence_ipmilan" and password != lab.fencing.password:
        return True
    if fencer.timeout(device) < seconds(options.get("delay")) + 1:
        return True
    is_started = any(instance.is_started and not instance.failed for instance in find(view, device))
    return view.has_failed(device) and not is_started


def _false_success(lab: LabSpec, fencer: FencerModel, member: ClusterMember) -> str:
    """Return why a device would report success while the node keeps running, or "".

    That is worse than a failure, because no other device is tried after it.
    """
    port = str(lab.node(member.machine).bmc_port)
    for device in sorted(set(fencer.candidates(member.name)) & set(fencer.enabled_for(member.name))):
        options = fencer.devices[device].options
        wrong = [
            f"{option}={options[option]}"
            for option in ("pcmk_reboot_action", "pcmk_off_action")
            if fencer.is_sufficient(device) and options.get(option, "off") not in ("off", "reboot")
        ]
        if fencer.agents[device] == "fence_ipmilan" and (given := options.get("ipport", IPMI_PORT)) != port:
            wrong.append(f"ipport={given}")
        if wrong:
            return Text(
                "with {option}, fence device {device} would leave {name} running",
                option=wrong[0],
                device=device,
                name=member.machine,
            )
    return ""
