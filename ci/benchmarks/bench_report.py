"""`why --report` against unpacking the same archive and running one grep, in CPU seconds.

The logs are a lab's recorded journal with a fencing in it, repeated on successive hours. Between two such
outages, ordinary logs have 5 MB of that journal's other lines; dense ones have nothing. The archive is
compressed with gzip, which unpacks fastest. It has no scheduler inputs, so the scheduler does not run.
"""

from __future__ import annotations

import io
import json
import lzma
import sys
import tarfile
import tempfile
from collections.abc import Mapping, Sequence
from datetime import UTC, datetime, timedelta
from pathlib import Path

from ci.benchmarks import bench_table
from labctl.base.run import run
from labctl.pacemaker.logs.records import LogSource, read_log

RECORDING = Path(__file__).resolve().parents[2] / "tests/unit/recorded/logs/stop-timeout.log.xz"
SECONDS = 3600
# The megabytes of logs, and of routine lines between two outages.
CASES = {"100 MB": (100, 5), "1000 MB": (1000, 5), "100 MB, dense": (100, 0), "1000 MB, dense": (1000, 0)}
USAGE = """
import json, resource, subprocess, sys
subprocess.run(sys.argv[1:], check=True, stdout=subprocess.DEVNULL)
usage = resource.getrusage(resource.RUSAGE_CHILDREN)
print(json.dumps({"cpu": usage.ru_utime + usage.ru_stime, "mib": usage.ru_maxrss / 1024}))
"""
PLAIN = 'mkdir "$0.d" && tar -xf "$0" -C "$0.d" && grep -rc "will be fenced" "$0.d" && rm -r "$0.d"'
Figures = dict[str, dict[str, float]]


def measure(rounds: int, labctl: Sequence[str], env: Mapping[str, str]) -> list[Figures]:
    """For each round and case: cpu, mib, and plain, the CPU seconds of tar and grep."""

    def usage(*argv: str) -> dict[str, float]:
        result = run([sys.executable, "-c", USAGE, *argv], timeout=SECONDS, env=env)
        return dict(json.loads(result.stdout))

    results: list[Figures] = [{} for _ in range(rounds)]
    for case, (megabytes, routine) in CASES.items():
        with tempfile.TemporaryDirectory(prefix="bench-report-", dir="/var/tmp") as directory:
            archive = str(write_archive(Path(directory), megabytes, routine))
            for figures in results:
                plain = usage("sh", "-c", PLAIN, archive)["cpu"]
                figures[case] = {**usage(*labctl, "why", "--report", archive, "--json"), "plain": plain}
                print(case, figures[case], file=sys.stderr, flush=True)
    return results


def write_archive(directory: Path, megabytes: int, routine_megabytes: int) -> Path:
    recording = lzma.decompress(RECORDING.read_bytes())
    lines = recording.splitlines(keepends=True)
    used = {record.line for record in read_log(LogSource("", "", 1e9, lambda: io.BytesIO(recording))).records}
    others = b"".join(line for number, line in enumerate(lines, 1) if number not in used)
    block = recording + others * (routine_megabytes * 10**6 // len(others))
    log, archive = directory / "messages", directory / "report.tar.gz"
    with log.open("wb") as file:
        hour = datetime(2025, 1, 1, tzinfo=UTC)
        while file.tell() < megabytes * 10**6:
            first, hour = f"{hour:%b %d %H}:".encode(), hour + timedelta(hours=1)
            file.write(
                block.replace(b"Dec 26 17:", first).replace(b"Dec 26 18:", f"{hour:%b %d %H}:".encode())
            )
    with tarfile.open(archive, "w:gz", compresslevel=1) as tar:
        tar.add(log, "report/node1/messages")
    log.unlink()
    return archive


def table(rounds: Sequence[Figures]) -> str:
    rows = [
        [
            case,
            *(
                bench_table.spread([figures[case][key] for figures in rounds], digits=1)
                for key in ("cpu", "plain", "mib")
            ),
        ]
        for case in CASES
    ]
    goals = []
    for kind in ("", ", dense"):
        small, large = f"100 MB{kind}", f"1000 MB{kind}"
        goals += [
            bench_table.goal_row(
                f"{small} to tar and grep",
                [figures[small]["cpu"] / figures[small]["plain"] for figures in rounds],
                5,
            ),
            bench_table.goal_row(
                f"{large} to 100 MB",
                [figures[large]["cpu"] / figures[small]["cpu"] for figures in rounds],
                11,
            ),
            bench_table.goal_row(
                f"{large}, memory to 300 MiB", [figures[large]["mib"] / 300 for figures in rounds], 1
            ),
        ]
    head = ("logs", "`why --report`, CPU s", "tar and grep, CPU s", "MiB")
    return f"{bench_table.table(head, rows)}\n\n{bench_table.table(bench_table.GOAL_HEAD, goals)}"
