"""Compares the student's files on the nodes where a check fails with those on the other nodes."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterator, Sequence

from labctl.base.text import Text
from labctl.course.causes.evidence import CheckEvidence, FailedCheck, Lead
from labctl.course.causes.words import words
from labctl.course.causes.work import FileChange, NodeWork
from labctl.course.files.exercise import Exercise

MAX_QUOTED = 60
LEAST_MAJORITY = 2


def leads(evidence: CheckEvidence, failure: FailedCheck) -> Iterator[Lead]:
    """The most relevant difference of the first node that has one."""
    nodes = evidence.work.nodes
    failing = failure.nodes or [name for name in nodes if _is_named(evidence, failure, name)]
    # A client's check does not tell which server has answered, so any may be the odd one out.
    suspects = failing if failure.passed_on else list(dict.fromkeys([*failing, *nodes]))
    for node in (name for name in suspects if name in nodes):
        peers = [name for name in failure.passed_on or nodes if name in nodes and name != node]
        alike = [peer for peer in peers if _have_same_work(evidence.vocabulary.exercise, node, peer)]
        differences: list[tuple[int, str]] = []
        for path in _comparable_paths(nodes[node], [nodes[peer] for peer in peers]):
            having = [peer for peer in peers if path in nodes[peer].files]
            relevance = _relevance(evidence, failure, path)
            is_on_all_passing = bool(failure.passed_on) and having == peers
            least_alike = 1 if node in failing or path in evidence.vocabulary.paths else LEAST_MAJORITY
            if not relevance or not (is_on_all_passing or len(set(having) & set(alike)) >= least_alike):
                continue
            others = [nodes[peer].files[path] for peer in having]
            if text := _difference(node, nodes[node].files.get(path), others, ", ".join(having)):
                differences.append((relevance + bool(others[0].lines), text))
        if differences:
            yield Lead(failure.id, max(differences, key=lambda difference: difference[0])[1])
            return


def _comparable_paths(node: NodeWork, peers: Sequence[NodeWork]) -> list[str]:
    """The peers' changed files, except those on a file system that the node has not mounted."""
    paths = []
    for peer in peers:
        unmounted = tuple(f"{point}/" for point in peer.mount_points if point not in node.mount_points)
        paths += [path for path in peer.files if not f"{path}/".startswith(unmounted)]
    return list(dict.fromkeys(paths))


def _have_same_work(exercise: Exercise, first: str, second: str) -> bool:
    """Whether the exercise has work to do on both nodes. A client differs from the servers anyway."""
    return any({first, second} <= set(exercise.targets(step.on)) for step in exercise.solution)


def _is_named(evidence: CheckEvidence, failure: FailedCheck, node: str) -> bool:
    return node in failure.found_words or evidence.hostnames[node] in failure.found_words


def _relevance(evidence: CheckEvidence, failure: FailedCheck, path: str) -> int:
    """How many components of a path the check or its task is about."""
    components = {path, *words(path), *re.findall(r"[a-z]{3,}", path)} - {"etc", "var", "lib", "usr", "root"}
    return sum(evidence.vocabulary.is_about(failure.check, component) for component in components)


def _difference(node: str, file: FileChange | None, others: Sequence[FileChange], peers: str) -> str:
    """How a node's file differs from what the other nodes have in common; "" if it does not."""
    first = others[0]
    values = {"path": first.path, "node": node, "peers": peers}
    if file is None and first.is_new:
        is_directory = first.access.startswith("d")  # services create them, and their files tell more
        return "" if is_directory else Text("{path} exists on {peers}, but not on {node}", **values)
    common_lines = [line for line in first.lines if all(line in other.lines for other in others)]
    if missing := [line for line in common_lines if file is None or line not in file.lines]:
        line = textwrap.shorten(missing[0].replace("`", "'"), MAX_QUOTED, placeholder=" …")
        return Text("{path} on {node} lacks a line that it has on {peers}: `{line}`", line=line, **values)
    if file and {other.access for other in others} == {first.access} != {file.access}:
        return Text(
            "{path} has the mode and owner `{found}` on {node}, but `{usual}` on {peers}",
            found=file.access,
            usual=first.access,
            **values,
        )
    return ""
