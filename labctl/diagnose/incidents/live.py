"""The logs and scheduler inputs of a running cluster, fetched from its nodes."""

from __future__ import annotations

import base64
import bz2
import re
import sys
import time
from collections.abc import Mapping
from xml.etree import ElementTree as ET

from labctl.base.errors import ActionFailed
from labctl.diagnose.incidents.review import ClusterFiles, NamedInput
from labctl.diagnose.why.saved import SavedCluster
from labctl.pacemaker.cib.elements import xml_or_none
from labctl.pacemaker.cib.schema import CommandRunner
from labctl.pacemaker.commands import FILTERED, JOURNAL
from labctl.pacemaker.logs.messages import FORMS, markers
from labctl.pacemaker.logs.records import ParsedLog, parse_log

SECONDS = 30.0
INPUT_PATH = re.compile(r"/var/lib/pacemaker/pengine/pe-[a-z]+-\d+\.bz2")


def read_journal(node: CommandRunner, name: str, since: float) -> ParsedLog:
    """The last seconds of a node's journal. Raises LabError."""
    journal = [*JOURNAL, *(f"--identifier={program}" for program in FORMS), f"--since=-{since:.0f}s"]
    wanted = "\n".join([*markers(inner=False), *markers(inner=True)])
    lines = node.run(["bash", "-c", FILTERED, wanted, *journal], timeout=SECONDS).stdout.encode().splitlines()
    return parse_log(enumerate(lines, 1), f"{name}:journal", name, time.time())


def live_files(
    logs: list[ParsedLog],
    nodes: Mapping[str, CommandRunner],
    scheduler: CommandRunner | None,
    cib: ET.Element | None,
) -> ClusterFiles:
    """nodes: those that respond, by their names in the cluster.  scheduler: the node that runs it."""

    def read_input(host: str, path: str) -> NamedInput | None:
        if host not in nodes or not INPUT_PATH.fullmatch(path):
            return None
        try:
            content = bz2.decompress(
                base64.b64decode(nodes[host].run(["base64", path], timeout=SECONDS).stdout)
            )
        except (ActionFailed, OSError, ValueError):
            return None
        root = xml_or_none(content.decode(errors="replace"))
        return None if root is None else (f"{host}:{path}", root)

    if scheduler is None:
        return ClusterFiles(logs, read_input, None, cib)
    return ClusterFiles(
        logs, read_input, lambda root, name: SavedCluster(root, name, scheduler, (sys.maxsize,)), cib
    )
