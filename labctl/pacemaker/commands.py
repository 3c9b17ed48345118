"""Commands of the cluster software that several packages run in a node, most of them to collect its state."""

from __future__ import annotations

import shlex

from labctl.guest.scripts import probe

CRM_MON, JOURNAL, QUORUM_STATUS = probe.CRM_MON, probe.JOURNAL, probe.TOOLS["quorum"]
CRM_MON_SHELL = shlex.join(CRM_MON)
# From standard input.
REPLACE_CONFIGURATION = ("cibadmin", "--replace", "--scope=configuration", "--xml-pipe")
# For bash -c: the lines of a command's output that contain one of the lines of $0.
FILTERED = 'set -o pipefail; "$@" | { grep -aF "$0" || [ $? = 1 ]; }'


def deletion_command(xpath: str) -> list[str]:
    """The command that deletes all matching elements of the CIB."""
    return ["cibadmin", "--delete-all", "--force", "--xpath", xpath]


def removal_command(*ids: str) -> list[str]:
    """The command that deletes these resources, their groups or clones, and the constraints that name them.

    Pacemaker then stops them. pcs has no option for this that all versions share: 0.12.2 deprecates
    `resource delete --force` in favour of `--no-stop`, which older versions lack (pcs, CHANGELOG.md).
    """
    named = " or ".join(f".='{name}'" for name in ids)
    sections = (f"constraints/*[.//@*[{named}]]", f"resources/*[.//@id[{named}]]")
    xpath = " | ".join(f"/cib/configuration/{section}" for section in sections)
    return deletion_command(xpath)
