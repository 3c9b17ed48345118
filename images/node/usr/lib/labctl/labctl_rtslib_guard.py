# ruff: noqa: INP001
"""Refuses `import rtslib_fb` in a container node, where it would configure the host kernel's targets.

A .pth file imports this module (images/common/finish), so it also covers a reinstalled targetcli.
"""

import sys


class _Guard:
    @staticmethod
    def find_spec(name: str, *_: object) -> None:
        if name in ("rtslib", "rtslib_fb"):
            raise ImportError(f"{name} would configure the host's kernel; use /usr/local/sbin/targetcli")


sys.meta_path.insert(0, _Guard)
