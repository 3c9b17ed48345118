"""`labctl doctor --report`: the facts that a bug report needs, without secrets."""

from __future__ import annotations

import os
import platform
import re
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

import labctl
from labctl.base import revision
from labctl.base.errors import LabError
from labctl.base.files import tail
from labctl.base.password_mask import PasswordMask
from labctl.base.paths import LabPaths, image_store, lab_paths
from labctl.bubble import start as bubble
from labctl.host.needs import HostFinding
from labctl.lab import resolved, verdicts
from labctl.lab.down import labs
from labctl.lab.passwords import configured_passwords, generated_keys, variables_of
from labctl.lab.up.request import mode_of

FORMAT = 1
LOG_BYTES = 32 * 1024


def bug_report(findings: Sequence[HostFinding]) -> dict[str, Any]:
    """The report as JSON (docs/how-to/troubleshooting.md). Nothing is read from inside a user's node."""
    document = {
        "format": FORMAT,
        "version": labctl.__version__,
        "commit": revision.commit(),
        "host": _host(),
        "variables": sorted(name for name in os.environ if re.match(r"(?i)labctl_|.*_proxy$", name)),
        "findings": [finding.document() for finding in findings],
        "verdicts": [verdict.model_dump() for verdict in verdicts.load_all()],
        "acceptance_logs": _logs(verdicts.directory() / "logs", "*/*.log"),
        "build_logs": _logs(image_store(), "logs/*.log"),
        "labs": {name: _lab(lab_paths(name)) for name in labs()},
    }
    mask = PasswordMask()
    return {key: mask.in_document(value) for key, value in document.items()}


def _host() -> dict[str, Any]:
    distribution = ""
    with suppress(OSError):
        distribution = platform.freedesktop_os_release()["PRETTY_NAME"]
    return {
        "distribution": distribution,
        "kernel": platform.release(),
        "architecture": platform.machine(),
        "cpus": os.cpu_count(),
        "load": os.getloadavg(),
        "init": "".join(_tail(Path("/proc/1/comm"))),
        "security_modules": "".join(_tail(Path("/sys/kernel/security/lsm"))),
        "cgroup_mounts": [line for line in _tail(Path("/proc/mounts")) if line.startswith("cgroup")],
    }


def _lab(paths: LabPaths) -> dict[str, Any]:
    """A lab whose secrets cannot be read contributes no logs, because they could not be redacted."""
    try:
        record = resolved.load(paths)
    except (LabError, OSError, ValueError) as error:
        return {"unreadable": type(error).__name__}
    if record is None:
        return {"unreadable": "no record"}
    if (keys := generated_keys(paths)) is None:
        return {"unreadable": "no keys"}
    variables = [value for _, value in variables_of(record)]  # a bug report needs none of them
    mask = PasswordMask([*keys, *configured_passwords(record), *variables])
    return {
        "version": record.version,
        "running": bubble.find(paths) is not None,
        "family": record.lab.family,
        "image": record.image,
        "driver": record.lab.storage.driver,
        "mode": mode_of(record.lab),
        "nodes": len(record.lab.nodes),
        "until": record.until.value,
        "pace": record.timeout_factor,
        "logs": mask.in_document(_logs(paths.logs, "*.log")),
    }


def _logs(directory: Path, pattern: str) -> dict[str, list[str]]:
    return {str(path.relative_to(directory)): _tail(path) for path in sorted(directory.glob(pattern))}


def _tail(path: Path) -> list[str]:
    """The complete lines in the last LOG_BYTES of a file: half of a secret would not be recognised."""
    return tail(path, LOG_BYTES).splitlines()
