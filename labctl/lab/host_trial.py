"""Tries what a lab needs, with the lab's own code: a container, a node's disk, and labd's work.

`doctor` reports every trial. `up` tries the container before it spends minutes on an image.
"""

from __future__ import annotations

import contextlib
import os
import tempfile
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from labctl.base.errors import ActionFailed, CommandFailed, HostLacks, LabError, summary
from labctl.base.paths import SOCKET_PATH_MAX, LabPaths
from labctl.base.run import python_module, run
from labctl.base.text import Text
from labctl.bubble import start as bubble
from labctl.host import doctor
from labctl.host.needs import HostFinding, judge_trial
from labctl.lab import podman_check
from labctl.lab.bubble import prepare
from labctl.lab.engine import DEFAULT_DISK
from labctl.labfile.load import load_lab
from labctl.labfile.model import LabSpec
from labctl.nodes.engine import node_disk

SELF_TEST_SECONDS = 60.0
DISK_ID = "node-disk"


def findings(state: Path) -> list[HostFinding]:
    """Run the trials as root, and remove what they create. state: the directory for their files."""
    return [*_in_bubble(state), *_system_calls(), _bmc()]


def require_nodes_run(state: Path) -> None:
    """Raise HostLacks with the cause if this host cannot start a container node in this state directory."""
    try:
        with _temporary_bubble(doctor.existing(state)) as (paths, lab, _):
            trial = podman_check.try_container(paths, lab)
        if trial.said:
            raise trial.error()
    except LabError:
        # A missing feature of the kernel also makes podman's programs fail, so it is reported first.
        if lack := next((finding for finding in doctor.kernel_findings(state) if finding.blocks), None):
            raise HostLacks(lack.message, fix=lack.mend, code=podman_check.START_FAILED) from None
        raise


@contextlib.contextmanager
def _temporary_bubble(state: Path) -> Iterator[tuple[LabPaths, LabSpec, bubble.Bubble]]:
    """Start the namespaces of the built-in lab, without its nodes. Raises LabError.

    If the path of podman's socket would be too long in `state`, the system's temporary directory is used.
    """
    socket_path_fits = len(os.fsencode(state)) < SOCKET_PATH_MAX - len("/.try-12345678/x/podman.sock")
    with tempfile.TemporaryDirectory(prefix=".try-", dir=state if socket_path_fits else None) as folder:
        paths = LabPaths("trial", Path(folder, "x"))
        lab = load_lab(paths.lab)
        images = Path(folder, "images")  # podman requires the additional image store to exist
        images.mkdir()
        without_listeners = replace(prepare(lab, paths, images), forwards=[], ssh={}, bmcs=[])
        try:
            yield paths, lab, bubble.start(paths, without_listeners, lasting=False)
        finally:
            bubble.stop(paths)


def _in_bubble(state: Path) -> list[HostFinding]:
    """Try a container and a node's disk."""
    try:
        with _temporary_bubble(state) as (paths, lab, running):
            disk = node_disk.NodeDisk(node_disk.image_of(paths.root, lab.nodes[0].name), running.root)
            return [podman_check.finding(paths, lab), _node_disk(disk)]
    except LabError as error:
        return [podman_check.failed_finding(summary(error), error.fix)]


def _node_disk(disk: node_disk.NodeDisk) -> HostFinding:
    """Take a disk through a node's life: creation, a boot, a stall, a power loss and the next boot."""
    subject = Text("a node's disk")
    try:
        disk.create(DEFAULT_DISK)
        disk.provide()
        disk.set_stalled(stalled=True)
        disk.cut_power()
        disk.provide()
        disk.remove()
    except (LabError, OSError) as error:
        reason = summary(error) if isinstance(error, LabError) else str(error)
        # `up` gives the nodes no disks on a host that lacks support, and fails for any other reason.
        if isinstance(error, HostLacks) and error.code == node_disk.UNAVAILABLE:
            return judge_trial(DISK_ID, subject, reason, error.fix, required=False)
        fix = Text("set `x-lab.disk: host` in the lab file, and report this with labctl doctor --report FILE")
        return judge_trial(DISK_ID, subject, reason, fix)
    return judge_trial(DISK_ID, subject, None, "")


def _system_calls() -> list[HostFinding]:
    """labd runs without tracing, but a node that resets itself then closes its connections."""
    return [
        judge_trial(
            "system-calls",
            Text("the system calls pidfd_open and memfd_create"),
            _self_test(python_module("labctl.bubble.self_test", "descriptors")),
            Text("use Linux 5.3 or later; if labctl runs in a container, start that with --privileged"),
        ),
        judge_trial(
            "tracing",
            Text("tracing a node that resets itself"),
            _self_test(python_module("labctl.bubble.self_test", "tracing")),
            Text("allow root to use ptrace: see kernel.yama.ptrace_scope, and SELinux's deny_ptrace"),
            required=False,
        ),
    ]


def _bmc() -> HostFinding:
    """A library of another version can break fencing on a host that has everything else."""
    if reason := _self_test(["unshare", "--net", *python_module("labctl.bubble.bmc.self_test")]):
        message = Text("labctl's BMC does not work, so no node can be fenced: {reason}", reason=reason)
        return HostFinding.of("bmc", False, message, Text("reinstall labctl in a new virtual environment"))
    return HostFinding.of("bmc", True, Text("labctl's BMC accepts a login and a power command"))


def _self_test(argv: list[str]) -> str | None:
    """Run a test in its own process. Returns the last line of its error, or None if it passes."""
    try:
        run(argv, timeout=SELF_TEST_SECONDS)
    except ActionFailed as error:
        return error.details.splitlines()[-1] if isinstance(error, CommandFailed) else error.message
    return None
