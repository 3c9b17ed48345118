"""containers.conf(5) for labctl's own podmans: those of the labs, and the one of the image store.

They get a file of their own by CONTAINERS_CONF, and then podman reads no other.  What the host's files say
about its programs has to come from here: a host may have an old crun in /usr/bin, where podman looks first,
and the one that fits its podman in a directory that a drop-in names.
"""

from __future__ import annotations

import json
import os
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from labctl.base.errors import LabError
from labctl.base.run import run
from labctl.host.packages import MORE_PATH

# In podman's order, later ones win; podman 6 has drop-ins for root alone, too.
HOST_FILES = (
    "usr/share/containers/containers.conf",
    "usr/share/containers/containers.conf.d/*.conf",
    "usr/share/containers/containers.rootful.conf.d/*.conf",
    "etc/containers/containers.conf",
    "etc/containers/containers.conf.d/*.conf",
    "etc/containers/containers.rootful.conf.d/*.conf",
)
# Name more such files. podman reads the second one in addition to ours, so it has to be emptied.
NAMED_BY = ("CONTAINERS_CONF", "CONTAINERS_CONF_OVERRIDE")
# The environment of a podman that needs no settings, so that it does not fail on faulty ones of the host.
WITHOUT_SETTINGS = {
    **dict.fromkeys(NAMED_BY, os.devnull),
    "CONTAINERS_STORAGE_CONF": str(Path(__file__).with_name("storage.conf")),
}
LAB_TMP_DIR = Path("/run/libpod")  # tmp_dir of a lab's podman, in the lab's own /run
# runc refuses a node's mounts below /proc/sys (checkProcMount() in its libcontainer/rootfs_linux.go).
RUNTIME = "crun"
# helper_binaries_dir's default.
HELPERS = (
    "/usr/local/libexec/podman", "/usr/local/lib/podman", "/usr/libexec/podman", "/usr/lib/podman",
)  # fmt: skip
FOLDERS = ("/usr/bin", "/bin", *MORE_PATH)  # where podman looks for a program besides PATH
ANSWER_SECONDS = 10.0
# The first that takes NETAVARK_FW=none, and nftables (its src/firewall/mod.rs).
NETAVARK_WITHOUT_FIREWALL = (1, 6)
NETAVARK_WITH_NFTABLES = (1, 10)


@dataclass(frozen=True)
class Programs:
    """The programs that podman is to start; None for one that the host lacks.

    helpers: the directories of podman's helpers, the one with the netavark to take first.
    """

    runtime: Path | None
    conmon: Path | None
    netavark: Path | None
    helpers: tuple[str, ...]

    def netavark_version(self) -> tuple[int, ...] | None:
        """None if there is no netavark, or it does not start."""
        return version(self.netavark) if self.netavark else None


def programs(root: Path = Path("/")) -> Programs:
    """The newest of each that the host has, wherever podman or the host's configuration looks for it.

    root: where the host's files are.
    """
    engine = host_engine(root)
    named = _paths(engine.get("helper_binaries_dir"))
    netavark = newest(candidates("netavark", [f"{folder}/netavark" for folder in (*named, *HELPERS)]))
    first = [str(netavark.parent)] if netavark else []
    return Programs(
        runtime=newest(candidates(RUNTIME, _paths(engine.get("runtimes", {}).get(RUNTIME)))),
        conmon=newest(candidates("conmon", _paths(engine.get("conmon_path")))),
        netavark=netavark,
        helpers=tuple(dict.fromkeys((*first, *named, *HELPERS))),
    )


def host_engine(root: Path = Path("/")) -> dict[str, Any]:
    """The table [engine] of the host's own files, put together; a file that cannot be read counts as none."""
    import tomllib  # only who starts a podman has use for it

    engine: dict[str, Any] = {}
    files = [path for pattern in HOST_FILES for path in sorted(root.glob(pattern))]
    for path in (*files, *(Path(os.environ[name]) for name in NAMED_BY if os.environ.get(name))):
        try:
            # The distribution's file is 800 lines of comments, which tomllib is slow to pass.
            lines = (line for line in path.read_text().splitlines() if not line.startswith("#"))
            table = tomllib.loads("\n".join(lines)).get("engine", {})
        except (OSError, ValueError):
            continue
        if isinstance(table, dict):
            runtimes = {**engine.get("runtimes", {}), **table.get("runtimes", {})}
            engine = {**engine, **table, "runtimes": runtimes}
    return engine


def environment(directory: Path) -> dict[str, str]:
    """The variables that make podman read only the containers.conf and storage.conf in this directory."""
    return {
        "CONTAINERS_CONF": str(directory / "containers.conf"),
        "CONTAINERS_CONF_OVERRIDE": "",
        "CONTAINERS_STORAGE_CONF": str(directory / "storage.conf"),
    }


def storage_conf(graph_root: Path, run_root: Path) -> str:
    """The text of containers-storage.conf(5); tables below [storage] may follow it."""
    values = {"driver": "overlay", "runroot": str(run_root), "graphroot": str(graph_root)}
    return "".join(_table("storage", values))


def candidates(name: str, named: Iterable[str] = ()) -> list[Path]:
    """Every program of this name: those named, then those on PATH and where podman looks; each once."""
    folders = [*os.environ.get("PATH", os.defpath).split(os.pathsep), *FOLDERS]
    found: dict[Path, Path] = {}
    for path in (*map(Path, named), *(Path(folder, name) for folder in folders)):
        if path.is_absolute() and path.is_file() and os.access(path, os.X_OK):
            found.setdefault(path.resolve(), path)
    return list(found.values())


def newest(paths: Sequence[Path]) -> Path | None:
    """The path with the highest version; the first in a tie. A single path is returned without running it."""
    if len(paths) < 2:
        return next(iter(paths), None)
    return max(paths, key=lambda path: version(path) or ())


def version(program: Path) -> tuple[int, ...] | None:
    """What `program --version` says; None when it does not start."""
    try:
        answer = run([program, "--version"], timeout=ANSWER_SECONDS, check=False)
    except (LabError, OSError):
        return None
    return parse_version(answer.stdout) if answer.ok else None


def containers_conf(
    chosen: Programs,
    *,
    networks: Path,
    tmp: Path,
    events: str,
    env: Mapping[str, str] | None = None,
) -> str:
    """The file's text; tables other than [network] and [engine] may follow it.

    env: what podman hands to the programs it starts.  Its own service would inherit that, but not the
    `podman container cleanup` by which conmon ends a container.
    """
    engine: dict[str, object] = {
        "cgroup_manager": "cgroupfs",
        "events_logger": events,
        "runtime": RUNTIME,
        "tmp_dir": str(tmp),
        "helper_binaries_dir": list(chosen.helpers),
        "env": [f"{name}={value}" for name, value in (env or {}).items()],
    }
    runtimes: dict[str, object] = {}
    if chosen.conmon:
        engine["conmon_path"] = [str(chosen.conmon)]
    if chosen.runtime:
        runtimes[RUNTIME] = [str(chosen.runtime)]
    network: dict[str, object] = {"network_backend": "netavark", "network_config_dir": str(networks)}
    tables = {"network": network, "engine": engine, "engine.runtimes": runtimes}
    return "".join(line for name, table in tables.items() for line in _table(name, table))


def _table(name: str, values: Mapping[str, object]) -> Iterator[str]:
    """A table of TOML, whose strings and arrays are JSON's."""
    yield f"[{name}]\n"
    for key, value in values.items():
        yield f"{key} = {json.dumps(value, ensure_ascii=False)}\n"


def _paths(value: object) -> list[str]:
    """The strings of an array, which may also hold {append=true}."""
    return [item for item in value if isinstance(item, str)] if isinstance(value, list) else []


def parse_version(text: str) -> tuple[int, ...] | None:
    """The first dotted number of a text: 'podman version 4.3.1' gives (4, 3, 1)."""
    found = re.search(r"\d+(?:\.\d+)+", text)
    return tuple(int(part) for part in found.group().split(".")) if found else None
