"""What the workflows promise: a release needs the default family, and a changed image is published."""

import json
import os
import shutil
import sys
from datetime import UTC, datetime
from fnmatch import fnmatch

import pytest
import yaml

from labctl.api.course import testing_results
from labctl.api.exam import results as exam_results
from labctl.base.run import run
from labctl.image.inputs import input_files
from labctl.labfile.family import auto_families, families, load_family
from tests.rig.driver import ROOT


def workflow(name):
    """Without YAML's types, which would turn the key `on` into True."""
    return yaml.load((ROOT / ".github/workflows" / name).read_text(), yaml.BaseLoader)  # noqa: S506


def test_nothing_is_released_without_the_default_family():
    jobs = workflow("release.yml")["jobs"]
    required = jobs["default-family"]
    assert not [part for part in (required, *required["steps"]) if "continue-on-error" in part]
    for name in jobs.keys() - {"quick", "areas", "default-family"}:
        assert "default-family" in jobs[name]["needs"]
        assert "if" not in jobs[name]


@pytest.mark.parametrize("failing", ["", "build", "doctor"])
def test_that_job_builds_and_accepts_what_auto_tries_first(failing, tmp_path):
    steps = workflow("release.yml")["jobs"]["default-family"]["steps"]
    [script] = [step["run"] for step in steps if "--accept" in step.get("run", "")]
    (tmp_path / ".venv").symlink_to(sys.prefix)
    (tmp_path / "lab").write_text(f'#!/bin/sh\necho "$@"\n[ "$1" != "{failing}" ]\n')
    (tmp_path / "lab").chmod(0o755)
    result = run(["bash", "-ec", script], cwd=tmp_path, timeout=120, check=False)
    assert result.ok == (not failing)
    assert result.stdout
    assert all(f"--family {auto_families()[0]}" in line for line in result.stdout.splitlines())


@pytest.mark.parametrize(("day", "family"), [("2027-05-31", "centos"), ("2027-06-01", "alma9")])
def test_the_tests_follow_the_family_that_auto_selects(day, family, tmp_path):
    jobs = workflow("ci.yml")["jobs"]
    now = datetime.fromisoformat(day).replace(hour=12, tzinfo=UTC).timestamp()
    (tmp_path / "clock.py").write_text(f"import time\ntime.time = lambda: {now}\n")
    (tmp_path / ".venv/bin").mkdir(parents=True)
    python = tmp_path / ".venv/bin/python"
    python.write_text(f'#!/bin/sh\nexec "{sys.executable}" -c "import clock; $2"\n')
    python.chmod(0o755)
    script = jobs["auto"]["steps"][-1]["run"]
    run(["bash", "-ec", script], cwd=tmp_path, env={"GITHUB_OUTPUT": "output"}, timeout=120)
    assert (tmp_path / "output").read_text() == f"family={family}\n"
    for name in ("quick", "areas", "weekly", "lio", "vm"):
        assert jobs[name]["needs"] == "auto"
        assert "${{ needs.auto.outputs.family }}" in jobs[name]["strategy"]["matrix"]["family"]


def test_the_required_host_has_nodes_that_have_been_tested():
    hosts = workflow("ci.yml")["jobs"]["hosts"]
    [required] = hosts["strategy"]["matrix"]["include"]
    assert hosts["continue-on-error"] == f"${{{{ matrix.family != '{required['family']}' }}}}"
    assert load_family(required["family"]).proven


def is_watched(path, patterns):
    """GitHub's filter `paths`: the last pattern that matches decides."""
    matching = [pattern for pattern in patterns if fnmatch(path, pattern.removeprefix("!"))]
    return bool(matching) and not matching[-1].startswith("!")


@pytest.mark.parametrize("name", families())
def test_every_input_of_an_image_makes_main_publish_it(name):
    images, family = workflow("images.yml"), load_family(name)
    assert name in images["jobs"]["image"]["strategy"]["matrix"]["family"]
    paths = {path.replace("images/merged/", f"images/{name}/", 1) for path in input_files(ROOT, family)}
    paths.add(f"images/{name}/family.yaml")
    assert [path for path in paths if not is_watched(path, images["on"]["push"]["paths"])] == []


@pytest.mark.parametrize("failing", ["", "exercise", "exam"])
def test_an_image_is_published_only_after_its_course_has_passed(failing, tmp_path):
    steps = workflow("images.yml")["jobs"]["image"]["steps"]
    [course] = [step for step in steps if "exercise test" in step.get("run", "")]
    [publish] = [step for step in steps if "image push" in step.get("run", "")]
    assert (steps.index(course) < steps.index(publish), publish.get("if")) == (True, None)

    tested = testing_results.TestedExercise(id="day3/apache", status="skipped", message="a | <b>\nc")
    exercises = {"exercises": [tested.document()]}
    paper = exam_results.TestedPaper(
        seed=1, tasks=[], total=9, untouched=0, solved=9, unearned=[], lost=[], seconds=5
    )
    exam = exam_results.ExamTestReport(exam="final", ok=paper.ok, papers=[paper])
    for name, document in (("exercise", exercises), ("exam", exam.document())):
        (tmp_path / name).write_text(json.dumps(document))
    (tmp_path / "ci").symlink_to(ROOT / "ci")
    (tmp_path / "lab").write_text(f'#!/bin/sh\n[ "$1" != "{failing}" ] && cat "$1"\n')
    (tmp_path / "lab").chmod(0o755)
    variables = {"FAMILY": "centos", "GITHUB_STEP_SUMMARY": str(tmp_path / "summary")}
    result = run(["bash", "-ec", course["run"]], cwd=tmp_path, env=variables, timeout=120, check=False)
    assert result.ok == (not failing)
    _, _, *rows = [
        line.split(" | ") for line in (tmp_path / "summary").read_text().splitlines() if "|" in line
    ]
    assert [len(row) for row in rows] == [4, 4]
    assert [row[1] for row in rows].count("failed") == bool(failing)


def test_a_kernel_is_published_only_after_it_has_booted():
    steps = workflow("images.yml")["jobs"]["image"]["steps"]
    boot, publish = (step for step in steps if step.get("id") in ("vm", "publish"))
    assert "--accept" in boot["run"]
    assert "steps.vm.outcome == 'success'" in publish["env"]["MODE"]


@pytest.mark.skipif(not shutil.which("jq"), reason="needs jq")
def test_a_published_node_image_is_attested_although_its_kernel_has_failed(tmp_path):
    steps = workflow("images.yml")["jobs"]["image"]["steps"]
    [publish] = [step for step in steps if step.get("id") == "publish"]
    lab = """case $* in *"--mode vm"*) exit 69 ;; esac; echo '{"reference": "node:tag"}'"""
    for name, script in (("lab", lab), ("podman", ":"), ("skopeo", "echo sha256:1")):
        (tmp_path / name).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / name).chmod(0o755)
    variables = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "MODE": "vm", "REGISTRY_AUTH_FILE": "auth"}
    variables |= {"GITHUB_OUTPUT": "output", "GITHUB_STEP_SUMMARY": "summary"}
    result = run(["bash", "-ec", publish["run"]], cwd=tmp_path, env=variables, timeout=120, check=False)
    assert result.rc == 69
    assert "reference=sha256:1" in (tmp_path / "output").read_text().splitlines()
    attestations = [step["if"] for step in steps if step.get("uses", "").startswith("actions/attest@")]
    assert ["!cancelled()" in condition for condition in attestations] == [True, True]
