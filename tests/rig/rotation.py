"""The shares of tests/lab, and the one that a release run takes.

The shares are listed and not computed: a new estimate would move files between computed shares, and a file
could then miss its turn again and again. The workflow imports this module without any library installed.
"""

from __future__ import annotations

import re
from pathlib import Path

CHANGELOG = Path(__file__).parents[2] / "CHANGELOG.md"
DUE = "due"
MAX_MINUTES = 22  # the sum of a share's `minutes` markers
# In the order of their turns. NAME stands for tests/lab/test_NAME.py.
SHARES = {
    "storage": ("storage", "storage_options", "initiator", "target", "snapshot", "transport"),
    "course": ("course", "second_lab", "exam", "class"),
    "up": ("up", "new_lab", "damage", "cluster", "logins", "truth", "why", "image_caches"),
    "nodes": ("node_state", "node_boot", "limits", "why_live"),
    "audit": ("audit_real", "audit_replay", "audit_reproduce", "twin_start"),
    "scale": ("scale", "incidents"),
    "grading": ("internal_failures", "exercise_test", "side_effects", "class_exam"),
    "web": ("page", "web_server", "service_failover"),
    "drills": ("drills", "drills_clones", "twin_fidelity"),
    "api": ("api", "pytest_plugin", "cib_reset", "fencing", "members", "node_image"),
    "agents": ("agent", "agent_stock"),
    "faults": ("fault_kinds", "host_conditions", "hosts", "leftovers", "engine", "ready", "wsl"),
    "images": ("acceptance", "action", "build_mirror"),
    "clusters": ("clusters", "own_cluster", "remote_nodes", "large", "examples"),
    "twins": ("twin", "mutations"),
    "incus": ("class_incus",),
}


def files_of(share):
    return [f"tests/lab/test_{name}.py" for name in SHARES[share]]


def share_for(changelog):
    """The share of the newest version that has entries, which may be "Unreleased".

    Each version takes the next share. A choice by commit or date could skip a share for good, and the commit
    that repairs a failure would be tested with another share.
    """
    sections = re.split(r"^## .*", changelog, flags=re.MULTILINE)[1:]
    versions = sum(bool(re.search(r"^- ", section, re.MULTILINE)) for section in sections)
    return list(SHARES)[(versions - 1) % len(SHARES)]


def due_share():
    return share_for(CHANGELOG.read_text(encoding="utf-8"))
