"""The logs and scheduler inputs of a running cluster, fetched from its nodes."""

from __future__ import annotations

import base64
import bz2
import io
import re
import sys
import time
from collections.abc import Mapping
from xml.etree import ElementTree as ET

from labctl.base.errors import ActionFailed
from labctl.diagnose.incidents.inputs import ClusterFiles, NamedInput
from labctl.diagnose.why.saved import SavedCluster
from labctl.pacemaker.cib.elements import xml_or_none
from labctl.pacemaker.cib.schema import CommandRunner
from labctl.pacemaker.logs.records import LogSource

SECONDS = 30.0
MAX_BYTES = 15 << 20  # of each node's journal
JOURNAL = ("journalctl", "--no-pager", "--quiet", "--output=short-unix")
LAST_BYTES = 'set -o pipefail; "$@" | tail -c "$0"'
INPUT_PATH = re.compile(r"/var/lib/pacemaker/pengine/pe-[a-z]+-\d+\.bz2")


def read_journal(node: CommandRunner, name: str, since: float) -> LogSource:
    """Fetch the last `since` seconds of a node's journal, with all programs. Raises LabError."""
    command = ["bash", "-c", LAST_BYTES, str(MAX_BYTES), *JOURNAL, f"--since=-{since:.0f}s"]
    content = node.run(command, timeout=SECONDS).stdout.encode()
    is_cut = len(content) >= MAX_BYTES
    return LogSource(f"{name}:journal", name, time.time(), lambda: io.BytesIO(content), is_cut)


def live_files(
    logs: list[LogSource],
    nodes: Mapping[str, CommandRunner],
    scheduler: CommandRunner | None,
    cib: ET.Element | None,
) -> ClusterFiles:
    """Describe a running cluster's files; its scheduler inputs are fetched when they are needed.

    nodes: those that respond, by their names in the cluster.  scheduler: the node on which to run the
    scheduler; None for an answer from the logs alone.
    """

    def read_input(host: str, path: str) -> NamedInput | None:
        """Fetch a scheduler input from a node; None if it cannot be read."""
        if host not in nodes or not INPUT_PATH.fullmatch(path):
            return None
        try:
            encoded = nodes[host].run(["base64", path], timeout=SECONDS).stdout
            content = bz2.decompress(base64.b64decode(encoded))
        except (ActionFailed, OSError, ValueError):
            return None
        root = xml_or_none(content.decode(errors="replace"))
        return None if root is None else (f"{host}:{path}", root)

    if scheduler is None:
        return ClusterFiles(logs, read_input, load=None, cib=cib, is_live=True)

    def load(root: ET.Element, name: str) -> SavedCluster:
        """Run the cluster's own scheduler on an input."""
        # The same Pacemaker has written the input, so no feature set counts as too new.
        return SavedCluster(root, name, scheduler, feature_set=(sys.maxsize,))

    return ClusterFiles(logs, read_input, load, cib, is_live=True)
