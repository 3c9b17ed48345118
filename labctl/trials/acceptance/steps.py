"""The acceptance test itself: what a user does with a lab, done once in a temporary lab of two nodes."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Collection, Sequence
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from typing import cast

from labctl.base import internal_failures
from labctl.base.deadline import scaled
from labctl.base.errors import ActionFailed, Busy, HostLacks, LabError
from labctl.base.paths import lab_paths
from labctl.base.text import Joined, ProgressCallback, Text
from labctl.base.threads import in_parallel
from labctl.bubble import start as bubble
from labctl.course.contents import named_by_exercises
from labctl.diagnose.checks.result import CheckStatus
from labctl.guest.scripts.probe import TOOLS
from labctl.lab import resolved
from labctl.lab.engine import engine_of
from labctl.lab.logins import LOGINS
from labctl.lab.progress import UpProgress
from labctl.lab.snapshots import capture
from labctl.lab.snapshots.restore import restore
from labctl.lab.up.bring_up import bring_up_locked, locked
from labctl.lab.up.options import Mode, Storage, UpOptions
from labctl.lab.up.request import MIXED, UpRequest
from labctl.lab.validate import validate_lab
from labctl.lab.verdicts import Combination
from labctl.labfile import image_contents as contents
from labctl.labfile.family import load_family
from labctl.nodes.facts import parse_failed_units
from labctl.nodes.storage.base import NONE
from labctl.nodes.storage.saveconfig import stable_path
from labctl.trials.acceptance import units
from labctl.trials.acceptance.temporary_lab import NAME

CONTENTS, TIMERS, UNITS = "image.contents", "image.timers", "node.units"
# These describe the host at the moment, and no other image or driver would change them.
IGNORED_CHECKS = frozenset({"disk.room", "network.outside", "time.agree", "time.source"})
COMMAND_SECONDS = 60.0
SNAPSHOT = "acceptance"
MARKER = "/root/after-snapshot"
FIRST, SECOND = "node1", "node2"
# The fencer reports its result only after corosync has noticed the loss, by default after 6.6 s. With two
# nodes, consensus may be shorter than token (corosync.conf(5)). The restore brings back the defaults.
TOTEM_FOR_FENCING = {"token": 1000, "consensus": 500}
BLOCK = ("bs=4096", "count=1", "status=none")


@dataclass(frozen=True)
class AcceptanceFailure:
    """check: the id of a step, or of a check of `validate`."""

    check: str
    error: LabError


class AcceptanceTest:
    """request: the user's, for its VM options.  lab: the temporary lab, which the caller must have reserved.

    tolerated_units: after run(), the failed units that the lab does not need.
    """

    def __init__(
        self, combination: Combination, request: UpRequest, say: ProgressCallback, lab: str = NAME
    ) -> None:
        self._combination = combination
        self._request = request
        self._say = say
        self._paths = lab_paths(lab)
        self._pattern = secrets.token_hex(16)
        self._has_disk = combination.driver != NONE
        self.tolerated_units: set[str] = set()

    def run(self, omit: Collection[str] = ()) -> AcceptanceFailure | None:
        """The first failure, None if every step passes. omit: the ids of steps to leave out."""
        steps: Sequence[tuple[str, str, Callable[[], AcceptanceFailure | None]]] = (
            ("boot", Text("starting a temporary lab of two nodes"), self._boot),
            (CONTENTS, Text("checking the image's units, paths, programs and agents"), self._contents),
            (TIMERS, Text("starting the services of the image's timers, without a network"), self._timers),
            ("validate", Text("validating the lab and logging in"), self._validate),
            ("storage.shared", Text("writing on one node and reading on the other"), self._share_disk),
            ("snapshot.create", Text("creating a snapshot"), self._snapshot),
            ("fencing.real", Text("fencing a node"), self._fence),
            ("snapshot.restore", Text("restoring the snapshot"), self._restore),
        )
        for check, description, step in steps:
            if check in omit or (check == "storage.shared" and not self._has_disk):
                continue
            self._say(description)
            try:
                with internal_failures.raising(self._paths, tolerate_restarts=True):
                    failure = step()
                if failure:
                    return failure
            except (ActionFailed, HostLacks, Busy) as error:
                return AcceptanceFailure(check, error)
        return None

    def run_read_only(self) -> AcceptanceFailure | None:
        """Only the steps that change nothing, so the lab may be a user's. It must be running."""
        try:
            self._contents()
            return self._units()
        except ActionFailed as error:
            return AcceptanceFailure(CONTENTS, error)

    def _boot(self) -> None:
        wanted, here = self._combination, Path(__file__).parent
        mixed = wanted.mode == MIXED
        options = UpOptions(
            scenario="two-node",
            overrides=(here / "lab.yaml", *([here / "mixed.yaml"] if mixed else [])),
            family=wanted.family,
            storage=cast("Storage", wanted.driver),
            mode=None if mixed else cast("Mode", wanted.mode),
            vm_image=self._request.options.vm_image,
            libvirt_uri=self._request.options.libvirt_uri,
            snapshot=False,
        )
        request, progress = UpRequest(NAME, options), self._progress()
        with locked(request, progress):
            bring_up_locked(request, progress)

    def _contents(self) -> None:
        family, machines = self._combination.family, self._combination.mode != "container"
        wanted = contents.promised(load_family(family), named_by_exercises(family, machines=machines))
        node = resolved.known(self._paths).lab.members[-1].name
        if missing := self._run(node, "sh", "-c", contents.question(wanted)).splitlines():
            raise ActionFailed(
                Text(
                    "These required items are missing from the node image: {missing}.",
                    missing=", ".join(missing),
                )
            )

    def _timers(self) -> None:
        """Run now what would run hours later. The next step judges the units that have failed."""
        self._run(FIRST, "sh", "-ec", units.START_TIMER_SERVICES)

    def _validate(self) -> AcceptanceFailure | None:
        running = bubble.find(self._paths)
        if running is None:
            raise ActionFailed(Text("Lab {lab} is not running.", lab=NAME))
        results = validate_lab(self._paths, running).results
        if cause := results[0].not_judged:
            raise cause.as_error()
        if failure := self._units():
            return failure
        wrong = [
            result
            for result in results
            if (result.failed and result.id not in {*IGNORED_CHECKS, UNITS})
            or (result.id in LOGINS and result.status is CheckStatus.SKIPPED)
        ]
        if not wrong:
            return None
        lines = [Joined(" ", filter(None, [result.id, result.node, result.message])) for result in wrong]
        return AcceptanceFailure(wrong[0].id, ActionFailed(wrong[0].message, details=Joined("\n", lines)))

    def _units(self) -> AcceptanceFailure | None:
        self._tolerate(failed := self._failed_units())
        if needed := ", ".join(sorted(failed - self.tolerated_units)):
            message = Text("The lab needs these systemd units, which have failed: {units}.", units=needed)
            return AcceptanceFailure(UNITS, ActionFailed(message))
        return None

    def _failed_units(self) -> set[str]:
        """Asks systemd directly, because a whole probe of emulated machines takes a quarter of a minute."""
        nodes = [node.name for node in resolved.known(self._paths).lab.nodes]
        listings = in_parallel(lambda node: self._run(node, *TOOLS["failed"]), nodes)
        return {unit for listing in listings for unit in parse_failed_units(listing)}

    def _tolerate(self, failed: set[str]) -> None:
        family = load_family(self._combination.family)
        self.tolerated_units |= {unit for unit in failed if not units.is_needed(unit, family)}

    def _share_disk(self) -> None:
        self._write(self._pattern)
        if self._read() != self._pattern:
            raise ActionFailed(Text("Data written to the shared disk did not reach the other node."))

    def _snapshot(self) -> None:
        capture.create(self._paths, SNAPSHOT, say=self._progress().say)
        self._run(FIRST, "touch", MARKER)
        if self._has_disk:
            self._write("changed")

    def _fence(self) -> None:
        victim = resolved.known(self._paths).lab.node(SECOND)
        with closing(engine_of(self._paths)) as engine:
            for name, milliseconds in TOTEM_FOR_FENCING.items():
                value = f"{scaled(milliseconds, engine):.0f}"
                self._run(FIRST, "corosync-cmapctl", "-s", f"totem.{name}", "u32", value)
            timeout = f"--timeout={scaled(COMMAND_SECONDS / 2, engine):.0f}"
            self._run(FIRST, "stonith_admin", timeout, "--fence", victim.hostname)
            if engine.is_on(SECOND):
                raise ActionFailed(Text("Fencing reported success, but the node is still running."))

    def _restore(self) -> None:
        restore(self._paths, SNAPSHOT, self._progress(), fencing=False)
        marker = self._run(FIRST, "find", "/root", "-path", MARKER)
        if marker or (self._has_disk and self._read() != self._pattern):
            raise ActionFailed(Text("The restored lab differs from its snapshot."))
        self._tolerate(self._failed_units())  # some units fail only at a later boot

    def _progress(self) -> UpProgress:
        """Steps in containers take seconds. Virtual machines take minutes, and report their details."""
        return UpProgress(self._say if self._combination.mode != "container" else lambda _: None)

    def _disk(self) -> str:
        lab = resolved.known(self._paths).lab
        return stable_path(lab, lab.storage.disks[0].name)

    def _write(self, text: str) -> None:
        self._run(FIRST, "dd", f"of={self._disk()}", "conv=sync,fsync,nocreat", *BLOCK, stdin=text)

    def _read(self) -> str:
        return self._run(SECOND, "dd", f"if={self._disk()}", "iflag=direct", *BLOCK).rstrip("\0")

    def _run(self, node: str, *argv: str, stdin: str | None = None) -> str:
        with closing(engine_of(self._paths)) as engine:  # a restore ends the connection
            return engine.node(node).run(argv, timeout=COMMAND_SECONDS, stdin=stdin).stdout
