"""pcsd and the fence agent use the image's caches, which never hide a change of their sources."""

from __future__ import annotations

import shlex

import pytest

from labctl.base.run import RunResult
from tests.rig.driver import Driver

pytestmark = pytest.mark.minutes(1)

COUNT_COMPILED_METHODS = """
import sys
texts = []
sys.addaudithook(lambda event, arguments: event == "compile" and texts.append(str(arguments[0])))
import pcs.entry_points.daemon
print(sum("def __init__" in text for text in texts))
"""
IS_CACHED = "puts !RubyVM::InstructionSequence.load_iseq(ARGV[0]).nil?"
AGENT = "/usr/sbin/fence_ipmilan"
# Python lists the modules that it imports on standard error.
ASK_AGENT = f"printf $0 | PYTHONPROFILEIMPORTTIME=1 {AGENT}"


def as_unit(lab: Driver, unit: str, *argv: str) -> RunResult:
    """Run a command on node2 with the unit's environment variables."""
    variables = lab.on("node2", "systemctl", "show", "--property=Environment", "--value", unit).stdout
    return lab.on("node2", "env", *shlex.split(variables), *argv)


def test_pcsd_compiles_no_methods_of_dataclasses(calm: Driver) -> None:
    count = ("python3", "-Es", "-c", COUNT_COMPILED_METHODS)
    assert int(calm.on("node2", *count).stdout) > 100
    assert int(as_unit(calm, "pcsd", *count).stdout) == 0


def test_pcsd_runs_a_source_that_has_changed(main: Driver) -> None:
    """As after an upgrade of its package."""

    def on(*argv: str) -> str:
        return main.on("node2", *argv).stdout.strip()

    def is_cached() -> str:
        return as_unit(main, "pcsd-ruby", "ruby", "-e", IS_CACHED, source).stdout.strip()

    source = on("find", "/usr", "-maxdepth", "3", "-path", "*/pcsd/remote.rb")
    assert is_cached() == "true"
    on("cp", "-p", source, "/root/remote.rb")
    try:
        on("sh", "-c", """echo 'File.write("/root/changed", "yes")' >>"$0" """, source)
        assert is_cached() == "false"
        on("systemctl", "restart", "pcsd")
        assert on("cat", "/root/changed") == "yes"
        main.on("node1", "pcs", "pcsd", "status", "node2.example.com")
    finally:
        on("mv", "/root/remote.rb", source)
        on("rm", "-f", "/root/changed")


def test_only_the_metadata_of_an_unchanged_fence_agent_is_cached(main: Driver) -> None:
    def ask(options: str) -> tuple[str, bool]:
        """The output for Pacemaker, and whether the agent itself ran."""
        result = as_unit(main, "pacemaker", "sh", "-c", ASK_AGENT, options)
        return result.stdout, "| fencing\n" in result.stderr

    metadata = main.on("node2", AGENT, "-o", "metadata").stdout
    assert ask(r"action=metadata\n") == (metadata, False)
    bmc = r"ip=192.168.122.1\nipport=7753\nlanplus=1\nusername=centos\npassword=centos\n"
    assert ask(rf"{bmc}action=status\n") == ("Status: ON\n", True)
    main.on("node2", "touch", "--reference", AGENT, "/root/time")
    try:
        main.on("node2", "touch", AGENT)
        assert ask(r"action=metadata\n") == (metadata, True)
    finally:
        main.on("node2", "touch", "--reference", "/root/time", AGENT)
