"""A running container as its OCI runtime knows it, read from the container's monitor process, conmon.

The options of conmon(8) have the container's name, runtime and bundle. podman 4.3 to 5.8 pass them alike
(sharedConmonArgs in libpod/oci_conmon_common.go), and reading them takes less time than a request to podman.
"""

from __future__ import annotations

import contextlib
import itertools
import os
import re
import resource
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Self

from labctl.base import files
from labctl.base.errors import ActionFailed
from labctl.base.text import Text
from labctl.host.limits import has_capability

# The runroot of the lab's storage.conf. The bubble's /run is empty at every start, so run-time state does not
# outlive the processes that it describes.
RUN_ROOT = Path("/run/containers/storage")
RUN_DIRECTORY = f"{RUN_ROOT.relative_to('/')}/overlay-containers/{{id}}/userdata"  # of a container
FORKED_WITHOUT_EXEC = 0x40  # PF_FORKNOEXEC, in the flags of proc_pid_stat(5)
# In the order of their numbers, which is that of /proc/PID/limits.
LIMITS = (
    "CPU", "FSIZE", "DATA", "STACK", "CORE", "RSS", "NPROC", "NOFILE", "MEMLOCK", "AS", "LOCKS", "SIGPENDING",
    "MSGQUEUE", "NICE", "RTPRIO", "RTTIME",
)  # fmt: skip
UNLIMITED = 2**64 - 1


def not_started(container: str, reason: object) -> ActionFailed:
    return ActionFailed(
        Text("Cannot start a command on {node}: {reason}", node=container, reason=reason),
        code="exec.not_started",
    )


@dataclass(frozen=True)
class RuntimeContainer:
    """One boot of a container.

    runtime: the path of its runtime in the bubble.
    settings: `process` of its config.json (OCI runtime specification).
    inherited_limits: the soft and hard limits of its monitor, which are those of podman, by their names.
    policy_namespace: its AppArmor namespace (labctl.bubble.apparmor); "" if it has the caller's.
    """

    id: str
    runtime: str
    settings: Mapping[str, Any]
    inherited_limits: Mapping[str, tuple[int, int]]
    policy_namespace: str

    @classmethod
    def find(cls, root: Path, name: str) -> Self:
        """Raises ActionFailed unless it runs. root: the bubble's root directory, as this process sees it."""
        with contextlib.suppress(OSError):  # the lab has ended
            for pid_file in root.glob(RUN_DIRECTORY.format(id="*") + "/conmon.pid"):
                # A container that is off keeps its files, and one that starts may have empty ones.
                with contextlib.suppress(OSError, KeyError, ValueError):
                    if container := cls._of_monitor(root, _process(root, pid_file), name):
                        return container
        raise not_started(name, Text("its container is not running"))

    @classmethod
    def _of_monitor(cls, root: Path, conmon: Path, name: str) -> Self | None:
        """Return the container of this monitor, if it has that name and has been started."""
        options = dict(itertools.pairwise(os.fsdecode((conmon / "cmdline").read_bytes()).split("\0")))
        if options["-n"] != name:
            return None
        bundle, pid_file = (root / options[path].lstrip("/") for path in ("-b", "-p"))
        if not has_started(_process(root, pid_file)):
            return None
        in_namespace = re.match(r":([^:]+):", files.read(conmon / "attr/apparmor/current"))
        return cls(
            id=options["-c"],
            runtime=options["-r"],
            settings=files.read_object(bundle / "config.json")["process"],
            inherited_limits=_limits_of(conmon),
            policy_namespace=in_namespace[1] if in_namespace else "",
        )

    def process(self, argv: Sequence[str], directory: str, environment: Mapping[str, str]) -> dict[str, Any]:
        """Describe a further process for the runtime, as prepareProcessExec() in podman's libpod does.

        It has the user, capabilities, labels and variables of the container's first process. Every limit is
        stated, or the command would inherit the caller's.
        """
        configured = {
            limit["type"]: (limit["soft"], limit["hard"]) for limit in self.settings.get("rlimits", ())
        }
        limits = _within_reach({**self.inherited_limits, **configured})
        variables = dict(entry.partition("=")[::2] for entry in self.settings["env"]) | dict(environment)
        return {
            **self.settings,
            "terminal": False,
            "args": list(argv),
            "cwd": directory,
            "env": [f"{name}={value}" for name, value in variables.items()],
            "rlimits": [{"type": name, "soft": soft, "hard": hard} for name, (soft, hard) in limits.items()],
        }


def _process(root: Path, pid_file: Path) -> Path:
    return root / f"proc/{int(pid_file.read_bytes())}"


def has_started(init: Path) -> bool:
    """Whether a container's first process has executed its program.

    After podman-init(1) it is still a fork of the runtime. That would accept a command, although the node is
    off and lacks its guards for the host.
    """
    flags = int((init / "stat").read_bytes().rpartition(b")")[2].split()[6])
    return not flags & FORKED_WITHOUT_EXEC


def _limits_of(process: Path) -> dict[str, tuple[int, int]]:
    """Read proc_pid_limits(5): the soft and hard limit of each resource."""
    rows = re.findall(r"(\d+|unlimited) +(\d+|unlimited)", files.read(process / "limits"))
    pairs = ([UNLIMITED if word == "unlimited" else int(word) for word in row] for row in rows)
    return {f"RLIMIT_{name}": (soft, hard) for name, (soft, hard) in zip(LIMITS, pairs, strict=False)}


def _within_reach(limits: Mapping[str, tuple[int, int]]) -> Mapping[str, tuple[int, int]]:
    """Lower the limits to this process's hard ones if it may not raise those, or the runtime would fail."""
    if has_capability("SYS_RESOURCE"):
        return limits
    lowered = {}
    for name, (soft, hard) in limits.items():
        own = resource.getrlimit(LIMITS.index(name.removeprefix("RLIMIT_")))[1]
        highest = UNLIMITED if own == resource.RLIM_INFINITY else own
        lowered[name] = min(soft, highest), min(hard, highest)
    return lowered
