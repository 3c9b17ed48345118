"""Runs labctl as it was in another commit, for the benchmark and for the upgrade test."""

from __future__ import annotations

import re
import sys
from dataclasses import dataclass
from importlib.util import find_spec
from pathlib import Path

from labctl.base.errors import UsageError
from labctl.base.run import RunResult, run

ROOT = Path(__file__).resolve().parents[2]
# One state directory for each commit, with its node image. In the user's store, that image would take the
# tag of the current one, and `labctl image prune` would remove either.
STATES = Path("/var/tmp/labctl-commits")  # noqa: S108
COMMAND_SECONDS = 1800


@dataclass(frozen=True)
class Checkout:
    """One version of labctl. state: its state directory; None for the usual one."""

    source: Path = ROOT
    state: Path | None = None
    cwd: Path = Path("/")

    def labctl(self, *arguments: str, check: bool = True) -> RunResult:
        """Run this version. With `check`, a failure raises CommandFailed."""
        return self.python("-m", "labctl", *arguments, check=check)

    def python(self, *arguments: str, check: bool = True) -> RunResult:
        """Run a Python that imports this version."""
        env = {"PYTHONPATH": str(self.source)} | ({"LABCTL_STATE": str(self.state)} if self.state else {})
        argv = [sys.executable, "-P", *arguments]
        return run(argv, timeout=COMMAND_SECONDS, env=env, cwd=self.cwd, check=check)

    def prepare(self, family: str) -> None:
        """Install this version, and build its node image unless that exists."""
        self.install()
        self.labctl("build", "--family", family)

    def install(self) -> None:
        """Compile the source as an installation does, and provide its libraries."""
        if self.state:
            self.state.parent.mkdir(mode=0o700, exist_ok=True)
        run([sys.executable, "-m", "compileall", "-q", self.source / "labctl"], timeout=COMMAND_SECONDS)
        self._install_pinned_libraries()

    def _install_pinned_libraries(self) -> None:
        """Put the versions that only this commit pins next to its source, which leads its PYTHONPATH."""
        if pins := sorted(_pins(self.source) - _pins(ROOT)):
            # The launcher installs no pip into the environment if its base Python has one.
            python = sys.executable if find_spec("pip") else str(Path(sys.executable).resolve())
            pip = [python, "-m", "pip", "install", "--quiet", "--no-deps"]
            run([*pip, "--target", self.source, *pins], timeout=COMMAND_SECONDS)


def _pins(source: Path) -> set[str]:
    constraints = source / "constraints.txt"
    if not constraints.exists():
        return {"pyghmi==1.6.19"}  # the first releases pin nothing, but their BMC needs this version
    return set(re.findall(r"(?m)^[\w.-]+==\S+$", constraints.read_text()))


def check_out(commit: str, directory: Path, clone: Path = ROOT) -> Checkout:
    """Extract a commit into a directory. Its state directory is kept between runs. Raises UsageError."""
    # Root may read a user's clone only if it is named explicitly (git-config(1), safe.directory).
    git = ["git", f"--git-dir={clone / '.git'}"]
    resolved = run([*git, "rev-parse", "--verify", f"{commit}^{{commit}}"], timeout=30, check=False)
    if not resolved.ok:
        shallow = run([*git, "rev-parse", "--is-shallow-repository"], timeout=30, check=False)
        fixes = {"true": "git fetch --unshallow", "false": "git fetch --all"}
        raise UsageError(
            f"The commit {commit} is not in the history of {clone}.",
            details=resolved.stderr.strip(),
            fix=fixes.get(shallow.stdout.strip(), "run this in a git clone of labctl"),
        )
    name, archive = resolved.stdout.strip(), directory / "source.tar"
    directory.mkdir(parents=True, exist_ok=True)
    run([*git, "archive", "--output", archive, name], timeout=60)
    run(["tar", "--no-same-owner", "-xf", archive, "-C", directory], timeout=60)
    archive.unlink()
    return Checkout(directory, STATES / name[:7])
