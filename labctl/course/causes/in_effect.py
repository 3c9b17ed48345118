"""Finds settings that the student has written, but that are not the ones in effect."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import PurePosixPath

from labctl.base.text import Text
from labctl.course.causes.evidence import CheckEvidence, FailedCheck, Lead
from labctl.course.causes.words import tokens, words
from labctl.course.causes.work import NodeWork, OtherDefinition
from labctl.pacemaker.cib.settings import RESOURCE_TAGS, CibSetting

RELOAD = re.compile(r"reload|corosync-cfgtool -R|\b(?:SIG)?HUP\b")
INHERITING = ("group", "clone", "rsc_defaults")  # a resource's own setting replaces theirs
# The program that a configuration file belongs to: /etc/chrony to chronyd, and /etc/iscsi to iscsid.
PROGRAM = re.compile(r"/etc/(?:default/|sysconfig/)?([a-z0-9]{4,})")


def overriding_definition(evidence: CheckEvidence) -> Iterator[Lead]:
    """Name the other file or resource that defines a setting, if a failed check has met that definition."""
    yield from _in_files(evidence)
    yield from _in_cib(evidence)


def _in_files(evidence: CheckEvidence) -> Iterator[Lead]:
    """Yield a lead for each line of the student's that the same setting in another file has overridden."""
    for failure in evidence.failures:
        for node in failure.nodes:
            definitions = evidence.work.nodes[node].definitions if node in evidence.work.nodes else ()
            for definition in definitions:
                if _is_other_in_effect(evidence, failure, node, definition):
                    text = Text(
                        "you have set `{line}` in {path}, but {other_path} on {node} has `{other_line}`",
                        line=_on_one_line(definition.line),
                        path=definition.path,
                        other_path=definition.other_path,
                        other_line=_on_one_line(definition.other_line),
                        node=node,
                    )
                    subject = frozenset(
                        words(definition.path, definition.line, definition.other_path, definition.other_line)
                    )
                    yield Lead(
                        failure.id, text, quoted=definition.other_path, is_mistake=True, subject=subject
                    )


def _is_other_in_effect(
    evidence: CheckEvidence, failure: FailedCheck, node: str, definition: OtherDefinition
) -> bool:
    """Whether a failed check has found, on this node, another file's value instead of the student's.

    Which file takes precedence depends mostly on the program, so the check's output must tell.
    definition: the student's line, and the line of the other file that defines the same setting.
    """
    # Files of different kinds, such as iscsid.conf and a target's record, are not read as one configuration.
    path, other_path = PurePosixPath(definition.path), PurePosixPath(definition.other_path)
    if path.suffix != other_path.suffix:
        return False
    # Most programs read a directory in the order of its names, and use the last definition.
    if path.parent == other_path.parent and path.name > other_path.name:
        return False
    name, *other_values = tokens(definition.other_line) or [""]
    found_words = failure.words_on(node)
    only_in_other = set(other_values) - words(definition.line)
    # A single character, such as 0, is too common to prove anything.
    found_values = {value for value in only_in_other & found_words if len(value) > 1}
    # A plain word such as `all` may be in the output by chance, unless the setting's name is there, too.
    may_be_chance = name not in found_words and all(value.isalpha() for value in found_values)
    return bool(found_values) and not may_be_chance and evidence.vocabulary.is_about(failure.check, name)


def _in_cib(evidence: CheckEvidence) -> Iterator[Lead]:
    """Yield a lead (a possible cause) for each new option that a resource overrides with its own value.

    These are options of a group, a clone or the defaults. The lead goes to the first failed check that
    mentions the option.
    """
    work = evidence.work
    # An override that the student has added is a deliberate exception.
    prepared_settings = [setting for setting in work.cib if setting in (work.cib_at_start or ())]
    for setting in work.new_settings:
        is_inherited = setting.tag in INHERITING and setting.name != "id"  # ids are listed as settings, too
        failures = [failure for failure in evidence.failures if evidence.mentions(failure, setting.name)]
        if not is_inherited or not failures:
            continue
        members = work.members.get(setting.owner, ())
        for other in prepared_settings:
            would_inherit = setting.tag == "rsc_defaults" or other.owner in members
            if would_inherit and _overrides(other, setting) and evidence.mentions(failures[0], other.owner):
                text = Text(
                    "you have set `{setting}` for {owner}, but {resource} has its own `{other}`",
                    setting=f"{setting.name}={setting.value}",
                    owner=setting.owner,
                    resource=other.owner,
                    other=f"{other.name}={other.value}",
                )
                yield Lead(failures[0].id, text)


def _overrides(other: CibSetting, setting: CibSetting) -> bool:
    """Whether `other` belongs to another resource, and gives the same option another value."""
    is_of_resource = other.tag in RESOURCE_TAGS and other.owner != setting.owner
    return is_of_resource and other.name == setting.name and other.value != setting.value


def not_restarted(evidence: CheckEvidence) -> Iterator[Lead]:
    """Name a configuration file that is newer than the start of a service that a failed check mentions."""
    if any(RELOAD.search(edit.text) for edit in evidence.work.edits if edit.kind == "command"):
        return  # a reload puts a file into effect without a new start, so the times prove nothing
    for failure in evidence.failures:
        if failure.is_specific:  # its findings already say what is wrong
            continue
        subject = {word.lower() for word in evidence.vocabulary.check_words[failure.id] | failure.found_words}
        for node, work in evidence.work.nodes.items():
            for path, service in _changed_since_start(work):
                program = service.removesuffix("d")  # a check of chronyd may only name chronyc
                is_about_service = any(word.startswith(program) for word in subject)
                has_failed_here = node in failure.nodes or not failure.nodes
                if is_about_service and has_failed_here:
                    text = Text(
                        "{path} on {node} was changed after the last start of {service}",
                        path=path,
                        node=node,
                        service=service,
                    )
                    yield Lead(failure.id, text)


def _changed_since_start(work: NodeWork) -> Iterator[tuple[str, str]]:
    """Yield each file with new settings that is newer than the start of its service, and that service.

    Only a file that a typed command names counts. Tools such as pcs and iscsiadm put their changes in effect.
    """
    typed_words = words(*work.commands)
    for file in work.files.values():
        is_edited_by_hand = PurePosixPath(file.path).name in typed_words
        has_new_lines = bool(file.lines)
        if has_new_lines and is_edited_by_hand and (match := PROGRAM.match(file.path)):
            program = match[1]  # e.g. chrony for /etc/chrony.conf, whose service is chrony or chronyd
            for service in (program, f"{program}d"):
                started = work.services.get(service)
                if started is not None and started < file.modified:
                    yield file.path, service


def _on_one_line(line: str) -> str:
    """Prepare a line of a file for quoting in backticks."""
    return " ".join(line.replace("`", "'").split())
