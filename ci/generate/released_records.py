"""Record a student's files as each release's own code writes them, and the grades that it shows for them.

The results in tests/unit/recorded/records are the input of the migration's tests. A release that has one is
skipped, so run this after adding a release to tests/rig/releases.py.
"""

from __future__ import annotations

import json
import sys
import tempfile
from pathlib import Path

from ci.testing.checkouts import ROOT, check_out
from labctl.base.run import run
from tests.rig.releases import RELEASES

RECORDS = ROOT / "tests/unit/recorded/records"
STUDENT = ROOT / "tests/rig/released_student.py"


def record(commit: str, directory: Path) -> dict[str, object]:
    source, state = check_out(commit, directory / "source").source, directory / "state"
    environment = {"PYTHONPATH": str(source), "LABCTL_STATE": str(state)}
    answers = json.loads(run([sys.executable, STUDENT], timeout=300, env=environment, cwd=source).stdout)
    stored = sorted(path for path in state.rglob("*.json") if "migrated" not in path.parts)
    return {
        "files": {str(path.relative_to(state)): json.loads(path.read_text()) for path in stored},
        **answers,
    }


if __name__ == "__main__":
    RECORDS.mkdir(exist_ok=True)
    for release in RELEASES:
        if not (file := RECORDS / f"{release.commit}.json").exists():
            with tempfile.TemporaryDirectory() as directory:
                document = record(release.commit, Path(directory))
            file.write_text(json.dumps(document, ensure_ascii=False, separators=(",", ":")) + "\n")
            print(file.relative_to(ROOT))
