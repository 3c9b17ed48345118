"""Finds a forgotten node: one that lacks a change that the student has made on comparable nodes.

Nodes differ in many ways even after a correct solution, because programs write files, too. So only
configuration files count, and only those that the failed check or its task is about.
"""

from __future__ import annotations

import re
import textwrap
from collections.abc import Collection, Iterator, Sequence
from pathlib import PurePosixPath

from labctl.base.text import Text
from labctl.course.causes.evidence import CheckEvidence, FailedCheck, Lead
from labctl.course.causes.words import words
from labctl.course.causes.work import FileChange, NodeWork

MAX_QUOTED = 60
CONFIGURATION = re.compile(r"/etc/|/(?:root|home/[^/]+)/\.ssh/")
COMMON_DIRECTORIES = frozenset({"etc", "var", "lib", "usr", "root"})


def leads(evidence: CheckEvidence) -> Iterator[Lead]:
    """Yield, for each failed check, the most relevant difference of the first node that has one."""
    for failure in evidence.failures:
        if failure.is_specific:
            continue
        for node in _suspect_nodes(evidence, failure):
            if differences := list(_differences(evidence, failure, node)):
                yield max(differences, key=lambda lead: _relevance(evidence, failure, lead.quoted))
                break


def _suspect_nodes(evidence: CheckEvidence, failure: FailedCheck) -> list[str]:
    """Return the nodes whose files may have failed the check."""
    nodes = evidence.work.nodes
    if failure.passed_on:
        return [name for name in failure.nodes if name in nodes]
    if len(failure.nodes) > 1:
        return []  # a difference between the nodes does not explain a failure on all of them
    named = [name for name in nodes if not failure.found_words.isdisjoint({name, evidence.hostnames[name]})]
    # A client's check does not tell which server has answered, so any may be the forgotten one.
    servers = list(nodes) if failure.is_symptom else []
    return [name for name in dict.fromkeys([*failure.nodes, *named, *servers]) if name in nodes]


def _differences(evidence: CheckEvidence, failure: FailedCheck, node: str) -> Iterator[Lead]:
    """Yield a lead for each relevant configuration file in which a node differs from the other nodes."""
    nodes = evidence.work.nodes
    peers = [name for name in failure.passed_on or nodes if name in nodes and name != node]
    # A client, for example, gets none of the solution's steps for the servers.
    is_like_peers = bool(_names_of_shared_steps(evidence, node, peers))
    for path in _comparable_paths(nodes[node], [nodes[peer] for peer in peers]):
        is_configuration = CONFIGURATION.match(path) or path in evidence.vocabulary.paths
        is_runtime_state = path.startswith("/run/")  # only the node that runs a service has it
        if not is_configuration or is_runtime_state or not _relevance(evidence, failure, path):
            continue
        peers_with_file = [peer for peer in peers if path in nodes[peer].files]
        # The solution tells which nodes need a file. For another file, all passing nodes must agree.
        is_on_all_passing = len(failure.passed_on) > 1 and peers_with_file == peers
        is_agreed = is_on_all_passing and is_like_peers and path not in evidence.vocabulary.solution_names
        if not is_agreed and not _is_needed_on_both(evidence, path, node, peers_with_file):
            continue
        others = [nodes[peer].files[path] for peer in peers_with_file]
        if text := _describe_difference(
            node, nodes[node].files.get(path), others, ", ".join(peers_with_file)
        ):
            yield Lead(failure.id, text, path)


def _is_needed_on_both(evidence: CheckEvidence, path: str, node: str, peers: Sequence[str]) -> bool:
    """Whether the solution writes this file, or one beside it, on the node and on one of the peers."""
    directory = PurePosixPath(path).parent
    for names in _names_of_shared_steps(evidence, node, peers):
        beside = (PurePosixPath(name).parent == directory for name in names if name.startswith("/"))
        if path in names or (directory.name not in COMMON_DIRECTORIES and any(beside)):
            return True
    return False


def _names_of_shared_steps(evidence: CheckEvidence, node: str, peers: Sequence[str]) -> list[Collection[str]]:
    """Return the names in each step of the solution that runs on the node and on one of the peers."""
    return [
        names
        for targets, names in evidence.vocabulary.solution_steps
        if node in targets and not set(peers).isdisjoint(targets)
    ]


def _comparable_paths(node: NodeWork, peers: Sequence[NodeWork]) -> list[str]:
    """Return the peers' changed files, except those on a file system that the node has not mounted."""
    paths = []
    for peer in peers:
        unmounted = tuple(f"{point}/" for point in peer.mount_points if point not in node.mount_points)
        paths += [path for path in peer.files if not f"{path}/".startswith(unmounted)]
    return list(dict.fromkeys(paths))


def _relevance(evidence: CheckEvidence, failure: FailedCheck, path: str) -> int:
    """Count the components of a path that the check or its task is about."""
    components = {path, *words(path), *re.findall(r"[a-z]{3,}", path)} - COMMON_DIRECTORIES
    return sum(evidence.vocabulary.is_about(failure.check, component) for component in components)


def _describe_difference(node: str, file: FileChange | None, others: Sequence[FileChange], peers: str) -> str:
    """Say how a node's file differs from what the other nodes have in common; "" if it does not.

    file: None if the node has not changed it.  others: the same file on those nodes, which `peers` names.
    """
    first = others[0]
    values = {"path": first.path, "node": node, "peers": peers}
    if file is None and first.is_new:
        is_directory = first.access.startswith("d")  # services create them, and their files tell more
        return "" if is_directory else Text("{path} exists on {peers}, but not on {node}", **values)
    common_lines = [line for line in first.lines if all(line in other.lines for other in others)]
    # A line of a single peer may be meant for that node alone, e.g. if it has the node's name.
    is_comparable = len(others) > 1 or file is None or not file.lines
    missing = [line for line in common_lines if file is None or line not in file.lines]
    if missing and is_comparable:
        line = textwrap.shorten(missing[0].replace("`", "'"), MAX_QUOTED, placeholder=" …")
        return Text("{path} on {node} lacks a line that it has on {peers}: `{line}`", line=line, **values)
    others_agree_on_access = all(other.access == first.access for other in others)
    if file and others_agree_on_access and file.access != first.access:
        return Text(
            "{path} has the mode and owner `{found}` on {node}, but `{usual}` on {peers}",
            found=file.access,
            usual=first.access,
            **values,
        )
    return ""
