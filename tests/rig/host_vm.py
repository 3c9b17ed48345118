"""Drives the host VM (docs/development/host-vm.md)."""

import sys
from pathlib import Path

import pytest

from labctl.base.run import run

HOST_VM = Path(__file__).parents[2] / "ci" / "host_vm" / "vm.py"


def host_vm_in(folder, *, timeout):
    """A function that calls vm.py for the machine in this folder, and returns what it has said."""

    def call(*arguments):
        argv = [sys.executable, HOST_VM, "--folder", folder, "--family", "debian", *arguments]
        result = run(argv, timeout=timeout, check=False)
        if not result.ok:
            pytest.fail(result.stdout + result.stderr, pytrace=False)
        return result.stderr

    return call
