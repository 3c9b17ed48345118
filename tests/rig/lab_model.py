"""What a lab must hold after each command, without labctl: the model of tests/lab/up/test_lab_life.py.

Each command is a function from one state to the next. If it is killed, any of its stages may be the result.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import NamedTuple

SAVED = "unfinished-"


class Attempt(NamedTuple):
    exercise: str
    number: int


@dataclass(frozen=True)
class Content:
    """The nodes and disks, which is also what a snapshot holds.

    file, disk, temporary: what was last written to /root, to a shared disk and to /tmp.
    setting: the content of a file from the image on node2.  data: the checksum of a large file there.
    edition: of the lab file and the build directory that the nodes were made from.
    fault: the exercise's nftables rule exists.  repaired: a grade has shown that it is gone.
    attempt: the one that prepared these nodes.  unsaved: they have lost their memory since their last boot.
    """

    edition: tuple[int, int] = (0, 0)
    file: str = ""
    disk: str = ""
    temporary: str = ""
    setting: str = "original"
    data: str = ""
    fault: bool = False
    repaired: bool = False
    attempt: Attempt | None = None
    unsaved: bool = False

    def without_memory(self) -> Content:
        return replace(self, temporary="", fault=False, unsaved=True)


@dataclass(frozen=True)
class State:
    """attempt: the open one.  finished: it has earned its exercise's first pass.

    outdated: the saves whose exercise has been passed since.  rescued: what `up` must have saved.
    as_started: the content at the attempt's start, until the lab boots or gets a snapshot.
    """

    content: Content = Content()
    running: bool = True
    snapshots: tuple[tuple[str, Content], ...] = ()
    attempt: Attempt | None = None
    finished: bool = False
    passed: frozenset[str] = frozenset()
    outdated: frozenset[str] = frozenset()
    rescued: Content | None = None
    as_started: Content | None = None

    def with_content(self, **changes) -> State:
        return replace(self, content=replace(self.content, **changes))

    def with_snapshot(self, name, content) -> State:
        return replace(self, snapshots=(*self.snapshots, (name, content)))

    @property
    def saves(self) -> list[tuple[str, str]]:
        """The name and the exercise of each snapshot of unfinished work, oldest first."""
        return [
            (name, content.attempt.exercise) for name, content in self.snapshots if name.startswith(SAVED)
        ]

    def offer(self, exercise) -> str | None:
        """The save from which this exercise continues."""
        names = [name for name, saved in self.saves if saved == exercise and name not in self.outdated]
        return names[-1] if names else None

    @property
    def copy(self) -> Content:
        """A snapshot of a running lab equals a power cut."""
        return self.content.without_memory() if self.running else self.content


def graded(state):
    if not (state.attempt and state.running):
        return state
    return state.with_content(repaired=not state.content.fault)


def check(state):
    yield graded(state)
    exercise = state.attempt.exercise
    if not state.content.fault and exercise not in state.passed:
        outdated = state.outdated | {name for name, saved in state.saves if saved == exercise}
        state = replace(state, passed=state.passed | {exercise}, finished=True, outdated=outdated)
    yield state
    yield graded(state)


def power_off(state):
    yield graded(state)
    yield replace(graded(state), running=False)


def crash(state):
    yield replace(state, content=state.copy, running=False)


def boot(state):
    """The preparation returns, unless a grade has shown its repair."""
    content = state.content
    if not state.running:
        state = replace(state, as_started=None)
    if state.attempt and content.attempt != state.attempt:
        state = state.with_content(fault=True, repaired=False, attempt=state.attempt)
    elif state.attempt and content.unsaved:
        state = state.with_content(fault=not content.repaired)
    return replace(state.with_content(unsaved=False), running=True)


def up(state, edition):
    """Nodes of another edition are recreated. The shared disks stay."""
    if state.content.edition != edition:
        state = replace(state, rescued=state.copy)
        yield state
        state = replace(state, content=Content(edition, disk=state.content.disk))
        yield state
    yield boot(state)


def create_snapshot(state, name):
    yield replace(state.with_snapshot(name, state.copy), as_started=None)


def delete_snapshot(state, name):
    snapshots = tuple(entry for entry in state.snapshots if entry[0] != name)
    yield replace(state, snapshots=snapshots, outdated=state.outdated - {name})


def returned(state):
    """What an interrupted replacement leaves of an open exercise: the lab as it was, or powered off."""
    if state.finished:
        yield from crash(state)
    elif state.attempt:
        yield from power_off(state)


def with_work_saved(state):
    """Unfinished work becomes a snapshot, as after an orderly power-off."""
    is_untouched = state.running and state.content == state.as_started
    if not state.attempt or state.finished or is_untouched:
        return state
    number = int(state.saves[-1][0].removeprefix(SAVED)) + 1 if state.saves else 1
    return state.with_snapshot(f"{SAVED}{number}", graded(state).content)


def pruned(state, restored=None):
    """The stages of a command that has led to `state`, and then deletes the saves of passed exercises."""
    yield state
    for name in [name for name, _ in state.saves if name in state.outdated and name != restored]:
        [state] = delete_snapshot(state, name)
        yield state


def restore_snapshot(state, name):
    yield from returned(state)
    content = dict(state.snapshots)[name]
    restored = replace(with_work_saved(state), content=content, running=False)
    if name.startswith(SAVED):
        restored = replace(restored, attempt=content.attempt, finished=False)
    yield restored
    yield from pruned(boot(restored), name)


def reset(state, content, attempt):
    """Without an open exercise, there is nothing to return to."""
    yield from returned(state)
    if not state.attempt:
        yield replace(state, content=Content(content.edition), running=True)
        yield replace(state, content=replace(content, attempt=None), running=True)
        yield replace(state, content=content, running=True)
    done = replace(with_work_saved(state), content=content, attempt=attempt, finished=False, running=True)
    yield from pruned(replace(done, as_started=content))


def start_exercise(state, attempt):
    yield from reset(state, Content(state.content.edition, fault=True, attempt=attempt), attempt)


def finish(state):
    yield from reset(state, Content(state.content.edition), None)


def after_check(state, command):
    """A teacher's command grades the open exercise first."""
    stages = list(check(state))
    yield from stages
    yield from command(stages[-1])


def unchanged(state):
    yield state
