"""The text of a file that has passed through editors, terminals and other operating systems."""

from __future__ import annotations

import codecs
import contextlib
import re
from collections.abc import Iterator

from labctl.base.errors import BadFile
from labctl.base.text import Text, without_colours
from labctl.base.text_encoding import HEAD_BYTES, unicode_encoding
from labctl.pacemaker.cibfile.streams import InputStream

DECLARED = re.compile(rb"""<\?xml[^>]{0,100}encoding=["']([\w.-]{1,40})["']""")
LEGACY_ENCODINGS = ("iso", "cp", "euc", "shift", "gb", "big5", "koi8")
# What errors="surrogateescape" makes of a byte that is invalid in the encoding.
UNDECODED = re.compile("[\ud800-\udfff]")
# In a log of script(1): how a terminal erases a character, and what readline writes after each command.
ERASE = re.compile("\b \b|\b\x1b\\[K")
AFTER_INPUT = "\x1b[?2004l\r"


def decode(data: bytes) -> str:
    """Decode a file into text with Unix line ends, and without a terminal's colours and corrections.

    Invalid bytes match UNDECODED: they are harmless in a shell prompt.
    """
    text = _characters(data)
    if "\b" in text:
        text = _without_erased(text)
    text = without_colours(text.replace(AFTER_INPUT, ""))
    text = re.sub(r"\r+\n?", "\n", text)
    return text.replace("\ufeff", "")


def as_utf8(stream: InputStream) -> InputStream:
    """The stream without a byte order mark, and converted if it is UTF-16 or UTF-32."""
    if stream.head(3) == codecs.BOM_UTF8:
        stream.read(3)
    encoding = unicode_encoding(stream.head(HEAD_BYTES))
    return stream if encoding == "utf_8" else InputStream(_converted(stream, encoding))


def unknown(path: str, line: int) -> BadFile:
    """The error for a line with bytes that could not be decoded."""
    return BadFile(
        Text("Line {line} of {path} is neither UTF-8 nor UTF-16.", line=line, path=path),
        fix=Text("Convert the file, e.g.: iconv -f CP949 -t UTF-8"),
        code="cib.encoding",
    )


def _without_erased(text: str) -> str:
    """Apply the backspaces in a terminal's log: each removes the character before it."""
    first_part, *parts_after_erase = ERASE.split(text)
    characters = list(first_part)
    for part in parts_after_erase:
        if characters:
            characters.pop()
        characters.extend(part)
    return "".join(characters)


def _converted(stream: InputStream, encoding: str) -> Iterator[bytes]:
    """The blocks of a stream, converted from this encoding to UTF-8."""
    for text in codecs.iterdecode(stream.blocks(), encoding, errors="replace"):
        yield text.encode()


def _characters(data: bytes) -> str:
    """Decode the data as UTF-16 or UTF-32, as UTF-8, or in the encoding that it declares.

    An XML declaration counts last, because an editor that converts a file leaves it unchanged.
    """
    if (encoding := unicode_encoding(data)) != "utf_8":
        return data.decode(encoding, errors="replace")
    with contextlib.suppress(UnicodeDecodeError):
        return data.decode()
    if declared := DECLARED.search(data[:4096]):
        with contextlib.suppress(LookupError, ValueError):
            name = codecs.lookup(declared[1].decode()).name
            if name.startswith(LEGACY_ENCODINGS):
                return data.decode(name)
    return data.decode(errors="surrogateescape")
