"""The one reader and writer of labctl's versioned JSON files.

Such a file is an object whose key "format" is a number. The reader rejects a file of a newer labctl, and the
writer never replaces one, unless its kind is declared as a cache. docs/reference/files.md lists the files.
"""

from __future__ import annotations

import contextlib
import json
import shlex
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any, Generic, TypeVar

from labctl.base import files
from labctl.base.errors import BadFile, HostLacks, raise_if_unreadable
from labctl.base.text import Text

Content = TypeVar("Content")

# What json and the `parse` functions raise for wrong content. pydantic's ValidationError is a ValueError.
_WRONG_CONTENT = (ValueError, TypeError, KeyError, AttributeError, RecursionError)


class NewerFile(BadFile):
    """A newer labctl has written the file. version: that labctl's if the file names it, or else "?"."""

    def __init__(self, path: Path, document: Mapping[str, Any], code: str) -> None:
        super().__init__(
            Text("{path} was written by a newer version of labctl.", path=path),
            fix=Text(
                "Upgrade labctl, or move the file away: mv {path} {path}.newer", path=shlex.quote(str(path))
            ),
            code=code,
        )
        self.format: int = document["format"]
        self.version = str(document.get("version", "?"))


class DamagedFile(BadFile):
    """No version of labctl writes such a file. reason: the parser's error, which may quote a secret."""

    def __init__(self, path: Path, reason: Exception, code: str) -> None:
        super().__init__(
            Text("{path} is damaged.", path=path), fix=Text("restore the file from a backup"), code=code
        )
        self.reason = reason


class StoredFile(Generic[Content]):
    """One kind of file. The module that owns the kind declares it once, and reads and writes through it.

    parse: converts a JSON object of any format up to `newest`, e.g. a pydantic model's model_validate.
    newest: the format that this version writes. Raise it with every change of the file's model.
    mode: the file's permissions.
    is_cache: labctl can compute the content again, so a file that it cannot use counts as missing.
    code: the error code for a newer or damaged file, if it is not that of BadFile.
    """

    def __init__(
        self,
        parse: Callable[[dict[str, Any]], Content],
        *,
        newest: int = 1,
        mode: int = 0o644,
        is_cache: bool = False,
        code: str = "",
    ) -> None:
        self.parse = parse
        self.newest = newest
        self._mode = mode
        self.is_cache = is_cache
        self._code = code

    def read(self, path: Path) -> Content | None:
        """Return the file's content, or None if it does not exist.

        Unless it is a cache, this raises NewerFile, DamagedFile, PermissionError, or HostLacks for an I/O
        error.
        """
        try:
            return self._content(path)
        except (NewerFile, DamagedFile, PermissionError, HostLacks):
            if self.is_cache:
                return None
            raise

    def read_unless_damaged(self, path: Path) -> Content | None:
        """Like read(), but a damaged file counts as missing."""
        try:
            return self.read(path)
        except DamagedFile:
            return None

    def write(self, path: Path, document: Mapping[str, object], *, file_format: int = 0) -> None:
        """Write the file atomically. Raises NewerFile instead of replacing one; OSError, LabError.

        file_format: for content that is not migrated yet; by default the newest.
        """
        with files.replacing(path, mode=self._mode) as file:  # its lock keeps other writers out
            self._refuse_newer(path)
            file.write(self.encode(document, file_format=file_format))

    def encode(self, document: Mapping[str, object], *, file_format: int = 0) -> bytes:
        """Return the bytes that write() stores."""
        header = {"format": file_format or self.newest}  # it comes first, and replaces that of the document
        text = json.dumps({**header, **document, **header}, indent=1, ensure_ascii=False) + "\n"
        # An undecodable file name contains lone surrogates, and Python's escape for them is also JSON's.
        return text.encode(errors="backslashreplace")

    def remove(self, path: Path) -> None:
        """Delete the file if it exists. Raises NewerFile instead of deleting one."""
        self._refuse_newer(path)
        path.unlink(missing_ok=True)

    def _refuse_newer(self, path: Path) -> None:
        if not self.is_cache:
            with contextlib.suppress(DamagedFile):
                self._document(path)

    def _content(self, path: Path) -> Content | None:
        document = self._document(path)
        try:
            return None if document is None else self.parse(document)
        except _WRONG_CONTENT as error:
            raise DamagedFile(path, error, self._code) from None

    def _document(self, path: Path) -> dict[str, Any] | None:
        """Return the file's JSON object if this version knows its format, or None if there is no file."""
        try:
            document = json.loads(path.read_bytes())  # from bytes, json also accepts a byte order mark
        except FileNotFoundError:
            return None
        except PermissionError:
            raise  # errors.from_os() advises sudo
        except (OSError, *_WRONG_CONTENT) as error:
            raise_if_unreadable(path, error)
            raise DamagedFile(path, error, self._code) from None
        number = document.get("format", 1) if isinstance(document, dict) else None
        if not isinstance(number, int) or number < 1:
            raise DamagedFile(path, ValueError("not a JSON object with a format number"), self._code)
        if number > self.newest:
            raise NewerFile(path, document, self._code)
        return dict(document)
