"""A node image's programs run without a lab, and reach nothing of the host."""

import os
import socket
import stat
from dataclasses import replace
from pathlib import Path

import pytest

from labctl.api import twin, why_saved
from labctl.api.common.sandbox import pacemaker_sandbox
from labctl.base.context import Context
from labctl.base.errors import CommandFailed, HostLacks, TimedOut
from tests.rig.cibs import cib, primitive
from tests.rig.errors import raises_code


@pytest.fixture
def sandbox(image):
    return pacemaker_sandbox(Context(), image.rpartition(":")[2])


def shell(sandbox, script, *arguments, **options):
    return sandbox.run(["sh", "-c", script, "sh", *map(str, arguments)], **{"timeout": 60, **options})


def test_pacemakers_tools_read_a_cib(sandbox):
    empty = sandbox.run(["cibadmin", "--empty"], timeout=60).stdout
    assert f'crm_feature_set="{".".join(map(str, sandbox.feature_set))}"' in empty
    simulate = ["crm_simulate", "--xml-pipe", "--simulate", "--output-as=xml"]
    assert "<revised_cluster_status" in sandbox.run(simulate, timeout=60, stdin=empty).stdout
    with pytest.raises(CommandFailed) as raised:
        sandbox.run(["crm_verify", "--xml-pipe"], timeout=60, stdin="<cib")
    assert raised.value.details.startswith("$ crm_verify")


def test_a_command_has_no_privileges_files_or_variables_of_the_host(sandbox, tmp_path, monkeypatch):
    monkeypatch.setenv("SECRET", "value")
    status = shell(sandbox, "cat /proc/self/status").stdout
    assert "CapEff:\t0000000000000000" in status
    assert "NoNewPrivs:\t1" in status
    assert not shell(sandbox, 'test -e "$1"', tmp_path, check=False).ok
    assert not shell(sandbox, 'test -e "/proc/$1"', os.getpid(), check=False).ok
    assert not shell(sandbox, "touch /run/lock/file", check=False).ok
    assert "SECRET" not in shell(sandbox, "env").stdout


def test_each_command_starts_with_an_empty_directory(sandbox):
    assert shell(sandbox, "touch file; ls").stdout == "file\n"
    assert shell(sandbox, "ls").stdout == ""


def test_a_listener_on_the_host_is_unreachable(sandbox):
    with socket.create_server(("127.0.0.1", 0)) as server:
        code = f"import socket; socket.create_connection({server.getsockname()}, 5)"
        assert "unreachable" in sandbox.run(["python3", "-c", code], timeout=60, check=False).stderr


def test_nothing_outlives_the_timeout(sandbox):
    marker = f"600.{os.getpid()}"
    with pytest.raises(TimedOut):
        shell(sandbox, 'setsid sleep "$1" & sleep "$1"', marker, timeout=2)
    assert not [path for path in Path("/proc").glob("[0-9]*/cmdline") if marker in _text(path)]


def test_a_missing_layer_is_an_error_of_the_host(sandbox):
    with pytest.raises(HostLacks) as raised:
        replace(sandbox, layers=("l/none", *sandbox.layers)).run(["true"], timeout=60, check=False)
    assert raised.value.code == "host.sandbox_failed"


@pytest.fixture
def replace_program(sandbox, tmp_path, monkeypatch):
    """Give `import` and `why --cib` an image in which a program is a script, or missing for None."""

    def replace_(name, script):
        real = shell(sandbox, 'cd -P "$(dirname "$(command -v "$1")")" && pwd', name).stdout.strip()
        path = tmp_path / "layer" / real.lstrip("/") / name
        path.parent.mkdir(parents=True, exist_ok=True)
        if script is None:
            os.mknod(path, stat.S_IFCHR, 0)  # a whiteout of overlayfs
        else:
            path.write_text(f"#!/bin/sh\n{script}\n")
            path.chmod(0o755)
        changed = replace(sandbox, layers=(str(tmp_path / "layer"), *sandbox.layers))
        for module in (twin, why_saved):
            monkeypatch.setattr(module, "pacemaker_sandbox", lambda *_: changed)

    return replace_


def read_cib(command, schema, directory):
    (directory / "cib.xml").write_text(cib(primitive("app"), schema=schema))
    if command == "import":
        return twin.import_cluster(Context(), directory / "cib.xml", directory / "twin")
    return why_saved.why_saved(Context(), directory / "cib.xml", "app")


@pytest.mark.parametrize("script", [None, "kill -9 $$", "exit 71"], ids=["missing", "killed", "no memory"])
@pytest.mark.parametrize(
    "case",
    [
        ("import", "3.9", "python3"),
        ("import", "1.2", "cibadmin"),
        ("why", "3.9", "crm_simulate"),
        ("why", "9.1", "python3"),
    ],
    ids="-".join,
)
def test_a_broken_program_is_no_fault_of_the_cib(replace_program, tmp_path, case, script):
    command, schema, program = case
    replace_program(program, script)
    if (program, script) == ("python3", None):  # Pacemaker validates instead
        replace_program("cibadmin", None)
    with pytest.raises(HostLacks) as raised:
        read_cib(command, schema, tmp_path)
    assert raised.value.code == "host.sandbox_failed"
    assert raised.value.fix.startswith("labctl build --family ")


@pytest.mark.parametrize("program", ["xmllint", "python3"])
def test_an_image_without_a_validator_still_tells_valid_from_invalid(replace_program, tmp_path, program):
    replace_program(program, None)
    assert read_cib("import", "3.9", tmp_path).resources
    (tmp_path / "odd.xml").write_text(cib('<primitive id="odd" class="ocf"/>'))
    with raises_code("cib.invalid"):
        twin.import_cluster(Context(), tmp_path / "odd.xml", tmp_path / "odd")


def test_a_refusal_by_pacemaker_is_a_fault_of_the_cib(replace_program, tmp_path):
    replace_program("cibadmin", "exit 78")
    with raises_code("cib.upgrade_failed"):
        read_cib("import", "1.2", tmp_path)


def _text(path):
    try:
        return path.read_text(errors="replace")
    except OSError:  # the process has ended
        return ""
