"""The image repository of the GitHub repository that this labctl was installed from (docs/adr/0083).

An image runs as root, so its owner is never guessed: any other origin has no image repository.
"""

from __future__ import annotations

import os
import re
from contextlib import suppress
from pathlib import Path

from labctl.base import files, revision
from labctl.base.errors import LabError
from labctl.base.run import run

VARIABLE = "LABCTL_ORIGIN"  # set by ci/distribution/action.py, whose copy of labctl is not a Git clone
STAMP = "data/origin"  # in the package; written by ci/distribution/build_hook.py
# The forms of git-clone(1), "GIT URLS". A name that a registry would refuse does not match.
_GITHUB = re.compile(
    r"(?:https://(?:[\w.~%:+-]+@)?github\.com/|ssh://git@(?:github\.com(?::22)?|ssh\.github\.com:443)/|git@github\.com:)"
    r"(?P<owner>[a-z0-9]+(?:-+[a-z0-9]+)*)/(?P<name>[a-z0-9]+(?:(?:\.|__?|-+)[a-z0-9]+)*?)(?:\.git)?/?",
    re.ASCII,
)


def image_repository() -> str | None:
    """Return the repository to which the origin's .github/workflows/images.yml publishes, or None."""
    found = _GITHUB.fullmatch(public_url() or "")
    return f"ghcr.io/{found['owner']}/{found['name']}/node" if found else None


def public_url() -> str | None:
    """The origin's address on GitHub, in lower case and without a login; None if it is not on GitHub."""
    found = _GITHUB.fullmatch(_recorded_url(revision.PACKAGE).strip().lower())
    return f"https://github.com/{found['owner']}/{found['name']}" if found else None


def _recorded_url(package: Path) -> str:
    """Return the URL that this labctl was cloned or installed from; "" if it is unknown."""
    if revision.is_clone(package.parent):
        return _clone_url(package.parent)
    return _installer_url(package.parent) or files.read(package / STAMP) or os.environ.get(VARIABLE, "")


def _clone_url(top: Path) -> str:
    """Return the first URL of the remote `origin`, which is the one that git fetches from.

    top: the clone's directory. Without --git-dir, git would refuse root access to a user's repository.
    """
    argv = ["git", f"--git-dir={top / '.git'}", "config", "--local", "--get-all", "remote.origin.url"]
    with suppress(LabError, OSError):
        return run(argv, timeout=revision.GIT_SECONDS).stdout.partition("\n")[0]
    return ""


def _installer_url(site_packages: Path) -> str:
    """Return the repository URL that pip or uv has recorded; "" unless labctl was installed from one."""
    record = revision.installer_record(site_packages)
    return str(record.get("url", "")) if "vcs_info" in record else ""
