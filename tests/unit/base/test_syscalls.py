"""The system calls work in a build of Python whose `os` lacks them, as conda-forge's does."""

import os
import select
import subprocess

import pytest

from labctl.base import run, syscalls


@pytest.fixture(autouse=True)
def _os_without_optional_calls(monkeypatch):
    for name in ("pidfd_open", "memfd_create"):
        monkeypatch.delattr(os, name, raising=False)


def test_a_pidfd_becomes_readable_when_its_process_exits():
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as process:
        pidfd = syscalls.pidfd_open(process.pid)
        assert not os.get_inheritable(pidfd)
        assert select.select([pidfd], [], [], 0)[0] == []
        process.stdin.close()
        assert select.select([pidfd], [], [], 60)[0] == [pidfd]
        os.close(pidfd)
    with pytest.raises(ProcessLookupError):
        syscalls.pidfd_open(process.pid)


def test_a_file_in_memory_keeps_its_content_and_is_not_inherited():
    descriptor = syscalls.memfd_create("test")
    with os.fdopen(descriptor, "w+b", buffering=0) as file:
        file.write(b"content")
        assert os.pread(descriptor, 100, 0) == b"content"
        assert not os.get_inheritable(descriptor)


def test_a_command_reads_bytes():
    assert run.run(["cat"], stdin=b"content", timeout=60).stdout == "content"
