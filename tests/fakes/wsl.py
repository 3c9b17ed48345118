"""A WSL distribution's surroundings, made of directories and scripts."""

from __future__ import annotations

import os

import psutil

from labctl.host import wsl

WSLPATH = r"""#!/bin/sh
case "$1 $2" in
    '-u C:\') echo "$DRIVE/" ;;
    "-w $DRIVE"*) printf 'C:%s\n' "${2#"$DRIVE"}" | tr / '\\' ;;
    -w*) printf '//wsl.localhost/My-Ubuntu%s\n' "$2" | tr / '\\' ;;
esac
"""
# Records its options, and runs the command.
WSL_EXE = """#!/bin/sh
while [ "$1" != --exec ]; do echo "$1" >>"$DRIVE/options"; shift; done
shift
exec "$@"
"""


class Distribution:
    """Makes labctl in this process see WSL 2 with NAT. drive: the mount point of C:."""

    def __init__(self, directory, monkeypatch):
        self.drive = directory / "drive c"
        self.programs = self.drive / "Windows" / "System32"
        scripts = {
            directory / "bin" / "wslpath": WSLPATH,
            self.programs / "wsl.exe": WSL_EXE,
            self.programs / "rundll32.exe": "#!/bin/sh\n",
        }
        for path, text in scripts.items():
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
            path.chmod(0o755)
        monkeypatch.setenv("PATH", f"{directory / 'bin'}:{os.environ['PATH']}")
        monkeypatch.setenv("DRIVE", str(self.drive))
        for name in ("RELEASE", "INTEROP", "LOOPBACK"):
            monkeypatch.setattr(wsl, name, directory / name)
        wsl.RELEASE.write_text("6.6.87.2-microsoft-standard-WSL2\n")
        wsl.INTEROP.mkdir()

    def use_version_1(self):
        wsl.RELEASE.write_text("4.4.0-19041-Microsoft\n")

    def use_mirrored_networking(self):
        wsl.LOOPBACK.mkdir()


def keepers(pid):
    """The processes that keep the distribution running for this process."""
    wanted = ["labctl.host.wsl_keeper", str(pid)]
    return [
        process
        for process in psutil.process_iter(["cmdline"])
        if (process.info["cmdline"] or [])[-2:] == wanted
    ]
