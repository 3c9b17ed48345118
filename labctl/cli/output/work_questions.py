"""The questions about unfinished work: before it is lost, and when it can be continued.

They are asked only on a terminal. A script may have one, so the frequent questions end after a minute.
Silence declines.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Sequence
from typing import TYPE_CHECKING, Annotated, TypeVar

import typer

from labctl.base.errors import LabError
from labctl.base.paths import lab_flag
from labctl.base.text import Text
from labctl.base.times import epoch
from labctl.cli.output import console

if TYPE_CHECKING:
    from labctl.api.course.results import SavedWork

T = TypeVar("T")
ANSWER_SECONDS = 60.0

YesOption = Annotated[bool, typer.Option("--yes", "-y", help="Do not ask for confirmation.")]
NoSaveOption = Annotated[
    bool, typer.Option("--no-save", help="Discard unfinished work instead of saving it as a snapshot.")
]


def may_restart_exam(lab: str) -> bool:
    from labctl.api.common.exam_rules import in_exam
    from labctl.api.common.handle import LabHandle, require_root

    if not console.can_ask():
        return True
    require_root()
    question = Text("An exam is open in lab {lab}. Start its tasks again?", lab=lab)
    return not in_exam(LabHandle(lab)) or console.confirm(question, default=False)


def may_start_exam(lab: str, *, reset: bool) -> bool:
    """As may_replace_work_in(). Without `reset`, an open exam only continues, and replaces nothing."""
    from labctl.api.common.exam_rules import in_exam
    from labctl.api.common.handle import LabHandle, require_root

    require_root()
    return (in_exam(LabHandle(lab)) and not reset) or may_replace_work_in(lab)


def unfinished_in(labs: Iterable[str]) -> list[str]:
    """A sentence for each exercise or exam that the removal of these labs would delete."""
    from labctl.api.common.handle import LabHandle
    from labctl.api.course.unfinished import unfinished_work

    return [sentence for name in labs for sentence in unfinished_work(LabHandle(name))]


def may_remove(unfinished: Sequence[str], keep_command: str) -> bool:
    """Ask whether labs may be removed with their unfinished work.

    unfinished: as from unfinished_in().  keep_command: the alternative, which only powers them off.
    """
    if not unfinished:
        return True
    for sentence in unfinished:
        console.warning(sentence)
    question = Text(
        "`{keep}` would keep this work, and --yes skips this question. Delete it?", keep=keep_command
    )
    return _may_delete(question)


def _may_delete(question: str) -> bool:
    """Ask the question. Enter declines, and so does a minute of silence."""
    is_agreed = console.confirm_within(question, ANSWER_SECONDS, default=False)
    if not is_agreed:
        console.note(Text("Nothing was changed."))
    return bool(is_agreed)


def wants_to_continue(work: SavedWork) -> bool:
    question = Text(
        "Your unfinished work on {id} was saved at {time}. Without an answer in a minute, the exercise starts"
        " from the beginning. Continue that work?",
        id=work.exercise,
        time=_time_of(work),
    )
    return bool(console.confirm_within(question, ANSWER_SECONDS, default=True))


def may_displace(work: SavedWork | None) -> bool:
    """Ask whether this older work, if there is any, may be deleted to make room for the current work."""
    if work is None:
        return True
    console.warning(
        Text(
            "Lab {lab} cannot keep more unfinished work. To save the current work, your work on {subject}"
            " from {time} must be deleted. Instead, you can add --no-save, or delete another `unfinished-`"
            " snapshot that `{list}` shows.",
            lab=work.lab,
            subject=work.exercise or Text("an exam"),
            time=_time_of(work),
            list=f"labctl snapshot list{lab_flag(work.lab)}",
        )
    )
    return _may_delete(Text("Delete it?"))


def may_replace_work_in(lab: str, *, restored: str = "") -> bool:
    """As may_displace(), for a command that replaces the content of this lab."""
    from labctl.api.common.handle import LabHandle, require_root

    require_root()
    handle = LabHandle(lab)
    if not handle.paths.course.exists():  # a lab without a course need not load it
        return True
    from labctl.api.course.saving import work_at_risk

    return may_displace(work_at_risk(handle, restored))


def _time_of(work: SavedWork) -> str:
    return time.strftime("%Y-%m-%d %H:%M", time.localtime(epoch(work.created)))


def replacing_work(command: Callable[[bool | None], T], *, no_save: bool, can_ask: bool) -> T:
    """Run a command with its argument `save`. If there is no space to save, ask whether to do without."""
    if no_save or not can_ask:
        return command(False if no_save else None)
    try:
        return command(True)
    except LabError as error:
        from labctl.api.common.full_disk import NO_SPACE_FOR_COPY

        if error.code not in NO_SPACE_FOR_COPY:
            raise
        console.warning(error.message)
        if not console.confirm(Text("Discard the lab's current state to make room?"), default=False):
            raise
    return command(False)
