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

    Only the exercises that the family supports count. machines: include those that need virtual machines.

    Pass the result through image_contents.promised(), which drops the paths that an exercise creates.
    """
    offered = [
        exercise
        for exercise in catalog.load().exercises
        if not absent_from(family, exercise) and (machines or not needs_vms(exercise))
    ]
    scripts = list(_scripts(offered))
    text = "\n".join(scripts)
    used_variables = set(variables.used(text))
    checks = [check for exercise in offered for check in exercise.checks]
    used_variables |= {f"unit.{name}" for check in checks for name in texts_with_role(check, Role.UNIT)}
    family_spec = load_family(family)
    return Contents(
        units=frozenset(unit for name, unit in family_spec.units.items() if f"unit.{name}" in used_variables),
        paths=frozenset(path for name, path in family_spec.paths.items() if f"path.{name}" in used_variables),
        programs=frozenset(FENCE_AGENT.findall(text)).union(*map(programs, scripts)) - PACKAGE_TOOLS,
        agents=frozenset(f"ocf:{found[1]}:{found[2]}" for form in AGENTS for found in form.finditer(text)),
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
