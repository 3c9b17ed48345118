"""The tables of the `class` commands."""

from __future__ import annotations

import time
from collections.abc import Iterator
from typing import TYPE_CHECKING

from labctl.base.errors import FAILED, OK, LabError
from labctl.base.paths import class_flag
from labctl.base.text import Joined, Text
from labctl.cli import console, exam_output

if TYPE_CHECKING:
    from labctl.classroom.results import (
        ClassGrades,
        ClassStarted,
        ClassStatus,
        Outcomes,
        Person,
        StudentLinks,
        StudentStatus,
    )

STEPS = {
    "none": Text("no change"),
    "start": Text("start the lab"),
    "recover": Text("start the lab on another host"),
    "copy": Text("copy the lab to another host"),
    "exercise": Text("start the exercise"),
    "exam": Text("start the exam"),
    "submit": Text("grade the exam"),
    "fault": Text("inject the fault"),
    "heal": Text("heal all faults"),
    "reset": Text("reset the lab"),
    "remove": Text("remove the lab and revoke the link"),
    "stop": Text("power the lab off"),
}
STATES = {
    "running": Text("running"),
    "starting": Text("starting"),
    "stopped": Text("stopped"),
    "absent": Text("missing"),
    "lost": Text("host lost"),
    "unknown": Text("unknown"),
}


def outcomes(result: Outcomes, *, as_json: bool) -> int:
    """Returns the exit code."""
    if as_json:
        console.document(result.document())
        return FAILED if result.failed else OK
    if result.dry_run:
        rows = [[one.id, _who(one), one.lab, STEPS[one.step]] for one in result.students]
        console.table([Text("id"), Text("student"), Text("lab"), Text("planned action")], rows)
        recoveries(result)
        return OK
    done = len(result.students) - len(result.failed)
    console.line(Text("Done for {done} of {total} students.", done=done, total=len(result.students)))
    return failures(result)


def recoveries(result: Outcomes) -> None:
    """Say how much work each student of a lost host has to repeat."""
    for one in result.students:
        if one.step == "recover" and not one.error:
            state = (
                Text(
                    "the host was lost; the lab continues from a copy that is {minutes:.0f} min old",
                    minutes=_minutes(one.copied, time.time()),
                )
                if one.copied
                else Text(
                    "the host was lost, and there is no copy; the lab is recreated, and the grades are kept"
                )
            )
            console.warning(Text("{id} {name}: {state}", id=one.id, name=one.name, state=state))


def failures(result: Outcomes) -> int:
    """Print each student's error. Returns the exit code."""
    for one in result.students:
        if error := one.error:
            message = Text("{id} {name}: {state}", id=one.id, name=one.name, state=error.message)
            console.error(LabError(message, details=error.details, fix=error.fix, code=error.code))
    return FAILED if result.failed else OK


def links(result: StudentLinks, *, with_teacher: bool = True) -> None:
    """Not a table, which would break a link across lines. Standard output gets only the students' rows."""
    from labctl.classroom.spreadsheet import to_tabs

    for one in result.students:
        console.line(to_tabs([one.id, _who(one), one.url]))
    if with_teacher:
        console.aside(
            Text("The teacher's link opens every lab; do not hand it out:\n{url}", url=result.teacher)
        )


def limits(result: ClassStarted) -> None:
    """Say which exercises the labs can run, and what students can do to this host."""
    unfit: dict[str, list[str]] = {}
    for one in result.exercises:
        if one.needs:
            unfit.setdefault(one.needs, []).append(one.id)
    fit = [one.id for one in result.exercises if not one.needs]
    console.note(
        Text("The labs can run {count} of {total} exercises.", count=len(fit), total=len(result.exercises))
    )
    if unfit:
        console.note(
            Text(
                "Each of the others needs a second lab per student, which the capacity check does not count:"
            )
        )
    for needs, names in unfit.items():
        console.note(Joined("", ["  ", needs, ": ", ", ".join(names)]))
    if core := [one for one in result.exercises if one.core and one.needs]:
        console.warning(
            Text(
                "The labs cannot run {count} core exercises of the timetable. Those need the built-in lab"
                " with four nodes and shared disks; see `lab` in the class file.",
                count=len(core),
            )
        )
    if result.on_this_host:
        console.warning(
            Text("A student can become root on this host. For students whom you do not trust, use --incus.")
        )


def status_table(result: ClassStatus) -> tuple[list[str], list[list[str]]]:
    has_hosts = any(one.host for one in result.students)
    rows = [
        [
            one.id,
            _who(one),
            STATES[one.state],
            Text("opened") if one.opened else "",
            Text("exam") if one.exam else one.exercise or "",
            _progress(one, result.time),
            str(one.hints or ""),
            Text("used") if one.solved else "",
            str(one.done),
            *([one.host or "", _copy(one, result.time)] if has_hosts else []),
        ]
        for one in result.students
    ]
    headings = [Text("id"), Text("student"), Text("lab"), Text("link"), Text("exercise")]
    is_exam = all(student.exam for student in result.students) and bool(result.students)
    headings += [
        Text("result") if is_exam else Text("failing check"),
        Text("hints"),
        Text("solution"),
        Text("passed"),
    ]
    return [*headings, *([Text("host"), Text("age of copy")] if has_hosts else [])], rows


def status_warnings(result: ClassStatus) -> Iterator[str]:
    if result.problem:
        yield result.problem.message
    if any(one.state == "lost" for one in result.students):
        yield Text("Run `labctl class up` again to start the labs of the lost host elsewhere.")
    if result.students and not result.gateway:
        command = f"labctl class serve{class_flag(result.name)}"
        yield Text("The gateway is not running, so no link works: {command}", command=command)


def grades(result: ClassGrades) -> None:
    rows = [
        [one.id, _who(one), str(one.done), str(one.hints), ", ".join(one.solved)] for one in result.students
    ]
    headings = [Text("id"), Text("student"), Text("passed"), Text("hints"), Text("solutions used")]
    if any(student.exam for student in result.students):
        headings.append(Text("exam"))
        for row, student in zip(rows, result.students, strict=True):
            row.append(exam_output.summary(student.exam, time.time()))
    console.table(headings, rows)


def _who(person: Person) -> str:
    return f"{person.name} ({person.number})" if person.number else person.name


def _progress(student: StudentStatus, now: float) -> str:
    if student.exam:
        return exam_output.summary(student.exam, now)
    if not student.failing:
        return Text("passed") if student.passed else ""
    first = student.failing[0]
    return Text(
        "{check}, for {minutes:.0f} min", check=first.expected or first.id, minutes=_minutes(first.since, now)
    )


def _copy(student: StudentStatus, now: float) -> str:
    return (
        Text("{minutes:.0f} min", minutes=_minutes(student.copied, now)) if student.copied else Text("none")
    )


def _minutes(since: float, now: float) -> float:
    return max(0, now - since) / 60
