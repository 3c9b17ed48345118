#!/usr/bin/env python3
"""Measures labctl against the plain sequence of commands (docs/development/measuring.md#speed).

    ci/bench.py up [--rounds N] [--nodes N] [--scale] [--json FILE]
    ci/bench.py compare [--commit COMMIT] [--rounds N] [--nodes N] [--parts PART,…] [--json FILE]
    ci/bench.py first --commit COMMIT --family FAMILY [--rounds N] [--parts PART,…] [--json FILE]
    ci/bench.py gfs2 [--commit COMMIT] [--rounds N] [--json FILE]
    ci/bench.py scale [--rounds N] [--parts PART,…] [--json FILE]
    ci/bench.py commands [--parts PART,…] [--json FILE]
    ci/bench.py workload [--parts PART,…] [--json FILE]
    ci/bench.py audit [--commit COMMIT] [--rounds N] [--parts PART,…] [--json FILE]
    ci/bench.py start [--rounds N] [--json FILE]
    ci/bench.py snapshot [--rounds N] [--nodes N] [--json FILE]
    ci/bench.py restore --commit COMMIT [--rounds N] [--nodes N] [--json FILE]
    ci/bench.py provision [--commit COMMIT] [--rounds N] [--nodes N] [--json FILE]
    ci/bench.py pause [--rounds N] [--json FILE]
    ci/bench.py course [--rounds N] [--json FILE]
    ci/bench.py class [--rounds N] [--json FILE]
    ci/bench.py proofs [--commit COMMIT] [--rounds N] [--parts EXERCISE,…] [--json FILE]
    ci/bench.py copy --commit COMMIT [--rounds N] [--json FILE]
    ci/bench.py failover [--rounds N] [--nodes N] [--json FILE]
    ci/bench.py drill [--rounds N] [--json FILE]
    ci/bench.py drill-all [--rounds N] [--json FILE]
    ci/bench.py page [--rounds N] [--json FILE]
    ci/bench.py image [--rounds N] [--nodes N] [--json FILE]
    ci/bench.py report [--rounds N] [--json FILE]

up        `up` against the plain sequence, a repeated `up`, `validate` and `down`; --scale: 2 to 16 nodes
compare   the start, short commands, a snapshot, a restore, a failover, the restart of an unfinished exercise,
          the status request of pcsd's GUI, 1,000 calls of `Node.run`, and an idle lab;
          also `up` and `status` against pcs, and a CIB reset against a restore
first     the first `up` in an empty state directory, with the host's base image and a local registry's
gfs2      day3/gfs2 from the accepted offer to a passed `check`; `pcs status` in a VM against a container
scale     `status` with 4 and 16 nodes, and with 30 and 300 resources
commands  the CPU time of each command by CLI, API and page, also with 40 resources and 10 snapshots
workload  the same for the commands that use a service, on examples/etcd with 1,000 and 10,000 stored numbers
audit     the audit
start     labctl's own start: `--version`, `ls` and its imports
snapshot  `snapshot create` and `restore` with 100 MB changed
restore   `snapshot restore` against that commit, also with 2 GiB in the nodes; needs 16 GB of disk space
provision 20 trivial steps; a changed script against a restore; `up` without steps against that commit
pause     a snapshot's pause with up to 2 GiB at rest
course    the start and `check --quick` of each container exercise
class     `class status` and the teacher's page for 30 students with 1 and 200 attempts each; needs no lab
copy      `cp` of 200 MiB and of 5,000 small files, in both directions, against that commit
failover  each phase after a power loss as a client sees it, with and without `--scenario fast-failover`
drill     a drill's client in an outage of known length, and the check of a long history; needs no lab
drill-all the duration and memory of `drill all` on examples/etcd
page      the CPU time of the default drill with 40 resources, with and without an open page
image     a first start with a build, a saved image and a published one; the acceptance test
report    `why --report`; needs 2 GB in /var/tmp

Needs root and, except for `first`, `class`, `drill`, `image` and `report`, the node image (`labctl build`).
Its labs are called bench-… and are always taken down. `compare` builds the other commit's node image in
/var/tmp/labctl-commits and keeps it for the next run.
"""

from __future__ import annotations

import argparse
import datetime as dt
import json
import os
import platform
import signal
import sys
import tempfile
import time
from collections.abc import Callable, Iterable, Sequence
from contextlib import AbstractContextManager, closing, nullcontext
from functools import partial
from pathlib import Path
from typing import Any

import labctl
from ci.benchmarks import (
    bench_audit,
    bench_class,
    bench_command_list,
    bench_commands,
    bench_compare,
    bench_copy,
    bench_course,
    bench_drill,
    bench_drill_all,
    bench_failover,
    bench_first,
    bench_gfs2,
    bench_image,
    bench_page,
    bench_pause,
    bench_plain,
    bench_proofs,
    bench_provision,
    bench_report,
    bench_restore,
    bench_scale,
    bench_snapshot,
    bench_subject,
    bench_table,
    bench_workload,
)
from labctl.base.errors import BUG, FAILED, LabError
from labctl.base.paths import image_store
from labctl.base.run import run
from labctl.image.build import find_image
from labctl.image.store import ImageStore

ROOT = Path(__file__).resolve().parents[1]
COMMAND_SECONDS = 1800
SIZES = (2, 4, 8, 16)
BENCHES = (
    "up",
    "compare",
    "first",
    "gfs2",
    "scale",
    "commands",
    "workload",
    "audit",
    "start",
    "snapshot",
    "restore",
    "provision",
    "pause",
    "course",
    "class",
    "proofs",
    "copy",
    "failover",
    "drill",
    "drill-all",
    "page",
    "image",
    "report",
)
PARTS = {
    "compare": bench_compare.PARTS,
    "first": bench_first.PARTS,
    "scale": tuple(bench_scale.SIZES),
    "commands": bench_commands.PARTS,
    "workload": bench_commands.PARTS,
    "audit": tuple(bench_audit.SIZES),
    "proofs": bench_proofs.PARTS,
}
PLAIN, UP = "bench-plain", "bench-up"


def main() -> int:
    arguments = _arguments()
    os.environ["LABCTL_ACCEPTANCE"] = "skip"  # it runs once per host, and is no part of a start
    os.environ["LABCTL_STUDENT"] = UP  # not the record of the user who measures
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        document = {
            "up": _bench_up,
            "compare": _bench_compare,
            "first": _bench_first,
            "gfs2": _bench_gfs2,
            "scale": _bench_scale,
            "commands": _bench_commands,
            "workload": _bench_workload,
            "audit": _bench_audit,
            "start": _bench_start,
            "snapshot": _bench_snapshot,
            "restore": _bench_restore,
            "provision": _bench_provision,
            "pause": _bench_pause,
            "course": _bench_course,
            "class": _bench_class,
            "proofs": _bench_proofs,
            "copy": _bench_copy,
            "failover": _bench_failover,
            "drill": _bench_drill,
            "drill-all": _bench_drill_all,
            "page": _bench_page,
            "image": _bench_image,
            "report": _bench_report,
        }[arguments.what](arguments)
    except KeyboardInterrupt:
        _note("interrupted; the bench's labs are gone")
        return 130
    except LabError as error:
        _note(f"error: {error}")
        return 1
    _save(arguments, document)
    return 0


def _save(arguments: argparse.Namespace, document: dict[str, Any]) -> None:
    if arguments.json:
        arguments.json.write_text(json.dumps(document, indent=1) + "\n")


def _arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("what", choices=BENCHES)
    parser.add_argument("--rounds", type=int, help="how often each (default: 5; image, gfs2, proofs: 1)")
    parser.add_argument("--nodes", type=int, default=4, help="how many nodes (default: 4)")
    parser.add_argument("--family", default="auto", help="(default: auto)")
    parser.add_argument("--scale", action="store_true", help="then 2, 4, 8 and 16 nodes, without plain")
    parser.add_argument("--scale-rounds", type=int, default=1, help="how often each size (default: 1)")
    parser.add_argument("--no-plain", action="store_true", help="for up: leave the plain sequence out")
    choices = "; ".join(f"for {bench}: {','.join(parts)}" for bench, parts in PARTS.items())
    parser.add_argument("--parts", metavar="PART,…", help=f"measure only these; {choices}")
    parser.add_argument("--json", type=Path, metavar="FILE", help="write every figure there")
    parser.add_argument("--commit", help="the commit to compare with")
    parser.add_argument(
        "--idle", type=float, default=bench_compare.IDLE_SECONDS, metavar="SECONDS",
        help="for compare: how long to watch the idle lab (default: %(default).0f)",
    )  # fmt: skip
    arguments = parser.parse_args()
    if arguments.what == "compare" and arguments.idle <= 0:
        parser.error("compare needs --idle above 0")
    if arguments.what == "first" and (not arguments.commit or arguments.family == "auto"):
        parser.error("first needs --commit and --family")
    if arguments.what in ("restore", "copy") and not arguments.commit:
        parser.error(f"{arguments.what} needs --commit")
    known = PARTS.get(arguments.what, ())
    arguments.parts = arguments.parts.split(",") if arguments.parts else known
    if unknown := set(arguments.parts) - set(known):
        parser.error(f"{arguments.what} has no part {min(unknown)}; parts {choices}")
    needs_four_nodes = {"check", "saving", "failover"} & set(arguments.parts)
    if arguments.what == "compare" and needs_four_nodes and arguments.nodes != 4:
        parser.error("the parts check, saving and failover need four nodes; select the others with --parts")
    arguments.rounds = arguments.rounds or (1 if arguments.what in ("image", "gfs2", "proofs") else 5)
    return arguments


# -- labctl up against the plain sequence ---------------------------------------------------


def _bench_up(arguments: argparse.Namespace) -> dict[str, Any]:
    image = find_image(arguments.family, store=ImageStore(image_store()))
    if image is None:
        raise LabError("There is no up-to-date node image to measure with.", fix="labctl build")
    loads: list[float] = []
    rounds: list[dict[str, Any]] = []
    for number in range(arguments.rounds):
        loads.append(bench_table.busy())
        figures: dict[str, Any] = {"load": loads[-1]}
        halves = [_plain, _labctl] if number % 2 == 0 else [_labctl, _plain]
        for half in halves:
            if half is _plain and arguments.no_plain:
                continue
            figures |= half(arguments.nodes, image.family)
        rounds.append(figures)
        _note(f"round {number + 1} of {arguments.rounds}: {_brief(figures)}")
    scale: dict[int, list[dict[str, Any]]] = {}
    if arguments.scale:
        for number in range(arguments.scale_rounds):
            for nodes in SIZES:
                figures = _labctl(nodes, image.family)
                scale.setdefault(nodes, []).append(figures)
                _note(f"{nodes} nodes, round {number + 1} of {arguments.scale_rounds}: {_brief(figures)}")
    host = {**_host(), "family": image.family, "image": image.id, "nodes": arguments.nodes, "loads": loads}
    print(bench_table.caption(host, len(rounds)), end="\n\n")
    print(bench_table.against_plain(rounds), end="\n\n")
    print(bench_table.steps(rounds))
    if scale:
        print("\n" + bench_table.by_size(scale))
    return {"host": host, "rounds": rounds, "scale": {str(nodes): them for nodes, them in scale.items()}}


def _plain(nodes: int, family: str) -> dict[str, Any]:
    bench_plain.clear(PLAIN)
    try:
        steps = bench_plain.plain(PLAIN, nodes, family)
    finally:
        bench_plain.clear(PLAIN)
    return {"plain": {"total": steps.total, "steps": steps.seconds}}


def _labctl(nodes: int, family: str) -> dict[str, Any]:
    """up until pcsd answers, up again, validate, down: each a whole process, its own start included."""
    bench_plain.clear(UP)
    try:
        start = bench_subject.Subject(lab=UP).start(nodes, family)
        again, told = _timed("up", "--lab", UP, "--json")
        if told["changed"]:
            _note(f"up on the healthy lab had something to do: {told['actions']}")
        validate = _validate()
        down, _ = _timed("down", "--lab", UP, "--json")
    finally:
        bench_plain.clear(UP)
    return {
        "up": start["wall"], "work": start["cpu"], "stages": start["stages"],
        "up again": again, "validate": validate, "down": down,
    }  # fmt: skip


def _validate() -> float | None:
    began = time.monotonic()
    result = run(_words("validate", "--lab", UP, "--json"), timeout=COMMAND_SECONDS, check=False, env=_env())
    seconds = time.monotonic() - began
    if result.rc == BUG:
        _note(f"validate: n/a, it does not run: {result.stderr.strip().splitlines()[-1:]}")
        return None
    if result.rc == FAILED:
        failed = [check for check in json.loads(result.stdout)["checks"] if check["status"] == "failed"]
        _note(f"validate: {len(failed)} checks failed: {[check['id'] for check in failed]}")
    return seconds


def _brief(figures: dict[str, Any]) -> str:
    plain = figures.get("plain")
    words = [f"plain {plain['total']:.1f} s"] if plain else []
    words += [
        f"{name} {figures[name]:.2f} s" for name in bench_table.COMMANDS if figures.get(name) is not None
    ]
    words += [f"{figures['work']:.1f} processor seconds"]
    return ", ".join(words)


# -- this checkout against another commit ---------------------------------------------------


def _bench_compare(arguments: argparse.Namespace) -> dict[str, Any]:
    this, nodes, parts = bench_subject.Subject(lab=UP), arguments.nodes, set(arguments.parts)
    family = _prepared(this, arguments.family)
    loads: list[float] = []
    rounds: list[dict[str, Any]] = []
    host = {**_host(), "family": family, "nodes": nodes, "loads": loads}
    document = {"host": host, "other": arguments.commit, "rounds": rounds}
    with _other_version(arguments) as other:
        if other:
            _note(f"preparing {arguments.commit}; the first time, its node image takes minutes")
            other.prepare(family)
        for number in range(arguments.rounds):
            loads.append(bench_table.busy())
            figures: dict[str, Any] = {"other": {}, "this": {}}
            sides = ("other", "this", "plain")
            for side in sides if number % 2 == 0 else reversed(sides):
                if side == "this":
                    figures[side] |= bench_compare.measure(this, nodes, family, parts, arguments.idle)
                elif side == "other" and other and parts & bench_compare.OF_BOTH:
                    figures[side] = bench_compare.measure(
                        other, nodes, family, parts - {"reset"}, arguments.idle
                    )
                elif side == "plain" and side in parts:
                    figures["this"][bench_compare.PLAIN] = {"wall": _plain(nodes, family)["plain"]["total"]}
            rounds.append(figures)
            _save(arguments, document)
            _note(f"after round {number + 1}:\n{bench_compare.goals_table(rounds, arguments.commit)}")
    print(bench_table.caption(host, len(rounds)), end="\n\n")
    print(bench_compare.goals_table(rounds, arguments.commit), end="\n\n")
    print(bench_compare.figures_table(rounds, arguments.commit))
    return document


def _bench_first(arguments: argparse.Namespace) -> dict[str, Any]:
    parts: dict[str, list[bench_first.Round]] = {}
    host = {**_host(), "family": arguments.family, "nodes": 4, "loads": [bench_table.busy()]}
    with bench_subject.checked_out(arguments.commit) as other:
        for part in arguments.parts:
            for figures in bench_first.measure(other, part, arguments.family, arguments.rounds):
                parts.setdefault(part, []).append(figures)
                _note(f"{part}: {figures}")
    print(bench_table.caption(host, arguments.rounds), end="\n\n")
    print(bench_first.table(parts, arguments.commit))
    return {"host": host, "other": arguments.commit, "parts": parts}


def _bench_gfs2(arguments: argparse.Namespace) -> dict[str, Any]:
    this = bench_subject.Subject(lab=UP)
    family = _prepared(this, arguments.family)
    loads: list[float] = []
    rounds: list[dict[str, Any]] = []
    host = {**_host(), "family": family, "nodes": 3, "loads": loads}
    document = {"host": host, "other": arguments.commit, "rounds": rounds}
    with _other_version(arguments) as other:
        sides = [("this", this)]
        if other:
            other.install()
            sides.append(("other", other))
        for _, subject in sides:
            subject.labctl("build", "--family", family, "--mode", "vm")
        for _ in range(arguments.rounds):
            rounds.append({})
            for side, subject in sides:
                loads.append(bench_table.busy())
                rounds[-1][side] = bench_gfs2.measure(subject, family)
                _save(arguments, document)
                _note(f"{side}: {rounds[-1][side]['total']}")
            sides.reverse()
    print(bench_table.caption(host, len(rounds)), end="\n\n")
    print(bench_gfs2.tables(rounds, arguments.commit))
    return document


def _bench_scale(arguments: argparse.Namespace) -> dict[str, Any]:
    this = bench_subject.Subject(lab=UP)
    family = _prepared(this, arguments.family)
    sizes: dict[str, Any] = {}
    host = {**_host(), "family": family, "nodes": "3 to 16", "loads": [bench_table.busy()]}
    document = {"host": host, "sizes": sizes}
    with closing(bench_scale.measure(this, family, arguments.parts, arguments.rounds)) as measured:
        for size, figures in measured:
            sizes[size] = figures
            _save(arguments, document)
            _note(f"{size}: {figures}")
    print(bench_table.caption(host, arguments.rounds), end="\n\n")
    print(bench_scale.tables(sizes))
    return document


def _bench_commands(arguments: argparse.Namespace) -> dict[str, Any]:
    this = bench_subject.Subject(lab=UP)
    measured = bench_commands.measure(this, _prepared(this, arguments.family), arguments.parts)
    return _report_cpu_seconds(bench_commands.SIZES["default"], measured)


def _bench_workload(arguments: argparse.Namespace) -> dict[str, Any]:
    measured = bench_workload.measure(bench_subject.Subject(lab=bench_workload.LAB), arguments.parts)
    return _report_cpu_seconds(bench_command_list.WITH_WORKLOAD, measured)


def _report_cpu_seconds(
    commands: Sequence[bench_command_list.Command], measured: Iterable[tuple[str, bench_commands.Seconds]]
) -> dict[str, Any]:
    columns = {}
    for title, seconds in measured:
        columns[title] = seconds
        _note(f"{title}: {seconds}")
    print(bench_commands.table(commands, columns))
    return {"host": _host(), "columns": columns}


def _bench_audit(arguments: argparse.Namespace) -> dict[str, Any]:
    """Only the other commit's `status` needs a lab. The large cluster is audited once."""
    family = _prepared(bench_subject.Subject(lab=UP), arguments.family)
    status: list[float] = []
    if arguments.commit:
        with bench_subject.checked_out(arguments.commit) as other:
            other.prepare(family)
            if (other.source / "labctl/api/audit.py").exists():
                print(bench_audit.proof_table(other.source, family, arguments.rounds), end="\n\n")
            with other.own_lab():
                other.start(4, family)
                status = [other.repeated("status")["wall"] for _ in range(arguments.rounds)]
    host = {**_host(), "family": family, "nodes": "4 to 16", "loads": [bench_table.busy()]}
    sizes = {
        size: [bench_audit.measure(size, family) for _ in range(arguments.rounds if size == "small" else 1)]
        for size in arguments.parts
    }
    print(bench_table.caption(host, arguments.rounds), end="\n\n")
    print(bench_audit.tables(sizes, status))
    return {"host": host, "status": status, "sizes": sizes}


def _prepared(subject: bench_subject.Subject, family: str) -> str:
    """Build the node image unless it exists, and return its family."""
    subject.prepare(family)
    image = find_image(family, store=ImageStore(image_store()))
    return image.family if image else family


# -- the tool's own start -------------------------------------------------------------------


def _bench_start(arguments: argparse.Namespace) -> dict[str, Any]:
    commands = {
        "python -c pass": [sys.executable, "-c", "pass"],
        "labctl --version": _words("--version"),
        "labctl ls": _words("ls"),
        "import labctl.lab.up.bring_up": [sys.executable, "-c", "import labctl.lab.up.bring_up"],
    }
    figures: dict[str, list[float]] = {name: [] for name in commands}
    for _ in range(arguments.rounds):
        for name, argv in commands.items():
            began = time.monotonic()
            run(argv, timeout=COMMAND_SECONDS, env=_env())
            figures[name].append(time.monotonic() - began)
    print(bench_table.own_start(figures))
    return {"host": _host(), "start": figures}


# -- single features ------------------------------------------------------------------------


def _bench_snapshot(arguments: argparse.Namespace) -> dict[str, Any]:
    return _rounds(arguments, bench_snapshot.measure, bench_snapshot.table)


def _bench_drill(arguments: argparse.Namespace) -> dict[str, Any]:
    figures = bench_drill.measure(arguments.rounds)
    print(bench_drill.tables(figures))
    return {"host": _host(), "figures": figures}


def _bench_drill_all(arguments: argparse.Namespace) -> dict[str, Any]:
    this = bench_subject.Subject(lab=bench_drill_all.LAB)
    arguments.family, arguments.nodes = "debian", bench_drill_all.NODES  # as in the example
    return _rounds(arguments, lambda *_: bench_drill_all.measure(this), bench_drill_all.table)


def _bench_page(arguments: argparse.Namespace) -> dict[str, Any]:
    this = bench_subject.Subject(lab=bench_page.LAB)
    family = _prepared(this, arguments.family)
    host = {**_host(), "family": family, "nodes": bench_page.NODES, "loads": [bench_table.busy()]}
    rounds = []
    with closing(bench_page.measure(this, family, arguments.rounds)) as measured:
        for figures in measured:
            rounds.append(figures)
            _note(f"round {len(rounds)} of {arguments.rounds}: {figures}")
    print(bench_table.caption(host, len(rounds)), end="\n\n")
    print(bench_page.tables(rounds))
    return {"host": host, "rounds": rounds}


def _bench_restore(arguments: argparse.Namespace) -> dict[str, Any]:
    this = bench_subject.Subject(lab=bench_restore.LAB)
    family = _prepared(this, arguments.family)
    loads: list[float] = []
    rounds: list[bench_restore.Round] = []
    host = {**_host(), "family": family, "nodes": arguments.nodes, "loads": loads}
    document = {"host": host, "other": arguments.commit, "rounds": rounds}
    with bench_subject.checked_out(arguments.commit) as checkout, this.own_lab():
        other = bench_subject.Subject(checkout.source, lab=this.lab)  # in this checkout's state directory
        other.install()
        bench_restore.prepare(other, arguments.nodes, family)
        sides = [("other", other), ("this", this)]
        for number in range(arguments.rounds):
            loads.append(bench_table.busy())
            order = sides if number % 2 == 0 else sides[::-1]
            rounds.append({side: bench_restore.measure(subject) for side, subject in order})
            _save(arguments, document)
    print(bench_table.caption(host, len(rounds)), end="\n\n")
    print(bench_restore.table(rounds, arguments.commit))
    return document


def _bench_provision(arguments: argparse.Namespace) -> dict[str, Any]:
    this = bench_subject.Subject(lab=bench_provision.LAB)
    family = _prepared(this, arguments.family)
    options = ("--nodes", str(arguments.nodes), "--family", family)
    loads: list[float] = []
    rounds: list[bench_provision.Figures] = []
    others: list[bench_provision.Figures] = []
    host = {**_host(), "family": family, "nodes": arguments.nodes, "loads": loads}
    with (
        tempfile.TemporaryDirectory(prefix="labctl-bench-") as directory,
        _other_version(arguments) as checkout,
    ):
        other = None
        if checkout:
            other = bench_subject.Subject(checkout.source, lab=this.lab)  # in this checkout's state directory
            other.prepare(family)
        for _ in range(arguments.rounds):
            loads.append(bench_table.busy())
            if other:
                others.append(bench_provision.without_steps(other, options))
            figures = bench_provision.without_steps(this, options)
            rounds.append(figures | bench_provision.with_steps(this, options, Path(directory)))
    print(bench_table.caption(host, len(rounds)), end="\n\n")
    print(bench_provision.tables(rounds, others, arguments.commit))
    return {"host": host, "rounds": rounds, "other": others}


def _bench_pause(arguments: argparse.Namespace) -> dict[str, Any]:
    this = bench_subject.Subject(lab=UP)
    family = _prepared(this, arguments.family)
    host = {**_host(), "family": family, "nodes": 2, "loads": [bench_table.busy()]}
    pauses = bench_pause.measure(this, family, arguments.rounds)
    print(bench_table.caption(host, arguments.rounds), end="\n\n")
    print(bench_pause.tables(pauses))
    return {"host": host, "pauses": pauses}


def _bench_course(arguments: argparse.Namespace) -> dict[str, Any]:
    return _rounds(arguments, bench_course.measure, bench_course.table)


def _bench_class(arguments: argparse.Namespace) -> dict[str, Any]:
    figures = bench_class.measure(arguments.rounds)
    print(bench_class.table(figures))
    return {"host": _host(), "figures": figures}


def _bench_proofs(arguments: argparse.Namespace) -> dict[str, Any]:
    this = bench_subject.Subject(lab=UP)
    family, names = _prepared(this, arguments.family), list(arguments.parts) * arguments.rounds
    host = {**_host(), "family": family, "nodes": 4, "loads": [bench_table.busy()]}
    checks, other_checks = bench_proofs.measure(this, family, names), []
    if arguments.commit:
        with bench_subject.checked_out(arguments.commit) as other:
            other.prepare(family)
            other_checks = bench_proofs.measure(other, family, names, near_misses=False)
    print(bench_table.caption(host, arguments.rounds), end="\n\n")
    print(bench_proofs.tables(checks, other_checks))
    return {"host": host, "this": checks, "other": other_checks}


def _bench_copy(arguments: argparse.Namespace) -> dict[str, Any]:
    this = bench_subject.Subject(lab=bench_copy.LAB)
    family = _prepared(this, arguments.family)
    loads: list[float] = []
    rounds: list[bench_copy.Round] = []
    host = {**_host(), "family": family, "nodes": 1, "loads": loads}
    with (
        bench_subject.checked_out(arguments.commit) as checkout,
        tempfile.TemporaryDirectory(prefix="labctl-bench-", dir="/var/tmp") as directory,  # on a disk
        this.own_lab(),
    ):
        other = bench_subject.Subject(checkout.source, lab=this.lab)  # in this checkout's state directory
        other.install()
        bench_copy.prepare(other, family, Path(directory))
        sides = [("other", other), ("this", this)]
        for number in range(arguments.rounds):
            loads.append(bench_table.busy())
            rounds.append(bench_copy.measure(sides if number % 2 == 0 else sides[::-1], Path(directory)))
    print(bench_table.caption(host, len(rounds)), end="\n\n")
    print(bench_copy.table(rounds, arguments.commit))
    return {"host": host, "other": arguments.commit, "rounds": rounds}


def _bench_image(arguments: argparse.Namespace) -> dict[str, Any]:
    return _rounds(arguments, partial(bench_image.measure, timed=_timed), bench_image.table)


def _bench_report(arguments: argparse.Namespace) -> dict[str, Any]:
    host = {**_host(), "family": "no", "nodes": "no", "loads": [bench_table.busy()]}
    rounds = bench_report.measure(arguments.rounds, _words(), _env())
    print(bench_table.caption(host, len(rounds)), end="\n\n")
    print(bench_report.table(rounds))
    return {"host": host, "rounds": rounds}


def _bench_failover(arguments: argparse.Namespace) -> dict[str, Any]:
    scenarios = {
        scenario: bench_failover.measure(arguments.rounds, arguments.nodes, arguments.family, scenario)
        for scenario in bench_failover.GOALS
    }
    loads = [figures["busy"] for rounds in scenarios.values() for figures in rounds]
    host = {**_host(), "family": arguments.family, "nodes": arguments.nodes, "loads": loads}
    print(bench_table.caption(host, arguments.rounds), end="\n\n")
    print(bench_failover.table(scenarios))
    return {"host": host, "failovers": scenarios}


def _rounds(
    arguments: argparse.Namespace,
    measure: Callable[[int, str], dict[str, Any]],
    table: Callable[[list[dict[str, Any]]], str],
) -> dict[str, Any]:
    """Whole rounds of one scenario, with how busy the machine was before each."""
    loads: list[float] = []
    rounds: list[dict[str, Any]] = []
    for number in range(arguments.rounds):
        loads.append(bench_table.busy())
        rounds.append(measure(arguments.nodes, arguments.family))
        _note(f"round {number + 1} of {arguments.rounds}: {rounds[-1]}")
    host = {**_host(), "family": arguments.family, "nodes": arguments.nodes, "loads": loads}
    print(bench_table.caption(host, arguments.rounds), end="\n\n")
    print(table(rounds))
    return {"host": host, "rounds": rounds}


# -- common ground --------------------------------------------------------------------------


def _other_version(arguments: argparse.Namespace) -> AbstractContextManager[bench_subject.Subject | None]:
    return bench_subject.checked_out(arguments.commit) if arguments.commit else nullcontext()


def _words(*arguments: str) -> list[str]:
    return [sys.executable, "-m", "labctl", *arguments]


def _env() -> dict[str, str]:
    return {"PYTHONPATH": str(ROOT)}


def _timed(*arguments: str) -> tuple[float, Any]:
    """Seconds of a whole labctl process, and its JSON. Raises CommandFailed."""
    began = time.monotonic()
    result = run(_words(*arguments), timeout=COMMAND_SECONDS, env=_env())
    return time.monotonic() - began, json.loads(result.stdout)


def _host() -> dict[str, Any]:
    processor, memory = bench_plain.cpus_and_memory()
    commit = run(["git", "-C", ROOT, "describe", "--always", "--dirty"], timeout=30, check=False)
    return {
        "when": dt.datetime.now(dt.UTC).strftime("%Y-%m-%d %H:%M UTC"),
        "labctl": labctl.__version__,
        "commit": commit.stdout.strip() or "no git",
        "cpus": os.cpu_count(),
        "processor": processor,
        "memory_gib": memory,
        "kernel": platform.release(),
    }


def _note(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


if __name__ == "__main__":
    sys.exit(main())
