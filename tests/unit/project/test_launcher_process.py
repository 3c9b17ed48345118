"""The launcher's lock, signals and imports, and the process state that it passes to labctl."""

from __future__ import annotations

import ast
import fcntl
import os
import shutil
import signal
import subprocess
import sys

import pytest

from labctl.base.run import run
from tests.unit.project import test_launcher
from tests.unit.project.test_imports import imported_packages
from tests.unit.project.test_launcher import ROOT, Clone, update

clone = test_launcher.clone


def steps(clone: Clone) -> list[str]:
    return [line.split()[0] for line in clone.log()]


def test_the_scripts_import_only_the_standard_library() -> None:
    scripts = list((ROOT / "launcher").glob("*.py"))
    own = {path.stem for path in scripts}
    assert own.isdisjoint(sys.stdlib_module_names)
    for path in (*scripts, ROOT / test_launcher.SHARED_MODULE):
        imported = set(imported_packages(ast.parse(path.read_text(encoding="utf-8"))))
        others = imported - sys.stdlib_module_names - own
        assert others == ({"labctl"} if path.stem in ("check", "install") else set())


def test_the_check_imports_only_cheap_modules() -> None:
    code = "import os, sys; before = set(sys.modules); import check; print(*sys.modules.keys() - before)"
    loaded = run([sys.executable, "-Es", "-c", code], timeout=60, cwd=ROOT / "launcher").stdout.split()
    assert set(loaded) <= {"check", "state", "binascii"}


def test_a_current_environment_starts_one_python_before_labctl(clone: Clone) -> None:
    clone.lab("ls")
    clone.put("counting", f'echo "$2" >>"{clone.base}/starts"; exec "{sys.executable}" "$@"')
    assert clone.lab("status", STANDIN_REAL_PYTHON=str(clone.bin / "counting")).stdout == "labctl[status]"
    assert (clone.base / "starts").read_text() == f"{clone.root}/launcher/check.py\n"


def test_concurrent_first_calls_install_once(clone: Clone) -> None:
    """pip ends only when the second call has reported that it waits."""
    clone.put("twice", f'for _ in 1 2; do "{clone.root}/lab" ls 2>>"{clone.base}/said" & done; wait')
    until_waiting = (
        f'until case $(cat "{clone.base}/said") in *waiting*) ;; *) false; esac; do sleep .1; done'
    )
    result = clone.lab(path=clone.bin / "twice", STANDIN_DURING_PIP=until_waiting)
    assert (result.stdout, steps(clone)) == ("labctl[ls]" * 2, ["venv", "pip"])


def test_pip_inherits_the_lock(clone: Clone) -> None:
    """A pip that outlives a killed launcher must exclude the next one."""
    clone.lab("ls", STANDIN_DURING_PIP='log "$(readlink /proc/self/fd/9)"')
    assert clone.log()[-1] == str(clone.root)


def test_a_current_or_postponed_environment_needs_no_lock(clone: Clone) -> None:
    def status_while_locked() -> int:
        descriptor = os.open(clone.root, os.O_RDONLY)
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        try:
            return clone.lab("status").rc
        finally:
            os.close(descriptor)

    clone.lab("ls")
    assert status_while_locked() == 0
    update(clone)
    clone.lab("ls", STANDIN_PIP_FAILS="1")
    assert status_while_locked() == 0


def test_after_an_installation_labctl_has_the_callers_process_but_no_lock(clone: Clone) -> None:
    clone.put("report", f'echo $$; umask; cat; flock -n "{clone.root}" sh -c "echo unlocked"')
    clone.put("start", f'umask 077; echo $$; exec "{clone.root}/lab" ls <<END\ninput\nEND')
    install_report = f'cat; cp "{clone.bin}/report" "${{0%/*}}/labctl"; exit 0'
    caller, *seen = clone.lab(path=clone.bin / "start", STANDIN_DURING_PIP=install_report).stdout.split()
    assert seen == [caller, "0077", "input", "unlocked"]
    assert (clone.venv / "bin").stat().st_mode & 0o777 == 0o755


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGHUP])
def test_a_signal_ends_an_update_without_a_traceback(clone: Clone, number: signal.Signals) -> None:
    clone.lab("ls")
    update(clone)
    variables = {
        "PATH": str(clone.bin),
        "STANDIN_LOG": str(clone.base / "log"),
        "STANDIN_REAL_PYTHON": sys.executable,
        "STANDIN_DURING_PIP": f"kill -{number.value} $PPID; exit 1",
    }
    ended = subprocess.run(
        [clone.root / "lab", "ls"],
        env=variables,
        preexec_fn=lambda: signal.signal(number, signal.SIG_DFL),  # a background job ignores SIGINT
        capture_output=True,
        timeout=60,
        check=False,
    )
    assert (ended.returncode, b"Traceback" in ended.stderr) == (-number, False)
    shutil.copy(ROOT / "pyproject.toml", clone.root)
    assert clone.lab("ls", STANDIN_PIP_FAILS="1").stdout == "labctl[ls]"


def test_an_update_needs_no_python_besides_the_environments(clone: Clone) -> None:
    clone.lab("ls")
    update(clone)
    clone.put("python3", "exit 1")
    assert clone.lab("ls", LABCTL_NO_INSTALL="1").stdout == "labctl[ls]"
    assert steps(clone) == ["venv", "pip", "pip"]


def test_an_activated_environment_can_be_recreated(clone: Clone) -> None:
    clone.lab("ls", STANDIN_PIP_FAILS="1")
    (clone.venv / "bin/python3").symlink_to("python")
    assert clone.lab("ls", PATH=f"{clone.venv}/bin:{clone.bin}").stdout == "labctl[ls]"


def test_the_target_of_a_linked_environment_is_not_emptied(clone: Clone) -> None:
    shared = clone.base / "shared"
    clone.lab("ls", LABCTL_VENV=str(shared), STANDIN_PIP_FAILS="1")
    (shared / "precious").touch()
    clone.venv.symlink_to(shared)
    clone.lab("ls")
    assert (shared / "precious").exists()
