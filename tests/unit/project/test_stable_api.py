"""Every Python name that the manual lists exists, with the parameters that the manual shows."""

import importlib
import inspect
import re

import pytest

from labctl import Context, Lab, LabError, Node
from tests.rig.docs import page

API = page("reference/api.md")
STABLE = {
    module.strip("`"): re.findall(r"`(\w+)`", names)
    for module, names in page("reference/stability.md").section("Python").rows()[1:]
}
CALL = re.compile(r"`([\w.]+)(?:\((.*?)\))?`")


def members(heading):
    """The names in the first column of a section's tables, each with the keywords that it shows."""
    calls = [call for row in API.section(heading).rows() for call in CALL.findall(row[0])]
    assert calls
    return [(name.rpartition(".")[2], re.findall(r"(\w+)=", arguments)) for name, arguments in calls]


def imported_modules(*modules):
    return [importlib.import_module(module) for module in modules]


@pytest.mark.parametrize("module", STABLE)
def test_the_stable_names_import(module):
    imported = importlib.import_module(module)
    assert STABLE[module]
    assert [name for name in STABLE[module] if not hasattr(imported, name)] == []


def test_every_module_and_function_of_the_reference_is_stable():
    stable = {*STABLE, *(f"{module}.{name}" for module, names in STABLE.items() for name in names)}
    assert set(re.findall(r"`(labctl(?:\.\w+)+)", API.markdown)) - stable == set()


OWNERS = {
    "Lab": lambda: [Lab("docs")],
    "Faults and snapshots": lambda: [Lab],
    "Drills and resource agents": lambda: [Lab],
    "Images and the host": lambda: imported_modules("labctl.api.images", "labctl.api.doctor"),
    "Saved CIBs": lambda: imported_modules(
        "labctl.api.twin", "labctl.api.why_saved", "labctl.api.why_report", "labctl.api.audit"
    ),
    "Waits": lambda: [Lab],
    "Node": lambda: [Node],
    "Errors": lambda: [LabError("")],
    "Context": lambda: [Context()],
    "Course": lambda: [Lab("docs").course(), *imported_modules("labctl.api.course.offline")],
}


@pytest.mark.parametrize("heading", OWNERS)
def test_the_members_of_the_reference_exist(heading):
    owners = OWNERS[heading]()
    for name, keywords in members(heading):
        owner = next((owner for owner in owners if name in dir(owner)), None)
        assert owner is not None, name
        if keywords:
            inspect.signature(getattr(owner, name)).bind_partial(**dict.fromkeys(keywords))


@pytest.mark.parametrize("heading", OWNERS)
def test_a_call_can_be_written_as_the_reference_shows_it(heading):
    """Each parameter before a `*` can be passed by position, and the defaults are those of the code."""
    calls = [call for row in API.section(heading).rows() for call in CALL.findall(row[0]) if call[1]]
    wrong = []
    for path, arguments in calls:
        name = path.rpartition(".")[2]
        function = next(getattr(owner, name) for owner in OWNERS[heading]() if name in dir(owner))
        parameters = inspect.signature(function).parameters
        # Most methods of Lab are functions of a module, whose first parameter is the lab.
        real = {key.lstrip("_"): value for key, value in parameters.items() if key not in ("self", "lab")}
        namespace = {}
        exec(f"def shown({arguments.removesuffix(', ...')}): pass", namespace)  # noqa: S102
        for position, shown in enumerate(inspect.signature(namespace["shown"]).parameters.values()):
            parameter = real.get(shown.name)
            is_positional = shown.kind is shown.POSITIONAL_OR_KEYWORD
            if is_positional and not (
                parameter and parameter.kind <= shown.kind and list(real)[position] == shown.name
            ):
                wrong.append(f"{name}: {shown.name} is not positional parameter {position}")
            elif parameter and shown.default not in (shown.empty, parameter.default):
                wrong.append(f"{name}: {shown.name} has the default {parameter.default!r}")
    assert wrong == []


def test_no_table_of_the_reference_is_left_out():
    headings = re.findall(r"^## (.+)$", API.markdown, re.MULTILINE)
    assert {heading for heading in headings if API.section(heading).rows()} == OWNERS.keys()
