"""constraints.txt pins everything that ./lab installs. ci/generate/constraints.sh regenerates it."""

from __future__ import annotations

import ast
import platform
import sys
import tomllib
from importlib import metadata
from pathlib import Path

import pytest
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from tests.rig.source import source_nodes

ROOT = Path(__file__).parents[3]
PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text())
RUNTIME = PROJECT["project"]["dependencies"]
INSTALLED = [*RUNTIME, *PROJECT["project"]["optional-dependencies"]["dev"]]
LINES = [line for line in (ROOT / "constraints.txt").read_text().splitlines() if not line.startswith("#")]


def applying(lines, python):
    """The requirements among these lines that hold for a version of Python, by name."""
    environment = {"python_full_version": python, "python_version": python.rpartition(".")[0], "extra": ""}
    found = [
        requirement
        for requirement in map(Requirement, lines)
        if not requirement.marker or requirement.marker.evaluate(environment)
    ]
    return {canonicalize_name(requirement.name): requirement for requirement in found}


def test_every_line_is_one_version_without_an_address():
    for pin in map(Requirement, LINES):
        assert [specifier.operator for specifier in pin.specifier] == ["=="]
    assert "://" not in (ROOT / "constraints.txt").read_text()


@pytest.mark.parametrize("python", ["3.11.0", "3.12.0", "3.13.0", "3.14.0"])
def test_each_declared_dependency_has_a_pin_in_its_range(python):
    pins = applying(LINES, python)
    others = [*PROJECT["project"]["optional-dependencies"]["slow"], *PROJECT["build-system"]["requires"]]
    for name, declared in applying([*INSTALLED, *others], python).items():
        [pin] = pins[name].specifier
        assert pin.version in declared.specifier, name


def test_indirect_dependencies_are_pinned():
    python = platform.python_version()
    needed = list(applying(INSTALLED, python))
    for name in needed:
        needed += applying(metadata.requires(name) or [], python).keys() - needed
    assert set(needed) <= set(applying(LINES, python))


@pytest.mark.parametrize("with_plugin", [False, True])
def test_every_imported_library_is_declared(with_plugin):
    imported = set()
    plugin = set() if with_plugin else set(ROOT.glob("labctl/pytest_plugin/*.py"))
    required = [*RUNTIME, *(PROJECT["project"]["optional-dependencies"]["pytest"] if with_plugin else ())]
    in_nodes = {*ROOT.glob("labctl/guest/**/*.py"), *ROOT.glob("labctl/course/exercises/**/*.py")}
    exempt = in_nodes | plugin
    for path, node in source_nodes(ast.Import):
        if path not in exempt:
            imported |= {alias.name.partition(".")[0] for alias in node.names}
    for path, node in source_nodes(ast.ImportFrom):
        if path not in exempt:
            imported.add(node.module.partition(".")[0])
    # libvirt comes from the distribution; pydantic_core is a part of pydantic.
    imported -= {*sys.stdlib_module_names, "labctl", "libvirt", "pydantic_core"}
    declared, providers = applying(required, platform.python_version()), metadata.packages_distributions()
    assert not [
        name for name in imported if declared.keys().isdisjoint(map(canonicalize_name, providers[name]))
    ]
