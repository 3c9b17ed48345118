"""The files with which an emulated node starts pcs from a process that has already imported it.

docs/adr/0088-preloaded-pcs.md has the reasons.
"""

from __future__ import annotations

from labctl.guest.scripts import source
from labctl.nodes.engine.base import UNITS, File

DIRECTORY = "/usr/lib/labctl/pcs"
SERVICE, SOCKET = "labctl-pcs.service", "labctl-pcs.socket"
# Python executes such a line at every start (site, "path configuration files").
START_HOOK = 'import sys; sys.argv[0].endswith("bin/pcs") and __import__("labctl_pcs_client").main()\n'
# The directory of Python's packages differs between families. $$ is systemd's way to write $.
SOCKET_UNIT = f"""\
[Unit]
Description=Calls of the preloaded pcs
[Socket]
ListenSequentialPacket=/run/{SOCKET}
SocketMode=0600
RemoveOnStop=yes
ExecStartPre=-/bin/sh -c 'for pcs in /usr/lib/python3*/*-packages/pcs; do \
[ -e $$pcs/../labctl_pcs.pth ] || ln -s {DIRECTORY}/labctl_pcs* $$pcs/..; done'
"""
# The server exits when pcs has changed, however often that happens.
SERVICE_UNIT = f"""\
[Unit]
Description=Preloaded pcs, for an emulated machine
Requires={SOCKET}
After={SOCKET} labctl-pcs-timeout.service
StartLimitIntervalSec=0
[Service]
Environment=LC_ALL=C.UTF-8
ExecStart=-/usr/bin/python3 -Es {DIRECTORY}/server.py /usr/sbin/pcs
"""
# The import would delay the cluster's start. It follows pcsd's, or the first call if that comes earlier.
# The starter is named like pcsd, because the process gets its name.
STARTER, STARTER_INTERPRETER = f"{DIRECTORY}/pcsd", "#!/usr/bin/python3 -Es\n"
WITH_PCSD = f"""\
[Service]
ExecStart=
ExecStart={STARTER} /usr/sbin/pcsd
ExecStartPost=-/usr/bin/systemctl start --no-block {SERVICE}
"""


def files() -> list[File]:
    """Return the files that speed up pcs on an emulated node.

    A socket-activated server keeps pcs imported, and a Python startup hook hands each pcs call to it.
    """
    return [
        File(f"{DIRECTORY}/server.py", source("pcs_server.py").encode()),
        File(f"{DIRECTORY}/labctl_pcs_client.py", source("pcs_client.py").encode()),
        File(STARTER, (STARTER_INTERPRETER + source("pcsd_starter.py")).encode(), mode=0o755),
        File(f"{DIRECTORY}/labctl_pcs.pth", START_HOOK.encode()),
        File(f"{UNITS}/{SERVICE}", SERVICE_UNIT.encode()),
        File(f"{UNITS}/{SOCKET}", SOCKET_UNIT.encode()),
        File(f"{UNITS}/pcsd.service.d/labctl-pcs.conf", WITH_PCSD.encode()),
        File(f"{UNITS}/sockets.target.wants/{SOCKET}", b"", link_to=f"{UNITS}/{SOCKET}"),
    ]
