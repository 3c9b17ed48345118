"""The tests and the programs that they start get the same settings, whoever runs them and wherever.

What describes the host stays: paths, proxies, certificates, mirrors, and the user who called sudo.
"""

from __future__ import annotations

import os
import signal
from fnmatch import fnmatchcase

import pytest

# typer reads its variables when typer.rich_utils is imported; rich reads the others for each console.
STYLE = (
    "FORCE_COLOR", "NO_COLOR", "PY_COLORS", "CLICOLOR*", "COLORTERM", "TTY_*", "COLUMNS", "LINES",
    "TERMINAL_WIDTH", "TYPER_*", "_TYPER_*", "PAGER", "LESS*",
)  # fmt: skip
CI_SERVICES = ("CI", "GITHUB_*", "RUNNER_*")
LANGUAGE = ("LANG", "LANGUAGE", "LC_*", "LABCTL_LANG")
# What a user may have exported for their own labs.
PREFERENCES = (
    "LABCTL_LAB", "LABCTL_CLASS", "LABCTL_COURSE", "LABCTL_AGENTS", "LABCTL_MODE", "LABCTL_STORAGE",
    "LABCTL_DEBUG", "LABCTL_INVOKED_AS", "LABCTL_IN_PAGE", "LABCTL_NO_SERVER", "LABCTL_NO_KVM",
)  # fmt: skip
REMOVED = (*STYLE, *CI_SERVICES, *LANGUAGE, *PREFERENCES)
FIXED = {"LC_ALL": "C.UTF-8", "TERM": "xterm"}
UMASK = 0o022


@pytest.hookimpl(trylast=True)
def pytest_configure():
    """This comes after pytest has chosen the colours of its own report, and before xdist starts a worker."""
    for name in list(os.environ):
        if any(fnmatchcase(name, pattern) for pattern in REMOVED):
            del os.environ[name]
    os.environ.update(FIXED)
    os.environ.setdefault("LABCTL_IMAGE_REPOSITORY", "")  # not the registry of this clone's origin
    os.umask(UMASK)
    # A shell that starts us in the background has SIGINT ignored.
    signal.signal(signal.SIGINT, signal.default_int_handler)
