#!/usr/bin/env python3
"""Compares the audit with drills of changed designs that run real agents (docs/development/measuring.md).

    ci/corpus/audit_real.py record DIRECTORY --seed N [--changes 30 | --unchanged]
    ci/corpus/audit_real.py score DIRECTORY

`record` needs root and Chromium. It drills those changes that DIRECTORY has no record of.
`score` audits the recorded CIBs with this checkout. It exits with 1 after a false "survives" or a green view.
"""

from __future__ import annotations

import argparse
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from ci.corpus.audit_changes import DESIGNS, Change, draw_changes, unchanged
from ci.corpus.audit_trial import SNAPSHOT, Trial, TrialRecord, Views, prepared_lab
from labctl import Context, LabError
from labctl.api.audit import audit_saved
from labctl.api.audits.audit_result import Audit

FALSE_SURVIVES = "false survives, after a change of the CIB"
UNSEEN_CAUSE = "survives, but a change of a file breaks it"
GREEN_VIEW = "a green view while the service is down"
ERROR = "an error for a design that passes its drill"


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    commands = parser.add_subparsers(dest="command", required=True)
    recording, scoring = commands.add_parser("record"), commands.add_parser("score")
    for command in (recording, scoring):
        command.add_argument("directory", type=Path)
    recording.add_argument("--seed", type=int, default=1)
    recording.add_argument("--changes", type=int, default=30)
    recording.add_argument("--unchanged", action="store_true", help="the sound designs, as a control")
    recording.add_argument("--lab", default="corpus-agents")
    arguments = parser.parse_args()
    if arguments.command == "score":
        return score(arguments.directory)
    changes = unchanged() if arguments.unchanged else draw_changes(arguments.seed, arguments.changes)
    return record(changes, arguments.directory, arguments.lab)


def record(changes: Sequence[Change], directory: Path, name: str) -> int:
    """A trial that cannot be set up leaves no record, and makes the exit code 1."""
    directory.mkdir(parents=True, exist_ok=True)
    missing = (change for change in changes if not (directory / f"{change.name}.json").exists())
    code = 0
    with prepared_lab(name) as lab:
        for index, change in enumerate(missing):
            print(time.strftime("%T"), change.name, flush=True)
            if index:
                lab.restore_snapshot(SNAPSHOT, save=False)
            try:
                (directory / f"{change.name}.json").write_text(Trial(lab, change).run().model_dump_json())
            except LabError as error:
                print(f"    not recorded: {error.text}", flush=True)
                code = 1
    return code


def score(directory: Path) -> int:
    counts = Counter(dict.fromkeys((FALSE_SURVIVES, UNSEEN_CAUSE, GREEN_VIEW, ERROR), 0))
    for path in sorted(directory.glob("*.json")):
        trial = TrialRecord.model_validate_json(path.read_text())
        audit = audit_of(trial)
        outcome, reason = truth(trial)
        found = list(disagreements(trial, audit))
        counts.update(["trials", f"trials: {outcome}", *{kind for kind, _ in found}])
        counts["moments with the service down"] += len(trial.views)
        print(trial.change.name, trial.change.command, *trial.change.nodes)
        print(f"    {trial.change.drill}: {outcome}", reason)
        print("    audit:", ", ".join(f"{service.id} {service.verdict}" for service in audit.verdicts))
        for kind, facts in found:
            print(f"    ! {kind}: {facts}")
    print("\n".join(f"{count:5} {name}" for name, count in counts.items()))
    return int(not counts["trials"] or bool(counts[FALSE_SURVIVES] or counts[GREEN_VIEW]))


def audit_of(trial: TrialRecord) -> Audit:
    with tempfile.TemporaryDirectory() as directory:
        cib, conf = Path(directory, "cib.xml"), Path(directory, "corosync.conf")
        cib.write_text(trial.cib)
        conf.write_text(trial.corosync_conf)
        return audit_saved(Context(), cib, corosync_conf=conf, family="debian", proofs=False)


def truth(trial: TrialRecord) -> tuple[str, str]:
    """The outcome and its reason. It is "refused" if the service works, but the drill did not start."""
    if trial.drill is None:
        return "fails" if trial.views else "refused", trial.refusal
    failed = [check for check in trial.drill["checks"] if check["status"] == "failed"]
    return "fails" if failed else "passes", "; ".join(
        f"{check['id']}: {check['message']}" for check in failed
    )


def disagreements(trial: TrialRecord, audit: Audit) -> Iterator[tuple[str, str]]:
    """The kind and description of each. "Survives" counts if the audit says so of the whole service."""
    outcome, reason = truth(trial)
    verdicts = {service.id: service.verdict for service in audit.verdicts}
    survives = all(verdicts.get(name) == "survives" for name in DESIGNS[trial.change.design].top_level)
    if outcome == "fails" and survives:
        yield UNSEEN_CAUSE if trial.change.kind == "file" else FALSE_SURVIVES, reason
    if outcome == "passes":
        yield from ((ERROR, finding.message) for finding in audit.findings if finding.fails)
    for views in trial.views:
        if green := green_views(views):
            yield GREEN_VIEW, f"{', '.join(green)} {views.moment}"


def green_views(views: Views) -> list[str]:
    """A view is green if it reports nothing that is wrong now. An incident that is over does not count."""

    def has_diagnosis(document: dict[str, list[dict[str, str]]]) -> bool:
        return any(problem["urgency"] != "past" for problem in document.get("diagnosis", ()))

    is_green = {
        "status": not (has_diagnosis(views.status) or views.status["problems"]),
        "validate": all(check["status"] != "failed" for check in views.validation["checks"]),
        "why": not (has_diagnosis(views.why) or views.why["stopped"]),
        "the page": views.headline["tone"] == "good",
    }
    return [view for view, green in is_green.items() if green]


if __name__ == "__main__":
    sys.exit(main())
