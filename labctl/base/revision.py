"""The commit that this labctl was made from, for `--version` and bug reports."""

from __future__ import annotations

import json
import re
from contextlib import suppress
from pathlib import Path
from typing import Any

import labctl
from labctl.base.errors import LabError
from labctl.base.run import run

PACKAGE = Path(__file__).resolve().parents[1]
STAMP = "data/commit"  # in the package; written by ci/distribution/build_hook.py
DIGITS = 12
GIT_SECONDS = 10.0


def version_line() -> str:
    """For example: labctl 0.2.0 (commit 91fe9428a1b2-dirty)."""
    name = commit()
    return f"labctl {labctl.__version__}" + (f" (commit {name})" if name else "")


def commit(package: Path = PACKAGE) -> str | None:
    """The abbreviated hash, with -dirty if tracked files were changed; None if it is unknown."""
    return _of_clone(package.parent) or _of_build(package) or _of_url(package.parent)


def is_clone(top: Path) -> bool:
    """Never searches upwards, where the repository of another project may be."""
    return (top / ".git").exists() and (top / "Containerfile.node").exists()


def installer_record(site_packages: Path) -> dict[str, Any]:
    """What an installer has recorded about the URL that it installed from (PEP 610); empty if nothing."""
    path = site_packages / f"labctl-{labctl.__version__}.dist-info" / "direct_url.json"
    try:
        return dict(json.loads(path.read_bytes()))
    except (OSError, ValueError, TypeError):
        return {}


def _of_clone(top: Path) -> str | None:
    """The commit that is checked out.

    git refuses root a user's repository that it has discovered, but not one named by --git-dir
    (git-config(1), safe.directory). That is safe here, because root is running this clone's code.
    Without optional locks, `status` does not replace the user's index with a file of root.
    """
    if not is_clone(top):
        return None
    git = ["git", "--no-optional-locks", f"--git-dir={top / '.git'}", f"--work-tree={top}"]
    status = ["status", "--porcelain=v2", "--branch", "--no-ahead-behind", "--untracked-files=no"]
    with suppress(LabError, OSError):
        output = run([*git, *status], timeout=GIT_SECONDS, cwd=top).stdout
        if head := re.search(r"^# branch\.oid ([0-9a-f]+)$", output, re.MULTILINE):
            is_dirty = any(not line.startswith("#") for line in output.splitlines())
            return head[1][:DIGITS] + ("-dirty" if is_dirty else "")
    return None


def _of_build(package: Path) -> str | None:
    try:
        return (package / STAMP).read_text().strip()
    except (OSError, ValueError):
        return None


def _of_url(site_packages: Path) -> str | None:
    try:
        return str(installer_record(site_packages)["vcs_info"]["commit_id"][:DIGITS])
    except (KeyError, TypeError):
        return None
