"""Runs Pacemaker's tools without a lab, for input that is not trusted (docs/adr/0030-sandbox.md).

The tools come either from a node image or from the host.
"""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import sys
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from labctl.base import run
from labctl.base.callers import caller_environment
from labctl.base.errors import HostLacks, TimedOut
from labctl.base.text import Text
from labctl.host import jail
from labctl.image.build import EMPTY_CIB, node_tag
from labctl.image.store import ImageStore

HOST = "host"  # in place of a family
OLDEST_ON_HOST = (2, 1, 5)  # the oldest Pacemaker of a family; ./lab has the same rule
HOST_SCRATCH = Path("/dev/shm")  # noqa: S108 (covered by an empty tmpfs; the tools may be in /tmp)
# These variables locate a Pacemaker that is installed outside of /usr.
HOST_VARIABLES = ("LD_LIBRARY_PATH", "PYTHONPATH", "PCMK_schema_directory")
PROBE = 'set -e; crm_simulate --version; cibadmin --empty; ls "$PCMK_schema_directory"/pacemaker-3.0.rng'
PROBE_SECONDS = 30.0


@dataclass(frozen=True)
class Sandbox:
    """A node image or the host, ready to run commands. It holds no process or mount; threads may share it.

    family: HOST for the host's own programs.
    layers: the image's layers, relative to `directory` and topmost first. For the host, the only entry is a
    mode of labctl.host.jail.
    feature_set: the newest crm_feature_set that its Pacemaker supports, e.g. (3, 16, 2).
    variables: NAME=VALUE, in addition to the jail's environment.
    """

    family: str
    directory: Path
    layers: tuple[str, ...]
    feature_set: tuple[int, ...]
    variables: tuple[str, ...] = ()

    def run(
        self, argv: Sequence[str], *, timeout: float, check: bool = True, stdin: str | None = None
    ) -> run.RunResult:
        """Run a command in the sandbox (labctl.host.jail), without privileges and without a network.

        It starts in $TMPDIR, which is the only writable directory, and empty for each command.
        Raises HostLacks if the host refuses the sandbox, TimedOut, and CommandFailed.
        """
        # For the host, `layers` holds the jail's mode. PLAIN has no namespaces and cannot mount a tmpfs, so
        # it needs a real temporary directory.
        needs_directory = self.layers == (jail.PLAIN,)
        try:
            with contextlib.ExitStack() as stack:
                directory = str(self.directory)
                if needs_directory:
                    directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="labctl-"))
                jail_arguments = [directory, ":".join(self.layers), *self.variables]
                prefix = [sys.executable, "-I", "-S", jail.__file__, *jail_arguments]
                result = run.run([*prefix, *argv], timeout=timeout, check=False, stdin=stdin)
        except TimedOut:
            message = Text("{tool} did not finish within {seconds:.0f} s.", tool=argv[0], seconds=timeout)
            raise TimedOut(message) from None
        if result.rc == jail.SETUP_FAILED and result.stderr.startswith("jail: "):
            if self.family == HOST:
                message = Text("Cannot run Pacemaker's tools of this host.")
            else:
                message = Text("Cannot run the programs of the {family} node image.", family=self.family)
            raise HostLacks(
                message,
                details=result.stderr.strip(),
                fix="labctl doctor",
                code="host.sandbox_failed",
            )
        result = replace(result, argv=tuple(argv))
        return result.required() if check else result


def host_sandbox() -> Sandbox | None:
    """Return a sandbox for the host's Pacemaker tools; None if they are missing, too old or do not run."""
    path = f"{os.environ.get('PATH', '')}:{jail.ENVIRONMENT['PATH']}"
    program = shutil.which("crm_simulate", path=path)
    if program is None:
        return None
    prefix = Path(program).resolve().parent.parent
    variables = {"PATH": path, "PCMK_schema_directory": str(prefix / "share/pacemaker")}
    caller = caller_environment(os.environ)
    variables |= {name: caller[name] for name in HOST_VARIABLES if caller.get(name)}
    # The host may itself be a cluster node. This keeps the tools from using its live CIB.
    variables["CIB_file"] = "/nonexistent"
    assignments = tuple(f"{name}={value}" for name, value in variables.items())
    # Try isolation with namespaces first, then with resource limits only. The host has no image layers,
    # so `layers` holds the jail's mode instead.
    for mode in (jail.HOST, jail.PLAIN):
        sandbox = Sandbox(HOST, HOST_SCRATCH, layers=(mode,), feature_set=(), variables=assignments)
        try:
            # PROBE prints Pacemaker's version on its first line, and then an empty CIB with the feature set.
            result = sandbox.run(["sh", "-c", PROBE], timeout=PROBE_SECONDS, check=False)
        except HostLacks:  # e.g. in a container, or under AppArmor's restriction of user namespaces
            continue
        pacemaker_version = version(result.stdout.partition("\n")[0])[:3]
        if not result.ok or pacemaker_version < OLDEST_ON_HOST:
            return None
        return replace(sandbox, feature_set=_feature_set(result.stdout))
    return None


def stored_sandbox(family: str, store: ImageStore, image_id: str = "") -> Sandbox | None:
    """Return a sandbox for the Pacemaker tools of the family's node image, even an outdated one, or None.

    image_id: use this image, which is derived from the family's, instead.
    Reads the store's index and its layers' short names (containers/storage, drivers/overlay), which is
    much faster than asking podman.
    """
    image = image_record(image_id or node_tag(family), store)
    if image is None:
        return None
    directory = store.graph_root / "overlay"
    try:
        topmost_first = reversed(store.layer_chains()[image["layer"]])
        # A layer's file `link` has its short name, and l/SHORT_NAME is a link to the layer's files.
        short_names = [(directory / layer["id"] / "link").read_text() for layer in topmost_first]
        layers = tuple(f"l/{name}" for name in short_names)
        # The image contains an empty CIB, which names its feature set. The topmost copy is the visible one.
        copies = (directory / layer / EMPTY_CIB.lstrip("/") for layer in layers)
        empty_cib = next(filter(Path.is_file, copies)).read_text()
    except (KeyError, FileNotFoundError, StopIteration):  # removed meanwhile, or not a node image
        return None
    return Sandbox(family, directory, layers, _feature_set(empty_cib))


def image_record(name: str, store: ImageStore) -> dict[str, Any] | None:
    """The entry of the store's index that has this name or id."""
    records = store.records("images")
    return next((record for record in records if name in (record["id"], *record.get("names", ()))), None)


def _feature_set(cib: str) -> tuple[int, ...]:
    match = re.search(r'crm_feature_set="([^"]*)"', cib)
    return version(match[1] if match else "")


def version(text: str) -> tuple[int, ...]:
    """Return the numbers in a version string or feature set, e.g. (3, 16, 2)."""
    return tuple(int(number) for number in re.findall(r"[0-9]{1,9}", text))
