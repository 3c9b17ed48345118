"""`labctl doctor --report`: the facts that a bug report needs, without secrets."""

from __future__ import annotations

import json
import os
import platform
import re
import shlex
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any
from urllib.parse import quote_plus

import labctl
from labctl.base import revision
from labctl.base.errors import LabError
from labctl.base.files import tail
from labctl.base.paths import LabPaths, image_store, lab_paths
from labctl.bubble import start as bubble
from labctl.host.needs import HostFinding
from labctl.lab import resolved, verdicts
from labctl.lab.down import labs
from labctl.lab.up.request import mode_of
from labctl.labfile.sections import Credentials

FORMAT = 1
LOG_BYTES = 32 * 1024
REDACTED = "[redacted]"
SHORTEST_VARIABLE = 4  # a variable with a value such as 1 would blank out every such digit
_CREDENTIALS = re.compile(
    r"""(?P<url>://)[^/\s]+(?=@)
      | (?P<key>(?:password|passwd|secret|token|authorization)\\?["']?\s*[=:]\s*).+""",
    re.IGNORECASE | re.VERBOSE,
)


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
    return {key: _redacted(value, ()) for key, value in document.items()}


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
        keys = json.loads((paths.secrets / "secrets.json").read_text())
    except (LabError, OSError, ValueError) as error:
        return {"unreadable": type(error).__name__}
    if record is None:
        return {"unreadable": "no record"}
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
        "logs": _redacted(_logs(paths.logs, "*.log"), set(_secrets(record, keys))),
    }


def _secrets(record: resolved.ResolvedLab, keys: Mapping[str, str]) -> Iterator[str]:
    """Each line of each secret of a lab, in the forms that a log may hold."""
    lab = record.lab
    variables = [*record.options.variables.values()]
    variables += [value for node in lab.nodes for value in node.extras.environment.values()]
    values = {
        *keys.values(),
        *lab.credentials.model_dump().values(),
        lab.fencing.password,
        *(lab.storage.chap.model_dump().values() if lab.storage.chap else ()),
        *(value for value in variables if len(value) >= SHORTEST_VARIABLE),
    }
    for value in filter(None, values - {Credentials().root_password}):  # the default is documented
        for line in filter(str.strip, value.splitlines()):
            yield from (line, json.dumps(line)[1:-1], quote_plus(line), shlex.quote(line))


def _logs(directory: Path, pattern: str) -> dict[str, list[str]]:
    return {str(path.relative_to(directory)): _tail(path) for path in sorted(directory.glob(pattern))}


def _tail(path: Path) -> list[str]:
    """The complete lines in the last LOG_BYTES of a file: half of a secret would not be recognised."""
    return tail(path, LOG_BYTES).splitlines()


def _redacted(value: Any, secrets: Collection[str]) -> Any:
    if isinstance(value, dict):
        return {key: _redacted(item, secrets) for key, item in value.items()}
    if isinstance(value, list):
        return [_redacted(item, secrets) for item in value]
    if not isinstance(value, str):
        return value
    for secret in sorted(secrets, key=len, reverse=True):
        value = value.replace(secret, REDACTED)
    return _CREDENTIALS.sub(lambda found: (found["url"] or found["key"]) + REDACTED, value)
