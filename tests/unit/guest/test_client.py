"""The client's writes, to commands that stand for a server."""

import subprocess
import sys
import time

from labctl.guest.scripts import client


def confirmed(tmp_path, command, count):
    """The first numbers in the ledger."""
    ledger = tmp_path / "ledger"
    ledger.touch()
    argv = [sys.executable, "-IS", client.__file__, "write", str(ledger), "1", "100", "sh", "-c", command]
    with subprocess.Popen(argv, stdin=subprocess.PIPE) as process:
        end = time.monotonic() + 60
        while ledger.read_text().count("\n") < count and time.monotonic() < end and process.poll() is None:
            time.sleep(0.02)
    assert process.returncode == 0
    return [int(line.split()[0]) for line in ledger.read_text().splitlines()[:count]]


def test_other_output_is_no_confirmation(tmp_path):
    server = 'while read n; do echo "got $n"; [ $n != 101 ] || exit 1; echo $n; done'
    assert confirmed(tmp_path, server, 3) == [100, 102, 103]


def test_one_command_gets_all_numbers(tmp_path):
    assert confirmed(tmp_path, f"echo started >>{tmp_path}/starts; cat", 5) == [100, 101, 102, 103, 104]
    assert (tmp_path / "starts").read_text() == "started\n"
