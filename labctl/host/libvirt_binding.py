"""libvirt's Python binding, wherever this host has it.

labctl mostly runs in a virtual environment, which does not see the distribution's packages, and the
registry has the binding only as source, to be compiled against libvirt's headers. So the distribution's
build is taken as well, file by file: a whole site directory on sys.path would shadow labctl's own versions
of other packages. For another Python than the distribution's, labctl.host.libvirt_build compiles it.
"""

from __future__ import annotations

import importlib
import importlib.machinery
import importlib.util
import os
import sys
import sysconfig
import threading
from collections.abc import Iterator, Sequence
from pathlib import Path
from types import ModuleType

from labctl.base.errors import HostLacks
from labctl.base.paths import state_root
from labctl.base.text import Text
from labctl.host import packages

# Where distributions keep Python modules: Debian and Ubuntu; Fedora, RHEL and SUSE; Arch.
SITE_FOLDERS = (
    "usr/lib/python3/dist-packages",
    "usr/lib64/python3.*/site-packages",
    "usr/lib/python3.*/site-packages",
)
# The Python module and the extension module below it.
LIBVIRT = ("libvirt", "libvirtmod")
LIBVIRT_QEMU = ("libvirt_qemu", "libvirtmod_qemu")

_loading = threading.Lock()


def binding() -> ModuleType:
    """The module `libvirt`. Raises HostLacks when there is none that this Python can load."""
    return load(LIBVIRT)


def agent_binding() -> ModuleType:
    """The module `libvirt_qemu`, for the guest agent's own commands. Raises HostLacks, as binding() does."""
    binding()  # it imports libvirt by name
    return load(LIBVIRT_QEMU)


def built_directory() -> Path:
    """Return the directory for a binding that labctl has compiled for this kind of Python."""
    return state_root() / "bindings" / str(sysconfig.get_config_var("SOABI"))


def load(
    names: tuple[str, str],
    *,
    root: Path = Path("/"),
    suffixes: Sequence[str] = importlib.machinery.EXTENSION_SUFFIXES,
) -> ModuleType:
    """The first of names, imported as usual, else from the distribution below root, or labctl's build.

    names: the Python module and the extension module that it imports.  suffixes: see candidates().
    Raises HostLacks; its remedy is the command that installs what is missing.
    """
    with _loading:
        try:
            return importlib.import_module(names[0])
        except ImportError as error:
            tried = [f"import {names[0]}: {error}"]
        for source, built in candidates(names, root, suffixes):
            try:
                _load_file(names[1], built)
                return _load_file(names[0], source)
            except ImportError as error:
                sys.modules.pop(names[1], None)
                tried.append(f"{built}: {error}")
    raise HostLacks(
        Text(
            "Python {version} cannot load the libvirt bindings.",
            version=".".join(map(str, sys.version_info[:2])),
        ),
        details="\n".join(tried),
        fix=_fix(names[0], root),
        code="host.libvirt_binding_missing",
    )


def candidates(names: tuple[str, str], root: Path, suffixes: Sequence[str]) -> Iterator[tuple[Path, Path]]:
    """Pairs of (Python module, extension module) files with an ABI tag in suffixes, best match first.

    suffixes: as in importlib.machinery.EXTENSION_SUFFIXES, such as ".cpython-311-x86_64-linux-gnu.so".
    """
    plain, extension = names
    of_distribution = [folder for pattern in SITE_FOLDERS for folder in sorted(root.glob(pattern))]
    for folder in (*of_distribution, built_directory()):
        source = folder / f"{plain}.py"
        for suffix in suffixes:
            built = folder / f"{extension}{suffix}"
            # Unlike Path.is_file() before Python 3.14, this is False in a directory that only root may read.
            if os.path.isfile(source) and os.path.isfile(built):  # noqa: PTH113
                yield source, built


def _load_file(name: str, path: Path) -> ModuleType:
    """Import a file under a name, without its folder on sys.path. Raises ImportError, and leaves nothing."""
    spec = importlib.util.spec_from_file_location(name, path)
    if spec is None or spec.loader is None:
        raise ImportError(f"{path} is no module", name=name, path=str(path))
    module = importlib.util.module_from_spec(spec)
    sys.modules[name] = module
    try:
        spec.loader.exec_module(module)
    except BaseException:
        sys.modules.pop(name, None)
        raise
    return module


def _fix(name: str, root: Path) -> str:
    """The fix: install the distribution's package, or build from source if that is for another Python."""
    there = any((folder / f"{name}.py").is_file() for site in SITE_FOLDERS for folder in root.glob(site))
    if there:
        return Text(
            "run `labctl up --mode vm` or `labctl build --mode vm`, which compile them for this Python"
        )
    needs = [need for need in packages.table() if need.group == "vm" and "libvirt.py" in need.name]
    return packages.install_hint(needs, packages.manager())
