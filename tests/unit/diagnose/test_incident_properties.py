"""What must hold for any logs: neither unrelated lines nor the order of the files change a cause."""

from __future__ import annotations

import os
import random
import re
from datetime import UTC, datetime

import pytest

from labctl.api.why_report import why_report
from labctl.base.context import Context
from labctl.pacemaker.logs.scan import EDGE_LINES
from tests.rig.cluster_logs import START, recording

SEEDS = range(30, 42)
RECORDINGS = ("stop-timeout", "split", "fence-loop", "quorum", "unfencing")
FAULT = re.compile("will be fenced|Timed Out|processor failed|non-primary|Unfencing of|state is now lost")
OF_CLUSTER = re.compile(r" (pacemaker-(controld|schedulerd|fenced|attrd)|corosync)\[")
UNRELATED = (
    "systemd[1]: Started Session {} of User backup.",
    "CRON[{}]: (root) CMD (run-parts /etc/cron.hourly)",
    "sshd[{}]: Accepted publickey for backup from 192.0.2.7 port 50000 ssh2",
)


def host_of(line):
    return line.split()[3]


def excerpt(seed):
    """Some of the lines around a fault in a real lab, as people post them."""
    chance = random.Random(seed)  # noqa: S311
    lines = recording(RECORDINGS[seed % len(RECORDINGS)]).splitlines(keepends=True)
    lines = [line for line in lines if OF_CLUSTER.search(line)]
    middle = chance.choice([number for number, line in enumerate(lines) if FAULT.search(line)])
    share = chance.choice([1, 0.6, 0.2])
    nearby = lines[max(middle - 50, 0) : middle + chance.randint(1, 70)]
    return [line for line in nearby if line is lines[middle] or chance.random() < share]


def unrelated_lines(chance, neighbour, hosts, count):
    """Harmless lines with the time at the start of `neighbour`."""
    return [
        f"{neighbour[:16]}{chance.choice(hosts)} {chance.choice(UNRELATED).format(chance.randint(2, 9999))}\n"
        for _ in range(count)
    ]


def findings(directory, texts):
    """The causes and other faults in these files, which get their names and dates in this order."""
    directory.mkdir()
    paths = [directory / f"{number}.log" for number in range(len(texts))]
    end_of_year = datetime.fromtimestamp(START, UTC).replace(month=12, day=31).timestamp() - 365 * 86400
    for number, (path, text) in enumerate(zip(paths, texts, strict=True)):
        path.write_text(text)
        os.utime(path, (end_of_year + number, end_of_year + number))
    answer = why_report(Context(), paths)
    causes = [(incident.time, incident.cause.model_dump()) for incident in answer.incidents]
    return causes, sorted((fault.code, fault.node, fault.resource) for fault in answer.other_faults)


@pytest.mark.parametrize("seed", SEEDS)
def test_unrelated_lines_change_no_cause(tmp_path, seed):
    chance, lines = random.Random(seed), excerpt(seed)  # noqa: S311
    hosts = [*sorted({host_of(line) for line in lines}), "printer"]
    # At both ends, so many that the excerpt is only searched for markers.
    padded = unrelated_lines(chance, f"{lines[0][:7]}00:00:00 ", hosts, EDGE_LINES)
    for line in lines:
        padded += [line, *unrelated_lines(chance, line, hosts, chance.randint(0, 1))]
    padded += unrelated_lines(chance, f"{lines[-1][:7]}23:59:59 ", hosts, EDGE_LINES)
    expected = findings(tmp_path / "plain", ["".join(lines)])
    assert any(expected)
    assert findings(tmp_path / "padded", ["".join(padded)]) == expected


@pytest.mark.parametrize("seed", SEEDS)
def test_the_order_of_files_changes_no_cause(tmp_path, seed):
    by_file = {}
    for line in excerpt(seed):
        file = host_of(line), " corosync[" in line
        by_file[file] = by_file.get(file, "") + line
    texts = list(by_file.values())
    expected = findings(tmp_path / "first", texts)
    assert any(expected)
    texts.reverse()
    assert findings(tmp_path / "reversed", texts) == expected
    random.Random(seed).shuffle(texts)  # noqa: S311
    assert findings(tmp_path / "shuffled", texts) == expected
