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
        if failure.is_specific:  # its findings already say what is wrong
            continue
        for node in _suspect_nodes(evidence, failure):
            if differences := list(_differences(evidence, failure, node)):
                # Each of these leads quotes the path of its file.
                yield max(differences, key=lambda lead: _relevance(evidence, failure, path=lead.quoted))
                break


def _suspect_nodes(evidence: CheckEvidence, failure: FailedCheck) -> list[str]:
    """Return the nodes on which a missing change to a file may have caused a check's failure."""
    nodes = evidence.work.nodes
    failing_nodes, passing_nodes = failure.nodes, failure.passed_on
    if passing_nodes:
        return [name for name in failing_nodes if name in nodes]
    if len(failing_nodes) > 1:
        return []  # a difference between the nodes does not explain a failure on all of them
    named_in_findings = [name for name in nodes if failure.found_words & {name, evidence.hostnames[name]}]
    # A symptom, such as a client's failed request, does not tell which server is at fault, so any may be.
    servers = list(nodes) if failure.is_symptom else []
    return [name for name in dict.fromkeys([*failing_nodes, *named_in_findings, *servers]) if name in nodes]


def _differences(evidence: CheckEvidence, failure: FailedCheck, node: str) -> Iterator[Lead]:
    """Yield a lead for each relevant configuration file in which a node differs from its peers.

    The peers are the nodes on which the check has passed, or all other nodes if it has passed on none.
    """
    nodes = evidence.work.nodes
    passing_nodes = failure.passed_on
    peers = [name for name in passing_nodes or nodes if name in nodes and name != node]
    # A node has the role of its peers if a step of the solution runs on both. A client, for example, has not.
    has_role_of_peers = bool(_words_of_shared_steps(evidence, node, peers))
    for path in _comparable_paths(nodes[node], [nodes[peer] for peer in peers]):
        is_configuration = CONFIGURATION.match(path) or path in evidence.vocabulary.paths
        is_runtime_state = path.startswith("/run/")  # only the node that runs a service has it
        if not is_configuration or is_runtime_state or not _relevance(evidence, failure, path):
            continue
        peers_with_file = [peer for peer in peers if path in nodes[peer].files]
        # The solution tells which nodes need the files that it names. Any other file seems to be needed if
        # several nodes pass, and all of them have changed it.
        is_in_solution = path in evidence.vocabulary.solution_names
        is_on_all_passing = len(passing_nodes) > 1 and peers_with_file == peers
        # Below a finding that says what is missing, a file that a tool has created is only another effect.
        may_be_cause = failure.is_symptom or any(topic in path for topic in failure.check.topics)
        seems_needed = not is_in_solution and is_on_all_passing and has_role_of_peers and may_be_cause
        if not seems_needed and not _is_needed_on_both(evidence, path, node, peers_with_file):
            continue
        node_file = nodes[node].files.get(path)
        peer_files = [nodes[peer].files[path] for peer in peers_with_file]
        if text := _describe_difference(node, node_file, peer_files, ", ".join(peers_with_file)):
            yield Lead(failure.id, text, path)


def _is_needed_on_both(evidence: CheckEvidence, path: str, node: str, peers: Sequence[str]) -> bool:
    """Whether a step of the solution that runs on the node and on one of the peers names this file.

    Another file in the same directory counts as well, unless that is a general one such as /etc.
    """
    directory = PurePosixPath(path).parent
    is_specific_directory = directory.name not in COMMON_DIRECTORIES
    for step_words in _words_of_shared_steps(evidence, node, peers):
        step_directories = {PurePosixPath(word).parent for word in step_words if word.startswith("/")}
        if path in step_words or (is_specific_directory and directory in step_directories):
            return True
    return False


def _words_of_shared_steps(evidence: CheckEvidence, node: str, peers: Sequence[str]) -> list[Collection[str]]:
    """Return the words of each script of the solution that runs on the node and on one of the peers."""
    return [
        step_words
        for step_nodes, step_words in evidence.vocabulary.solution_steps
        if node in step_nodes and any(peer in step_nodes for peer in peers)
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
    # The `lines` of a changed file are only the new ones.
    added_on_all_peers = [line for line in first.lines if all(line in other.lines for other in others)]
    added_on_node = () if file is None else file.lines
    missing = [line for line in added_on_all_peers if line not in added_on_node]
    # If the node and a single peer have each added lines, those may rightly differ, e.g. in the node's name.
    may_rightly_differ = len(others) == 1 and bool(added_on_node)
    if missing and not may_rightly_differ:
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
