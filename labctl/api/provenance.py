"""What a lab is made of: its lab files and its nodes' packages. Reports and the evidence record both."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from pathlib import Path

from labctl.api.common.result import Result
from labctl.base.errors import LabError
from labctl.base.paths import lab_paths
from labctl.base.threads import in_parallel
from labctl.lab.provision import record, sources
from labctl.lab.provision.plan import reason_to_provision
from labctl.lab.resolved import ResolvedLab
from labctl.labfile.load import scenario_file
from labctl.nodes.engine.base import Engine

MAX_LAB_FILE_BYTES = 1 << 20
QUERY_SECONDS = 30.0
CLUSTER_PACKAGES = ("pacemaker", "corosync", "pcs", "resource-agents")
# Both print "NAME VERSION", as the image's list has them (images/common/finish).
LIST_INSTALLED = r"""
if command -v dpkg-query >/dev/null; then
    dpkg-query -W -f '${db:Status-Status} ${Package} ${Version}\n' | sed -n 's/^installed //p'
else
    rpm -qa --qf '%{NAME} %{EVR}\n' | sort
fi"""
# An empty line separates the two lists.
LIST_WITH_IMAGE = f"{LIST_INSTALLED}; echo; cat /usr/lib/labctl/packages.list 2>/dev/null || :"


class LabFileCopy(Result):
    path: str
    text: str


class PackageVersion(Result):
    name: str
    version: str
    nodes: list[str]


def lab_files(resolved: ResolvedLab) -> list[LabFileCopy]:
    """Read the files that `up` has merged, and then the scripts that its steps run or copy.

    One that is gone, or was a pipe, is left out. Other copied files may be large, or be keys.
    """
    texts = {path: _read(path) for path in _lab_file_paths(resolved)}
    for step in resolved.provision:
        if step.source and ((text := _read(step.source)).startswith("#!") or step.kind == "script"):
            texts[step.source] = text
    return [LabFileCopy(path=str(path), text=text) for path, text in texts.items() if text]


def _read(path: Path) -> str:
    with contextlib.suppress(OSError):
        if path.is_file() and path.stat().st_size <= MAX_LAB_FILE_BYTES:
            return path.read_text("utf-8-sig", errors="replace")
    return ""


def have_lab_files_changed(resolved: ResolvedLab) -> bool:
    """Whether the files no longer describe the lab that `up` has made of them."""
    if not all(path.is_file() for path in _lab_file_paths(resolved)):
        return True
    has_cloud_image = bool(resolved.machines and resolved.machines.source)
    try:
        _, now = resolved.options.described(
            resolved.lab.name, lambda _: None, resolved.described, has_cloud_image=has_cloud_image
        )
        steps = sources.load(now.provision)
    except LabError:
        return True
    done = record.load(lab_paths(resolved.lab.name).root)
    are_steps_due = reason_to_provision(steps, record.describing(resolved.lab, steps), done)
    return now.model_dump() != resolved.described.model_dump() or bool(are_steps_due)


def _lab_file_paths(resolved: ResolvedLab) -> list[Path]:
    options = resolved.options
    scenario = scenario_file(options.scenario) if options.scenario else None
    return [path for path in (resolved.described.source, scenario, *options.overrides) if path]


def installed_packages(engine: Engine, node: str) -> str:
    """Return a line with the name and version of each package; "" if the node does not answer."""
    return _output(engine, node, LIST_INSTALLED)


def tested_packages(engine: Engine, resolved: ResolvedLab, nodes: Sequence[str]) -> list[PackageVersion]:
    """Return the cluster's packages, the lab file's, and those installed since, apart from libraries."""
    lab = resolved.lab

    def versions(node: str) -> dict[str, str]:
        entries = (*lab.node(node).extras.packages, *(CLUSTER_PACKAGES if lab.cluster.enabled else ()))
        listed, _, listed_in_image = _output(engine, node, LIST_WITH_IMAGE).partition("\n\n")
        installed = _parse(listed)
        of_image = _parse(listed_in_image) or installed
        added = (name for name, version in installed.items() if of_image.get(name) != version)
        names = [entry.partition("=")[0] for entry in entries]  # a pin is NAME=VERSION
        names += [name for name in added if not name.startswith("lib")]
        return {name: installed[name] for name in names if name in installed}

    nodes_by_package: dict[tuple[str, str], list[str]] = {}
    for node, found in zip(nodes, in_parallel(versions, nodes), strict=True):
        for package in found.items():
            nodes_by_package.setdefault(package, []).append(node)
    return [
        PackageVersion(name=name, version=version, nodes=having)
        for (name, version), having in nodes_by_package.items()
    ]


def _output(engine: Engine, node: str, script: str) -> str:
    with contextlib.suppress(LabError):
        return engine.node(node).run(["sh", "-c", script], timeout=QUERY_SECONDS).stdout
    return ""


def _parse(listing: str) -> dict[str, str]:
    return {name: version for name, _, version in (line.partition(" ") for line in listing.splitlines())}
