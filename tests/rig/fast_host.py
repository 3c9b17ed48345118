"""The stand-in for a host with KVM: emulated machines whose clocks run slower than the host's (ADR 81).

By its own clock, such a machine is as fast as one under KVM, and it gets the same files and timeouts.
"""

import os
import shlex

import pytest

from labctl.base.deadline import SLOWDOWN_VARIABLE
from labctl.host.trial_guest import EMULATORS, emulator

SLOWDOWN = int(os.environ.get("LABCTL_TEST_SLOWDOWN", "10"))
# libvirt looks for its emulator in PATH, and names each machine with guest=. Its other calls only query QEMU.
WRAPPER = r"""#!/bin/bash
qemu={qemu} epochs={directory} slowdown={slowdown}
[[ $* =~ guest=.*/labs/([^/]+)/vms/ ]] || exec "$qemu" "$@"

# The machines of a lab share one epoch, at which their date was the host's. A restore sets their date again.
epoch=$epochs/${{BASH_REMATCH[1]}}.epoch now=$(date +%s)
[[ -e $epoch && $* != *-incoming* ]] || touch "$epoch"
behind=$(((now - $(stat -c %Y "$epoch")) * (slowdown - 1) / slowdown))

# QEMU passes the host's time stamp counter through, so the kernel gets a higher TSC rate.
[[ ! $* =~ tsc_early_khz=([0-9]+) ]] ||
    set -- "${{@/${{BASH_REMATCH[0]}}/tsc_early_khz=$((BASH_REMATCH[1] * slowdown))}}"

export LD_PRELOAD='/usr/$LIB/faketime/libfaketimeMT.so.1' FAKETIME="-$behind x{speed}"
exec "$qemu" "$@"
"""


def environment(directory, slowdown=SLOWDOWN):
    """The variables under which labctl creates and drives slowed machines. directory: for the wrapper."""
    wrapper = directory / EMULATORS[0]
    paths = {"qemu": shlex.quote(str(emulator())), "directory": shlex.quote(str(directory))}
    wrapper.write_text(WRAPPER.format(**paths, slowdown=slowdown, speed=1 / slowdown))
    wrapper.chmod(0o755)
    return {"PATH": f"{directory}{os.pathsep}{os.environ['PATH']}", SLOWDOWN_VARIABLE: str(slowdown)}


@pytest.fixture(scope="module")
def fast_host(image, tmp_path_factory):
    """Every VM that the module starts has a slowed clock. A test needs the marker needs("faketime")."""
    with pytest.MonkeyPatch.context() as patch:
        for name, value in environment(tmp_path_factory.mktemp("fast-host")).items():
            patch.setenv(name, value)
        yield
