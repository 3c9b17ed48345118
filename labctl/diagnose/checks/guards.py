"""Checks that a container node has the guards that protect the host's kernel."""

from __future__ import annotations

from labctl.base.text import Text
from labctl.diagnose.checks.result import CheckResult, Fix, in_order, judged, passed, skipped
from labctl.labfile.model import NodeSpec
from labctl.nodes.facts import NodeFacts

CHECK = "node.guards"
REFUSE, DIVERT = "/usr/lib/labctl/refuse", "/usr/lib/labctl/divert"
MOUNT_AGAIN = ("mount", "--all", "--fstab", "/run/labctl-kernel/fstab")  # as container-init does
RECREATE = "labctl down && labctl up"


def check_guards(node: NodeSpec, facts: NodeFacts) -> CheckResult:
    """node.guards: a container node has all guards of its image, which protect the host's kernel from it.

    A guard is a program replaced by a script that refuses to run, a diverted file of a package, or a mount.
    """
    if node.runtime.own_kernel:
        return passed(CHECK, node.name, Text("The node has its own kernel, so it needs no guards."))
    missing = facts.missing_guards
    if missing is None:  # the probe reports nothing for an image without guards
        reason = Text(
            "The node's image is older than the guards for the host. A new lab has them: {command}",
            command=RECREATE,
        )
        return skipped(CHECK, node.name, reason)
    paths = (*missing.programs, *missing.diversions, *missing.mounts, *missing.of_boot)
    problems = []
    if paths:
        problems.append(Text("these guards for the host are missing: {paths}", paths=", ".join(paths)))
    # The script guard-host would replace the programs, but older images lack it.
    repairs: list[tuple[str, ...]] = [("ln", "-sfT", REFUSE, program) for program in missing.programs]
    if missing.diversions:
        repairs.append((DIVERT,))
    if missing.mounts:
        repairs.append(MOUNT_AGAIN)
    # `of_boot` shows that the node's boot skips guards, which no command in the running node repairs.
    hint = Fix(node.name, in_order(repairs)) if repairs and not missing.of_boot else RECREATE
    return judged(CHECK, node.name, problems, good=Text("The guards for the host are in place."), hint=hint)
