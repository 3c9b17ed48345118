"""The raw results of a drill, from which its verdict, its figures and its plot follow."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property

from labctl.base.errors import LabError
from labctl.client.history import ClientRequest, WriteCheck
from labctl.trials.drills.plan import UntriedFailure
from labctl.trials.drills.rounds import ReadBack, Round
from labctl.trials.drills.settings import DrillSettings


@dataclass(frozen=True)
class DrillOutcome:
    """What a drill has observed.

    started: when its client began, in seconds since the epoch.
    promotable: whether the cluster has a promotable clone.
    own_devices: the fence devices that the user has added.
    has_client: whether a client used the service.
    history: that client's requests.
    read_back: the result of the last read.
    left: why the cleanup failed.
    internal_failure: why labctl itself could not finish the drill.
    untried: the failures that it could not try.
    evidence: the directories with the evidence, by the number of the last fault that each has.
    """

    lab: str
    rounds: tuple[Round, ...] = ()
    settings: DrillSettings = field(default_factory=DrillSettings)
    started: float = 0.0
    promotable: bool = False
    own_devices: tuple[str, ...] = ()
    has_client: bool = False
    history: tuple[ClientRequest, ...] = ()
    read_back: ReadBack = field(default_factory=ReadBack)
    interrupted: bool = False
    left: str = ""
    internal_failure: LabError | None = None
    untried: tuple[UntriedFailure, ...] = ()
    evidence: Mapping[int, str] = field(default_factory=dict)

    def followed_by(self, later: DrillOutcome) -> DrillOutcome:
        """Join the two parts of a drill before and after a restore."""
        first, second = self.read_back, later.read_back
        writes = WriteCheck(
            tuple(sorted({*first.lost, *second.lost})), tuple(sorted({*first.unexpected, *second.unexpected}))
        )
        read_back = ReadBack(
            writes if first.writes or second.writes else None,
            (*first.interleaved, *second.interleaved),
            first.error or second.error,
            first.not_judged or second.not_judged,
        )
        return replace(
            later,
            rounds=(*self.rounds, *later.rounds),
            history=(*self.history, *later.history),
            read_back=read_back,
            untried=(*self.untried, *later.untried),
            evidence={**self.evidence, **later.evidence},
        )

    @cached_property
    def acknowledged(self) -> int:
        return sum(request.acknowledged for request in self.history)

    @property
    def unknown(self) -> int:
        return len(self.history) - self.acknowledged
