"""Why a node that is powered on has not booted yet."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum

from labctl.base.text import Text


class DelayCause(StrEnum):
    """The values are stored (labctl.bubble.power_record)."""

    FAULT = "fault"
    MEMBERSHIP = "membership"
    RECOVERY = "recovery"
    FENCING = "fencing"
    SILENT_PEER = "silent-peer"
    BUSY_DISK = "busy-disk"
    FAILED_INIT = "failed-init"
    ERROR = "error"


@dataclass(frozen=True)
class BootDelay:
    """detail: the silent peer's name, the init's exit code, or the error message."""

    cause: DelayCause
    detail: str = ""

    @classmethod
    def of_error(cls, error: Exception) -> BootDelay:
        return cls(DelayCause.ERROR, " ".join(str(error).split()))

    @property
    def reason(self) -> Text:
        """A clause about the node, without a full stop."""
        match self.cause:
            case DelayCause.FAULT:
                return Text("an injected fault keeps it from booting")
            case DelayCause.MEMBERSHIP:
                return Text("it waits to boot until its cluster has noticed its loss")
            case DelayCause.RECOVERY:
                return Text("it waits to boot until its cluster has recovered the resources")
            case DelayCause.FENCING:
                return Text("it waits to boot until its fencing has ended")
            case DelayCause.SILENT_PEER:
                return Text(
                    "it waits to boot until {peer} reports whether it is being fenced", peer=self.detail
                )
            case DelayCause.BUSY_DISK:
                return Text("it waits to boot until no program on the host has its files open")
            case DelayCause.FAILED_INIT:
                return Text(
                    "its init exited with code {code}, and the boot will be retried", code=self.detail
                )
            case DelayCause.ERROR:
                return Text("its start failed, and will be retried: {error}", error=self.detail.rstrip("."))
