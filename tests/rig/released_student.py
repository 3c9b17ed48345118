"""A student's week, recorded by the functions of the release on PYTHONPATH (ci/generate/released_records.py).

It needs no lab. It prints that release's export, and its grades and table if it has classes.
"""

import datetime as dt
import importlib
import itertools
import json
import os
import shutil
import socket
import sys
from types import SimpleNamespace

sys.path.pop(0)  # tests/rig has modules with the names of libraries


def find(modules, *names):
    """The first of these names in the first of these modules that the release has, or else None."""
    for module_name in modules.split():
        try:
            module = importlib.import_module(f"labctl.{module_name}")
        except ModuleNotFoundError:
            continue
        found = [getattr(module, name) for name in names if hasattr(module, name)] if names else [module]
        if found:
            return found[0]
    return None


RECORD = "course.records.record course.record course.progress"
record, progress = find(RECORD), find("course.records.progress course.progress")
students = find("course.records.student course.student")
gradebook = find("course.records.gradebook course.gradebook")
TIMES = (
    dt.datetime(2026, 3, 2, 9, tzinfo=dt.UTC) + dt.timedelta(minutes=count) for count in itertools.count()
)
record.now = map(dt.datetime.isoformat, TIMES).__next__
if attempts := find("course.records.attempts"):  # from 0.8.0 on, a record is a list of attempts
    attempts.now = find("course.records.lab_clock").now = record.now
socket.gethostname = lambda: "pc1"

lab = "kim"
if store_class := find("classroom.record", "Store"):
    roster = [find("classroom.roster", "RosterEntry", "Entry")("김민수", "02701")]
    fixed = {"key": "ab12", "token": "teacher", "family": "debian"}
    stored = store_class("ha").change(
        lambda new: (
            new.with_roster(roster)[0]
            .with_students(["01"], lambda: {"token": "kim"})
            .model_copy(update=fixed)
        )
    )
    lab = stored.lab_of(stored.students[0])
os.environ["LABCTL_STUDENT"] = lab
paths = find("base.paths paths places", "lab_paths", "lab_places")(lab)
paths.logs.mkdir(parents=True)


def change(how, **fields):
    def changed(known):
        active = fields.get("active") or known.active
        return known.with_record(active, **how(known.of(active))).model_copy(update=fields)

    progress.change(paths, changed)


def change_attempt(how):
    progress.change(paths, lambda known: known.with_current(how))


def start(exercise):
    owner = {"owner": lab, "assigned": True} if students else {}
    if attempts:
        progress.change(paths, lambda known: known.with_new_attempt(exercise).model_copy(update=owner))
    else:
        change(find(RECORD, "changes_at_start", "started", "begun"), active=exercise, **owner)


def finish():
    if attempts:
        change_attempt(lambda attempt: attempt.changed(ended=record.now(), finished=True))
    else:
        change(lambda _: {"finished": record.now()})


def use(**used):
    if attempts:
        counts = attempts.HelpUsed(hints=used.get("hints", 0), solutions=int("solved" in used))
        change_attempt(lambda attempt: attempt.with_help(counts))
    else:
        change(lambda old: find(RECORD, "changes_after_help", "helped")(old, **used))


def grade(right, wrong):
    if attempts:
        change_attempt(lambda attempt: attempt.graded(right=right, wrong=wrong, done=not wrong))
        change_attempt(lambda attempt: attempt.with_results({"hosts": 2} if wrong else {}, ()))
        return
    change(
        lambda old: find(RECORD, "changes_after_grading", "graded")(
            old, right=right, wrong=wrong, done=not wrong
        )
    )
    if failing := find(RECORD, "failing_checks", "failing"):
        change(lambda old: {"failing": failing(old, {"hosts": 2} if wrong else {}, ())})


def save_work(number):
    """The files of saved work that describe its attempt."""
    if label_class := find("lab.snapshots.saved_work", "WorkLabel"):
        directory = paths.snapshots / f"unfinished-{number}"
        (directory / "attempt").mkdir(parents=True)
        shutil.copy(paths.course, directory / "attempt")
        label = label_class(exercise=progress.load(paths).active, student=lab, created=record.now())
        (directory / "work.json").write_text(label.model_dump_json())


def take_exam():
    if sitting_class := find("course.records.exam_record course.exam_record", "Sitting"):
        times = {name: record.now() for name in ("started", "submitted", "ends")}
        score = {"total": 100, "pass_mark": 70, "points": 80, "passed": True}
        sitting = sitting_class(exam="final", seed=7, lab=lab, assigned=True, **times, **score)
        students.change(lab, lambda old: old.model_copy(update={"exams": (sitting,)}))


start("day1/ssh")  # passed at once, and finished
grade(4, 0)
finish()
start("day1/time")  # passed with the solution, then without, then repeated with the solution
use(hints=2)
use(solved=True)
grade(9, 0)
start("day1/time")
use(hints=1)
grade(9, 0)
start("day1/time")
use(solved=True)
grade(1, 8)
start("day1/firewall")  # saved, and passed later with the solution
save_work(1)
start("day1/firewall")
use(solved=True)
grade(3, 0)
start("day1/cluster")  # saved twice, and never passed
use(hints=2)
save_work(2)
start("day1/cluster")
use(hints=1)
grade(2, 3)
save_work(3)
take_exam()
start("day1/names")  # open
use(hints=1)
grade(1, 2)

known = progress.load(paths)
summaries = record.summaries(known.attempts) if attempts else known.exercises
answers = {"lab": lab, "records": {name: entry.model_dump(mode="json") for name, entry in summaries.items()}}
if gradebook and students:
    exams = getattr(students.load(lab), "exams", ())
    answers["export"] = gradebook.export(
        (), known.attempts if attempts else known, student="kim", **({"exams": exams} if exams else {})
    )
elif gradebook:
    answers["export"] = gradebook.export(SimpleNamespace(exercises=()), known, student="kim")
if store_class:
    context, grades = find("base.context context", "Context")(), find("classroom.grades")
    answers["grades"] = grades.report(context, "ha").model_dump(mode="json")["students"][0]
    answers["row"] = grades.status(context, "ha").model_dump(mode="json")["students"][0]
json.dump(answers, sys.stdout)
