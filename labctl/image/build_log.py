"""Finds the cause of a failed build in its output: the package, and the list that names it."""

from __future__ import annotations

import re
from pathlib import Path

from labctl.base.errors import ActionFailed, LabError, reported_full_disk
from labctl.base.text import ProgressCallback, Text, without_colours
from labctl.image.store import BUILD, BUILD_NEEDS, disk_full_error

_GROUP = re.compile(r"^labctl: group ([\w-]+):(.*)")
_PACKAGE = (
    re.compile(r"E: Unable to locate package (\S+)"),
    re.compile(r"E: Package '([^']+)' has no installation candidate"),
    re.compile(r"No match for argument: (\S+)"),
    re.compile(r"Unable to find a match: (.+)"),
    re.compile(r"dpkg: error processing (?:package|archive) (\S+)"),
    re.compile(r"Error unpacking rpm package (\S+)"),
)
# apt's private-download.cc and dnf's progress.py print these when the last mirror has failed.
_UNFETCHED = (
    re.compile(r"[EW]: Failed to fetch (\S+)"),
    re.compile(r"\[FAILED\] (\S+): "),
    re.compile(r"Error: Failed to download metadata for repo '([^']+)'"),
)
_OPTIONAL = "labctl: optional package "
_RETRY = "labctl: trying again "
_TAIL_LINES = 20  # the number of output lines in an error's details


class BuildFailed(ActionFailed):
    """An image's build failed. group, packages: the package list and packages at fault, if known."""

    code = "image.build_failed"

    def __init__(
        self, message: str, *, group: str, packages: tuple[str, ...], details: str, fix: str
    ) -> None:
        super().__init__(message, details=details, fix=fix)
        self.group = group
        self.packages = packages


class BuildLog:
    """Forwards a build's output line by line, and records which package list names each package."""

    def __init__(self, on_line: ProgressCallback) -> None:
        self._on_line = on_line
        self.packages: list[str] = []
        self._groups: dict[str, str] = {}
        self.disk_full = False
        self.unfetched = ""
        self._tail: list[str] = []

    def line(self, text: str) -> None:
        """Forward one line of output, and record any package list or cause of failure that it names."""
        self._on_line(text)
        text = without_colours(text)
        self._tail = [*self._tail, text][-_TAIL_LINES:]
        # The install script prints "labctl: group NAME: PACKAGE …" for each package list.
        if found := _GROUP.match(text):
            group, members = found.groups()
            for package in members.split():
                self._groups[package] = group
        # The errors so far concerned a package that the build can omit, or a mirror that it replaces.
        if text.startswith((_OPTIONAL, _RETRY)):
            self.packages = []
            self.unfetched = ""
        if reported_full_disk(text):
            self.disk_full = True
        # Record the packages that apt or dnf cannot install, and the first download that has failed.
        for pattern in _PACKAGE:
            if found := pattern.search(text):
                self.packages += [name for name in found[1].split() if name not in self.packages]
        for pattern in _UNFETCHED:
            if found := pattern.search(text):
                self.unfetched = self.unfetched or found[1]

    @property
    def has_cause(self) -> bool:
        """Whether error() can name the reason."""
        return self.disk_full or bool(self.packages or self.unfetched)

    def error(self, family: str, root: Path, details: str, *, fix: str = "") -> LabError:
        """Return the error for a failed build, with the cause that its output shows.

        root: the store's directory.
        fix: replaces the default advice, which is to build the node image again.
        """
        if self.disk_full:
            return disk_full_error(root, BUILD_NEEDS, BUILD, details)
        # The name of the package list that contains a failed package.
        group = next((self._groups[name] for name in self.packages if name in self._groups), "")
        group_clause = Text(" in package group {group}", group=group) if group else ""
        failed_packages = ", ".join(self.packages)
        cause_clause = ""
        if failed_packages:
            cause_clause = Text(": the packages {packages} cannot be installed", packages=failed_packages)
        elif self.unfetched:
            cause_clause = Text(": {file} could not be downloaded from any mirror", file=self.unfetched)
        fix = fix or Text("labctl build --family {family} (downloaded packages are reused)", family=family)
        if group:
            file = f"images/{family}/packages/{group}.txt"
            fix = Text(
                "correct {file} or the mirror configuration, then run {command}", file=file, command=fix
            )
        return BuildFailed(
            Text(
                "Building the {family} image failed{where}{which}.",
                family=family,
                where=group_clause,
                which=cause_clause,
            ),
            group=group,
            packages=tuple(self.packages),
            details="\n".join(self._tail),
            fix=fix,
        )
