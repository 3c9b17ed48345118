"""Runs a node image's programs without a lab, for input that is not trusted (docs/adr/0030-sandbox.md)."""

from __future__ import annotations

import re
import sys
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from labctl.base import run
from labctl.base.errors import HostLacks, TimedOut
from labctl.base.text import Text
from labctl.host import jail
from labctl.image.build import EMPTY_CIB, node_tag
from labctl.image.store import ImageStore


@dataclass(frozen=True)
class Sandbox:
    """A family's node image, ready to run commands. It holds no process or mount, and threads may share it.

    layers: relative to the directory, the topmost first.
    feature_set: the newest crm_feature_set that its Pacemaker supports, e.g. (3, 16, 2).
    """

    family: str
    directory: Path
    layers: tuple[str, ...]
    feature_set: tuple[int, ...]

    def run(
        self, argv: Sequence[str], *, timeout: float, check: bool = True, stdin: str | None = None
    ) -> run.RunResult:
        """Run a command as Node.run() does, but as the user nobody and without a network.

        It starts in /tmp, which is the only writable directory, and empty for each command.
        Raises HostLacks if the host refuses the sandbox, TimedOut, and CommandFailed.
        """
        prefix = [sys.executable, "-I", "-S", jail.__file__, str(self.directory), ":".join(self.layers)]
        try:
            result = run.run([*prefix, *argv], timeout=timeout, check=False, stdin=stdin)
        except TimedOut:
            late = Text("{tool} did not finish within {seconds:.0f} s.", tool=argv[0], seconds=timeout)
            raise TimedOut(late) from None
        if result.rc == jail.SETUP_FAILED and result.stderr.startswith("jail: "):
            raise HostLacks(
                Text("Cannot run the programs of the {family} node image.", family=self.family),
                details=result.stderr.strip(),
                fix="labctl doctor",
                code="host.sandbox_failed",
            )
        result = replace(result, argv=tuple(argv))
        return result.required() if check else result


def stored_sandbox(family: str, store: ImageStore) -> Sandbox | None:
    """The sandbox of the family's stored image, up to date or not; None without an image.

    Reads the store's index and its layers' short names (containers/storage, drivers/overlay), which is
    much faster than asking podman.
    """
    image = next((one for one in store.records("images") if node_tag(family) in one.get("names", ())), None)
    if image is None:
        return None
    directory = store.graph_root / "overlay"
    try:
        chain = reversed(store.layer_chains()[image["layer"]])
        layers = tuple(f"l/{(directory / one['id'] / 'link').read_text()}" for one in chain)
        copies = (directory / layer / EMPTY_CIB.lstrip("/") for layer in layers)
        empty_cib = next(filter(Path.is_file, copies)).read_text()
    except (KeyError, FileNotFoundError, StopIteration):  # removed meanwhile, or not a node image
        return None
    found = re.search(r'crm_feature_set="([^"]*)"', empty_cib)
    return Sandbox(family, directory, layers, version(found[1] if found else ""))


def version(text: str) -> tuple[int, ...]:
    """The numbers of a feature set."""
    return tuple(int(number) for number in re.findall(r"[0-9]{1,9}", text))
