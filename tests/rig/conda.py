"""Programs for the tests that not every distribution packages, from conda-forge.

`python -m tests.rig.conda ROOT PREFIX SPEC…` installs them for use at PREFIX in the user land ROOT.
"""

from __future__ import annotations

import asyncio
import hashlib
import os
import sys
from pathlib import Path

import rattler

from labctl.base.run import run

PROGRAMS = Path(sys.prefix, "conda")


def installed(*specs: str) -> Path:
    """The bin directory of an environment with these packages. It is kept in the virtual environment."""
    prefix = PROGRAMS / hashlib.sha256(" ".join(specs).encode()).hexdigest()[:12]
    provide(specs, prefix, prefix)
    return prefix / "bin"


def launcher_with_python(version, venv, lab, *, timeout):
    """Return a function that runs ./lab on this lab, in a new environment with conda-forge's Python."""
    python = installed(f"python={version}", "pip") / "python3"
    settings = {
        "LABCTL_PYTHON": str(python),
        "LABCTL_VENV": str(venv),
        "LABCTL_LAB": lab,
        "LABCTL_ACCEPTANCE": "skip",  # the fixture `image` has run it
    }

    def launch(*words):
        return run([Path(__file__).parents[2] / "lab", *words], timeout=timeout, env=settings)

    launch("--version")
    assert (venv / "bin/python").resolve() == python.resolve()
    return launch


def provide(specs, directory, prefix):
    """Install these packages into a directory, unless it has them. prefix: its path when they run."""
    if not (directory / "complete").exists():
        asyncio.run(_install(specs, directory, prefix))
        (directory / "complete").touch()


async def _install(specs, directory, prefix):
    gateway = rattler.Gateway(cache_dir=PROGRAMS / "index")
    host = rattler.VirtualPackage.detect()
    records = await rattler.solve(["conda-forge"], specs, gateway=gateway, virtual_packages=host)
    cache = PROGRAMS / "packages"
    await rattler.install(
        records, directory, cache_dir=cache, show_progress=False, alternative_target_prefix=prefix
    )


if __name__ == "__main__":
    root, prefix, *specs = sys.argv[1:]
    provide(specs, Path(root + prefix), prefix)
    # rattler's worker threads may still call into Python, which aborts a process that is finalizing.
    os._exit(0)
