"""The settings of a production corosync.conf that its twin keeps (corosync.conf(5), votequorum(5))."""

from __future__ import annotations

import re
from dataclasses import dataclass, field, replace
from typing import get_args

from labctl.base.errors import BadFile
from labctl.base.text import Text
from labctl.labfile.sections import QuorumOption, TotemOption
from labctl.labfile.twin.report import TwinReport
from labctl.labfile.values import NODE_CHOICE
from labctl.pacemaker.corosync_conf import NodelistEntry, parse_corosync_conf, significant_lines, unsigned

MAX_LINKS = 8
MAX_LINES = 2000
MAX_VOTES = 1000
# For each key of corosync.conf: its key in the lab file, and the minimum and maximum allowed there.
TOKEN = {"token": ("token_ms", 100, 600_000), "token_coefficient": ("token_coefficient_ms", 0, 60_000)}
# The lab's corosync.conf has the same values, so they are not reported as dropped.
LAB_DEFAULTS = {
    ("totem.version", "2"), ("totem.transport", "knet"), ("totem.crypto_cipher", "aes256"),
    ("totem.crypto_hash", "sha256"), ("quorum.provider", "corosync_votequorum"),
    ("quorum.device.model", "net"),
}  # fmt: skip


@dataclass
class CorosyncSettings:
    """The settings of corosync.conf that go into the twin's lab file.

    cluster: further keys of x-lab.cluster.
    quorum_device: None if the cluster has none.
    has_device_settings: the quorum device has timeouts or heuristics, which are not kept.
    """

    name: str = ""
    nodes: list[NodelistEntry] = field(default_factory=list)
    cluster: dict[str, int] = field(default_factory=dict)
    quorum: dict[str, str] = field(default_factory=dict)
    totem: dict[str, int] = field(default_factory=dict)
    quorum_device: dict[str, str] | None = None
    has_device_settings: bool = False

    @property
    def links(self) -> int:
        return min(max([1, *(len(node.addresses) for node in self.nodes)]), MAX_LINKS)


def read(text: str, report: TwinReport) -> CorosyncSettings:
    """Return the settings of a corosync.conf that a lab can keep, and report the others. Raises BadFile."""
    is_too_long = len(significant_lines(text)) > MAX_LINES
    conf = parse_corosync_conf("" if is_too_long else text)  # "" fails the check below
    if not (conf.is_complete and conf.has("totem")):
        raise BadFile(
            Text("The corosync.conf is incomplete, or it is another kind of file."),
            details=Text(
                "Expected: a totem section, matching braces, and at most {limit} lines.", limit=MAX_LINES
            ),
            fix=Text("Copy /etc/corosync/corosync.conf from a cluster node."),
            code="import.invalid_corosync_conf",
        )
    # A lab file allows at most MAX_VOTES, so a node with more gets corosync's default.
    nodes = [replace(node, votes=1) if node.votes > MAX_VOTES else node for node in conf.nodelist]
    settings = CorosyncSettings(nodes=nodes)
    if conf.value("quorum.device", "model") == "net":
        settings.quorum_device = {}  # the cluster has one; the loop below adds its options
    for path, values in conf.sections:
        if path == "nodelist.node":  # already in `nodes`
            continue
        for key, value in values.items():
            is_kept = _store_setting(settings, path, key, value)
            is_same_in_lab = (f"{path}.{key}", value) in LAB_DEFAULTS
            if is_kept or is_same_in_lab:
                continue
            # The values stay out of the report: they include secret keys, and the commands of heuristics.
            report.add("corosync", f"{path}.{key}")
            is_timeout_or_heuristic = "timeout" in key or key.startswith("exec_")
            if path.startswith("quorum.device") and is_timeout_or_heuristic:
                settings.has_device_settings = True  # causes a warning that these settings are lost
    return settings


def _store_setting(settings: CorosyncSettings, path: str, key: str, value: str) -> bool:
    """Store one value of corosync.conf in the settings. Returns False if a lab file cannot express it.

    path: the section that holds the key, e.g. "quorum.device.net".
    """
    number = unsigned(value)  # -1 if the value is not a number
    device = settings.quorum_device  # None if the cluster has no quorum device
    if (path, key) == ("totem", "cluster_name"):
        settings.name = value
    elif path == "totem" and key in TOKEN:  # the token timers have keys of their own in a lab file
        lab_file_key, minimum, maximum = TOKEN[key]
        if not minimum <= number <= maximum:
            return False
        settings.cluster[lab_file_key] = number
    elif path == "totem" and key in get_args(TotemOption) and number >= 0:
        settings.totem[key] = number
    elif path == "quorum" and key in get_args(QuorumOption) and re.fullmatch(NODE_CHOICE, value):
        settings.quorum[key] = value
    elif path == "quorum.device.net" and device is not None:
        allowed = {"algorithm": "ffsplit|lms", "tie_breaker": NODE_CHOICE}.get(key)
        if allowed is None or not re.fullmatch(allowed, value):
            return False
        device[key] = value
    else:
        return False
    return True
