"""Rosters as spreadsheets save them, the students of a class over time, and CSV for Excel."""

from __future__ import annotations

import csv
import io
import itertools
import unicodedata
import zipfile

import openpyxl
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from labctl.classroom import class_file, roster, spreadsheet
from labctl.classroom.record import ClassRecord
from labctl.classroom.roster import RosterEntry
from tests.rig.errors import raises_code

KOREAN = [RosterEntry("김민수", "2701"), RosterEntry("김민수", "2702"), RosterEntry("이똠방", "2703")]
ROWS = [
    ["2027년 고가용성 과정"],
    [],
    ["번호", "학번", "성 명"],
    [1, 2701, "김민수"],
    ["", "", ""],
    [2, 2702, " 김민수"],
    ["번호", "학번", "성 명"],
    [3, 2703, "이똠방"],
]


@pytest.fixture
def read(tmp_path):
    def read(content, name="roster.csv"):
        (tmp_path / name).write_bytes(content if isinstance(content, bytes) else content.encode())
        return roster.read(tmp_path / name)

    return read


def workbook(*sheets):
    book, out = openpyxl.Workbook(), io.BytesIO()
    for rows in sheets:
        sheet = book.create_sheet()
        for row in rows:
            sheet.append(row)
    book.save(out)
    return out.getvalue()


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "cp949"])
@pytest.mark.parametrize(("delimiter", "end"), [(",", "\r\n"), (";", "\n"), ("\t", "\r")])
def test_text_in_any_form(read, encoding, delimiter, end):
    assert read(end.join(delimiter.join(map(str, row)) for row in ROWS).encode(encoding)) == KOREAN


@pytest.mark.parametrize(
    ("encoding", "name"),
    [
        *(("cp1252", name) for name in ("Åsa Berg", "Sean O\u2019Brien", "Ana Conceição", "Miloš Weiß")),
        *(("cp949", name) for name in ("최수은", "이똠방", "김민수(Kim)")),
        *itertools.product(["utf-8", "utf-16", "utf-32"], ["김Ann", "é", "王小明", "Иван", "Kim 😀"]),
    ],
)
@pytest.mark.parametrize("others", [0, 29])
def test_a_single_name_is_enough_to_tell_the_encoding(read, encoding, name, others):
    names = [*["Tom Clark"] * others, name]
    assert [entry.name for entry in read("\r\n".join(["name", *names]).encode(encoding))] == names


def test_a_workbook_whose_roster_is_not_its_first_sheet_or_has_another_suffix(read):
    assert read(workbook([["notes"]], ROWS), "ROSTER.CSV") == KOREAN


@pytest.mark.parametrize(
    ("text", "names"),
    [
        ("Name\nKim\n\nKim\n", ["Kim", "Kim"]),
        ("name\nDoe, Jane\n", ["Doe, Jane"]),
        ("```csv\nname\n-----\nKim\n-\n```\n", ["Kim"]),
        ('sep=;\nNo.;Full name\n1;"Doe; Jane"\n', ["Doe; Jane"]),
        ("First name,Last name\nJane,Doe\n", ["Jane Doe"]),
        ("성,이름\n김,민수\n", ["김민수"]),
        ("Student\nname,group\nKim,a\n", ["Kim"]),
        (unicodedata.normalize("NFD", "이름\n김민수\n"), ["김민수"]),
        ('name,x\n"Kim\x1b[2J\n\u202eLee",1\n', ["Kim[2J Lee"]),
        ("name\nGröße Müller\n".encode("cp1252"), ["Größe Müller"]),
    ],
)
def test_names(read, text, names):
    assert [entry.name for entry in read(text)] == names


@pytest.mark.parametrize(
    ("saved", "number"),
    [
        ("2701.0", "2701"), ("2701,00", "2701"), ("02701.0", "02701"), ("007", "007"), (2701.0, "2701"),
        ("2701.5", "2701.5"), ("2.000", "2.000"), ("A1.0", "A1.0"),
        ("9007199254740993.0", "9007199254740993"),
    ],
)  # fmt: skip
def test_a_student_number_loses_only_a_zero_fraction(read, saved, number):
    assert read(f"name;id\nKim;{saved}\n") == [RosterEntry("Kim", number)]
    assert read(workbook([["name", "id"], ["Kim", saved]])) == [RosterEntry("Kim", number)]


def test_a_number_whose_leading_zeros_were_lost_is_the_same_student():
    record, _ = ClassRecord(name="c").with_roster([RosterEntry("Kim", "02701"), RosterEntry("Lee", "0042")])
    assert record.with_roster([RosterEntry("Lee", "42"), RosterEntry("Kim", "2701")]) == (record, [])
    stripped, _ = ClassRecord(name="c").with_roster([RosterEntry("Kim", "2701")])
    restored, absent = stripped.with_roster([RosterEntry("Kim", "02701")])
    assert ([(student.id, student.number) for student in restored.students], absent) == (
        [("01", "02701")],
        [],
    )


def test_numbers_that_differ_only_in_leading_zeros_can_be_two_students():
    record, _ = ClassRecord(name="c").with_roster([RosterEntry("Kim", "02701")])
    both, _ = record.with_roster([RosterEntry("Lee", "2701"), RosterEntry("Kim", "02701")])
    assert [(student.id, student.name) for student in both.students] == [("01", "Kim"), ("02", "Lee")]
    assert both.with_roster([RosterEntry("Lee", "2701"), RosterEntry("Kim", "02701")]) == (both, [])


def test_a_number_that_a_spreadsheet_has_rounded_is_refused(read):
    with raises_code("roster.bad_row"):
        read("name,id\nKim,2.02701E+11\n")


@pytest.mark.parametrize("stored", ["2701", "2701.0"])
def test_a_stored_number_matches_with_and_without_a_fraction(stored):
    record, _ = ClassRecord(name="c").with_roster([RosterEntry("Kim", stored)])
    assert [student.id for student in record.select(["2701"]) + record.select(["2701.0"])] == ["01", "01"]
    changed, absent = record.with_roster([RosterEntry("Kim", "2701")])
    assert ([(student.id, student.number) for student in changed.students], absent) == ([("01", "2701")], [])


def test_a_long_file_is_refused_without_reading_all_rows(read, monkeypatch):
    cleaned = []
    monkeypatch.setattr(spreadsheet, "clean_text", lambda cell: cleaned.append(cell) or cell)
    with raises_code("roster.size"):
        read("name,id\n" + "".join(f"Kim,{number}\n" for number in range(300_000)))
    assert len(cleaned) <= 2 * (spreadsheet.MAX_ROWS + 1)


def test_empty_rows_do_not_count_and_hide_no_student(read):
    rows = [["name", "id"], ["Kim", 1], *[["", " "]] * (spreadsheet.MAX_ROWS + 10)]
    for saved in (spreadsheet.to_csv, workbook):
        assert read(saved(rows)) == [RosterEntry("Kim", "1")]
        with raises_code("roster.size"):
            read(saved([*rows, ["Lee", 2]]))


def bomb():
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as archive:
        archive.writestr("[Content_Types].xml", bytes(spreadsheet.MAX_UNPACKED_BYTES + 1))
    return out.getvalue()


@pytest.mark.parametrize(
    ("content", "code"),
    [
        ("Kim\nLee\n", "roster.no_name_column"),
        ("", "roster.no_name_column"),
        ("name\n", "roster.size"),
        ("name\n" + "Kim\n" * 1000, "roster.size"),
        ("name,id\nKim,1\n,2\n", "roster.bad_row"),
        ("name,email\nKim,a@example.test\nLee,A@example.test\n", "roster.bad_row"),
        ("name\n???\n", "roster.bad_row"),
        ('name,id\n"Kim,1\nLee,2\n', "roster.unreadable"),
        (spreadsheet.OLE + bytes(100), "roster.unreadable"),
        (lambda: workbook(ROWS)[:-200], "roster.unreadable"),
        ("name,id\nKim\0Lee,1\n", "roster.unreadable"),
        (bomb, "roster.unreadable"),
        (lambda: b"x" * (spreadsheet.MAX_BYTES + 1), "roster.unreadable"),
    ],
    ids=range(13),
)
def test_what_is_refused(read, content, code):
    with raises_code(code):
        read(content() if callable(content) else content)


def test_a_class_file_has_paths_relative_to_itself(tmp_path):
    (tmp_path / "r.csv").write_text("name\nKim\n")
    (tmp_path / "c.YML").write_text("roster: r.csv\nname: ha\nlab: {file: lab.yaml, nodes: 3}\n")
    found = class_file.read(tmp_path / "c.YML")
    assert (found.name, found.entries, list(found.settings)) == ("ha", [RosterEntry("Kim")], ["lab"])
    assert found.settings["lab"].file == tmp_path / "lab.yaml"


def test_students_keep_their_id_and_link_when_the_roster_changes():
    first, _ = ClassRecord(name="c").with_roster(
        [RosterEntry("Kim"), RosterEntry("Kim"), RosterEntry("Lee", "7"), RosterEntry("Oh")]
    )
    edited = [
        RosterEntry("Ahn"),
        RosterEntry("Yi", "7"),
        RosterEntry("KIM", "1"),
        RosterEntry("Kim", "2"),
        RosterEntry("Kim", "3"),
    ]
    second, absent = first.with_roster(edited)
    assert [(student.id, student.name, student.number) for student in second.students] == [
        ("01", "KIM", "1"), ("02", "Kim", "2"), ("03", "Yi", "7"), ("04", "Oh", ""), ("05", "Ahn", ""),
        ("06", "Kim", "3"),
    ]  # fmt: skip
    assert [student.token for student in second.students[:4]] == [student.token for student in first.students]
    assert [entry.name for entry in absent] == ["Oh"]
    assert second.with_roster(edited[::-1])[0] == second


def test_a_student_is_selected_by_id_number_or_a_name_of_their_own():
    record, _ = ClassRecord(name="c").with_roster(KOREAN)
    selected = record.select(["2", "2701", unicodedata.normalize("NFD", "이똠방")])
    assert [student.id for student in selected] == ["02", "01", "03"]
    with raises_code("class.ambiguous_student"):
        record.select(["김민수"])
    with raises_code("class.student_not_found"):
        record.select([""])


@settings(max_examples=150)
@given(st.text('=+-@\uff1d \t;,"\n1김', max_size=8))
def test_no_exported_cell_is_a_formula(cell):
    data = spreadsheet.to_csv([[cell, 3]])
    assert data.startswith(b"\xef\xbb\xbf")
    [[text, number]] = csv.reader(io.StringIO(data.decode("utf-8-sig"), newline=""))
    assert (text.replace("'", ""), number) == (cell, "3")
    assert not any(part.strip().startswith(tuple("=+-@\uff1d")) for part in text.split(";"))
