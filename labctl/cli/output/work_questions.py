"""The questions about unfinished work: before it is lost, and when it can be continued.

They are asked only on a terminal. A script may have one, so the frequent questions end after a minute.
Silence declines.
"""

from __future__ import annotations

import time
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Annotated

import typer

from labctl.base.paths import lab_flag
from labctl.base.text import Text
from labctl.base.times import epoch
from labctl.cli.output import console

if TYPE_CHECKING:
    from labctl.api.course.results import SavedWork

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


def work_in(labs: Iterable[str]) -> list[str]:
    """Sentences that name the exercises, exams and user's snapshots that these labs' removal would delete."""
    from labctl.api.common.handle import LabHandle
    from labctl.api.course.unfinished import unfinished_work
    from labctl.api.snapshots import users_snapshots

    sentences = []
    for lab in map(LabHandle, labs):
        sentences += unfinished_work(lab)
        if names := users_snapshots(lab):
            sentences.append(
                Text("Lab {lab} has your snapshots: {names}.", lab=lab.name, names=", ".join(names))
            )
    return sentences


def may_remove(work: Sequence[str], keep_command: str) -> bool:
    """Ask whether labs may be removed with the work in them.

    work: as from work_in().  keep_command: the alternative, which only powers them off.
    """
    if not work:
        return True
    for sentence in work:
        console.warning(sentence)
    question = Text(
        "`{keep}` would keep this work, and --yes skips this question. Delete it?", keep=keep_command
    )
    is_agreed = console.confirm_within(question, ANSWER_SECONDS, default=False)
    if not is_agreed:
        console.note(Text("Nothing was changed."))
    return bool(is_agreed)


def wants_to_continue(work: SavedWork) -> bool:
    for other in work.others:
        command = f"labctl snapshot restore {other.snapshot}{lab_flag(work.lab)}"
        console.note(
            Text(
                "To return to other work on it, saved at {time}: `{command}`",
                time=_local(other.created),
                command=command,
            )
        )
    question = Text(
        "Your unfinished work on {id} was saved at {time}. Without an answer in a minute, the exercise starts"
        " from the beginning. Continue that work?",
        id=work.exercise,
        time=_local(work.created),
    )
    return bool(console.confirm_within(question, ANSWER_SECONDS, default=True))


def _local(created: str) -> str:
    return time.strftime("%Y-%m-%d %H:%M", time.localtime(epoch(created)))
