#!/usr/bin/env python3
"""Audits the CIBs of a directory in a seeded order, and counts (docs/development/measuring.md).

    ci/corpus/audit_corpus.py DIRECTORY [NAME …] [--family NAME] [--seed N] [--cpu SECONDS] [--max-kib N]

Needs root and the node image. Exits with 1 if an audit crashes.
"""

from __future__ import annotations

import argparse
import os
import random
import sys
import traceback
from collections import Counter
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from labctl.api.audit import audit_saved
from labctl.base.context import Context
from labctl.base.errors import BadFile, UsageError


def examine(file: Path, family: str) -> Counter[str]:
    try:
        result = audit_saved(Context(), file, family=family)
        result.document()
    except (BadFile, UsageError) as error:
        return Counter([f"files refused: {error.code}"])
    except Exception:  # noqa: BLE001 (crashes are what it counts)
        traceback.print_exc()
        return Counter(["crashes"])
    if result.interrupted:
        raise KeyboardInterrupt
    services = [service for scenario in result.scenarios for service in scenario.services]
    counts = Counter(f"outcome {service.outcome}" for service in services)
    counts.update(
        f"{service.outcome}, cause {code}"
        for service in services
        for code in {c.code for c in service.causes}
    )
    return counts + Counter({"files audited": 1, "scenarios": result.examined})


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("directory", type=Path)
    parser.add_argument("names", nargs="*", help="only these files, without .xml")
    parser.add_argument("--family", default="auto")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--cpu", type=float, metavar="SECONDS", help="begin no file after so much CPU time")
    parser.add_argument("--max-kib", type=int, metavar="N", help="leave out larger files")
    arguments = parser.parse_args()
    files = [
        file
        for file in sorted(arguments.directory.glob("*.xml"))
        if file.stem in (arguments.names or [file.stem])
        and not (arguments.max_kib and file.stat().st_size > 1024 * arguments.max_kib)
    ]
    random.Random(arguments.seed).shuffle(files)  # noqa: S311
    total: Counter[str] = Counter(crashes=0)
    for file in files:
        if arguments.cpu and sum(os.times()[:4]) > arguments.cpu:
            break
        counts = examine(file, arguments.family)
        print(file.stem, dict(counts), file=sys.stderr, flush=True)
        total.update(counts)
    print("\n".join(f"{count:8} {name}" for name, count in sorted(total.items())))
    return int(bool(total["crashes"]))


if __name__ == "__main__":
    sys.exit(main())
