"""The CPU time of the commands that use a lab's service, with two amounts of data in examples/etcd."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ci.benchmarks.bench_command_list import WITH_WORKLOAD
from ci.benchmarks.bench_commands import Seconds, cpu_seconds
from ci.benchmarks.bench_subject import Subject, disable_command_server
from labctl import Lab

LAB, FAMILY = "bench-workload", "debian"
STORED_NUMBERS = (1_000, 10_000)
PUTS_PER_TRANSACTION = 100  # etcd's --max-txn-ops is 128


def measure(subject: Subject, parts: Sequence[str]) -> Iterator[tuple[str, Seconds]]:
    """Yield each column, such as "CLI, 1,000", with its figures."""
    disable_command_server()
    with subject.etcd_lab():
        for count in STORED_NUMBERS:
            _store_numbers(Lab.open(subject.lab), count)
            for interface in parts:
                yield f"{interface}, {count:,}", cpu_seconds(subject, FAMILY, interface, WITH_WORKLOAD)


def _store_numbers(lab: Lab, count: int) -> None:
    for first in range(1, count, PUTS_PER_TRANSACTION):
        puts = "".join(f"put numbers/{n} {n}\n" for n in range(first, first + PUTS_PER_TRANSACTION))
        # An empty line ends each part: the comparisons, the requests on success, and those on failure.
        lab.node("n1").run("etcdctl", "txn", stdin=f"\n{puts}\n\n")
