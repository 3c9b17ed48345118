"""Tables as spreadsheet programs save and open them: xlsx, and delimited text in any common encoding."""

from __future__ import annotations

import contextlib
import csv
import io
import itertools
import re
import stat
import unicodedata
import warnings
import zipfile
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

from labctl.base.errors import BadFile
from labctl.base.text import Text
from labctl.base.text_encoding import best_encoding, unicode_encoding

MAX_BYTES = 5 * 1024 * 1024
MAX_UNPACKED_BYTES = 50 * 1024 * 1024
MAX_ROWS = 5000  # only empty rows may follow
MAX_EMPTY_ROWS = 1000  # after these, the rest of a long sheet is assumed to be formatting
MAX_COLUMNS = 200
DELIMITERS = ",;\t"
ZIP, OLE = b"PK\x03\x04", b"\xd0\xcf\x11\xe0"
# A cell that starts with one of these is a formula (OWASP, "CSV Injection"), also in its full-width form.
FORMULA = re.compile(r"\s*[=+\-@]|[\t\r\n]")
KOREAN_WORD = re.compile(r"(?<![A-Za-z가-힣])[가-힣]{2,}(?![A-Za-z])")

Table = list[list[str]]


def possible_tables(path: Path) -> Iterator[Table]:
    """Yield the tables that a file may contain: one per sheet, or one per possible delimiter.

    A table with more than MAX_ROWS rows is cut off after one extra row. Raises BadFile.
    """
    data = _content(path)
    if data.startswith(OLE):
        raise unreadable(path, Text("it is an .xls file or is protected by a password"))
    if data.startswith(ZIP):  # an .xlsx file is a ZIP archive
        yield from _sheets(path, data)
        return
    text = _decode(path, data)
    declared_delimiter = re.match(r'"?sep=(.)"?[\r\n]', text)  # Excel's hint
    # The number of quotation marks is odd, and the last one opens a cell.
    has_unclosed_quote = text.count('"') % 2 == 1 and re.search(r'(^|[,;\t\r\n])"[^"]*$', text)
    if has_unclosed_quote:  # that cell would swallow all later rows
        raise unreadable(path, Text("a quotation mark is not closed"))
    delimiters = declared_delimiter[1] if declared_delimiter else DELIMITERS
    for delimiter in delimiters:
        rows = csv.reader(io.StringIO(text, newline=""), delimiter=delimiter, skipinitialspace=True)
        try:
            table = _table(row[:MAX_COLUMNS] for row in rows)
        except (csv.Error, ValueError) as error:
            raise unreadable(path, str(error)) from None
        yield table


def to_csv(rows: Iterable[Iterable[str | int]]) -> bytes:
    """CSV that Excel opens as UTF-8, because of its byte order mark, and in which no cell is a formula."""
    out = io.StringIO(newline="")
    # Quotes also keep a cell whole where the list separator is a semicolon.
    writer = csv.writer(out, quoting=csv.QUOTE_NONNUMERIC)
    writer.writerows([_as_text(cell) if isinstance(cell, str) else cell for cell in row] for row in rows)
    return out.getvalue().encode("utf-8-sig")


def to_tabs(row: Iterable[str]) -> str:
    """One line of tab-separated cells, none of which is a formula."""
    out = io.StringIO()
    csv.writer(out, csv.excel_tab, lineterminator="").writerow(map(_as_text, row))
    return out.getvalue()


def unreadable(path: Path, reason: str) -> BadFile:
    return BadFile(
        Text("Cannot read the roster {path}: {reason}.", path=path, reason=reason),
        fix=Text("save the roster as .xlsx or as CSV UTF-8"),
        code="roster.unreadable",
    )


def _as_text(cell: str) -> str:
    """Put an apostrophe before anything in a cell that a spreadsheet would take for a formula."""
    # If Excel's list separator is a semicolon, each part becomes a cell of its own.
    parts = cell.split(";")
    return ";".join(
        f"'{part}" if FORMULA.match(unicodedata.normalize("NFKC", part)) else part for part in parts
    )


def _content(path: Path) -> bytes:
    """Return a file's bytes. Raises BadFile if it is unreadable, too large, or not a regular file."""
    try:
        if not stat.S_ISREG(path.stat().st_mode):
            raise unreadable(path, Text("it is not a regular file"))
        with path.open("rb") as file:
            data = file.read(MAX_BYTES + 1)
    except OSError as error:
        raise BadFile(
            Text("Cannot read the roster {path}: {reason}.", path=path, reason=error.strerror),
            code="roster.unreadable",
        ) from None
    if len(data) > MAX_BYTES:
        raise unreadable(path, Text("the file is larger than {most} KiB", most=MAX_BYTES // 1024))
    return data


def _decode(path: Path, data: bytes) -> str:
    """Decode a file as Unicode, or else as Excel writes CSV on a Korean or Western Windows.

    Raises BadFile.
    """
    try:
        text: str | None = data.decode(unicode_encoding(data))
    except UnicodeDecodeError:
        text = _legacy_text(data)
    if text is None or "\0" in text:
        raise unreadable(path, Text("it is not a text file in UTF-8, UTF-16, CP949 or Windows-1252"))
    return text.removeprefix("\ufeff")


def _legacy_text(data: bytes) -> str | None:
    # Western names such as Åsa are valid CP949, too, and charset-normalizer would prefer that.
    may_be_korean = KOREAN_WORD.search(data.decode("cp949", errors="replace"))
    with contextlib.suppress(UnicodeDecodeError):
        return data.decode(best_encoding(data, ["cp949", "cp1252"] if may_be_korean else ["cp1252"]))
    return None


def _sheets(path: Path, data: bytes) -> Iterator[Table]:
    """Yield the visible sheets of an .xlsx file, the active one first. Raises BadFile."""
    import openpyxl  # safe for untrusted XML, because it parses with defusedxml

    try:
        with zipfile.ZipFile(io.BytesIO(data)) as archive:
            if sum(member.file_size for member in archive.infolist()) > MAX_UNPACKED_BYTES:
                raise unreadable(
                    path, Text("it unpacks to more than {most} MiB", most=MAX_UNPACKED_BYTES >> 20)
                )
            if "[Content_Types].xml" not in archive.namelist():
                raise unreadable(path, Text("it is an archive or a spreadsheet in another format than .xlsx"))
        with warnings.catch_warnings(action="ignore"):  # openpyxl warns of styles that it skips
            book = openpyxl.load_workbook(io.BytesIO(data), read_only=True, data_only=True)
            sheets = [sheet for sheet in book.worksheets if sheet.sheet_state == "visible"]
            tables = []
            for sheet in sorted(sheets, key=lambda sheet: sheet is not book.active):
                sheet.reset_dimensions()  # some writers state a wrong size
                rows = sheet.iter_rows(max_col=MAX_COLUMNS, values_only=True)
                tables.append(_table(itertools.islice(rows, MAX_ROWS + MAX_EMPTY_ROWS)))
    except (BadFile, ImportError, MemoryError):
        raise
    except Exception as error:  # noqa: BLE001 (openpyxl has no error class for a damaged file)
        raise unreadable(path, Text("the workbook is damaged ({error})", error=repr(error)[:200])) from None
    yield from tables


def _table(rows: Iterator[Sequence[object]]) -> Table:
    """Read up to MAX_ROWS rows as text.

    If a later row has content, that one row is added, so that the caller sees that the table is too long.
    """
    kept_rows = list(itertools.islice(rows, MAX_ROWS))
    for later_row in rows:
        if any(str(value).strip() for value in later_row if value):
            kept_rows.append(later_row)
            break
    return [[_cell(value) for value in row] for row in kept_rows]


def _cell(value: object) -> str:
    if isinstance(value, float) and value.is_integer():
        value = int(value)
    return "" if value is None else clean_text(str(value))


def clean_text(cell: str) -> str:
    """Return the text as one line without invisible characters, with Hangul composed (macOS splits it)."""
    words = unicodedata.normalize("NFC", cell).split()
    # The Unicode categories that begin with C include the control and format characters.
    visible = ("".join(char for char in word if unicodedata.category(char)[0] != "C") for word in words)
    return " ".join(filter(None, visible))
