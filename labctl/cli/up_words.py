"""What `labctl up` says to a person when it is done."""

from __future__ import annotations

from labctl import console
from labctl.cluster.pcs import PCSD_PORT
from labctl.description.values import ANY_PORTS
from labctl.lab.outcome import Outcome
from labctl.lab.plan import Until
from labctl.lab.storage import why_none
from labctl.paths import lab_flag
from labctl.text import Text


def plan(outcome: Outcome) -> None:
    """What it would do, for --dry-run."""
    for action in outcome.actions:
        console.line(f"{action.do.value:14} {action.node:8} {console.told(action.reason)}")
    if not outcome.actions and not outcome.held and not outcome.wrong:
        console.line(Text("Nothing to do."))


def unchanged(outcome: Outcome) -> None:
    """That the lab was there already."""
    words = {"lab": outcome.lab.name, "seconds": outcome.seconds}
    console.line(
        Text("Lab {lab} is up, but not all is as it should be ({seconds:.1f} s).", **words)
        if outcome.wrong
        else Text("Lab {lab} is up as it was ({seconds:.1f} s).", **words)
        if outcome.held
        else Text("Lab {lab} is up; nothing to do ({seconds:.1f} s).", **words)
    )


def ports(outcome: Outcome) -> None:
    """Where the forwarded ports are that are not where somebody would look."""
    for port, asked, address, inside in outcome.forwards:
        if asked == ANY_PORTS[0]:
            words = {"address": address, "inside": inside, "port": port}
            console.note(Text("{address}:{inside} is at port {port} of 127.0.0.1.", **words))
        elif port != asked:
            console.note(
                Text(
                    "Port {asked} of 127.0.0.1 is taken; {address}:{inside} is at {port}.",
                    asked=asked,
                    address=address,
                    inside=inside,
                    port=port,
                )
            )


def summary(outcome: Outcome, until: Until) -> None:
    """What there is now, and the commands that come next."""
    lab, flag = outcome.lab, lab_flag(outcome.lab.name)
    first, password = lab.nodes[0].name, lab.credentials.hacluster_password
    console.heading(
        Text(
            "Lab {lab} is up: {count} nodes ({family}) in {seconds} s.",
            lab=lab.name,
            count=len(lab.nodes),
            family=lab.family,
            seconds=f"{outcome.seconds:.1f}",
        )
    )
    if until is Until.NODES:
        whole = f"labctl up --until all{flag}"
        console.line(Text("The nodes run. The cluster is yours to make, or: {whole}", whole=whole))
    else:
        fencing = Text("fencing on") if outcome.fencing else Text("no fencing")
        for each in lab.clusters:
            words = {"name": each.cluster.name, "fencing": fencing}
            console.line(Text("Cluster {name}: quorate, {fencing}, one BMC per node.", **words))
    console.line(Text("  get in      {command}", command=f"labctl ssh {first}{flag}"))
    for port, _, _, inside in outcome.forwards:
        if inside == PCSD_PORT:
            pcsd = Text(
                "  pcsd        https://127.0.0.1:{port}   (hacluster, {password})",
                port=port,
                password=password,
            )
            console.line(pcsd)
    status, validate = f"labctl status{flag}", f"labctl validate{flag}"
    console.line(Text("  look        {status}   ·   {validate}", status=status, validate=validate))
    if until is not Until.NODES:
        console.line(Text("  try         {command}", command=f"labctl exec {first}{flag} -- pcs status"))
        console.line(Text("  learn       {command}", command=f"labctl exercise day1{flag}"))
    console.line(Text("  clear away  {command}", command=f"labctl down{flag}"))


def unrepaired(outcome: Outcome, exercise: str) -> None:
    """What is still wrong, each with the command that ends it; of an exercise's faults no more than that."""
    if outcome.wrong and exercise:
        words = {"count": len(outcome.wrong), "exercise": exercise, "lab": outcome.lab.name}
        check = f"labctl check{lab_flag(outcome.lab.name)}"
        console.line(
            Text(
                "not repaired: {count} faults, which may be the task of exercise {exercise}. See: {check}",
                **words,
                check=check,
            )
        )
        return
    for result in outcome.wrong:
        where = Text("{node}: {message}", node=result.node, message=result.message)
        console.line(Text("not repaired: {what}", what=where if result.node else result.message))
        console.line(Text("  → {command}", command=result.hint))


def without_disks(outcome: Outcome) -> None:
    """Why the lab has none, and the command that changes that."""
    reason, fix = why_none(outcome.lab)
    console.warning(Text("The lab has no shared disks: {reason}.", reason=reason))
    console.note(Text("To have some: {command}", command=fix))
