"""Starting and ending a class, and its links."""

from __future__ import annotations

import contextlib
import shutil
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

import psutil

from labctl.api.families import valid_family
from labctl.api.handle import operation
from labctl.api.lab import Lab
from labctl.api.ls import states
from labctl.classroom import class_file, labs, process
from labctl.classroom.record import ClassRecord, Store, Student, new_token
from labctl.classroom.results import ClassStarted, Link, Links, Outcome, Outcomes
from labctl.context import Context
from labctl.errors import BadFile, Busy, HostLacks, TimedOut, UsageError
from labctl.paths import DEFAULT_CLASS, class_flag, state_root
from labctl.text import Text

GIB = 1024**3
# Estimates, with a margin for the course's services and snapshots (docs/class.md, "Capacity").
NODE_MEMORY, NODE_DISK = 0.35 * GIB, 0.25 * GIB
HOST_MEMORY, HOST_DISK = 1 * GIB, 3 * GIB  # the gateway and the node image
DEFAULT_NODES = 4


@operation
def up(
    context: Context,
    file: Path,
    *,
    name: str | None = None,
    gateway: Mapping[str, object] | None = None,
    overcommit: bool = False,
    dry_run: bool = False,
) -> ClassStarted:
    """Enrol the roster's students, and start the gateway and every lab that is not running.

    gateway: values that replace those of the class's GatewaySettings. Running labs are left as they are.
    """
    description = class_file.read(file)
    store = Store(name or description.name or DEFAULT_CLASS)

    def described(record: ClassRecord) -> ClassRecord:
        record = record.model_copy(update=description.settings).with_roster(description.entries)[0]
        return record.model_copy(update={"gateway": record.gateway.model_copy(update=gateway)})

    with contextlib.nullcontext() if dry_run else _exclusively(store):
        before = store.find() or ClassRecord(name=store.name)
        for student in before.with_roster(description.entries)[1]:
            context.warn(_not_on_roster(before, student))
        record = described(before)
        pending = _pending(record, context)
        _check(record, context)
        if not overcommit:
            _require_capacity(record, pending, context)
        if dry_run:
            done = {one.id: labs.outcome(record, one, "start") for one in pending}
        else:
            record = store.change(described)
            process.start(store, record, context.say)
            done = {one.id: one for one in _start_labs(store, context)}
    students = [done.get(one.id) or labs.outcome(record, one, "none") for one in record.enrolled]
    given = None if dry_run else _links(record, record.enrolled)
    return ClassStarted(name=record.name, dry_run=dry_run, students=students, links=given)


def _pending(record: ClassRecord, context: Context) -> list[Student]:
    running = states(context)
    return [one for one in record.enrolled if not (one.ready and running.get(record.lab_of(one)))]


def _start_labs(store: Store, context: Context) -> list[Outcome]:
    """The first lab starts alone: it builds the image and decides the family for all."""
    record = store.load()
    rest = _pending(record, context)
    ids = {record.lab_of(one): one.id for one in rest}
    fatal: list[HostLacks | BadFile | UsageError] = []

    def start(lab: Lab) -> None:
        alone = store.load().family is None
        try:
            family = labs.start(store.load(), lab.with_context(on_event=context.on_event) if alone else lab)
        except (HostLacks, BadFile, UsageError) as error:
            fatal.append(error)
            raise
        store.change(
            lambda now: now.with_students([ids[lab.name]], lambda: {"ready": True}).model_copy(
                update={"family": family}
            )
        )

    done: list[Outcome] = []
    while rest and store.load().family is None:
        done += labs.for_each(record, [rest.pop(0)], "start", start).students
        if fatal:  # every other lab would fail in the same way
            raise fatal[0]
    return done + labs.for_each(record, rest, "start", start).students


def _check(record: ClassRecord, context: Context) -> None:
    """Raises the errors of a class file that would otherwise appear only later."""
    process.require_valid(record.gateway)
    if record.lab.family:
        valid_family(record.lab.family)
    if record.courses:
        Lab(context=context).course(record.courses).exercises()


def _require_capacity(record: ClassRecord, pending: Sequence[Student], context: Context) -> None:
    """Raises HostLacks if these students' labs do not fit into the free memory or disk space."""
    nodes = record.lab.nodes or DEFAULT_NODES
    directory = next(path for path in (state_root(), *state_root().parents) if path.is_dir())
    running, names = states(context), [record.lab_of(student) for student in pending]
    stopped, new = sum(not running.get(name) for name in names), sum(name not in running for name in names)
    for resource, count, each, reserve, free in (
        (Text("memory"), stopped, nodes * NODE_MEMORY, HOST_MEMORY, psutil.virtual_memory().available),
        (Text("disk space"), new, nodes * NODE_DISK, HOST_DISK, shutil.disk_usage(directory).free),
    ):
        if count and count * each + reserve > free:
            raise HostLacks(
                Text(
                    "Not enough {resource}: {count} more labs need {needed:.1f} GiB, but {free:.1f} GiB is"
                    " free. That is enough for {most}.",
                    resource=resource,
                    count=count,
                    needed=(count * each + reserve) / GIB,
                    free=free / GIB,
                    most=max(0, int((free - reserve) // each)),
                ),
                fix=Text("divide the class among several hosts, or add --overcommit to start it anyway"),
                code="class.no_capacity",
            )


@operation
def down(
    context: Context, name: str, students: Sequence[str] = (), *, keep: bool = False, dry_run: bool = False
) -> Outcomes:
    """Remove the labs and revoke the links; by default everyone's, and the gateway stops. Grades are kept.

    keep: only power the labs off, and keep the links.
    """
    store = Store(name)
    store.load()

    def end(lab: Lab) -> None:
        for other in existing:
            if other == lab.name or other.startswith(f"{lab.name}-"):  # or the student's second lab
                Lab(other, lab.context).down(keep=keep, lock_timeout=labs.LOCK_SECONDS)

    with _exclusively(store):
        record = store.load()
        chosen = record.select(students) if students else list(record.students)
        if not dry_run and not keep:
            ids = [one.id for one in chosen]
            store.change(lambda now: now.with_students(ids, lambda: {"token": "", "ready": False}))
        if not dry_run and not students:
            process.stop(store)
        existing = states(context)
        return labs.for_each(record, chosen, "stop" if keep else "remove", end, dry_run=dry_run)


@operation
def stop_gateway(_context: Context, name: str) -> None:
    """The labs keep running."""
    store = Store(name)
    store.load()
    process.stop(store)


@operation
def links(
    _context: Context,
    name: str,
    students: Sequence[str] = (),
    *,
    renew: bool = False,
    renew_teacher: bool = False,
    dry_run: bool = False,
) -> Links:
    """The links. renew: replace these students' links; pages that were opened with the old ones close."""
    store = Store(name)
    record = store.load()
    ids = [one.id for one in record.select(students) if one.token]
    if renew and not dry_run:
        record = store.change(lambda now: now.with_students(ids, lambda: {"token": new_token()}))
    if renew_teacher and not dry_run:
        record = store.change(lambda now: now.model_copy(update={"token": new_token()}))
    return _links(record, [one for one in record.students if one.id in ids])


def _links(record: ClassRecord, students: Sequence[Student]) -> Links:
    url = record.gateway.url
    return Links(
        name=record.name,
        teacher=f"{url}/teacher/#token={record.token}",
        students=[
            Link(id=one.id, name=one.name, number=one.number, url=f"{url}/{one.id}/#token={one.token}")
            for one in students
        ],
    )


def _not_on_roster(record: ClassRecord, student: Student) -> Text:
    return Text(
        "{id} {name} is not on the roster, but keeps their lab. To remove it: {command}",
        id=student.id,
        name=student.name,
        command=f"labctl class down {student.id}{class_flag(record.name)}",
    )


@contextlib.contextmanager
def _exclusively(store: Store) -> Iterator[None]:
    with contextlib.ExitStack() as stack:
        try:
            stack.enter_context(store.locked("lifecycle", 0))
        except TimedOut:
            raise Busy(
                Text("Another labctl is starting or ending class {name}.", name=store.name),
                fix=Text("wait for it to finish, then run the command again"),
                code="class.busy",
            ) from None
        yield
