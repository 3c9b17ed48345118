"""Collects, hashes and stages the files of a build, with the same result in every clone of labctl."""

from __future__ import annotations

import hashlib
import os
from pathlib import Path

from labctl.base.errors import BadFile
from labctl.base.text import Text
from labctl.labfile.family import Family

Files = dict[str, bytes]  # contents by relative path

# The value of FAMILY in Containerfile.node. It is the same for all families, so that those with equal
# packages share that layer.
MERGED = "merged"
# The files of a family that the build of its node image reads, and those of them that decide its packages.
_PACKAGE_PARTS = ("family.sh", "packages")
_NODE_PARTS = (*_PACKAGE_PARTS, "finish.sh", "root")
_SCRIPTS = ("family.sh", "finish.sh", "vm/prepare.sh")
_LISTS = ("packages/", "vm/packages")


def read_files(top: Path, *parts: str) -> Files:
    """Read the named files and directories below `top`, recursively. Missing ones are skipped."""
    files: Files = {}
    for part in parts:
        for path in (top / part, *sorted((top / part).rglob("*"))):
            # pip compiles every .py file of a wheel, data included.
            if path.is_file() and path.parent.name != "__pycache__":
                files[path.relative_to(top).as_posix()] = path.read_bytes()
    return files


def below(files: Files, directory: str) -> Files:
    """The files in a directory, by their paths relative to it."""
    prefix = f"{directory}/"
    return {name.removeprefix(prefix): content for name, content in files.items() if name.startswith(prefix)}


def family_files(source: Path, family: Family, *parts: str) -> Files:
    """Read these parts of a distribution family's directory, merged with those of the families it extends.

    Scripts and package lists are appended to the inherited ones; any other file replaces the inherited one.
    """
    merged: Files = {}
    for directory in family.directories:
        for name, content in read_files(source / directory, *parts).items():
            is_script, is_package_list = name in _SCRIPTS, name.startswith(_LISTS)
            if not is_script and not is_package_list:
                merged[name] = content
                continue
            lines = [*merged.get(name, b"").splitlines(), *content.splitlines()]
            if is_package_list:
                lines = _without_removed(lines, source / directory / name)
            merged[name] = b"".join(line + b"\n" for line in lines)
    return merged


def _without_removed(lines: list[bytes], path: Path) -> list[bytes]:
    """Apply the -NAME lines of a package list: drop them and the packages that they name.

    Raises BadFile if such a package is not in the list.
    """
    names = [line.partition(b"#")[0].strip() for line in lines]
    removed = {name[1:] for name in names if name.startswith(b"-")}
    not_in_list = sorted(removed.difference(names))
    absent = b", ".join(not_in_list).decode(errors="replace")
    if absent:
        raise BadFile(
            Text(
                "{path} removes packages that are not in the inherited package list: {names}.",
                path=path,
                names=absent,
            ),
            fix=Text(
                "to remove an inherited package, put its -NAME line in a file with the same name as the"
                " list that contains the package"
            ),
            code="family.unknown_package",
        )
    return [line for line, name in zip(lines, names, strict=True) if name.removeprefix(b"-") not in removed]


def input_files(source: Path, family: Family) -> Files:
    """The build context of a family's node image. The family's own files are in images/MERGED."""
    merged = family_files(source, family, *_NODE_PARTS)
    of_family = {f"images/{MERGED}/{name}": content for name, content in merged.items()}
    return (
        read_files(source, "Containerfile.node", "images/common", "images/node", "images/iscsi") | of_family
    )


def inputs_hash(source: Path, family: Family) -> str:
    """Return the hex SHA-256 of the build context, the base image's reference and the suite."""
    return hashed(f"{family.base} {family.suite}", input_files(source, family))


def packages_hash(source: Path, family: Family) -> str:
    """Return the hex SHA-256 of the files that select and install a node's packages."""
    installer = read_files(source, "images/common/install", "images/common/bootstrap")
    return hashed(family.suite, installer | family_files(source, family, *_PACKAGE_PARTS))


def hashed(beginning: str, files: Files) -> str:
    """Return the hex SHA-256 of `beginning`, followed by the names and contents of the files."""
    digest = hashlib.sha256(beginning.encode())
    for name, content in sorted(files.items()):
        digest.update(f"\0{name}\0{len(content)}\0".encode())
        digest.update(content)
    return digest.hexdigest()


def stage(files: Files, target: Path) -> None:
    """Write files below target with fixed modes and times, which COPY carries into the image."""
    for name, content in files.items():
        put(content, target / name)
        os.utime(target / name, (0, 0))
    for folder, _, _ in os.walk(target, topdown=False):
        Path(folder).chmod(0o755)
        os.utime(folder, (0, 0))


def put(content: bytes, target: Path) -> None:
    """Write a file of an image: scripts (which begin with #!) become 0755, others 0644.

    The source's mode is not used: in a clone it depends on the user's umask, and in a wheel it is unreliable.
    """
    target.parent.mkdir(parents=True, exist_ok=True)
    target.write_bytes(content)
    target.chmod(0o755 if content.startswith(b"#!") else 0o644)
