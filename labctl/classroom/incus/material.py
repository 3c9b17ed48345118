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
    # Both dictionaries map a path in the archive to the path on this host.
    courses = {Path(f"course{number}", path.name): path for number, path in enumerate(spec.courses)}
    sources = dict(courses)
    archived_lab_file: Path | None = None
    if spec.settings.file:
        archived_lab_file = Path("lab", spec.settings.file.name)
        sources[archived_lab_file] = spec.settings.file
    buffer = io.BytesIO()

    def filter_entry(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
        """Skip hidden and special files, and raise BadFile if the archive gets too large."""
        is_named_by_teacher = Path(entry.name) in sources
        if Path(entry.name).name.startswith(".") and not is_named_by_teacher:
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
    settings = spec.settings.model_copy(update={"file": archived_lab_file})
    return spec.model_copy(update={"courses": tuple(courses), "settings": settings}), buffer.getvalue()


def unpack(spec: ClassLabSpec, archive: bytes, directory: Path) -> ClassLabSpec:
    """Extract an archive of pack() below `directory`, and return the spec with the paths of its files.

    The paths lead through a link to the newest files, so that an agent that is already running sees later
    changes.
    """
    directory.mkdir(parents=True, exist_ok=True)
    version_directory = directory / hashlib.sha256(archive).hexdigest()[:16]
    link = directory / "current"
    with tempfile.TemporaryDirectory(dir=directory) as scratch:
        if not version_directory.exists():
            files = Path(scratch, "files")
            with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
                # Python before 3.11.4 has no filter. That is safe: the archive is from the trusted gateway.
                tar.extraction_filter = getattr(tarfile, "data_filter", None)
                tar.extractall(files)  # noqa: S202
            files.mkdir(exist_ok=True)  # an empty archive has not created it
            shutil.move(files, version_directory)
        # Renaming replaces the link atomically.
        Path(scratch, "link").symlink_to(version_directory.name)
        Path(scratch, "link").replace(link)
    lab_file = link / spec.settings.file if spec.settings.file else None
    settings = spec.settings.model_copy(update={"file": lab_file})
    return spec.model_copy(
        update={"courses": tuple(link / course for course in spec.courses), "settings": settings}
    )
