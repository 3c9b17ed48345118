# ruff: noqa: INP001, PTH119, PTH121, S606
"""Refuses `import rtslib_fb` in a container node, where it would configure the host kernel's targets.

The distribution's targetcli and targetctl import it first of all; lio-tool then runs in their place.
A .pth file imports this module (images/common/layer). No package owns either file, so both outlast updates.
"""

import os
import sys

LIO_TOOL = "/usr/lib/labctl/lio-tool"


class _Guard:
    @staticmethod
    def find_spec(name: str, *_: object) -> None:
        if name not in ("rtslib", "rtslib_fb"):
            return
        program = os.path.basename(sys.argv[0])
        if program in ("targetcli", "targetctl") and os.path.samefile(sys.argv[0], f"/usr/bin/{program}"):
            os.execv(LIO_TOOL, [LIO_TOOL, program, *sys.argv[1:]])
        raise ImportError(f"{name} would configure the host's kernel; use /usr/local/sbin/targetcli")


sys.meta_path.insert(0, _Guard)
