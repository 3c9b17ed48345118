"""Debian 13's pcs 0.12 and Pacemaker 3 in a sandbox, without the time that its node image takes to build."""

import shutil
import time

from labctl.base.paths import state_root
from labctl.base.run import run
from labctl.image.sandbox import Sandbox

SECONDS, MAX_AGE_SECONDS = 1800, 14 * 24 * 3600
PACKAGES = "base-files,base-passwd,coreutils,dash,sed,pcs,pacemaker,pacemaker-cli-utils"


def pcs_0_12():
    """The packages are unpacked but not installed, and kept for two weeks."""
    directory = state_root() / "test-pcs"
    if not directory.exists() or time.time() > directory.stat().st_mtime + MAX_AGE_SECONDS:
        partial = directory.with_suffix(".new")
        for path in (directory, partial):
            shutil.rmtree(path, ignore_errors=True)
        (partial / "empty").mkdir(parents=True)  # an overlay needs two layers
        _unpack(partial / "root")
        partial.rename(directory)
    return Sandbox("debian13", directory, ("root", "empty"), feature_set=())


def _unpack(root):
    options = ["--variant=extract", f"--include={PACKAGES}", '--aptopt=Acquire::Check-Valid-Until "false"']
    run(["mmdebstrap", *options, "--skip=check/qemu", "trixie", root], timeout=SECONDS)
    for name in ("passwd", "group"):
        shutil.copy(root / f"usr/share/base-passwd/{name}.master", root / "etc" / name)
    # The sandbox is read-only, so without this each call would compile the modules of pcs again.
    run(["chroot", root, "/usr/bin/python3", "-E", "-c", "import pcs.app"], timeout=SECONDS)
