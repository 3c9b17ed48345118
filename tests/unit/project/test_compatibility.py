"""The interface of the releases is still there (docs/reference/stability.md)."""

import json
from pathlib import Path

import pytest
import yaml

from ci.generate.interface import command_line
from labctl.base import errors
from labctl.bubble.faults.registry import KINDS
from labctl.cli.main import run
from labctl.course import catalog
from labctl.diagnose.checks.lab_checks import validate
from labctl.host import doctor
from labctl.labfile.load import load_lab
from tests.fakes import recorded
from tests.rig.markers import needs_root

RECORDED = Path(__file__).parents[1] / "recorded"
JSON_KEYS = yaml.safe_load((RECORDED / "json-keys.yaml").read_text())


def released_ids(kind):
    lines = (line.split(" ", 1) for line in (RECORDED / "ids.txt").read_text().splitlines())
    found = {name for line_kind, name in lines if line_kind == kind}
    assert found
    return found


def key_paths(keys):
    """The nested lists and mappings of json-keys.yaml as tuples of keys."""
    if isinstance(keys, str):
        return [(keys,)]
    if isinstance(keys, list):
        return [path for child in keys for path in key_paths(child)]
    return [(key, *path) for key, below in keys.items() for path in key_paths(below)]


def describes(schema, path, definitions):
    if not path:
        return True
    if not isinstance(schema, dict):
        return False
    if "$ref" in schema:
        return describes(definitions[schema["$ref"].rpartition("/")[2]], path, definitions)
    if any(
        describes(variant, path, definitions) for variant in (*schema.get("anyOf", ()), schema.get("items"))
    ):
        return True
    below = schema.get("properties", {}).get(path[0], schema.get("additionalProperties"))
    return isinstance(below, dict) and describes(below, path[1:], definitions)


def test_commands_options_choices_and_variables():
    released = set((RECORDED / "command-line.txt").read_text().splitlines())
    assert "labctl up --family=debian" in released
    assert released - command_line() == set()


@pytest.mark.parametrize("command", [name for name in JSON_KEYS if not name.startswith(".")])
def test_json_keys(command, capsys):
    assert run(["schema", *command.split()]) == errors.OK
    schema = json.loads(capsys.readouterr().out)
    definitions = schema.get("$defs", {})
    assert [path for path in key_paths(JSON_KEYS[command]) if not describes(schema, path, definitions)] == []
    assert not describes(schema, ("no_such_key", "below_it"), definitions)


def test_exit_codes():
    classes = (
        errors.ActionFailed,
        errors.UsageError,
        errors.BadFile,
        errors.HostLacks,
        errors.Busy,
        errors.NotPermitted,
    )
    failures = [*(error_class("") for error_class in classes), ValueError(), KeyboardInterrupt()]
    assert [errors.exit_code(failure) for failure in failures] == [1, 2, 65, 69, 75, 77, 70, 130]


def test_check_ids():
    results = validate(load_lab("x", environment={}), recorded.facts("healthy"))
    assert released_ids("check") - {result.id for result in results} == set()


def test_fault_kinds():
    assert released_ids("fault") - set(KINDS) == set()


def test_ids_of_exercises_and_their_checks():
    exercises = catalog.load().exercises
    assert released_ids("exercise") - {exercise.id for exercise in exercises} == set()
    checks = {f"{exercise.id} {check.id}" for exercise in exercises for check in exercise.checks}
    assert released_ids("exercise-check") - checks == set()


@needs_root
@pytest.mark.needs("up")
def test_finding_ids(tmp_path):
    assert released_ids("finding") - {finding.id for finding in doctor.examine(tmp_path)} == set()
