"""Programs for the tests that not every distribution packages, from conda-forge."""

from __future__ import annotations

import asyncio
import hashlib
import sys
from pathlib import Path

import rattler

PROGRAMS = Path(sys.prefix, "conda")


def installed(*specs: str) -> Path:
    """The bin directory of an environment with these packages. It is kept in the virtual environment."""
    prefix = PROGRAMS / hashlib.sha256(" ".join(specs).encode()).hexdigest()[:12]
    if not (prefix / "complete").exists():
        asyncio.run(_install(specs, prefix))
        (prefix / "complete").touch()
    return prefix / "bin"


async def _install(specs: tuple[str, ...], prefix: Path) -> None:
    gateway = rattler.Gateway(cache_dir=PROGRAMS / "index")
    host = rattler.VirtualPackage.detect()
    records = await rattler.solve(["conda-forge"], specs, gateway=gateway, virtual_packages=host)
    await rattler.install(records, prefix, cache_dir=PROGRAMS / "packages", show_progress=False)
