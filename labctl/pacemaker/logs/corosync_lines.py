"""Tells corosync's routine messages from its others, because syslog and the journal's text have no severity.

The routine ones are the notices and infos of corosync 1.4.8, 2.4.6 and 3.1.9 (exec/), of kronosnet
(libknet/) and of libqb that report no trouble.
"""

from __future__ import annotations

import re
from functools import cache

# The subsystem, as in "[TOTEM ] ", and the source line that the option `fileline` adds.
SUBSYSTEM = re.compile(
    r"\s*\[(?:APIDEF|CFG|CMAP|CPG|KNET|MAIN|MON|PLOAD|QB|QUORUM|SERV|STATS|SYNC|TOTEM|VOTEQ|WD|YKD) *\] +"
    r"(?:\w+\.c:(?:\w+:)?\d+ )?"
)
ROUTINE = (
    # start and stop
    r"Corosync Cluster Engine .*(?:starting up|started and ready|exiting normally)",
    r"Corosync (?:built-in features|successfully moved)",
    r"Successfully read main |Compatibility mode set",
    r"Initializing trans|totemknet initialized|kronosnet crypto (?:initialized|reconfigured)",
    r"The network interface \S+ is now up|(?:adding new|removing) UDPU member|Joined multicast",
    r"Configur(?:ing|ed) link |(?:Local nozzle|Removed nozzle|nozzle script dir|Opened ')",
    r"Service engine (?:un)?loaded|Unloading all|Using quorum provider",
    r"server name: |withdrawing server sockets|allowing new connections",
    r"Node (?:\d+ )?was shut down by |Config reload requested",
    r"Watchdog .*is now be\w+ tickled|no resources configured|magically closing|use default value",
    # membership
    r"A new membership |A processor joined or left|Completed service synchronization",
    r"Members\[|Sync (?:members|joined|left)\[|chosen downlist|This (?:node|processor) is within the ",
    r"Waiting for all cluster members|waiting for quorum device |wait_for_all_status reset",
    r"Automatically recovered ring|Q empty",
    # knet, after the name of its component
    r"\w+: (?:\S+ has been loaded from|\S+ is a symlink to|Default onwire version)",
    r"\w+: (?:Global data MTU changed|MTU manually set|PMTUD link change|Resetting MTU for link)",
    r"\w+: host: \d+ (?:\(passive\) best link|has \d+ active links|link: \d+ (?:is up|new connection))",
)


def is_of_corosync(message: str) -> bool:
    """Whether a message begins with one of corosync's subsystems."""
    return bool(SUBSYSTEM.match(message))


def is_routine(message: str) -> bool:
    """Whether corosync logs this message, which begins with its subsystem, in normal operation."""
    return bool(_routine().match(SUBSYSTEM.sub("", message, 1)))


@cache
def _routine() -> re.Pattern[str]:
    return re.compile("|".join(ROUTINE))
