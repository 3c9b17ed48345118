"""Compiles libvirt's Python binding for a Python that the distribution's package does not fit.

That is conda's, uv's and pyenv's, and the additional Python that labctl needs on Enterprise Linux 9. The
result is kept in the state directory, because the environments of pipx and uv have no pip.
"""

from __future__ import annotations

import os
import shutil
import sys
import sysconfig
from pathlib import Path

from labctl.base import files
from labctl.base.context import current
from labctl.base.errors import CommandFailed, HostLacks
from labctl.base.run import python_module, run
from labctl.base.text import Joined, Text
from labctl.host import packages
from labctl.host.libvirt_binding import agent_binding, built_directory
from labctl.host.pip_settings import pip_files, pip_variables

REQUIREMENT = "libvirt-python>=9.0"  # as in the extra `vm` of pyproject.toml
BUILD_SECONDS = 900.0
# The packages with Python.h, for a distribution's additional Python. Other builders ship that file.
HEADER_PACKAGES = {"apt": "python3.{}-dev", "dnf": "python3.{}-devel", "zypper": "python3{}-devel"}
# Python remembers its builder's commands: uv's name clang, and conda's a linker that rejects the host's
# libraries. setuptools prefers these variables (customize_compiler() in its _distutils/sysconfig.py).
HOST_COMPILER = {"CC": "gcc", "LDSHARED": "gcc -shared"}


def provide_binding() -> None:
    """Compile the binding if this Python can load none, and the context permits installations.

    Raises HostLacks, TimedOut.
    """
    if not current().install_packages or os.environ.get("LABCTL_NO_INSTALL") or _can_load():
        return
    packages.install_missing(["binding"])
    _install_python_headers()
    directory = built_directory()
    directory.parent.mkdir(parents=True, exist_ok=True)
    awaited = Text("another labctl to compile libvirt's Python bindings")
    with files.locked(directory.parent, awaited, timeout=BUILD_SECONDS):
        if not _can_load():
            current().note(Text("Compiling libvirt's Python bindings for {python}.", python=sys.executable))
            _compile_into(directory)


def _can_load() -> bool:
    try:
        agent_binding()
    except HostLacks:
        return False
    return True


def _install_python_headers() -> None:
    package = HEADER_PACKAGES.get(packages.manager() or "")
    if package and not Path(sysconfig.get_path("include"), "Python.h").exists():
        packages.install([package.format(sys.version_info.minor)], on_line=current().say)


def _compile_into(directory: Path) -> None:
    """Replace the directory by a new build. An interrupted build leaves only files that the next removes."""
    work = directory.with_name(".partial")
    shutil.rmtree(work, ignore_errors=True)
    pip = [str(work / "venv/bin/python"), "-P", "-m", "pip", "install", "--no-input", "--no-cache-dir"]
    try:
        run(python_module("venv", str(work / "venv")), timeout=BUILD_SECONDS)
        variables = pip_variables(os.environ, work / "venv") | HOST_COMPILER
        run([*pip, "--target", work / "result", REQUIREMENT], timeout=BUILD_SECONDS, env=variables)
        shutil.rmtree(directory, ignore_errors=True)
        (work / "result").rename(directory)
    except CommandFailed as error:
        files = ", ".join(pip_files(os.environ, work / "venv"))
        settings = [Text("pip's settings were read from {files}.", files=files)] if files else []
        raise HostLacks(
            Text("Cannot compile libvirt's Python bindings for {python}.", python=sys.executable),
            details=Joined("\n", [*settings, error.details]),
            fix=Text("check the access to PyPI, or install labctl with the distribution's default Python"),
            code="host.libvirt_binding_missing",
        ) from None
    finally:
        shutil.rmtree(work, ignore_errors=True)
