"""The page's third-party JavaScript: pinned here, carried by a wheel, or else installed on first use."""

from __future__ import annotations

import hashlib
import io
import tarfile
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

from labctl.base.text import ProgressCallback, Text
from labctl.web import npm

BUNDLED = Path(__file__).with_name("bundled")  # only in a wheel (ci/distribution/build_hook.py)


class Package(NamedTuple):
    """integrity: from `npm view NAME@VERSION dist.integrity`.  files: served name → path in the package."""

    name: str
    version: str
    integrity: str
    files: Mapping[str, str]


PACKAGES = (
    Package(
        "preact",
        "11.3.0",
        "sha512-wVrk8JgYg6prRFvdGssPI+ZDFNKc5sAlihtovQ/9ZiLYgqctQMGCzlXuPUeYuAO7WwjTPLhvsrD+xMrHZqdKfg==",
        {"preact.js": "dist/preact.mjs", "hooks.js": "hooks/dist/hooks.mjs", "preact.LICENSE": "LICENSE"},
    ),
    Package(
        "htm",
        "3.1.1",
        "sha512-983Vyg8NwUE7JkZ6NmOqpCZ+sh1bKv2iYTlUkzlWmA5JD2acKoxd4KVxbMmxX/85mtfdnDmTFoNKcg5DGAvxNQ==",
        {"htm.js": "dist/htm.mjs", "htm.LICENSE": "LICENSE"},
    ),
    Package(
        "@xterm/xterm",
        "6.0.0",
        "sha512-TQwDdQGtwwDt+2cgKDLn0IRaSxYu1tSUjgKarSDkUM0ZNiSRXFpjxEsvc/Zgc5kq5omJ+V0a8/kIM2WD3sMOYg==",
        {"xterm.js": "lib/xterm.mjs", "xterm.css": "css/xterm.css", "xterm.LICENSE": "LICENSE"},
    ),
    Package(
        "@xterm/addon-fit",
        "0.11.0",
        "sha512-jYcgT6xtVYhnhgxh3QgYDnnNMYTcf8ElbxxFzX0IZo+vabQqSPAjC3c1wJrKB5E19VwQei89QCiZZP86DCPF7g==",
        {"addon-fit.js": "lib/addon-fit.mjs", "addon-fit.LICENSE": "LICENSE"},
    ),
    Package(
        "@xterm/addon-unicode11",
        "0.9.0",
        "sha512-FxDnYcyuXhNl+XSqGZL/t0U9eiNb/q3EWT5rYkQT/zuig8Gz/VagnQANKHdDWFM2lTMk9ly0EFQxxxtZUoRetw==",
        {"addon-unicode11.js": "lib/addon-unicode11.mjs", "addon-unicode11.LICENSE": "LICENSE"},
    ),
)
AXE = Package(
    "axe-core",
    "4.14.1",
    "sha512-FHfa+lmNjQZfJz1q8wKqIDwC6DExcHt/pkjNQb09a3NPjCKg2rhu5qb2S4r76ASyFNNtuFooJpZe37OgudVGtQ==",
    {"axe.min.js": "axe.min.js"},
)
"""For the accessibility tests; it is never served."""


def fetch(package: Package, config: Mapping[str, str] | None = None) -> dict[str, bytes]:
    """The package's files by their served names. config: see npm.settings(). Raises HostLacks."""
    config = npm.settings([Path.home()]) if config is None else config
    tarball = npm.download(package.name, package.version, package.integrity, config)
    found = {}
    with tarfile.open(fileobj=io.BytesIO(tarball)) as archive:
        for name, path in package.files.items():
            member = archive.extractfile(f"package/{path}")
            # A browser resolves a bare name only with an import map, which would be an inline script.
            found[name] = member.read().replace(b'from"preact"', b'from"./preact.js"') if member else b""
    return found


def installed(
    cache: Path,
    config: Mapping[str, str] | None = None,
    say: ProgressCallback = lambda _: None,
    packages: tuple[Package, ...] = PACKAGES,
) -> Path:
    """The directory of all files: the wheel's, or one in `cache`, which is filled if necessary.

    Raises HostLacks, OSError.
    """
    edition = hashlib.sha256(repr(packages).encode()).hexdigest()[:12]
    for directory in (BUNDLED / edition, cache / edition):
        if all((directory / name).is_file() for package in packages for name in package.files):
            return directory
    files: dict[str, bytes] = {}
    for package in packages:
        say(Text("downloading {package}", package=f"{package.name}@{package.version}"))
        files |= fetch(package, config)
    directory.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=cache) as partial:
        for name, content in files.items():  # each file appears complete, also for a concurrent call
            Path(partial, name).write_bytes(content)
            Path(partial, name).replace(directory / name)
    return directory
