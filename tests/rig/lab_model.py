"""What a lab must hold after each command, without labctl: the model of tests/lab/up/test_lab_life.py.

Each command is a function from one state to the next. If it is killed, any of its stages may be the result.
"""

from __future__ import annotations

from dataclasses import dataclass, replace


@dataclass(frozen=True)
class Content:
    """The nodes and disks, which is also what a snapshot holds.

    file, disk, temporary: what was last written to /root, to a shared disk and to /tmp.
    edition: of the lab file and the build directory that the nodes were made from.
    fault: the exercise's nftables rule exists.  repaired: a grade has shown that it is gone.
    attempt: the one that prepared these nodes.  unsaved: they have lost their memory since their last boot.
    """

    edition: tuple[int, int] = (0, 0)
    file: str = ""
    disk: str = ""
    temporary: str = ""
    fault: bool = False
    repaired: bool = False
    attempt: int = 0
    unsaved: bool = False

    def without_memory(self) -> Content:
        return replace(self, temporary="", fault=False, unsaved=True)


@dataclass(frozen=True)
class State:
    """attempt: the number of the open attempt; 0 without one.  rescued: what `up` must have saved."""

    content: Content = Content()
    running: bool = True
    snapshots: tuple[tuple[str, Content], ...] = ()
    attempt: int = 0
    passed: bool = False
    rescued: Content | None = None

    def with_content(self, **changes) -> State:
        return replace(self, content=replace(self.content, **changes))

    def with_snapshot(self, name, content) -> State:
        return replace(self, snapshots=(*self.snapshots, (name, content)))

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
    yield replace(state, passed=state.passed or not state.content.fault)
    yield replace(graded(state), passed=state.passed or not state.content.fault)


def power_off(state):
    yield graded(state)
    yield replace(graded(state), running=False)


def crash(state):
    yield replace(state, content=state.copy, running=False)


def boot(state):
    """The preparation returns, unless a grade has shown its repair."""
    content = state.content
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
    yield state.with_snapshot(name, state.copy)


def delete_snapshot(state, name):
    yield replace(state, snapshots=tuple(entry for entry in state.snapshots if entry[0] != name))


def restore_snapshot(state, name):
    state = replace(state, content=dict(state.snapshots)[name], running=False)
    yield state
    yield boot(state)


def start_exercise(state, attempt):
    yield replace(state, attempt=0)
    state = replace(state, content=Content(state.content.edition), attempt=0, running=True)
    yield state
    yield state.with_content(fault=True)
    yield replace(state.with_content(fault=True, attempt=attempt), attempt=attempt)


def unchanged(state):
    yield state
