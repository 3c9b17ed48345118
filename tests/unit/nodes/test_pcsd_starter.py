"""pcsd shares its imports with the preloaded pcs. A small package stands in for both programs."""

from __future__ import annotations

import socket
import subprocess
import sys
from pathlib import Path

import pytest

from labctl.guest import scripts

SCRIPTS = Path(scripts.__file__).parent
PACKAGE = {
    "pcs/library.py": "import os; IMPORTED_BY = os.getpid()",
    "pcs/entry_points/daemon.py": "from pcs import library",
    "pcs/entry_points/cli.py": "from pcs import library",
    "bin/pcsd": "import os, sys; from pcs.entry_points import daemon; print(os.getpid(), *sys.argv)",
    "bin/pcs": "from pcs import library\nif __name__ == '__main__':\n"
    "    print(library.IMPORTED_BY, open('/proc/self/cmdline').read().strip('\\0').split('\\0')[-1])",
}
# systemd passes the listening socket as descriptor 3.
SERVER = "import os, runpy, sys; os.dup2(0, 3); del sys.argv[0]; runpy.run_path(sys.argv[0], {}, '__main__')"
CLIENT = "import sys, pcs_client; del sys.argv[0]; pcs_client.main('calls'); sys.exit('not handed over')"


@pytest.fixture
def listener(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)  # a socket's path must be short
    for name, text in PACKAGE.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text)
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as calls:
        calls.bind("calls")
        calls.listen()
        yield calls


def start_pcsd():
    """Run the stand-in for pcsd to its end, and return its process id."""
    argv = [sys.executable, SCRIPTS / "pcsd_starter.py", "bin/pcsd", "calls", "cgroup", "copy"]
    with Path("output").open("w") as output:
        subprocess.run(argv, env={"PYTHONPATH": str(Path.cwd())}, stdout=output, check=True, timeout=60)
    process, *arguments = Path("output").read_text().split()
    assert arguments == ["bin/pcsd"]
    return process


def call_pcs(listener):
    """Start the server, and return which process has imported pcs, and the end of the worker's name."""
    pcs = Path("bin/pcs").resolve()
    argv = [sys.executable, "-c", SERVER, SCRIPTS / "pcs_server.py", pcs, "copy"]
    with subprocess.Popen(argv, stdin=listener, env={"PYTHONPATH": str(Path.cwd())}) as server:
        try:
            client = [
                sys.executable,
                "-E",
                "-B",
                "-c",
                f"import sys; sys.path[0] = '{SCRIPTS}'; {CLIENT}",
                pcs,
            ]
            output = subprocess.check_output(client, env={}, stdin=subprocess.DEVNULL, text=True, timeout=60)
            # A changed file ends the server, whichever process it is.
            pcs.touch()
            subprocess.run(client, env={}, stdin=subprocess.DEVNULL, check=False, timeout=60)
            assert server.wait(60) == 0
        finally:
            server.kill()
    return output.split()


def test_the_server_uses_the_imports_of_pcsd_under_its_own_name(listener):
    pcsd = start_pcsd()
    assert call_pcs(listener) == [pcsd, "pcs_server.py"]
    assert not Path("copy").exists()


def test_a_running_server_gets_no_copy_and_imports_pcs_itself(listener):
    Path("cgroup").mkdir()
    pcsd = start_pcsd()
    assert not Path("copy").exists()
    assert call_pcs(listener)[0] != pcsd


@pytest.mark.usefixtures("listener")
def test_pcsd_starts_alone_if_the_preloaded_pcs_is_turned_off():
    Path("calls").unlink()
    start_pcsd()
    assert not Path("copy").exists()
