"""Mutations of an exercise's reference solution, each of which must fail the exercise.

A mutation drops one step, or changes one value that a task states. If the exercise is still passed, a
requirement has no check. An exercise file declares the exceptions with `graded: false` and `examples`.
A step that is not printed has nothing to do on untouched nodes, so it is never dropped.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from labctl.course.files.exercise import HOST, Exercise, ExerciseStep, ExplainedStep
from labctl.course.files.shell import OPAQUE

# Commands that only show something or wait for it, and the shell's words around them.
OBSERVES = re.compile(
    r"""(?:(?:until|while|if|then|else|do|!|timeout\ \d+)\s+)*
    (?: cat|cd|curl|cut|df|echo|findmnt|getent|grep|head|journalctl|ls|lsblk|ping|sed\ -n|sleep|sort|ss|stat
      | tail|test|\[|true|wc|do|done|fi|for|systemctl\ (?:status|is-\w+)
      | corosync-quorumtool\ -s|corosync-cfgtool\ -s|corosync-cmapctl(?!\ -[sdD])
      | crm_mon|crm_simulate|crm_verify|cibadmin\ --query|stonith_admin\ --history
      | crm_resource\ .*--(?:wait|locate|query-xml)(?:=\S+)?
      | pcs\ (?:\w+\ ){0,2}(?:config|status|history)(?!\ (?:update|cleanup|backup|restore|checkpoint))
    )(?:\s.*)?|""",
    re.VERBOSE,
)
WRITES = re.compile(r">(?!&|\s*/dev/null)|\$\(")
SEPARATOR = re.compile(r"&&|\|\||[;|\n]")
# Further values of a variable's kind.
OTHER_VARIABLES = {
    "vip": ("{vip.web}", "{vip.nfs}"),
    "disk": ("{disk.sdb}", "{disk.sdd}"),
}


@dataclass(frozen=True)
class Mutation:
    """steps: the changed solution.  dropped: the position and the step that it lacks, if any."""

    exercise: Exercise
    change: str
    steps: tuple[ExerciseStep, ...]
    dropped: tuple[int, ExerciseStep] | None = None

    @property
    def id(self) -> str:
        return f"{self.exercise.word}:{self.change}"


def effective_lines(script: str) -> list[str]:
    """The lines that may change something. In doubt a line does, which costs only a declaration."""

    def observes(line: str) -> bool:
        code = OPAQUE.sub("%", line)
        return not WRITES.search(code) and all(
            OBSERVES.fullmatch(command.strip()) for command in SEPARATOR.split(code)
        )

    lines = script.replace("\\\n", " ").splitlines()
    return lines if "<<" in script else [line for line in lines if not observes(line)]


def mutations(exercise: Exercise) -> list[Mutation]:
    solution = exercise.solution
    graded = [
        (index, step)
        for index, step in enumerate(solution)
        if step.graded and step.printed and effective_lines(step.run)
    ]
    found = [
        Mutation(
            exercise, f"without-step-{index + 1}", (*solution[:index], *solution[index + 1 :]), (index, step)
        )
        for index, step in graded
    ]
    effective = "\n".join(
        line for _, step in graded if step.on != (HOST,) for line in effective_lines(step.run)
    )
    examples = {value for step in solution for value in step.examples}
    for value, pattern, other in dict.fromkeys(stated_values(exercise)):
        if value not in examples and re.search(pattern, effective):
            # A learner who misreads a value uses the wrong one throughout.
            steps = tuple(_replaced(step, pattern, other) for step in solution)
            found.append(Mutation(exercise, f"{value}-as-{other}", steps))
    return found


def _replaced(step: ExplainedStep, pattern: str, other: str) -> ExerciseStep:
    return step.model_copy(update={"run": re.sub(pattern, lambda _: other, step.run)})


def stated_values(exercise: Exercise) -> Iterator[tuple[str, str, str]]:
    """Each value in the tasks, the pattern of its use in a command, and a wrong value."""
    text = " ".join(task.en for task in exercise.tasks).replace("`", "")
    for number in re.findall(r"(?<![\w.{/:-])\d+(?![\w}]|\.\d)", text):
        # With a unit, or in milliseconds; but not a file descriptor, or a part of an address.
        yield (
            number,
            rf"(?<=[=: ]){number}(?=(?:000)?(?:s|ms|min|[KMG])?(?![\w.>]))",
            str(2 * int(number) + 1),
        )
    for variable, kind in re.findall(r"(\{(vip|disk)\.\w+\})", text):
        yield (
            variable,
            re.escape(variable),
            next(other for other in OTHER_VARIABLES[kind] if other != variable),
        )
    for node in re.findall(r"\bnode\d+\b", text):
        others = [name for name in exercise.nodes if name != node and name.startswith("node")]
        if others:
            yield node, rf"(?<=\{{){node}(?=\.)", others[-1]
    for path in re.findall(r"(?<![\w}/:])/[\w/.-]*\w", text):
        yield path, rf"(?<![\w}}/]){re.escape(path)}(?![\w.-])", f"{path}2"
    for name in re.findall(r"\bnamed ([\w-]+)", text):
        yield name, rf"(?<= ){re.escape(name)}(?=\s|$)", f"{name}2"


def rank(seed: int, name: str) -> bytes:
    """A key for a seeded order. It is independent of other names, so adding one hardly changes a sample."""
    return hashlib.sha256(f"{seed}:{name}".encode()).digest()


def sample(exercises: Iterable[Exercise], count: int | None, seed: int) -> list[Mutation]:
    """So many mutations, or all, in the order of the course."""
    every = [mutation for exercise in exercises for mutation in mutations(exercise)]
    ranked = sorted(every, key=lambda mutation: rank(seed, mutation.id))
    chosen = {mutation.id for mutation in ranked[:count]}
    return [mutation for mutation in every if mutation.id in chosen]
