"""An earlier release, installed for a test and then replaced by the current code.

The release comes from the git history, and builds its images once (ci/testing/checkouts.py). Each test has
a new state directory that holds only these images.
"""

from __future__ import annotations

import contextlib
import json
import shutil
from dataclasses import replace
from pathlib import Path

from ci.testing.checkouts import ROOT, check_out
from labctl.base import files
from labctl.base.run import run
from labctl.base.text import Text
from labctl.image.store import ImageStore
from tests.rig import host_snapshot
from tests.rig.driver import labctl
from tests.rig.linked_store import link_store

FAMILY = "debian"  # the only one that every release was tested with
CLASS = "t-upgrade"


@contextlib.contextmanager
def installed(release, directory, monkeypatch, *, with_machines=False):
    """The release with a new state directory, which also becomes that of the current code."""
    cached = check_out(release.commit, directory / "labctl")
    cached.prepare(FAMILY)
    if with_machines:
        cached.labctl("build", "--family", FAMILY, "--mode", "vm")
    # The long test of machines must not keep the others waiting.
    state = cached.state.with_suffix(".vm" if with_machines else ".test")
    labctl("--version")  # starts the rig's own process, which must not count as one of this state directory
    for name in ("LABCTL_STUDENT", "LABCTL_STORAGE", "LABCTL_LAB"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("LABCTL_STATE", str(state))
    monkeypatch.setenv("LABCTL_COURSE", str(directory / "own"))
    monkeypatch.setenv("LABCTL_ACCEPTANCE", "skip")
    (directory / "own").mkdir()
    with files.locked(Path(f"{state}.lock"), Text("another upgrade test to end"), timeout=3600):
        remove_state(state)  # of a run that was killed
        link_store(ImageStore(cached.state / "images"))
        if with_machines:
            run(["cp", "-al", cached.state / "vm", state], timeout=600)
        assert answer("ls")["labs"] == []
        try:
            with monkeypatch.context() as marked:
                marked.setenv(host_snapshot.MARK, str(state))
                yield replace(cached, state=state)
        finally:
            remove_state(state)


def remove_state(state):
    if state.exists():
        labctl("class", "serve", "--stop", "--class", CLASS, check=False)
        labctl("down", "--all", "--wait", "60")
        shutil.rmtree(state)


def upgrade_in_place(old):
    """As `git pull` does: the daemons that are running find the new modules at the old path."""
    shutil.rmtree(old.source)
    old.source.symlink_to(ROOT)


def answer(*words):
    return json.loads(labctl(*words, "--json").stdout)
