"""The guarantees that rest on files which the probe does not read. Most show only at a later restart."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from labctl.base.text import Text
from labctl.base.threads import in_parallel
from labctl.course.attempt_notes import Guarantee
from labctl.course.checks.fact_checks import ExerciseFacts
from labctl.course.checks.guarantees import Assessment
from labctl.course.checks.guarantees.nodes import of_keys
from labctl.course.environment import ExerciseEnv
from labctl.diagnose.checks.resource_state import names_of
from labctl.diagnose.checks.roster import Roster, roster_of
from labctl.nodes.facts import NodeFacts
from labctl.pacemaker.cib.elements import INFINITY

SECONDS: Final = 20.0
# Prints lines of KEY=VALUE. Arguments: programs.
READ: Final = r"""
for program; do [ -x "$(PATH=$PATH:/usr/sbin command -v "$program")" ] || echo "$program=missing"; done
echo "authkey=$(sha256sum /etc/corosync/authkey)"
echo "disks=$(ls /dev/disk/by-id | grep -c '^wwn-[^-]*$')"
grep '^\s*InitiatorName=' /etc/iscsi/initiatorname.iscsi || true
"""


def of_files(env: ExerciseEnv, observed: ExerciseFacts, clusters: Sequence[Roster]) -> Iterator[Assessment]:
    """Assess each node's agents, shared disks, initiator name and corosync key. Raises LabError.

    Yields each guarantee (a property that the student must not break) with its problem, or "" if it holds.
    """
    programs = {
        name: sorted(set(_needed_programs(roster_of(clusters, name), name, facts)))
        for name, facts in observed.facts_by_responding_node.items()
    }

    def read(name: str) -> dict[str, str]:
        """Run READ on a node, and return its KEY=VALUE lines. A program is a key only if it is missing."""
        output = env.node(name).run(["sh", "-c", READ, "sh", *programs[name]], timeout=SECONDS).stdout
        split_lines = (line.strip().partition("=") for line in output.splitlines())
        return {key: value for key, _, value in split_lines}

    answers = dict(zip(programs, in_parallel(read, list(programs)), strict=True))
    for name, answer in answers.items():
        for program in programs[name]:
            text = Text("{program} on {name} is missing or not executable", program=program, name=name)
            is_missing = program in answer
            yield Guarantee("agents", name, program), text if is_missing else ""
        if disk_count := int(answer.get("disks", 0)):
            # Each guarantee says "at least `count` disks", so it holds. A lost disk shows as a guarantee that
            # was yielded at the exercise's start, and is now missing.
            for count in range(1, disk_count + 1):
                yield Guarantee("disks", name, str(count)), ""
            expected_initiator = observed.lab.node(name).initiator
            text = Text(
                "the initiator name of {name} is not {right}, so its next iSCSI login would fail",
                name=name,
                right=expected_initiator,
            )
            yield (
                Guarantee("initiator", name),
                "" if answer.get("InitiatorName") == expected_initiator else text,
            )
    for roster in clusters:
        members = [node.name for node in roster.lab.nodes if node.name in answers]
        yield from of_keys({name: answers[name].get("authkey", "") for name in members})


def _needed_programs(roster: Roster | None, machine: str, facts: NodeFacts) -> Iterator[str]:
    """Yield the programs that a node needs: the agents of the enabled resources that may run on it."""
    if not (roster and roster.view and facts.configuration):
        return
    banned_here = {
        rule.resource
        for rule in facts.configuration.locations
        if rule.node == roster.name_of(machine) and rule.score <= -INFINITY and not rule.conditional
    }
    for resource in roster.view.resources:
        if resource.disabled or banned_here.intersection(names_of(resource)):
            continue
        # For example, ocf:heartbeat:IPaddr2 or stonith:fence_ipmilan. ocf:pacemaker:remote is built in.
        standard, *agent_path = filter(None, resource.agent.split(":"))
        if standard == "ocf" and agent_path != ["pacemaker", "remote"]:
            yield "/".join(["/usr/lib/ocf/resource.d", *agent_path])
        elif agent_path == ["fence_ipmilan"]:
            yield from ("fence_ipmilan", "ipmitool")
