"""The warnings and errors that the daemons of a healthy cluster log, and when they do.

The texts are those of Pacemaker 1.1.12, 1.1.16, 1.1.23, 2.0.5, 2.1.7 and 3.0.1, corosync 2.4.6 and 3.1.9
(exec/), kronosnet (libknet/), libqb (lib/) and sbd (src/). A message that is not listed counts as trouble.
"""

from __future__ import annotations

import re
from enum import Enum, auto
from functools import cache, lru_cache

from labctl.pacemaker.logs.messages import is_pacemaker, quotation
from labctl.pacemaker.logs.severity import states_low_severity


class Occasion(Enum):
    """When a message is harmless.

    MEMBERSHIP: while a node starts, stops, joins or leaves.  FAULT: beside an incident, which says more.
    QUORUM: as MEMBERSHIP, if the node then gains quorum or stops.
    """

    ALWAYS = auto()
    MEMBERSHIP = auto()
    QUORUM = auto()
    FAULT = auto()


OTHER_DAEMONS = (
    "corosync", "corosync-qdevice", "corosync-qnetd", "sbd", "dlm_controld",
    "booth", "boothd-site", "boothd-arbitrator", "heartbeat",
)  # fmt: skip
NO_LINKS = re.compile(r"host: (?P<id>\d{1,10}) has no active links")
_CLIENT_GONE = "(?:Broken pipe|Transport endpoint is not connected|Connection reset|Bad file descriptor)"

HARMLESS: dict[Occasion, tuple[str, ...]] = {
    Occasion.ALWAYS: (
        # Corosync and sbd do without real-time priority, locked memory, larger buffers and a watchdog.
        r"Could not (?:set priority|get maximum scheduler|increase RLIMIT_MEMLOCK|lock memory)",
        r"(?:\d+ )?[Cc]ould not set SCHED_RR",
        r"(?:Can't|Unable to) .*cgroup|The Platform is missing process priority",
        r"knet_handle_new failed, trying unprivileged|Failed to set socket buffer via force",
        r"Continuing regardless, as the handle is not privileged",
        r"Watchdog (?:not enabled|disabled) by configuration|No [Ww]atchdog.* try modprobe",
        r"Watchdog .*exists but couldn't be opened|Could not change the Watchdog timeout",
        r"resource \S+ missing a recovery key|Cannot raise system limit on core file size",
        # Remarks on a configuration that works.
        r"(?:Support for|Compile-time support|The|Stand-alone mode|member section) .*\bdeprecated",
        r"Using deprecated name|Deprecated notification syntax|Warning: the \S+ config parameter has been",
        r"(?:interface section bindnetaddr|member section) is used together with nodelist",
        r"nodeid (?:appears both in|in) totem section|Please migrate config file to nodelist",
        r"auto_tie_breaker_node: is meaningless|quorum device is (?:not )?registered, \w+ two_node",
        r"Node names with capitals are discouraged|Blind faith: not fencing unseen nodes",
        r"(?:Your configuration|Configuration with .*) was internally up",
        r"Schema validation of configuration is disabled|Configuration validation is currently disabled",
        r"Enabling SBD_SYNC_RESOURCE_STARTUP|SBD built against pacemaker|Pacemaker integration is ",
        r"\S+ (?:does not advertise|supports) OCF version|Agent \S+ does not advertise support for 'reboot'",
        r"Ignoring \w+='\w+'(?:, | \()see |Mapping \w+='\w+' to |Ignoring failure timeout .* conflicts",
        r"Ignoring recorded node stat\w+ for |Node \S+ in status section no longer exists",
        # corosync.conf has addresses instead of names.
        r"Could not obtain a node name for|Unable to get node name for",
        # A first start has no saved CIB, and a node that lacks it gets that of its peers.
        r".*/cib\.xml(?:\.sig)?(?: not found)?: No such file|Cluster configuration not found",
        r"Primary configuration corrupt or unusable|Continuing with an empty configuration",
        r"No on-disk digest present",
        # The rest of the scheduler's message on missing fence devices, which is judged by its first line.
        r"Either configure some or disable|NOTE: Clusters with shared data",
        # A probe has found a running resource, or a resource was deleted while it ran.
        r"Action \d+ \(\S+_monitor_0\) on \S+ failed \(target: 7 vs\. rc: [08]\)|Detected active orphan ",
        # A command such as crm_mon has ended before the daemon answered.
        rf"(?:new_event_notification|Could not notify|.*(?:reply to|notification of) ).*{_CLIENT_GONE}",
        r"Notification of client \S+ failed$",
        r"downlist left_list: 0 received",
        # The fencer logs all error output of an agent as a warning.
        r"fence_\S+ (?:stderr:|error output) \[ (?:\s*\]|.*DeprecationWarning|[\d:, -]*(?:INFO|DEBUG))",
    ),
    Occasion.MEMBERSHIP: (
        # The daemons of a node wait for each other.
        r"Denied connection, .*not ready|Couldn't complete CIB registration \d+ times\.\.\. pause",
        r"Failed to (?:sign on|connect) to the (?:LRM|executor|local executor) \d.*\(\d+ max\)",
        r"Node state: (?:pending|OFFLINE|\S+ is UNKNOWN)|CIB reconnect failed|Disconnected from CIB",
        # The election and the join.
        r"Input I_(?!ERROR|FAIL|TERMINATE|RELEASE_FAIL|HALT)\w+ ",
        r"Another DC detected|Not voting in election|New DC \S+ is not |Our (?:DC node|peer on the DC)",
        r"Delaying (?:announce|join-|response to cluster join)|.*We are still in a transition",
        r"(?:Do not announce|Not announcing) |Discarding (?:cluster join offer|offer|our own welcome)",
        r"Discarding \w+ (?:message (?:\(\w+\) )?|op )?from |Discarding (?:JOIN|LEAVE) message during flush",
        r"Node \S+ is member of group \S+ but was believed offline|Receiving messages from a node we think",
        r"downlist left_list|Unknown node -> we will not deliver",
        # A node that joins has another version of the CIB.
        r".*(?:Update was older than existing configuration|Application of an update diff failed)",
        r"Requesting full CIB refresh|Something went wrong in compatibility mode",
        # A shutdown. In maintenance, it leaves the resources running.
        r"No reason to expect node \S+ to be down|No match for shutdown action|Stonith/shutdown of ",
        r"\d+ resources? (?:was |were )?active at shutdown|Resource \S+ was active at shutdown",
        r"(?:A-)?Sync reply to \S+ failed|Not all clients gone at exit|Exiting with \d+ active IPC client",
        r"Connection to (?:cib_\w+|stonith-ng)\S* (?:failed|closed)|Servant for \S+ .* has terminated",
    ),
    Occasion.QUORUM: (r"No quorum$|Quorum lost|Membership \d+: quorum lost",),
    Occasion.FAULT: (
        r"Scheduling [Nn]ode \S+ for |.* is unclean(?:!?$| but)|.* is unrunnable|.*\bis implicit ",
        r"Input I_\w+ |Node state: ",
    ),
}


def is_cluster_daemon(program: str) -> bool:
    """Whether a program is one of Pacemaker's daemons, corosync, or a daemon that serves them."""
    name = program.rpartition("/")[2]
    return is_pacemaker(name) or name in OTHER_DAEMONS


def is_daemon_warning(program: str, message: str) -> bool:
    """Whether a message that resembles a warning is a cluster daemon's, and not called a mere notice."""
    return is_cluster_daemon(program) and not states_low_severity(message)


@lru_cache(maxsize=4096)
def occasion_of(message: str) -> Occasion | None:
    """Tell when a daemon's warning or error is harmless; None if it is not listed."""
    words = quotation("", message)
    return next((occasion for occasion in HARMLESS if _pattern(occasion).match(words)), None)


@cache
def _pattern(occasion: Occasion) -> re.Pattern[str]:
    """Compile the patterns of an occasion. The name of a function or of a part of knet may precede them."""
    return re.compile(rf"(?:\w+:\s+){{0,2}}?(?:{'|'.join(HARMLESS[occasion])})")
