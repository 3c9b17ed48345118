"""The files that people have after an outage, sorted by node (docs/reference/inputs.md).

These are the archives and directories of crm_report, `crm report` and sos, and plain logs. This package finds
and opens the files; it does not parse log lines.
"""

from __future__ import annotations

import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from labctl.pacemaker.cibfile.unpack import require_stdin_once
from labctl.pacemaker.report.collect import Collection
from labctl.pacemaker.report.layout import assemble
from labctl.pacemaker.report.model import Report, ReportFile, ReportNode

__all__ = ["Report", "ReportFile", "ReportNode", "open_report"]


@contextmanager
def open_report(paths: Sequence[Path | str]) -> Iterator[Report]:
    """Read archives, directories and plain files as one report. Each archive is streamed once.

    The members that matter are copied into a private temporary directory, which is removed at the end.
    Raises BadFile if a path cannot be read, a limit is exceeded, or there is no log, CIB or scheduler input.
    """
    require_stdin_once(*paths)
    with tempfile.TemporaryDirectory(prefix="labctl-report-") as directory:
        collection = Collection(Path(directory))
        for path in paths:
            collection.add(Path(path))
        yield assemble(collection, [str(path) for path in paths])
