"""A family of nodes: one release of one distribution, described by data (docs/explanation/images.md).

A family is a directory with a family.yaml, below images/ or below a directory of LABCTL_FAMILY_PATH. It may
extend another family and state only the differences. labctl.image.inputs merges the other files.
"""

from __future__ import annotations

import os
import re
import time
from datetime import UTC, date, datetime
from functools import cache
from pathlib import Path
from typing import Annotated, Any

import pydantic
from pydantic import Field

from labctl.base.errors import BadFile, UsageError, unknown
from labctl.base.packaged import data_file
from labctl.base.text import Text

AUTO = "auto"
FILE = "family.yaml"
PATH_VARIABLE = "LABCTL_FAMILY_PATH"
NAME_PATTERN = r"[a-z0-9][a-z0-9._-]{0,39}"  # fits into an image tag, a file name and a shell word

Name = Annotated[str, Field(pattern=f"^{NAME_PATTERN}$", examples=["my-name"])]
Word = Annotated[str, Field(pattern=r"^\w[\w.+-]*$", examples=["word-1.0"])]
# A whole number needs no quotes. YAML would read 24.10 as 24.1, so that is refused.
Release = Annotated[Word, pydantic.BeforeValidator(lambda value: str(value) if type(value) is int else value)]
Unit = Annotated[str, Field(pattern=r"^\w[\w@.-]*\.[a-z]+$", examples=["sshd.service"])]
AbsolutePath = Annotated[str, Field(pattern=r"^/[\w@+./-]*$", examples=["/etc/chrony.conf"])]
Agent = Annotated[str, Field(pattern=r"^(ocf:[\w.-]+|stonith):[\w.-]+$", examples=["ocf:heartbeat:IPaddr2"])]

# The keys that labctl itself reads. Exercises use further ones.
_REQUIRED = {
    "units.chrony", "units.iscsi_login", "units.pcsd", "units.target",
    "paths.chrony_conf", "paths.corosync_log", "paths.iscsi_records",
}  # fmt: skip
_NOT_INHERITED = {"auto", "proven", "end_of_life", "archive", "successor"}


class FromPackages(pydantic.BaseModel):
    """The settings for building the base image without a registry. suite: the argument of mmdebstrap."""

    model_config = pydantic.ConfigDict(frozen=True, extra="forbid", defer_build=True)

    suite: Word


class FamilyFile(pydantic.BaseModel):
    """The keys of family.yaml; docs/development/extending.md explains each."""

    model_config = pydantic.ConfigDict(frozen=True, extra="forbid", defer_build=True)

    name: Name
    extends: Name | None = None
    title: str = ""
    release: Release = ""
    base: Annotated[str, Field(pattern=r"^\w\S*$", examples=["registry.example.com/name:{release}"])] = ""
    base_from_packages: FromPackages | None = None
    os_ids: tuple[Word, ...] = ()
    auto: int | None = None
    end_of_life: date | None = None
    archive: str = ""
    successor: Name | None = None
    repository_test: str = ""
    proven: bool = False
    cpu_model: Word = ""
    capabilities: frozenset[Name] = frozenset()
    units: dict[str, Unit] = {}
    paths: dict[str, AbsolutePath] = {}
    values: dict[str, str] = {}
    programs: tuple[Word, ...] = ()
    agents: tuple[Agent, ...] = ()
    optional: frozenset[str] = frozenset()


class Family(FamilyFile):
    """A family with everything that it inherits.

    directories: those of its ancestors, and then its own. For built-in families they are relative to
    sources().
    """

    directories: tuple[Path, ...]

    @property
    def suite(self) -> str:
        """The code name of its Debian release; empty for other distributions."""
        return self.base_from_packages.suite if self.base_from_packages else ""

    @property
    def has_ended(self) -> bool:
        today = datetime.fromtimestamp(time.time(), UTC).date()
        return self.end_of_life is not None and today > self.end_of_life


def sources() -> Path:
    """The directory with Containerfile.node and images/: the wheel's data, or the root of the clone."""
    return data_file("Containerfile.node").parent


def families() -> list[str]:
    """The names of all families, sorted. Raises UsageError and BadFile for a wrong LABCTL_FAMILY_PATH."""
    return sorted(_directories(_search_path()))


def auto_families() -> list[str]:
    """Return the image families that `--family auto` tries, in order.

    A family that is past its end of life is replaced with its successor, if it names one.
    """
    names = []
    for family in map(load_family, ranked_families()):
        if family.has_ended and family.successor:
            names.append(family.successor)
        else:
            names.append(family.name)
    return list(dict.fromkeys(names))


def fallback_family() -> str:
    """The family that `auto` tries last. It can run every exercise."""
    return auto_families()[-1]


def ranked_families() -> list[str]:
    """The families whose family.yaml has the key `auto`, sorted by its value."""
    ranks = {name: load_family(name).auto for name in families()}
    return [name for _, name in sorted((rank, name) for name, rank in ranks.items() if rank is not None)]


def families_with(capability: str) -> list[str]:
    """The families that list this capability; those that labctl's tests have run on come first."""
    capable = [family for family in map(load_family, families()) if capability in family.capabilities]
    return [family.name for family in sorted(capable, key=lambda family: not family.proven)]


def load_family(name: str) -> Family:
    """The family of this name. Raises UsageError for an unknown one, BadFile for broken data."""
    return _load(name, _search_path())


def valid_family(name: str) -> str:
    """The family's canonical name, or "auto". Raises UsageError."""
    return AUTO if name.lower() == AUTO else load_family(name.lower()).name


def _search_path() -> str:
    return os.environ.get(PATH_VARIABLE, "")


def _directories(search_path: str) -> dict[str, Path]:
    """Return each image family's directory by name: the built-in ones, then those in the search path.

    Built-in directories are relative to sources(); the others are absolute.
    search_path: the value of LABCTL_FAMILY_PATH, a list of directories separated by colons.
    """
    found = {
        file.parent.name: file.parent.relative_to(sources()) for file in sources().glob(f"images/*/{FILE}")
    }
    for top in dict.fromkeys(Path(part).resolve() for part in search_path.split(":") if part):
        is_itself_a_family = top.is_dir() and (top / FILE).exists()
        if not top.is_dir() or is_itself_a_family:  # each entry must be the parent of families' directories
            raise UsageError(
                Text(
                    "The variable {variable} contains {path}, which is not a directory with one"
                    " subdirectory per image family.",
                    variable=PATH_VARIABLE,
                    path=top,
                ),
                fix=Text(
                    "set {variable} to the directory that contains NAME/family.yaml", variable=PATH_VARIABLE
                ),
                code="env.invalid_value",
            )
        for directory in sorted(file.parent for file in top.glob(f"*/{FILE}")):
            name = directory.name
            if name in (AUTO, *found) or not re.fullmatch(NAME_PATTERN, name):
                raise BadFile(
                    Text(
                        "The name of the node image family in {path} is invalid or already taken.",
                        path=directory,
                    ),
                    fix=Text("rename the directory; use lowercase letters, digits and hyphens"),
                    code="family.invalid_name",
                )
            found[name] = directory
    return found


@cache
def _load(name: str, search_path: str) -> Family:
    """Read an image family, merge it with the families that it extends, and check for missing keys."""
    known = _directories(search_path)
    if name not in known:
        fix = Text(
            "use one of the listed image families, or add the parent directory of yours to {variable}",
            variable=PATH_VARIABLE,
        )
        raise unknown(Text("family"), name, sorted(known), fix=fix, code="family.not_found")
    lineage = _lineage(name, known)
    merged = _merged_keys(name, lineage)
    if missing := _missing_keys(merged):
        raise BadFile(
            Text(
                "These required keys are missing in {path}: {keys}.",
                path=sources() / known[name] / FILE,
                keys=", ".join(missing),
            ),
            fix=Text("add the keys, or inherit them from another image family with the key `extends`"),
            code="family.missing_keys",
        )
    for key in ("title", "base"):
        merged[key] = merged[key].replace("{release}", merged["release"])
    return Family(**merged, directories=tuple(known[file.name] for file in lineage))


def _missing_keys(merged: dict[str, Any]) -> list[str]:
    """Return the required keys that a family lacks. A unit or path listed in `optional` must be defined."""
    missing = [key for key in ("title", "release", "base", "cpu_model") if not merged.get(key)]
    defined = {f"{section}.{key}" for section in ("units", "paths") for key in merged.get(section, ())}
    required = _REQUIRED.union(merged.get("optional", ()))
    return missing + sorted(required - defined)


def _merged_keys(name: str, lineage: list[FamilyFile]) -> dict[str, Any]:
    """Merge the keys of an image family with those that it inherits.

    Mappings are combined; for other keys, the last value counts.
    lineage: the family.yaml of each ancestor, oldest first, and then that of the family `name`.
    """
    merged: dict[str, Any] = {}
    for file in lineage:
        is_ancestor = file.name != name
        for key in file.model_fields_set:  # only those that the file sets, so defaults override nothing
            if is_ancestor and key in _NOT_INHERITED:
                continue
            value = getattr(file, key)
            merged[key] = {**merged.get(key, {}), **value} if isinstance(value, dict) else value
    return merged


@cache
def _read(path: Path) -> FamilyFile:
    from labctl.base.yamlfile.validate import load  # a stored lab is read without YAML

    return load(path, FamilyFile)


def _lineage(name: str, known: dict[str, Path]) -> list[FamilyFile]:
    """Return the family.yaml of each ancestor of an image family, oldest first, and then its own.

    known: each family's directory, by name. Raises BadFile for a wrong `name` or `extends` in a file.
    """
    lineage: list[FamilyFile] = []
    while True:
        path = sources() / known[name] / FILE
        file = _read(path)
        if file.name != name:
            values = {"path": path, "family": file.name, "name": name}
            raise BadFile(
                Text(
                    "{path} declares the image family name {family!r}, but its directory is named {name!r}.",
                    **values,
                ),
                code="family.invalid_name",
            )
        lineage.insert(0, file)
        if file.extends is None:
            return lineage
        visited = {visited_file.name for visited_file in lineage}  # extending one of them would form a cycle
        valid_parents = sorted(known.keys() - visited)
        if file.extends not in valid_parents:
            raise BadFile(
                Text(
                    "{path} extends the image family {family!r}, which does not exist or forms a cycle.",
                    path=path,
                    family=file.extends,
                ),
                fix=Text("set the key `extends` to one of: {names}", names=", ".join(valid_parents)),
                code="family.invalid_parent",
            )
        name = file.extends
