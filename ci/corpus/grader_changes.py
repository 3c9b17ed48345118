"""Draws a change from grader_changes.yaml, and applies it to a lab with a solved exercise or exam."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from pathlib import Path
from typing import Literal, NamedTuple

import yaml

from labctl.base.errors import ActionFailed
from labctl.course.checks.observe import gather_facts
from labctl.course.environment import ExerciseEnv
from labctl.diagnose.checks.cluster import abnormal_states_of
from labctl.diagnose.checks.roster import roster_of, rosters
from labctl.labfile.sections import Frozen
from labctl.nodes.facts import Facts, NodeFacts
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.idle import wait_until_idle
from tests.rig.mutations import rank

NOT_APPLICABLE = 77
SECONDS, SETTLE_SECONDS = 180.0, 40.0
# Their tasks require that the configuration equals a file, so no change of it is harmless.
FIXED_CIB = ("day2/config", "day2/stonith-file")
FUNCTIONS = r"""
prop() { crm_attribute -n "$1" -G -q 2>/dev/null | grep -vx "(null)" || true; }
param() { crm_resource -r "$1" -g "$2" 2>/dev/null || true; }
has() { cibadmin -Q --xpath "$1" >/dev/null 2>&1; }
value() { cibadmin -Q --xpath "($1)[1]" 2>/dev/null | sed -n "1s/.* $2=\"\([^\"]*\)\".*/\1/p" || true; }
top() { value "//resources/*[descendant-or-self::primitive[@id='$RESOURCE']]" id; }
setop() {
  i=$(value "//primitive[@id='$RESOURCE']//op[@name='$1']" id); [ -n "$i" ] || exit 77
  cibadmin -M -o resources -X "<op id=\"$i\" $2=\"$3\"/>"
}
"""


class ChangeTarget(NamedTuple):
    """A script gets these as variables in uppercase; those that the lab lacks are empty.

    machine: runs the script.  node, other: its host name and a peer's.  device: fences it through its BMC.
    """

    machine: str
    node: str
    other: str
    cluster: str = ""
    resource: str = ""
    device: str = ""


class LabelledChange(Frozen):
    """needs: when the label holds.  not_in: where it does not, as "EXERCISE" or "EXERCISE RESOURCE".

    scope: whether it changes the CIB, something else on a cluster member, or any node.
    run: exits with 77 before it changes anything if it does not apply.
    """

    id: str
    harmful: bool
    why: str
    needs: str
    scope: Literal["cib", "member", "node"] = "cib"
    not_in: tuple[str, ...] = ()
    run: str

    def fits(self, subject: str, target: ChangeTarget) -> bool:
        if {subject, f"{subject} {target.resource}"}.intersection(self.not_in):
            return False
        if self.scope == "cib" and subject in FIXED_CIB and not self.harmful:
            return False
        return self.scope == "node" or bool(target.cluster)


def load_changes() -> list[LabelledChange]:
    entries = yaml.safe_load(Path(__file__).with_suffix(".yaml").read_text(encoding="utf-8"))
    return [LabelledChange.model_validate(entry) for entry in entries]


def draw_changes(seed: str, *, harmful: bool, used: Collection[str] = ()) -> list[LabelledChange]:
    """In the order to try. used: these come last, or those that apply anywhere would prevail."""
    changes = [change for change in load_changes() if change.harmful is harmful]
    return sorted(changes, key=lambda change: (change.id in used, rank(seed, change.id)))


def draw_target(env: ExerciseEnv, facts: Facts, nodes: Sequence[str], seed: str) -> ChangeTarget:
    """A member that can run resources; without a cluster, one of `nodes`."""

    def draw(names: Iterable[str]) -> str:
        return min(names, key=lambda name: rank(seed, name), default="")

    clusters = rosters(env.lab, facts)
    members = [
        name
        for roster in clusters
        for node in (roster.view.nodes if roster.view else ())
        if not abnormal_states_of(node) and (name := roster.machine_of(node.name))
    ]
    machine = draw(members or nodes)
    roster, answer, host = roster_of(clusters, machine), facts[machine], env.lab.node(machine).hostname
    if not (roster and roster.view and isinstance(answer, NodeFacts) and answer.fencing):
        return ChangeTarget(machine, host, env.lab.node(draw(set(nodes) - {machine})).hostname)
    return ChangeTarget(
        machine,
        host,
        other=draw(member.name for member in roster.members if member.machine != machine),
        cluster=roster.name,
        resource=draw(
            primitive_of(resource.id)
            for resource in roster.view.resources
            if resource.runs and resource.managed and not resource.fences
        ),
        device=draw(
            device.id
            for device in answer.fencing.devices
            if device.covers(host) and "ipport" in device.options
        ),
    )


def apply_change(env: ExerciseEnv, change: LabelledChange, target: ChangeTarget) -> bool:
    """Run it, and wait for the cluster's reaction. Returns whether it applies. Raises LabError."""
    node = env.node(target.machine)
    variables = [f"{name.upper()}={value}" for name, value in target._asdict().items()]
    result = node.run(
        ["env", *variables, "bash", "-ec", FUNCTIONS + change.run], timeout=SECONDS, check=False
    )
    if result.rc == NOT_APPLICABLE:
        return False
    if not result.ok:
        raise ActionFailed(f"The change {change.id} has failed.", details=result.stderr)
    if target.cluster:
        wait_until_idle(node, timeout_factor=env.engine.timeout_factor, timeout=SETTLE_SECONDS)
    return True


def apply_first(
    env: ExerciseEnv, changes: Iterable[LabelledChange], subject: str, nodes: Sequence[str], seed: str
) -> tuple[LabelledChange, ChangeTarget]:
    """Apply the first change that applies. subject: the exercise's id, or "exam". Raises LabError."""
    facts = gather_facts(env, env.node_names)
    for change in changes:
        target = draw_target(env, facts, nodes, f"{seed}:{change.id}")
        if change.fits(subject, target) and apply_change(env, change, target):
            return change, target
    raise ActionFailed(f"No change applies to {subject}.")
