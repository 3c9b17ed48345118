"""The teacher's exercises and lab file, which every connection takes to the instance."""

from __future__ import annotations

import hashlib
import io
import shutil
import tarfile
import tempfile
from pathlib import Path

from labctl.base.errors import BadFile
from labctl.base.text import Text
from labctl.classroom.tasks import ClassLabSpec

MAX_BYTES = 8 * 1024 * 1024


def pack(spec: ClassLabSpec) -> tuple[ClassLabSpec, bytes]:
    """Put the class's exercises and lab file into a tar archive, without hidden files.

    Returns the spec with paths relative to the archive, and the archive. Raises BadFile, OSError.
    """
    courses = {Path(f"course{number}", path.name): path for number, path in enumerate(spec.courses)}
    lab_file = spec.settings.file and Path("lab", spec.settings.file.name)
    sources = dict(courses)
    if lab_file and spec.settings.file:
        sources[lab_file] = spec.settings.file
    buffer = io.BytesIO()

    def filter_entry(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
        """Skip hidden and special files, and raise BadFile if the archive gets too large."""
        if Path(entry.name) not in sources and Path(entry.name).name.startswith("."):
            return None
        if buffer.tell() + entry.size > MAX_BYTES:
            raise BadFile(
                Text("The class's exercises and lab file are larger than {size} MiB.", size=MAX_BYTES >> 20),
                fix=Text("keep only the exercises in the directories under `courses`"),
                code="class.material_too_large",
            )
        return entry if entry.isfile() or entry.isdir() else None

    with tarfile.open(fileobj=buffer, mode="w", dereference=True) as archive:
        for name, path in sources.items():
            try:
                archive.add(path, str(name), filter=filter_entry)
            except FileNotFoundError as error:
                message = Text("There is no file {path}.", path=error.filename)
                raise BadFile(message, code="class.material_missing") from None
    settings = spec.settings.model_copy(update={"file": lab_file})
    return spec.model_copy(update={"courses": tuple(courses), "settings": settings}), buffer.getvalue()


def unpack(spec: ClassLabSpec, archive: bytes, directory: Path) -> ClassLabSpec:
    """Extract an archive of pack() below `directory`, and return the spec with the paths of its files.

    The paths lead through a link to the newest files, so that an agent that is already running sees later
    changes.
    """
    directory.mkdir(parents=True, exist_ok=True)
    version, link = directory / hashlib.sha256(archive).hexdigest()[:16], directory / "current"
    with tempfile.TemporaryDirectory(dir=directory) as scratch:
        if not version.exists():
            with tarfile.open(fileobj=io.BytesIO(archive)) as opened:
                # Filters are new in Python 3.11.4. The sender is the gateway, which controls the instance.
                opened.extraction_filter = getattr(tarfile, "data_filter", None)
                opened.extractall(files := Path(scratch, "files"))  # noqa: S202
            files.mkdir(exist_ok=True)
            shutil.move(files, version)
        # Renaming replaces the link atomically.
        Path(scratch, "link").symlink_to(version.name)
        Path(scratch, "link").replace(link)
    settings = spec.settings.model_copy(update={"file": spec.settings.file and link / spec.settings.file})
    return spec.model_copy(
        update={"courses": tuple(link / course for course in spec.courses), "settings": settings}
    )
