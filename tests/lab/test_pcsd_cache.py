"""pcsd starts from the image's caches of compiled code, and they never hide a change of its source."""

from __future__ import annotations

from tests.rig.driver import Driver

# Runs its arguments with the environment of a unit's process.
AS_UNIT = """
pid=$(systemctl show --property=MainPID --value "$1"); shift
mapfile -d '' variables <"/proc/$pid/environ"
exec env -i "${variables[@]}" "$@"
"""
COUNT_COMPILED_METHODS = """
import sys
texts = []
sys.addaudithook(lambda event, arguments: event == "compile" and texts.append(str(arguments[0])))
import pcs.entry_points.daemon
print(sum("def __init__" in text for text in texts))
"""
IS_CACHED = "puts !RubyVM::InstructionSequence.load_iseq(ARGV[0]).nil?"


def test_pcsd_compiles_no_methods_of_dataclasses(calm: Driver) -> None:
    count = ("python3", "-Es", "-c", COUNT_COMPILED_METHODS)
    assert int(calm.on("node2", *count).stdout) > 100
    assert int(calm.on("node2", "bash", "-c", AS_UNIT, "bash", "pcsd", *count).stdout) == 0


def test_pcsd_runs_a_source_that_has_changed(main: Driver) -> None:
    """As after an upgrade of its package."""

    def on(*argv: str) -> str:
        return main.on("node2", *argv).stdout.strip()

    def is_cached() -> str:
        return on("bash", "-c", AS_UNIT, "bash", "pcsd-ruby", "ruby", "-e", IS_CACHED, source)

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
