"""Rules that hold for every command: help, JSON output and its schema."""

import importlib
import json
import re
import shlex

import pytest
import typer.main
from typer.core import TyperOption

from labctl.base.commands import COMMAND_MODULES
from labctl.base.errors import OK, USAGE
from labctl.cli.app import app
from labctl.cli.main import run
from labctl.cli.parsing.help import result_models, sections
from tests.rig.errors import refuses

ROOT = typer.main.get_command(app)
# Interactive commands, those that pass on another program's output, and those that print a document.
WITHOUT_RESULT = {
    "exec", "ssh", "cp", "console", "forward", "podman", "virsh", "work", "schema", "completion",
}  # fmt: skip


def below(command, name=""):
    for word, subcommand in getattr(command, "commands", {}).items():
        yield f"{name}{word}", subcommand
        yield from below(subcommand, f"{name}{word} ")


COMMANDS = dict(below(ROOT))
LEAVES = {name: command for name, command in COMMANDS.items() if not hasattr(command, "commands")}


@pytest.mark.parametrize("name", sorted(LEAVES.keys() - WITHOUT_RESULT))
def test_a_command_with_a_result_has_json_and_a_schema(name, capsys):
    assert any("--json" in parameter.opts for parameter in LEAVES[name].params)
    assert run(["schema", *name.split()]) == OK
    schema = json.loads(capsys.readouterr().out)
    assert schema.get("properties") or schema.get("anyOf")


def test_the_exceptions_are_commands_without_a_schema():
    assert LEAVES.keys() - result_models(ROOT).keys() == WITHOUT_RESULT


def test_schema_describes_the_lab_file_by_default(capsys):
    assert run(["schema"]) == OK
    assert "services" in json.loads(capsys.readouterr().out)["properties"]
    refuses(capsys, ["schema", "exec"], USAGE, "schema.not_found")


def test_every_command_is_in_one_section_of_the_help():
    assert sorted(name for names in sections().values() for name in names) == sorted(ROOT.commands)


@pytest.mark.parametrize("name", ["", *COMMANDS])
def test_help_shows_no_python_types(name, capsys):
    assert run([*name.split(), "--help"]) == OK
    shown = capsys.readouterr().out
    assert "--help" in shown
    assert re.findall(r"<(?:bool|str|int|float|list|Path)[^>]*>|x>=", shown) == []


@pytest.mark.parametrize("name", ["", *COMMANDS])
def test_help_names_every_option_and_subcommand(name, capsys):
    command = COMMANDS[name] if name else ROOT
    run([*name.split(), "--help"])
    words = set(capsys.readouterr().out.replace(",", " ").split())
    options = [option for option in command.params if isinstance(option, TyperOption) and not option.hidden]
    assert {flag for option in options for flag in (*option.opts, *option.secondary_opts)} <= words
    assert set(getattr(command, "commands", ())) <= words


@pytest.mark.parametrize("name", ["up", "down", "status", "why", "exec", "wait resource", "fault inject"])
def test_the_main_commands_have_examples(name, capsys):
    run([*name.split(), "--help"])
    assert f"\n   labctl {name}" in capsys.readouterr().out


@pytest.mark.parametrize("name", [name for name, command in LEAVES.items() if command.callback.examples])
def test_examples_use_only_options_that_exist(name):
    known = {
        option for parameter in LEAVES[name].params for option in (*parameter.opts, *parameter.secondary_opts)
    }
    for example in LEAVES[name].callback.examples:
        words = shlex.split(re.split(r" -- | && | \| ", example)[0])
        assert {word for word in words if word.startswith("--")} <= known | {"--all"}, example


@pytest.mark.parametrize("module", sorted(set(COMMAND_MODULES.values())))
def test_the_table_lists_the_commands_that_a_module_registers(module):
    part = typer.Typer()
    importlib.import_module(f"labctl.cli.{module}").register(part)
    listed = {name for name in COMMAND_MODULES if COMMAND_MODULES[name] == module}
    assert set(typer.main.get_group(part).commands) == listed


@pytest.mark.parametrize("words", ["exec nod2 -- true", "ssh nod2", "logs nod2", "cp nod2:/etc/hosts x"])
def test_an_unknown_node_is_refused_with_the_nearest_name(running_lab, capsys, words):
    assert run(words.split()) == USAGE
    stderr = capsys.readouterr().err
    assert ("nod2" in stderr, "node2" in stderr) == (True, True)


@pytest.mark.parametrize(
    ("words", "fix"),
    [(["my cib.xml"], "audit --cib 'my cib.xml'"), (["a.xml", "b.xml"], "audit --help")],
)
def test_audit_names_the_option_for_a_file(capsys, words, fix):
    assert run(["audit", *words]) == USAGE
    assert fix in capsys.readouterr().err
