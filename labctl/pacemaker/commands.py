"""The commands that print the state of a node's cluster, for every collector.

Scripts in labctl.guest cannot import this module, so they get the commands in their argument.
"""

from __future__ import annotations

import shlex

CRM_MON = ("crm_mon", "--output-as=xml", "--inactive")
CRM_MON_SHELL = shlex.join(CRM_MON)
# By the parameters of parse_corosync().
COROSYNC_TOOLS = {
    "links": ("corosync-cfgtool", "-s"),
    "quorum": ("corosync-quorumtool", "-s"),
    # Only these prefixes, because each key costs corosync two requests.
    "cmap": ("corosync-cmapctl", "nodelist.", "totem.cluster", "quorum."),
}
JOURNAL = (
    "journalctl", "--no-pager", "-q", "-o", "short-unix",
    "-t", "corosync", "-t", "pacemaker-controld", "-t", "pacemaker-schedulerd",
)  # fmt: skip
# The part of its argument that a script in labctl.guest takes them from.
FOR_GUEST = {"crm_mon": CRM_MON, "corosync_tools": COROSYNC_TOOLS, "journalctl": JOURNAL}
