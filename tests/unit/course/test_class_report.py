"""A class's exports in one table, however people have saved them."""

from __future__ import annotations

import codecs
import json
import os
import unicodedata
from collections.abc import Mapping
from pathlib import Path
from types import MappingProxyType

import pytest

from labctl.api.course.offline import class_report
from labctl.base.errors import OK, USAGE, UsageError
from labctl.cli.main import run
from labctl.course import catalog
from labctl.course.class_report import merge
from labctl.course.records import gradebook
from labctl.course.records.attempts import ExerciseAttempt
from labctl.course.records.older_records import absorbed
from labctl.course.records.record import ExerciseRecord
from tests.rig.records import passed_attempt

COURSE = catalog.load()


def exported(
    folder: Path,
    name: str,
    student: str,
    *,
    exercise: str = "day1/names",
    changes: Mapping[str, str] = MappingProxyType({}),
    **record: object,
) -> None:
    """Write an export. changes: what it says of itself, "" for a key that it lacks."""
    attempts = absorbed((), {exercise: ExerciseRecord(**record)})
    document = {**gradebook.export(COURSE.ids, attempts, student=student, named=True, lab="x"), **changes}
    gradebook.write({key: value for key, value in document.items() if value != ""}, folder / name)


@pytest.mark.usefixtures("without_garbage_collection")
def test_a_class_is_merged(tmp_path: Path) -> None:
    exported(tmp_path, "a.json", "kim", started="2026-01-01", changes={"exported": "2020-01-01"})
    exported(tmp_path, "b.json", "kim", started="2026-01-01", passed="2026-01-02")
    exported(tmp_path, "c.json", "lee", started="2026-01-01")
    (tmp_path / "d.json").write_text("{}")
    (tmp_path / "deep.json").write_text("[" * 100_000)
    (tmp_path / "e.json").write_text('{"format": 1, "student": "x", "exported": "", "exercises": {"a": 3}}')
    merged = merge(tmp_path)
    assert sorted(merged.exports) == ["kim", "lee"]
    assert len(merged.damaged) == 3
    kim, lee = class_report(tmp_path).summaries
    assert (kim.student, kim.overall.done, kim.days["day1"].done, kim.current) == ("kim", 1, 1, None)
    assert (lee.student, lee.overall.done, lee.current) == ("lee", 0, "day1/names")
    assert (kim.overall.total, kim.days["day1"].total) == (len(COURSE.exercises), len(COURSE.of_day("day1")))


def test_exports_of_one_student_are_merged_exercise_by_exercise(tmp_path: Path) -> None:
    early, late = {"exported": "2026-01-01"}, {"exported": "2026-01-02"}
    exported(tmp_path, "a.json", "kim", started="x", passed="2026-01-01", hints=3, changes=early)
    exported(tmp_path, "b.json", "kim", started="x", checks=7, changes=late)
    exported(tmp_path, "c.json", "kim", exercise="day1/ssh", started="x", checks=2, changes=late)
    exported(tmp_path, "d.json", "kim", exercise="day1/ssh", started="x", checks=1, changes=early)
    [student] = merge(tmp_path).exports.values()
    assert student["exported"] == "2026-01-02"
    told = student["exercises"]
    assert (told["day1/names"]["state"], told["day1/names"]["hints"]) == ("done", 3), (
        "a later try takes nothing"
    )
    assert (told["day1/ssh"]["state"], told["day1/ssh"]["checks"]) == ("open", 2), (
        "the newer of two open ones"
    )


def day(number):
    return f"2026-01-{number:02}T00:00:00+00:00"


def hand_in(folder, *exports):
    """Each is a name, a host, whether the name was chosen (None for 0.7), and the days of its passes."""
    for number, (student, host, named, days) in enumerate(exports):
        attempts = [passed_attempt(COURSE.ids[passed], day(passed)) for passed in days]
        document = gradebook.export((), attempts, student=student, named=bool(named))
        document |= {"host": host, "exported": day(20 + number)}
        if named is None:
            del document["named"], document["attempts"]
        gradebook.write(document, folder / f"{number}.json")


@pytest.mark.parametrize(
    ("exports", "passes"),
    [
        ([("user", "pc1", False, [1]), ("user", "pc2", False, [2, 3])], {"user@pc1": 1, "user@pc2": 2}),
        ([("kim", "pc1", True, [1]), ("Kim", "pc2", True, [2, 3])], {"Kim": 3}),
        ([("kim", "pc1", True, [1]), ("kim", "pc2", False, [2, 3])], {"kim@pc1": 1, "kim@pc2": 2}),
        # One machine, exported again; and with a name only the second time.
        ([("user", "pc", False, [1]), ("user", "pc", False, [1, 2])], {"user": 2}),
        ([("kim", "pc1", False, [1]), ("kim", "pc2", True, [3]), ("kim", "pc1", True, [1, 2])], {"kim": 3}),
        # Copies of one image, in which the teacher has tried an exercise.
        ([("user", "vm", False, [1, 2]), ("user", "vm", False, [1, 3, 4])], {"user@vm": 2, "user@vm (2)": 3}),
        ([("user", "vm", False, []), ("user", "vm", False, [1])], {"user@vm": 0, "user@vm (2)": 1}),
        # Exports of 0.7 do not say whether the name was chosen.
        ([("user", "pc1", None, [1]), ("user", "pc2", None, [2, 3])], {"user@pc1": 1, "user@pc2": 2}),
        ([("user", "pc", None, [1]), ("user", "pc", None, [2])], {"user": 2}),
        ([("김철수", "pc1", None, [1]), ("김철수", "pc2", None, [2])], {"김철수": 2}),
        ([("kim", "pc1", None, [1]), ("kim", "pc1", True, [1]), ("kim", "pc2", True, [2])], {"kim": 2}),
        # An older export must not join two people who each share its host name.
        (
            [("user", "vm", None, [1]), ("user", "vm", False, [1, 2]), ("user", "vm", False, [3])],
            {"user@vm": 2, "user@vm (2)": 1},
        ),
    ],
)  # fmt: skip
def test_only_a_chosen_name_or_one_record_joins_exports(tmp_path, exports, passes):
    hand_in(tmp_path, *exports)
    assert {row.student: row.overall.done for row in class_report(tmp_path).summaries} == passes


def test_namesakes_are_named_and_can_be_selected(tmp_path, capsys):
    hand_in(tmp_path, ("user", "pc1", False, [1]), ("user", "pc2", False, [2]), ("kim", "pc1", True, []))
    assert class_report(tmp_path).mixed == {"user": ["pc1", "pc2"]}
    for wanted, found in (("USER", ["user@pc1", "user@pc2"]), ("user@pc2", ["user@pc2"]), ("kim", ["kim"])):
        assert [export.student for export in class_report(tmp_path, student=wanted).students] == found
    assert run(["progress", "report", str(tmp_path)]) == OK
    assert "user@pc1, user@pc2" in " ".join(capsys.readouterr().err.split())


def test_attempts_on_two_machines_add_up(tmp_path):
    for host, attempt in (
        ("pc1", passed_attempt("day1/ssh", day(1))),
        ("pc2", ExerciseAttempt(exercise="day1/ssh", started=day(2))),
    ):
        document = gradebook.export((), [attempt], student="kim", named=True)
        gradebook.write(document | {"host": host}, tmp_path / f"{host}.json")
    report = class_report(tmp_path)
    assert [attempt.result for attempt in report.students[0].attempts] == ["passed", "open"]
    assert (report.summaries[0].overall.done, report.summaries[0].current) == (1, "day1/ssh")


def test_exports_are_taken_as_people_save_them(tmp_path: Path) -> None:
    (tmp_path / "team-b" / "desk").mkdir(parents=True)
    exported(tmp_path, "PARK.JSON", "park")
    exported(tmp_path / "team-b" / "desk", "han.json.txt", "han")
    exported(tmp_path, "bom.json", "bom")
    exported(tmp_path, "choi.json", "최민수")
    for name, encoding, mark in (
        ("bom", "utf-8", codecs.BOM_UTF8),
        ("choi", "utf-16-le", codecs.BOM_UTF16_LE),
    ):
        path = tmp_path / f"{name}.json"
        path.write_bytes(mark + path.read_text(encoding="utf-8").encode(encoding))
    merged = merge(tmp_path)
    assert merged.damaged == ()
    assert sorted(merged.exports) == ["bom", "han", "park", "최민수"]


def test_everybody_counts_once(tmp_path: Path) -> None:
    exported(tmp_path, "a.json", "Kim", changes={"exported": "2026-01-01"})
    exported(tmp_path, "b.json", " kim ", changes={"exported": "2026-01-02"})
    exported(tmp_path, "c.json", "최민수")
    exported(tmp_path, "d.json", unicodedata.normalize("NFD", "최민수"))
    assert sorted(merge(tmp_path).exports) == ["kim", "최민수"]


def test_each_file_that_is_left_out_is_named_with_the_reason(tmp_path: Path) -> None:
    wrong = {
        "kim.zip": (b"PK\x03\x04\x80\xff", "UTF-8"),
        "list.json": (b"[1]", "wrong type"),
        "newer.json": (b'{"format": 2}', "version 2"),
        "notes.txt": (b"ask lee\nabout day 2", "not JSON (line 1)"),
        "record.json": (b'{"format": 1, "lab": "x", "exercises": {}}', "key student"),
        "settings.json": (b"{}", "key format"),
    }
    for name, (content, _) in wrong.items():
        (tmp_path / name).write_bytes(content)
    os.mkfifo(tmp_path / "pipe")
    (tmp_path / ".DS_Store").write_bytes(b"x")
    damaged = merge(tmp_path).damaged
    reasons = [*(words for _, words in wrong.values()), "regular file"]
    assert len(damaged) == len(reasons)
    named = [*wrong, "pipe"]
    for name, reason in zip(named, reasons, strict=True):
        [line] = [line for line in damaged if str(tmp_path / name) in line]
        assert reason in line


def test_what_only_a_teachers_folder_has_counts_where_somebody_began_it(tmp_path: Path) -> None:
    exported(tmp_path, "a.json", "kim", exercise="extra/motd", started="x", passed="2026-01-01")
    exported(tmp_path, "b.json", "lee", exercise="extra/never")
    scores = [summary.days["extra"] for summary in class_report(tmp_path).summaries]
    assert [(score.done, score.total) for score in scores] == [(1, 1), (0, 1)]


@pytest.mark.parametrize("student", ["kim", "김철수"])
def test_the_report_fits_80_columns_and_has_a_line_for_each(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], student: str
) -> None:
    exported(tmp_path, "a.json", student, exercise="day2/resource-classes", started="x", hints=120)
    assert run(["progress", "report", str(tmp_path)]) == OK
    lines = capsys.readouterr().out.splitlines()
    assert max(map(len, lines)) < 80
    [line] = [line for line in lines if student in line]
    assert "day2/resource-classes" in line


def test_the_report_of_one_student(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    exported(tmp_path, "a.json", "kim", started="x", passed="2026-01-01")
    exported(tmp_path, "b.json", "lee")
    assert run(["progress", "report", str(tmp_path), "--student", "KIM", "--json"]) == OK
    assert [student["student"] for student in json.loads(capsys.readouterr().out)["students"]] == ["kim"]
    assert run(["progress", "report", str(tmp_path), "--student", "kin"]) == USAGE
    assert "kim" in capsys.readouterr().err


def test_the_report_is_told_in_korean(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    exported(tmp_path, "a.json", "kim")
    assert run(["progress", "report", str(tmp_path), "--lang", "ko"]) == OK
    assert capsys.readouterr().out.split()[:2] == ["학생", "완료"]


def test_the_report_repeats_each_export(tmp_path: Path) -> None:
    exported(tmp_path, "a.json", "kim", started="x", hints=2)
    exported(tmp_path, "b.json", "lee", changes={"host": ""})
    handed_in = [json.loads((tmp_path / name).read_text()) for name in ("a.json", "b.json")]
    assert class_report(tmp_path).document() == {"students": handed_in, "damaged": [], "mixed": {}}


def test_there_is_no_such_folder(tmp_path: Path) -> None:
    with pytest.raises(UsageError):
        merge(tmp_path / "none")
