"""The key `experiment` of an exercise file, and what an experiment has measured."""

from __future__ import annotations

from typing import Annotated, Final, Literal, Self

from pydantic import Field, model_validator

from labctl.base.text import Text
from labctl.course.files.base_check import Names, Seconds
from labctl.course.files.bilingual import Bilingual, NonEmpty
from labctl.course.files.check_types import CommandCheck, EventPattern
from labctl.course.files.variables import used
from labctl.course.records.exam_record import StoredText
from labctl.labfile.sections import Frozen

ShopOutcome = Literal["stays", "moves", "stops", "loses-orders"]

OBSERVED_FILE: Final = "/var/lib/course-observed"
OBSERVED: Final = CommandCheck(
    id="observed",
    type="command",
    task=1,
    any=True,
    run=f"test -e {OBSERVED_FILE}",
    point=Bilingual(
        en="You have made a prediction and watched the fault", ko="결과를 예상하고 장애를 지켜보았습니다"
    ),
    found=Bilingual(en="the experiment has not run yet", ko="아직 실험을 하지 않았습니다"),
    look="labctl exercise predict",
)


class LessonFault(Frozen):
    """The arguments of `labctl fault inject`."""

    kind: NonEmpty
    nodes: Names = ()
    between: str = ""
    one_way: bool = False
    networks: Names = ()
    daemon: str = ""
    disk: str = ""
    amount: str = ""


class Experiment(Frozen):
    """answer: the number of the right choice.

    outcome, events: what the customers and the journals must show before the explanation is given.
    hold: for how many seconds the outcome must last.  explanation: paragraphs, with `{measured.NAME}`.
    """

    choices: Annotated[tuple[Bilingual, ...], Field(min_length=2, max_length=9)]
    answer: Annotated[int, Field(strict=True, ge=1)]
    fault: LessonFault
    outcome: ShopOutcome
    events: tuple[EventPattern, ...] = ()
    hold: Seconds = 3
    timeout: Seconds = 120
    explanation: Annotated[tuple[Bilingual, ...], Field(min_length=1)]

    @model_validator(mode="after")
    def _answer_is_a_choice(self) -> Self:
        if self.answer > len(self.choices):
            raise ValueError(Text("`answer` is larger than the number of choices"))
        return self

    def unmeasured(self, measured: Measurements) -> list[str]:
        """List the variables `measured.*` that the explanation uses, but for which this run has no value."""
        used_variables = used(self.model_dump_json(include={"explanation"}))
        absent = (f"measured.{field}" for field, value in measured if value is None)
        return [name for name in absent if name in used_variables]


class Measurements(Frozen):
    """before, after: the node that served first, and the last one that began to serve.

    detected, fenced: seconds from the fault to its detection, and to the last fencing.
    outage: the longest time without a confirmation, in seconds.  confirmed, lost: numbers of orders.
    """

    before: str
    after: str
    detected: float | None
    fenced: float | None
    outage: float
    confirmed: int
    lost: int


MEASURED: Final = frozenset(f"measured.{name}" for name in Measurements.model_fields)


class LessonObservation(Frozen):
    """events: seconds after the fault, each with a sentence."""

    measured: Measurements
    events: tuple[tuple[float, StoredText], ...]
