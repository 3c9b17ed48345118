"""Installs the host packages that the selected tests need, and no others. `./lab test` asks for that."""

from __future__ import annotations

import os
import platform
import shlex
import shutil

import pytest
from xdist import get_xdist_worker_id

from labctl.base.errors import LabError
from labctl.base.run import python_module, run
from labctl.cli.output import console
from labctl.cli.parsing.options import cli_context
from labctl.host import packages
from tests.rig.tiers import folder_of, makes_labs

BROWSER_SECONDS = 1800


def pytest_addoption(parser):
    parser.getgroup("labctl").addoption(
        "--install-packages", action="store_true", help="install the host packages that the tests need"
    )


@pytest.hookimpl(tryfirst=True)
def pytest_collection_finish(session):
    """xdist starts no test until each worker has passed this hook, so one of them suffices."""
    option = session.config.option
    is_first_worker = get_xdist_worker_id(session) in {"master", "gw0"}
    if option.install_packages and is_first_worker and not option.collectonly:
        install({group for item in session.items for group in needed_groups(item)})


def pytest_runtest_setup(item):
    for mark in item.iter_markers("needs"):
        # Ubuntu's browser is not a package.
        if missing := packages.missing(set(mark.args) - {"browser"}):
            pytest.skip(f"this host lacks {', '.join(need.name for need in missing)}")


def needed_groups(item):
    """The groups of labctl/host/packages.txt that a test needs."""
    if item.get_closest_marker("skip"):
        return set()
    groups = {group for mark in item.iter_markers("needs") for group in mark.args}
    if makes_labs(item):
        groups |= {"up", "debian"}
    if folder_of(item.nodeid) in {"machines", "hosts"}:
        groups.add("vm")
    if "browser" in getattr(item, "fixturenames", ()):
        groups.add("browser")
    return groups


def install(groups):
    """A failure is a warning: the tests that do not need that package can still run."""
    downloads_browser = "browser" in groups and is_ubuntu()
    try:
        with cli_context().active():
            try:
                packages.install_missing(groups - {"browser"} if downloads_browser else groups)
            finally:
                if downloads_browser:
                    download_browser()
    except LabError as error:
        console.warning(error.message)
        if error.details:
            console.note(error.details)


def is_ubuntu():
    release = platform.freedesktop_os_release()
    return "ubuntu" in f"{release['ID']} {release.get('ID_LIKE')}"


def browser_program():
    """Playwright's `executable_path`: the browser that `./lab test` provides; None for Playwright's own."""
    names = ["google-chrome"] if is_ubuntu() else ["chromium", "chromium-browser", "google-chrome"]
    return next(filter(None, map(shutil.which, names)), None)


def download_browser():
    """Ubuntu's Chromium is a snap, which needs snapd and has its own /tmp. GitHub's runners have Chrome."""
    if not browser_program() and not os.environ.get("LABCTL_NO_INSTALL"):
        argv = python_module("playwright", "install", "--with-deps", "--only-shell", "chromium")
        console.note(f"$ {shlex.join(argv)}")
        run(argv, timeout=BROWSER_SECONDS, env={"DEBIAN_FRONTEND": "noninteractive"})
