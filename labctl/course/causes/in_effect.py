"""Finds settings that the student has written, but that are not the ones in effect."""

from __future__ import annotations

import re
from collections.abc import Iterator

from labctl.base.text import Text
from labctl.course.causes.evidence import CheckEvidence, FailedCheck, Lead
from labctl.course.causes.words import tokens, words
from labctl.course.causes.work import describe_place
from labctl.pacemaker.cib.settings import RESOURCE_TAGS, CibSetting

DEFAULTS = "rsc_defaults"
INHERITING = ("group", "clone", DEFAULTS)  # a resource's own setting replaces theirs
DISTINCT_NAME = 8  # letters
PROGRAM_LETTERS = 4  # /etc/chrony belongs to chronyd, and /etc/iscsi to iscsid


def overridden(evidence: CheckEvidence) -> Iterator[Lead]:
    """Name the other file or resource that defines a setting, if a failed check has met that definition."""
    yield from _in_files(evidence)
    yield from _in_cib(evidence)


def _in_files(evidence: CheckEvidence) -> Iterator[Lead]:
    reported: set[str] = set()
    for node, work in evidence.work.nodes.items():
        for definition in work.definitions:
            name, *other_values = tokens(definition.other_line) or [""]
            differing = {value for value in other_values if len(value) > 1} - words(definition.line)
            for failure in evidence.failures:
                is_met = not differing.isdisjoint(failure.found_words) and node in (failure.nodes or [node])
                if is_met and name not in reported and evidence.vocabulary.is_about(failure.check, name):
                    reported.add(name)
                    text = Text(
                        "you have set `{line}` in {path}, but {other_path} on {node} has `{other_line}`",
                        line=_plain(definition.line),
                        path=definition.path,
                        other_path=definition.other_path,
                        other_line=_plain(definition.other_line),
                        node=node,
                    )
                    yield Lead(failure.id, text, is_mistake=True, subject=frozenset(words(*definition)))


def _in_cib(evidence: CheckEvidence) -> Iterator[Lead]:
    work = evidence.work
    for setting in work.new_settings:
        failures = [failure for failure in evidence.failures if evidence.mentions(failure, setting.name)]
        if setting.tag not in INHERITING or setting.name == "id" or not failures:
            continue
        for other in work.cib:
            if _overrides(other, setting) and evidence.mentions(failures[0], other.owner):
                text = Text(
                    "you have set `{setting}` for {owner}, but {resource} has its own `{other}`",
                    setting=f"{setting.name}={setting.value}",
                    owner=setting.owner,
                    resource=other.owner,
                    other=f"{other.name}={other.value}",
                )
                yield Lead(failures[0].id, text)


def _overrides(other: CibSetting, setting: CibSetting) -> bool:
    is_of_resource = other.tag in RESOURCE_TAGS and other.owner != setting.owner
    return is_of_resource and other.name == setting.name and other.value != setting.value


def not_restarted(evidence: CheckEvidence, failure: FailedCheck) -> Iterator[Lead]:
    """Name a configuration file that is newer than the start of its service, if the check is about that."""
    subject = {word.lower() for word in evidence.vocabulary.check_words[failure.id] | failure.found_words}
    if any("reload" in edit.text for edit in evidence.work.edits if edit.kind == "command"):
        return  # systemd does not know when a service has read its files again
    for node, work in evidence.work.nodes.items():
        if node not in (failure.nodes or [node]):
            continue
        for file in work.files.values():
            program = re.match(r"/etc/(?:default/|sysconfig/)?([a-z0-9]+)", file.path)
            if not program or not file.lines or len(program[1]) < PROGRAM_LETTERS:
                continue
            for service, started in work.services.items():
                is_its_service = service in (program[1], f"{program[1]}d")
                is_subject = any(word.startswith(program[1].removesuffix("d")) for word in subject)
                if is_its_service and is_subject and started < file.modified:
                    text = Text(
                        "{path} on {node} was changed after the last start of {service}",
                        path=file.path,
                        node=node,
                        service=service,
                    )
                    yield Lead(failure.id, text)
                    return


def written_elsewhere(evidence: CheckEvidence, failure: FailedCheck) -> Iterator[Lead]:
    """Name the one file into which the student has put a name that the check does not find."""
    vocabulary = evidence.vocabulary
    sought = vocabulary.task_names.get(failure.check.task or 0, set()) & vocabulary.check_words[failure.id]
    for name in sorted(sought - failure.found_words - set(evidence.hostnames.values())):
        lines = [edit for edit in evidence.work.edits if edit.kind == "line" and name in words(edit.text)]
        paths = {edit.place for edit in lines}
        if len(name) >= DISTINCT_NAME and len(paths) == 1 and paths.isdisjoint(vocabulary.paths):
            place = describe_place(lines[0], [edit.node for edit in lines])
            yield Lead(failure.id, Text("{place} has `{setting}`", place=place, setting=name))
            return


def _plain(line: str) -> str:
    return " ".join(line.replace("`", "'").split())
