"""Commands of the cluster software that several packages run in a node, most of them to collect its state.

Scripts in labctl.guest cannot import this module, so they get the commands in their argument.
"""

from __future__ import annotations

import shlex

CRM_MON = ("crm_mon", "--output-as=xml", "--inactive")
CRM_MON_SHELL = shlex.join(CRM_MON)
# From standard input.
REPLACE_CONFIGURATION = ("cibadmin", "--replace", "--scope=configuration", "--xml-pipe")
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
# For bash -c: the lines of a command's output that contain one of the lines of $0.
FILTERED = 'set -o pipefail; "$@" | { grep -aF "$0" || [ $? = 1 ]; }'
# The part of its argument that a script in labctl.guest takes them from.
FOR_GUEST = {"crm_mon": CRM_MON, "corosync_tools": COROSYNC_TOOLS, "journalctl": JOURNAL}


def removal_command(*ids: str) -> list[str]:
    """The command that deletes these resources, their groups or clones, and the constraints that name them.

    Pacemaker then stops them. pcs has no option for this that all versions share: 0.12.2 deprecates
    `resource delete --force` in favour of `--no-stop`, which older versions lack (pcs, CHANGELOG.md).
    """
    named = " or ".join(f".='{name}'" for name in ids)
    sections = (f"constraints/*[.//@*[{named}]]", f"resources/*[.//@id[{named}]]")
    xpath = " | ".join(f"/cib/configuration/{section}" for section in sections)
    return ["cibadmin", "--delete-all", "--force", "--xpath", xpath]
