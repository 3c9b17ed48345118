"""Network namespaces without a lab. Each is held by a process, and named by its id."""

import contextlib
import subprocess

from labctl.base.run import run

IDLE = ("sh", "-c", "echo ready; exec cat")


@contextlib.contextmanager
def started(*argv):
    """Run a program that prints "ready", until the block ends. Yields its process id."""
    with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        try:
            assert process.stdout.readline() == b"ready\n", f"{argv[-3:]} did not start"
            yield process.pid
        finally:
            process.kill()


def isolated(*argv):
    """As started(), in a new network namespace."""
    return started("unshare", "--net", *argv)


def enter(pid):
    return ["nsenter", "--target", str(pid), "--net"]


def ip(pid, *commands):
    run([*enter(pid), "ip", "-batch", "-"], stdin="\n".join(commands), timeout=60)
