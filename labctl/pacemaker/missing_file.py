"""What a cluster's files lack. It is outside report/, which `why` does not import for a lab.

The codes:
    report.truncated            an archive or a compressed file ends early or is damaged
    report.unreadable           a file or a directory cannot be read
    report.log_shortened        sos kept only the end of a log
    report.binary_journal       a journal in systemd's binary format, which is not read
    report.missing_node         a node of the cluster has no files
    report.no_logs              a node, or the whole report, has no log
    report.no_scheduler_inputs  no node has a scheduler input
    report.several_clusters     the CIBs belong to different clusters
    report.no_cib               no node has a readable CIB
"""

from __future__ import annotations

from typing import Self

from labctl.base.result_model import Message, Result


class MissingFile(Result):
    code: str
    message: Message
    node: str
    file: str

    @property
    def is_damaged(self) -> bool:
        """Whether the file exists, but could not be read in full."""
        return self.code in ("report.unreadable", "report.truncated")

    @classmethod
    def of(cls, code: str, message: str, node: str = "", file: str = "") -> Self:
        return cls(code=code, message=message, node=node, file=file)
