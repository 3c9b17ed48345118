"""What the student has done since the start of the exercise: files, CIB settings and typed commands.

The start is recorded in each node, so it follows the nodes through snapshots and saved work.
"""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any, Literal, NamedTuple

from labctl.base.errors import LabError
from labctl.base.text import Text
from labctl.base.threads import in_parallel
from labctl.course import shell_history
from labctl.course.causes.vocabulary import Vocabulary
from labctl.course.causes.words import tokens, words
from labctl.course.checks.fact_checks import ExerciseFacts
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import Exercise
from labctl.guest import scripts
from labctl.nodes.probe_client import MonitorRunner
from labctl.pacemaker.cib.configuration import read_configuration
from labctl.pacemaker.cib.schema import CommandRunner
from labctl.pacemaker.cib.settings import RESOURCE_TAGS, CibSetting, members_of, settings_of

SECONDS = 15.0
MAX_FAILED_UNITS = 3
SAME_COMMAND = 0.8  # the share of a command's words that its repetition has
COMMAND_WORDS = 3  # that identify a command, as in `pcs resource create`


class FileChange(NamedTuple):
    """A new or changed file.

    access: its mode and owner.  lines: the new ones.
    siblings: if it is new, the names that its directory had at the start.
    """

    path: str
    is_new: bool
    access: str
    modified: float
    lines: Sequence[str]
    siblings: Sequence[str]


class OtherDefinition(NamedTuple):
    """A line that the student has written, and another one that defines the same setting."""

    path: str
    line: str
    other_path: str
    other_line: str


@dataclass(frozen=True)
class NodeWork:
    """The changes on one node, and what its services have logged.

    missing: the exercise's paths that do not exist.  services: when each running one was started.
    journal: the lines from the time of the checks.  unit_logs: the last lines of each failed unit.
    """

    files: Mapping[str, FileChange] = field(default_factory=dict)
    definitions: Sequence[OtherDefinition] = ()
    missing: Sequence[str] = ()
    commands: Sequence[str] = ()
    services: Mapping[str, float] = field(default_factory=dict)
    journal: Sequence[str] = ()
    unit_logs: Mapping[str, Sequence[str]] = field(default_factory=dict)
    mount_points: Sequence[str] = ()


class StudentEdit(NamedTuple):
    """A setting, a file name, a line of a file or a command that the student has written.

    node: empty for the CIB.  place: the file, the owner of the CIB setting, or the start of the command.
    """

    kind: Literal["setting", "path", "line", "command"]
    node: str
    place: str
    text: str


@dataclass(frozen=True)
class StudentWork:
    """The changes on all nodes, and in the cluster's configuration.

    cib, cib_at_start: all settings. The latter is None if the start was not recorded.
    members: the ids of the resources inside each group and clone.
    """

    nodes: Mapping[str, NodeWork] = field(default_factory=dict)
    cib: Sequence[CibSetting] = ()
    cib_at_start: frozenset[CibSetting] | None = None
    members: Mapping[str, Sequence[str]] = field(default_factory=dict)

    @cached_property
    def new_settings(self) -> list[CibSetting]:
        if self.cib_at_start is None:
            return []
        return [setting for setting in self.cib if setting not in self.cib_at_start]

    @cached_property
    def resource_ids(self) -> set[str]:
        return {setting.owner for setting in self.cib if setting.tag in RESOURCE_TAGS}

    @cached_property
    def edits(self) -> list[StudentEdit]:
        """Everything that the student has written. Commands come last: their effect may have been undone."""
        edits = [
            StudentEdit("setting", node="", place=setting.owner, text=f"{setting.name}={setting.value}")
            for setting in self.new_settings
        ]
        for name, work in self.nodes.items():
            new_paths = [path for path, file in work.files.items() if file.is_new]
            edits += [StudentEdit("path", node=name, place=path, text=path) for path in new_paths]
        for name, work in self.nodes.items():
            for file in work.files.values():
                edits += [StudentEdit("line", node=name, place=file.path, text=line) for line in file.lines]
        for name, work in self.nodes.items():
            for command in _single_commands(work.commands):
                quotable = command.replace("`", "'")  # messages show the place between backticks
                first_words = " ".join(quotable.split()[:COMMAND_WORDS])
                edits.append(StudentEdit("command", node=name, place=first_words, text=command))
        return edits

    def is_corrected(self, command: StudentEdit, wrong: str, right: str) -> bool:
        """Whether the student has later typed much the same command on that node, with the right word."""
        intended = set(tokens(command.text.replace(wrong, right)))
        for later in self.edits[self.edits.index(command) + 1 :]:
            is_similar = len(intended.intersection(tokens(later.text))) >= SAME_COMMAND * len(intended)
            later_words = words(later.text)
            has_right_word = right in later_words and wrong not in later_words
            if later.node == command.node and is_similar and has_right_word:
                return True
        return False

    def context(self, edit: StudentEdit) -> set[str]:
        """Return the words that tell what an edit is about, to find the task that it belongs to."""
        if edit.kind != "setting":
            return words(edit.place, edit.text)
        owner = edit.place  # the id of the resource, constraint or section that has the setting
        related = [setting for setting in self.new_settings if setting.owner == owner]
        # A task says "colocation" for the CIB's tag rsc_colocation.
        owner_types = (setting.tag.removeprefix("rsc_") for setting in related)
        return words(owner, *owner_types, *(f"{setting.name} {setting.value}" for setting in related))


def describe_place(edit: StudentEdit, nodes: Sequence[str]) -> str:
    """Describe where the student finds an edit, as the subject of a sentence."""
    names = ", ".join(dict.fromkeys(nodes))
    if edit.kind == "path":
        return Text("the file system of {nodes}", nodes=names)
    if edit.kind == "line":
        return Text("{path} on {nodes}", path=edit.place, nodes=names)
    if edit.kind == "command":
        is_shortened = len(edit.text.split()) > COMMAND_WORDS
        command = f"{edit.place} …" if is_shortened else edit.place
        return Text("your command `{command}` on {nodes}", command=command, nodes=names)
    if edit.text == f"id={edit.place}":  # the rest of the sentence quotes this id
        return Text("the cluster's configuration")
    return Text("{name} in the cluster's configuration", name=edit.place)


def _single_commands(commands: Sequence[str]) -> Iterator[str]:
    for command in commands:
        yield from command.replace("\\\n", " ").splitlines()


def record_start(env: ExerciseEnv, exercise: Exercise) -> None:
    """Record the nodes' files. A node that does not answer merely gives no evidence later."""
    paths = Vocabulary(exercise, env.variables).paths
    request = {"record": True, "paths": paths, "background": env.is_slow}  # emulated nodes need seconds
    in_parallel(lambda name: _run_node_script(env.node(name), request), env.node_names)


def first_change(env: ExerciseEnv) -> str:
    """Describe one change on any node since record_start(), for the log. Returns "" if there is none.

    The result is student_work.ONLY_TYPED if no node has any other sign of work.
    """
    from labctl.guest.scripts import student_work  # a grading does not need it

    def change_on(name: str) -> str:
        change = _run_node_script(env.node(name), {"first_change": True}).get(
            "first_change", "it does not answer"
        )
        return change if change in ("", student_work.ONLY_TYPED) else f"{name}: {change}"

    changes = filter(None, in_parallel(change_on, env.node_names))
    return min(changes, key=lambda change: change == student_work.ONLY_TYPED, default="")


def read_work(
    env: ExerciseEnv, observed: ExerciseFacts, vocabulary: Vocabulary, logs_since: float | None
) -> StudentWork:
    """Ask the nodes for their changes, and for their logs since a time on the host's clock, if given."""
    answered = {
        name: facts for name, facts in observed.facts_by_responding_node.items() if name in observed.nodes
    }
    # One member of the cluster also returns the CIB as it was at the start.
    member = next((name for name, facts in answered.items() if facts.configuration_xml), "")

    def ask(name: str) -> dict[str, Any]:
        request: dict[str, Any] = {"paths": vocabulary.paths, "cib": name == member}
        if logs_since is not None:
            # If the node's clock may be behind the host's, begin that much earlier, so that no line is lost.
            min_seconds_ahead, _ = answered[name].clock
            request["since"] = logs_since + min(min_seconds_ahead, 0.0)
            request["units"] = answered[name].failed_units[:MAX_FAILED_UNITS]
        return _run_node_script(MonitorRunner(env.node(name)), request)

    answers = dict(zip(answered, in_parallel(ask, list(answered)), strict=True))
    nodes = {name: node_work(answer) for name, answer in answers.items()}
    configuration = read_configuration(answered[member].configuration_xml) if member else None
    if configuration is None:
        return StudentWork(nodes)
    xml_at_start = answers[member].get("cib")
    at_start = None if xml_at_start is None else frozenset(_settings(xml_at_start))
    return StudentWork(nodes, settings_of(configuration), at_start, members_of(configuration))


def _settings(xml: str) -> list[CibSetting]:
    configuration = read_configuration(xml)
    return settings_of(configuration) if configuration else []


def node_work(answer: Mapping[str, Any]) -> NodeWork:
    """Convert the answer of labctl.guest.scripts.student_work."""
    return NodeWork(
        files={file["path"]: FileChange(**file) for file in answer.get("files", ())},
        definitions=[OtherDefinition(*definition) for definition in answer.get("definitions", ())],
        missing=answer.get("missing", ()),
        commands=shell_history.commands(answer.get("history", ""), answer.get("began", 0.0)),
        services=answer.get("services", {}),
        journal=answer.get("journal", ()),
        unit_logs=answer.get("units", {}),
        mount_points=answer.get("mount_points", ()),
    )


def _run_node_script(node: CommandRunner, request: Mapping[str, Any]) -> dict[str, Any]:
    """Run the nodes' script. Its answer is empty after an error, because a verdict never depends on it."""
    argv = ["python3", "-I", "-S", "-c", scripts.source("student_work.py")]
    with contextlib.suppress(LabError, ValueError):
        return dict(json.loads(node.run(argv, timeout=SECONDS, stdin=json.dumps(request)).stdout))
    return {}
