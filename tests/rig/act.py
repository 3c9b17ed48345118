"""Runs a workflow with act (nektos/act) on this host, in a network namespace that has only loopback.

act provides the runner, and the servers of the cache and the artifacts. tests/rig/actions stands in for the
actions that would come from GitHub, and act itself for actions/checkout.
"""

from __future__ import annotations

import contextlib
import importlib.util
import json
import os
import re
import shutil
import sys
import tempfile
import tomllib
import zipfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from labctl.base.run import run
from tests.rig import conda, namespaces
from tests.rig.driver import ROOT
from tests.rig.tiny_images import empty_state
from tests.rig.wheel import WITHOUT_THE_CHECKOUT

SECONDS = 1800
STAND_INS = ROOT / "tests/rig/actions"
LIBRARIES = Path(sys.prefix, "actions")
WHEELS = Path(sys.prefix, "wheels")
PYTHON = Path(sys.executable).resolve()
PINNED = re.compile(r"uses: (actions/([\w-]+))\S*@(\w+)")


@dataclass(frozen=True)
class Run:
    """log: act's records.  artifacts: the files of each artifact.  labs: those that the job has left."""

    succeeded: bool
    log: list[dict]
    artifacts: dict[str, dict[str, str]]
    labs: list[str]

    @property
    def outputs(self):
        return {record["name"]: record["arg"] for record in self.log if record.get("command") == "set-output"}

    @property
    def summary(self):
        return "".join(record["content"] for record in self.log if record.get("command") == "summary")

    @property
    def text(self):
        return "\n".join(record["msg"].rstrip() for record in self.log)


class Runner:
    """Each job gets an empty state directory and a new workspace. The jobs share the cache, and a venv."""

    def __init__(self, directory: Path, network: int) -> None:
        self.directory = directory
        self.prefix = namespaces.enter(network)
        self.repository = _copy_of_the_checkout(directory / "repository")
        programs = conda.installed("act=0.2.87", "nodejs=24", "zstd", "jq")
        self.env = {
            "PATH": os.pathsep.join([str(programs), os.environ["PATH"], str(Path(sys.executable).parent)]),
            "HOME": str(directory),
            "ACT_DISABLE_VERSION_CHECK": "1",
            "LABCTL_PYTHON": str(PYTHON),
            "LABCTL_VENV": str(directory / "venv"),
            "PIP_NO_INDEX": "1",
            "PIP_FIND_LINKS": str(_download_wheels()),
        }
        self.env["NODE_PATH"] = str(_install_libraries(self.env["PATH"]))

    def run(self, workflow: str, *, online: bool = False, **env: str) -> Run:
        """online: the job has the host's network, for a lab file that adds packages."""
        job = Path(tempfile.mkdtemp(dir=self.directory, prefix="job-"))
        (job / "workflow.yml").write_text(workflow)
        argv = [
            *(() if online else self.prefix), *WITHOUT_THE_CHECKOUT, "act", "push", "--json",
            f"--workflows={job / 'workflow.yml'}",
            "--platform=ubuntu-24.04=-self-hosted", "--container-daemon-socket=-",
            f"--action-cache-path={job / 'work'}",
            "--cache-server-addr=127.0.0.1", f"--cache-server-path={self.directory / 'cache'}",
            "--artifact-server-addr=127.0.0.1", f"--artifact-server-path={job / 'artifacts'}",
            *(f"--local-repository={name}={path}" for name, path in self.actions().items()),
        ]  # fmt: skip
        with empty_state() as state:
            labctl = [sys.executable, "-m", "labctl"]
            variables = self.env | state.env | env
            try:
                result = run(argv, timeout=SECONDS, check=False, env=variables, cwd=self.repository)
                left = json.loads(run([*labctl, "ls", "--json"], timeout=SECONDS, env=state.env).stdout)
            finally:
                run([*labctl, "down", "--all"], timeout=SECONDS, env=state.env)
        (job / "act.log").write_text(result.stdout + result.stderr)
        log = [json.loads(line) for line in result.stdout.split("\n") if line.startswith("{")]
        print(result.stderr, *(record["msg"].rstrip() for record in log), sep="\n")  # noqa: T201 - for a failure
        artifacts = {path.stem: _unzip(path) for path in job.glob("artifacts/**/*.zip")}
        return Run(result.ok, log, artifacts, [entry["lab"] for entry in left["labs"]])

    def actions(self) -> dict[str, Path]:
        """The directory for each repository that a workflow or labctl's actions use."""
        found = {"OWNER/labctl@COMMIT": self.repository}
        for file in ("action.yml", "report/action.yml"):
            for repository, name, commit in PINNED.findall((ROOT / file).read_text()):
                found[f"{repository}@{commit}"] = STAND_INS / name
        return found


@contextlib.contextmanager
def runner(directory: Path) -> Iterator[Runner]:
    with namespaces.isolated(*namespaces.IDLE) as network:
        namespaces.ip(network, "link set lo up")
        yield Runner(directory, network)


def _copy_of_the_checkout(target: Path) -> Path:
    """A repository with the checkout's current files. act would otherwise copy .venv with the action."""
    listed = run(
        ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], timeout=60, cwd=ROOT
    )
    for name in filter(None, listed.stdout.split("\0")):
        if os.path.lexists(ROOT / name):
            (target / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(ROOT / name, target / name, follow_symlinks=False)
    git = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.com"]
    for words in (["init", "--initial-branch=main"], ["add", "--all"], ["commit", "--message=Copy"]):
        run([*git, *words], timeout=300, cwd=target)
    return target


def _download_wheels() -> Path:
    """Everything that the launcher installs, for jobs without a network."""
    dependencies = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["dependencies"]
    python = sys.executable if importlib.util.find_spec("pip") else PYTHON
    pip = [python, "-m", "pip", "wheel", f"--wheel-dir={WHEELS}", f"--constraint={ROOT / 'constraints.txt'}"]
    run([*pip, "hatchling", "editables", *dependencies], timeout=SECONDS)
    return WHEELS


def _install_libraries(path: str) -> Path:
    LIBRARIES.mkdir(exist_ok=True)
    shutil.copy(STAND_INS / "package.json", LIBRARIES)
    npm = ["env", f"PATH={path}", "npm", "install", "--ignore-scripts", "--no-audit", "--no-fund"]
    run(npm, timeout=SECONDS, cwd=LIBRARIES)
    return LIBRARIES / "node_modules"


def _unzip(path: Path) -> dict[str, str]:
    with zipfile.ZipFile(path) as archive:
        # The scheduler's inputs are compressed.
        return {name: archive.read(name).decode(errors="replace") for name in archive.namelist()}
