"""What the step of the action `report` puts into its artifact and log. The labs are stored, but off."""

import sys

import pytest

from labctl.base.paths import image_store, lab_paths
from labctl.base.run import run
from labctl.lab import resolved
from labctl.lab.up.options import LabOptions, settled
from labctl.labfile.load import load_lab
from tests.rig.driver import ROOT
from tests.rig.markers import needs_root


def store_lab(name):
    paths = lab_paths(name)
    for directory in (paths.secrets, paths.logs):
        directory.mkdir(parents=True)
    description = settled(load_lab(name, nodes=2, environment={}), "debian", "none")
    resolved.save(paths, resolved.ResolvedLab(options=LabOptions(), described=description, lab=description))
    (paths.secrets / "secrets.json").write_text("{}")
    (paths.logs / "labd.log").write_text(f"a line of {name}\n")
    (paths.snapshots / "damaged").mkdir(parents=True)
    (paths.snapshots / "damaged" / "meta.json").write_text("{")


@needs_root
@pytest.mark.parametrize("wanted", ["own-job", "removed-job"])
def test_with_a_lab_it_has_nothing_of_other_labs(paths, tmp_path, wanted):
    for name in ("own-job", "other-job"):
        store_lab(name)
    (image_store() / "logs").mkdir(parents=True)
    (image_store() / "logs" / "build-1.log").write_text("a package of other-job\n")
    (runner := tmp_path / "runner").mkdir()
    (earlier := tmp_path / "saved" / "test_night").mkdir(parents=True)
    (earlier / "night.log").write_text("the cause\n")
    (earlier / "link.log").symlink_to(image_store() / "logs" / "build-1.log")
    environment = {
        "INPUT_EVIDENCE": str(earlier.parent),
        "PATH": f"{sys.prefix}/bin:/usr/sbin:/usr/bin:/sbin:/bin",
        "INPUT_LAB": wanted,
        "GITHUB_JOB": "job",
        "RUNNER_TEMP": str(runner),
        "GITHUB_OUTPUT": str(runner / "output"),
        "GITHUB_STEP_SUMMARY": str(runner / "summary"),
    }
    log = run([sys.executable, ROOT / "ci/distribution/report.py"], env=environment, timeout=280).stdout
    texts = {file.name: file.read_text() for file in runner.rglob("*") if file.is_file()} | {"log": log}
    assert [name for name, text in texts.items() if "other-job" in text] == []
    assert ("a line of own-job" in texts["doctor.json"]) == (wanted == "own-job")
    assert ("lab-snapshot" in texts["doctor.txt"]) == (wanted == "own-job")
    assert texts["night.log"] == "the cause\n"
    assert ("labd.log" in texts) == (wanted == "own-job")
    assert "families" in texts["doctor.txt"]
