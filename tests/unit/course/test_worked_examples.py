"""A teacher's worked example: its lint, its recording, and how a reader gets it."""

import json

import pytest

from labctl import Context, Lab
from labctl.api.course import offline
from labctl.api.course.reading import read
from labctl.api.course.testing import _one_per_example, run_tests, select
from labctl.base.errors import LabError
from labctl.course import catalog, worked_example
from tests.rig.course import write_variant, write_worked_example


def example_of(directory, name="extra/motd", family="debian"):
    [sheet] = read(Lab("none"), name, family=family, examples=True, courses=[directory]).sheets
    return sheet.example


def record(directory, outputs, encoding="utf-8"):
    file = worked_example.load("banner", directory)
    steps = [
        {"run": step.run, "output": output}
        for step, output in zip(file.content.all_steps, outputs, strict=True)
    ]
    document = {"format": 1, "family": "debian", "title": "Debian 12", "steps": steps}
    file.recording_path.write_text(json.dumps(document), encoding=encoding)


def test_an_example_is_no_exercise(tmp_path):
    write_worked_example(tmp_path)
    course = catalog.load([tmp_path])
    assert (course.added, course.broken) == ({"extra/motd"}, ())


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
def test_the_reader_gets_the_recorded_output_and_its_family(tmp_path, encoding):
    write_worked_example(tmp_path)
    record(tmp_path, [{"node1": "Kernel 6"}, {"node1": "a", "node2": "b"}], encoding)
    example = example_of(tmp_path)
    assert [step.output for step in (*example.steps, *example.failure)] == ["Kernel 6", "node1: a\nnode2: b"]
    assert "Debian 12" in example.recorded_on
    assert offline.lint([tmp_path]).warnings == []


@pytest.mark.parametrize("damage", ["changed command", "truncated", "newer format"])
def test_output_that_may_not_belong_to_the_commands_is_not_shown(tmp_path, damage):
    write_worked_example(tmp_path)
    record(tmp_path, [{"node1": "Kernel 6"}, {"node1": "error"}])
    recording = tmp_path / "banner.example.json"
    if damage == "changed command":
        write_worked_example(tmp_path, ("uname -r", "uname -v"))
    elif damage == "truncated":
        recording.write_text(recording.read_text()[:40])
    else:
        recording.write_text(recording.read_text().replace('"format": 1', '"format": 2'))
    example = example_of(tmp_path)
    assert (example.recorded_on, example.steps[0].output) == (None, "")
    assert [warning.code for warning in offline.lint([tmp_path]).warnings] == ["unrecorded"]


def test_commands_have_the_paths_of_the_readers_family(tmp_path):
    commands = [step.command for step in example_of(tmp_path, "day3/apache", "centos").steps]
    assert "/etc/httpd/conf.d/" in "".join(commands)
    assert "apache2" not in "".join(commands)


@pytest.mark.parametrize(
    ("replacement", "code"),
    [
        (("nodes: [node1]", "nodes: [node2]"), "node"),
        (("/root/kernal", "{path.kernal}"), "variable"),
        (("cat /root/kernal", "cat 'x"), "shell-syntax"),
        (("on: node1\n    run: cat", "on: host\n    run: cat"), "host"),
        ((r"Kernel \d", "Kernel ("), "value"),
    ],
)
def test_lint_reports_a_mistake_in_the_example(tmp_path, replacement, code):
    write_worked_example(tmp_path, replacement)
    mistakes = offline.lint([tmp_path]).mistakes
    assert {(mistake.code, mistake.file) for mistake in mistakes} == {
        (code, str(tmp_path / "banner.example.yaml"))
    }


@pytest.mark.parametrize(("name", "keys"), [("baner", ["worked_example"]), ("web-group", [])])
def test_an_exercise_names_an_existing_example(tmp_path, name, keys):
    write_variant(tmp_path, "motd", ("\ntasks:", f"\nworked_example: {name}\ntasks:"))
    assert [mistake.key for mistake in offline.lint([tmp_path]).mistakes] == keys


def test_a_teacher_does_not_record_a_built_in_example(tmp_path):
    write_variant(tmp_path, "motd", ("\ntasks:", "\nworked_example: web-group\ntasks:"))
    with pytest.raises(LabError) as refusal:
        run_tests(Context(), directories=[tmp_path], record=True)
    assert refusal.value.code == "exercise.no_example"


def test_a_built_in_example_is_not_recorded_for_a_teachers_file_of_its_name(tmp_path):
    write_worked_example(tmp_path)
    name = catalog.load(only={"day3/apache"}).find("day3/apache").worked_example
    (tmp_path / f"{name}.example.yaml").write_text((tmp_path / "banner.example.yaml").read_text())
    with pytest.raises(LabError) as refusal:
        _one_per_example(select(["day3/apache"], [tmp_path]), only_added=True)
    assert refusal.value.code == "exercise.no_example"
