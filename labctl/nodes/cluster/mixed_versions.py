"""Lets members with different versions of Pacemaker form one cluster.

A DC rejects a node whose CRM feature set is older than the cluster's ("Rolling Upgrades" in Pacemaker
Administration). The oldest member wins every election, so it only has to be there for the first one.
"""

from __future__ import annotations

from labctl.nodes.engine.base import UNITS, File
from labctl.pacemaker.cib.elements import feature_set

# The wait ends when another controller has joined its process group. It is skipped once the CIB has this
# node's feature set, as it does after the last member's upgrade.
AWAIT_OLDER_MEMBER = """\
[Service]
ExecStartPre=-/usr/bin/timeout 20 sh -c 'until grep -qs "crm_feature_set=.{version}" \
/var/lib/pacemaker/cib/cib.xml || corosync-cpgtool | grep -q crmd; do sleep 0.2; done'
"""


def older_members_first(empty_cib: str, oldest_cib: str) -> list[File]:
    """Return the files that delay a member's Pacemaker until an older one runs; none if it is the oldest.

    empty_cib, oldest_cib: the empty CIBs of this member's Pacemaker, and of the cluster's oldest.
    """
    if feature_set(empty_cib) <= feature_set(oldest_cib):
        return []
    text = AWAIT_OLDER_MEMBER.format(version=".".join(map(str, feature_set(empty_cib))))
    return [File(f"{UNITS}/pacemaker.service.d/labctl-mixed-versions.conf", text.encode())]
