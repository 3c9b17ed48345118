"""Rules for imports that import-linter and ruff cannot express; pyproject.toml has the others."""

import ast
import importlib
import re
import sys
from pathlib import Path

import pytest

from labctl.base.run import run

PACKAGE = Path(__file__).parents[3] / "labctl"
GUEST = PACKAGE / "guest"
IMPORTS_FROM_THE_CURRENT_DIRECTORY = re.compile(r'(?<!"sudo", )(sys\.executable|"python3"),\s+"-[cm]?"')


def imported_packages(tree):
    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            yield from (alias.name.partition(".")[0] for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            yield node.module.partition(".")[0]


@pytest.mark.parametrize("name", sorted(str(path.relative_to(GUEST)) for path in GUEST.rglob("*.py")))
def test_a_node_has_what_the_guest_imports(name):
    """Python 3.9 and its standard library; for targetcli its package, too. A script is sent alone."""
    tree = ast.parse((GUEST / name).read_text(), feature_version=(3, 9))
    available = set() if name.startswith("scripts/") else {"labctl"}
    available |= {"configshell_fb", "targetcli"} if name.startswith("targetcli/") else set()
    assert set(imported_packages(tree)) <= sys.stdlib_module_names | available


def test_no_python_that_labctl_starts_imports_from_the_current_directory():
    """Use run.python_module() or -I."""
    exempt = (GUEST, PACKAGE / "course/exercises", PACKAGE / "base/run.py")
    sources = [path for path in PACKAGE.rglob("*.py") if not any(map(path.is_relative_to, exempt))]
    assert [path for path in sources if IMPORTS_FROM_THE_CURRENT_DIRECTORY.search(path.read_text())] == []
    assert IMPORTS_FROM_THE_CURRENT_DIRECTORY.search('[sys.executable, "-m", "labctl"]')


def test_the_command_line_starts_without_the_libraries_of_its_commands():
    """Every call would pay for them, `labctl --version` too: pydantic alone takes a third of such a start."""
    code = "import sys, labctl.cli.main; print(*sys.modules)"
    loaded = set(run([sys.executable, "-c", code], timeout=60).stdout.split())
    assert "labctl.cli.main" in loaded
    assert not {"pydantic", "yaml", "podman", "labctl.bubble.faults", "labctl.trials.drills"} & loaded


@pytest.mark.parametrize("name", ["errors", "events"])
def test_a_public_path_exports_every_class_of_its_module(name):
    public, own = (importlib.import_module(f"{package}.{name}") for package in ("labctl", "labctl.base"))
    classes = [value for value in vars(own).values() if isinstance(value, type)]
    defined = [value for value in classes if value.__module__ == own.__name__]
    assert defined
    assert [getattr(public, value.__name__) for value in defined] == defined


def test_no_two_classes_have_the_same_name():
    """Except labctl.faults, whose released names cannot change."""
    exempt = (PACKAGE / "course/exercises", PACKAGE / "faults.py")
    modules = {}
    for path in PACKAGE.rglob("*.py"):
        if not any(map(path.is_relative_to, exempt)):
            for name in re.findall(r"^class ([A-Z]\w*)", path.read_text(), re.MULTILINE):
                modules.setdefault(name, []).append(str(path.relative_to(PACKAGE)))
    assert {name: paths for name, paths in modules.items() if len(paths) > 1} == {}
