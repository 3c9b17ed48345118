"""Runs a shell script in a bubble's root directory, on a host whose state is staged in private mounts."""

import sys

from labctl.base.run import run
from labctl.bubble.settings import BubbleSettings
from labctl.host.namespaces import OWN_PROCESSES, unshare

PID_1 = """
import os, subprocess, sys
from pathlib import Path
from labctl.bubble.root import BubbleRoot
from labctl.bubble.settings import BubbleSettings
root = BubbleRoot(BubbleSettings.load(Path(sys.argv[1])))
root.serve()
os.environ["ON_HOST"] = f"nsenter --mount=/proc/1/fd/{root.host_namespace} --"
sys.exit(subprocess.call(["sh", "-ec", sys.argv[2]]))
"""
SHARE = """
import sys
from pathlib import Path
from labctl.host import shared_paths
shared_paths.share(Path("/"), sys.argv[1:])
"""


def in_bubble_root(directory, script, *, host="true", **settings):
    """Return the script's output. It can use `$ON_HOST COMMAND` and `share PATH…`.

    host: a script that prepares the host. settings: those of the bubble.
    """
    file = directory / "settings.json"
    BubbleSettings("x", str(directory), "", [], {}, [], [], [], {}, "none", [], **settings).save(file)
    script = f'share() {{ "$PYTHON" -P -c "$SHARE" "$@"; }}\n{script}'
    bubble = [*unshare(*OWN_PROCESSES), sys.executable, "-P", "-c", PID_1, file, script]
    argv = ["unshare", "--mount", "sh", "-ec", f'{host}\nexec "$@"', "sh", *bubble]
    return run(argv, timeout=120, env={"PYTHON": sys.executable, "SHARE": SHARE}).stdout
