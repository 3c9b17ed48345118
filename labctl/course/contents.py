"""The units, paths, programs and agents that the exercises expect in a family's image."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from labctl.course import catalog
from labctl.course.files import variables
from labctl.course.files.exercise import HOST, Exercise
from labctl.course.files.roles import Role, texts_with_role
from labctl.course.files.shell import programs
from labctl.course.needs import absent_from, needs_vms
from labctl.labfile.family import load_family
from labctl.labfile.image_contents import Contents

# Providers that come in packages; an agent of any other is the learner's own.
PROVIDER = "(heartbeat|pacemaker|linbit)"
AGENTS = (
    re.compile(rf"\bocf:{PROVIDER}:([\w-]+)"),
    re.compile(rf"""provider=["']{PROVIDER}["'] type=["']([\w-]+)["']"""),
)
# A script for all families calls those of each, in branches.
PACKAGE_TOOLS = frozenset({"apt-get", "dnf", "dpkg", "dpkg-query", "rpm"})
FENCE_AGENT = re.compile(r"\bstonith create \S+ (fence_\w+)")


def named_by_exercises(family: str, *, machines: bool = False) -> Contents:
    """Collect the units, paths, programs and agents that the built-in exercises need in a family's image.

    The result includes paths that an exercise creates itself; image_contents.promised() drops those.
    family: the nodes' distribution. Only the exercises that it supports count.
    machines: include the exercises that need virtual machines.
    """
    supported = [
        exercise
        for exercise in catalog.load().exercises
        if not absent_from(family, exercise) and (machines or not needs_vms(exercise))
    ]
    scripts = list(_scripts(supported))
    all_scripts = "\n".join(scripts)
    # Exercises name a family's units and paths through the variables unit.NAME and path.NAME.
    used_variables = set(variables.used(all_scripts))
    checks = [check for exercise in supported for check in exercise.checks]
    used_variables |= {f"unit.{name}" for check in checks for name in texts_with_role(check, Role.UNIT)}
    called_programs = frozenset(program for script in scripts for program in programs(script))
    fence_agents = frozenset(FENCE_AGENT.findall(all_scripts))
    providers_and_agents = [pair for pattern in AGENTS for pair in pattern.findall(all_scripts)]
    family_spec = load_family(family)
    return Contents(
        units=frozenset(unit for name, unit in family_spec.units.items() if f"unit.{name}" in used_variables),
        paths=frozenset(path for name, path in family_spec.paths.items() if f"path.{name}" in used_variables),
        # A script names the package tools of all families.
        programs=(called_programs | fence_agents) - PACKAGE_TOOLS,
        agents=frozenset(f"ocf:{provider}:{agent}" for provider, agent in providers_and_agents),
    )


def _scripts(exercises: Iterable[Exercise]) -> Iterator[str]:
    """Every script that runs in a node while a learner begins, solves and checks these exercises."""
    for exercise in exercises:
        steps = [*exercise.prepare, *exercise.solution, *exercise.cleanup]
        steps += [step for case in exercise.cases.values() for step in (*case.prepare, *case.solution)]
        for step in steps:
            if step.on != (HOST,):
                yield from (step.run, *step.conditions.values())
        for check in exercise.checks:
            yield from texts_with_role(check, Role.COMMAND)
