"""Questions the outages that have no end in the logs, if other input may show one."""

from __future__ import annotations

import re
from collections.abc import Sequence

from labctl.base.text import Text
from labctl.diagnose.incidents.draft import IncidentDraft, Outage
from labctl.diagnose.incidents.index import RecordIndex
from labctl.diagnose.incidents.sentences import node_name
from labctl.pacemaker.logs import events


def add_doubts(drafts: Sequence[IncidentDraft], index: RecordIndex) -> None:
    """Give each open outage the reason why it may have ended, if there is one."""
    for draft in drafts:
        for outage in draft.outages:
            if outage.end is None:
                outage.doubt = _shown_by_status(outage, index) or _named_in_left_out_line(outage, index)
                outage.is_exact = outage.is_exact and not outage.doubt


def _shown_by_status(outage: Outage, index: RecordIndex) -> str:
    """Say that a status shows the resource, although its time does not prove the end of the outage."""
    for record in reversed(index.all(events.StatusRunning)):
        shown = record.event
        has_role = shown.resource == outage.resource and (shown.is_promoted or not outage.promoted)
        is_earlier = shown.is_dated and record.at < outage.start
        if has_role and not is_earlier:
            return Text(
                "{resource} was down for an unknown time, and a status that may be later shows it on {node}",
                resource=outage.resource,
                node=node_name(shown.node),
            )
    return ""


def _named_in_left_out_line(outage: Outage, index: RecordIndex) -> str:
    """Say that a line about the resource was not understood."""
    # In the key of an operation, such as web_start_0, an underscore follows the name.
    name = re.compile(rf"(?<![\w.-]){re.escape(outage.resource)}(?![A-Za-z0-9.-])")
    for log in index.logs.files:
        for line in log.left_out:
            if line.clone == outage.resource or name.search(line.text):
                return Text(
                    "whether {resource} came back is unknown, because line {line} was not understood",
                    resource=outage.resource,
                    line=line.number,
                )
    return ""
