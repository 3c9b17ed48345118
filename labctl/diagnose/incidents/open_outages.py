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
    """Say that an outage may have ended, if an output of crm_mon shows the resource working; else "".

    If the outage is that of a promoted instance, the resource must be promoted. An output that is dated
    before the outage is ignored, but one without a date may be from after it.
    """
    for record in reversed(index.all(events.StatusRunning)):
        running = record.event
        has_needed_role = running.is_promoted or not outage.promoted
        is_before_outage = running.is_dated and record.at < outage.noticed_at
        if running.resource == outage.resource and has_needed_role and not is_before_outage:
            return Text(
                "{resource} was down for an unknown time, and a status that may be later shows it on {node}",
                resource=outage.resource,
                node=node_name(running.node),
            )
    return ""


def _named_in_left_out_line(outage: Outage, index: RecordIndex) -> str:
    """Say that an outage may have ended, if a line that was not understood names its resource; else ""."""
    # The name must be a whole word, except that an underscore may follow it, as in web_start_0.
    name_pattern = re.compile(rf"(?<![\w.-]){re.escape(outage.resource)}(?![A-Za-z0-9.-])")
    for log in index.logs.files:
        for line in log.left_out:
            if line.clone == outage.resource or name_pattern.search(line.text):
                return Text(
                    "whether {resource} came back is unknown, because line {line} was not understood",
                    resource=outage.resource,
                    line=line.number,
                )
    return ""
