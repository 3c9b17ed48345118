"""The released commits, and what the tests derive from them."""

from __future__ import annotations

import os
import zlib
from dataclasses import dataclass
from pathlib import Path

from labctl.base.run import run

ROOT = Path(__file__).parents[2]
DIRTY = "-dirty"
HASH_LENGTH = 10


@dataclass(frozen=True)
class Release:
    """changes_labs: whether its labs, exams or classes differ from those of the release before it."""

    commit: str
    version: str
    has_faults: bool = True
    has_classes: bool = True
    has_exams: bool = True
    copies_daemon_code: bool = True
    copies_server_code: bool = True
    changes_labs: bool = True

    @property
    def records_attempts(self):
        """Earlier releases record only a summary of each exercise."""
        return tuple(map(int, self.version.split("."))) >= (0, 8)


_IN_CLONE = {"copies_daemon_code": False, "copies_server_code": False}
RELEASES = (
    Release("fae43a7", "0.1.0", has_faults=False, has_classes=False, has_exams=False, **_IN_CLONE),
    Release("8f124bd", "0.1.0", has_classes=False, has_exams=False, **_IN_CLONE),
    Release("91fe942", "0.1.0", has_exams=False, **_IN_CLONE),
    Release("1f5b1f2", "0.2.0", **_IN_CLONE),
    Release("145d06f", "0.3.0", **_IN_CLONE),
    Release("80cd56b", "0.4.0", copies_server_code=False),
    Release("64dbd4c", "0.5.0", copies_server_code=False),
    Release("268a64c", "0.6.0"),
    Release("87223c0", "0.6.1", changes_labs=False),
    Release("2cbd3e2", "0.7.0"),
    Release("91f196f", "0.7.1", changes_labs=False),
    Release("9b05617", "0.8.0"),
    Release("d9560a3", "0.8.1"),
)
PREVIOUS = RELEASES[-1]
# A patch release stores nothing new, so the long tests of upgrades begin with this one.
*_, BEFORE_PREVIOUS_MINOR, PREVIOUS_MINOR = (old for old in RELEASES if old.version.endswith(".0"))
# Selects the sampled near misses and mutations and the exam's paper, so that each release tests others.
# It does not follow labctl's own version, because raising that would discard the release's passes.
SEED = int(os.environ.get("LABCTL_TEST_SEED") or zlib.crc32(PREVIOUS.version.encode()) % 10000)


def _git(*words):
    argv = ["git", "--no-optional-locks", "-c", "safe.directory=*", *words]
    return run(argv, timeout=60, check=False, cwd=ROOT)


def current_commit():
    """The commit of this clone, with -dirty if a file differs from it or the code has an untracked file."""
    head = _git("rev-parse", "HEAD")
    if not head.ok:
        return f"unknown{DIRTY}"
    changed = _git("status", "--porcelain", "--untracked-files=no")
    added = _git("ls-files", "--others", "--exclude-standard", "labctl", "images", "tests")
    clean = changed.ok and not changed.stdout and not added.stdout
    return head.stdout[:HASH_LENGTH] + ("" if clean else DIRTY)


def commits_after(commit):
    """The later commits of this branch. Empty if the clone lacks that history."""
    return _commits(f"{commit}..HEAD")


def commits_from(commit):
    """That commit, and the later ones. Empty if it is not a commit of this branch."""
    if not _git("merge-base", "--is-ancestor", commit, "HEAD").ok:
        return set()
    return _commits("--max-count=1", commit) | commits_after(commit)


def last_change(*paths):
    """The newest commit that has changed one of these paths."""
    return _git("rev-list", "--max-count=1", "HEAD", "--", *paths).stdout.strip()


def _commits(*selection):
    return {full[:HASH_LENGTH] for full in _git("rev-list", *selection).stdout.split()}
