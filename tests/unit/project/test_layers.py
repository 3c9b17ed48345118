"""Who may import whom (docs/architecture.md), and the two modules that are the only way to something.

Imports under `if TYPE_CHECKING` and inside functions count, too: what is named is depended on.
"""

from __future__ import annotations

import ast
import functools
import graphlib
import re
import sys
from pathlib import Path

import pytest

from labctl.base.run import run

ROOT = Path(__file__).parents[3]

# Layer: (modules, longest prefix wins; layers they may use beside their own).
GROUND = ("text", "errors", "context", "run", "wait", "paths", "packaged", "files", "daemon_socket", "family")
LAYERS: dict[str, tuple[tuple[str, ...], tuple[str, ...]]] = {
    "text": (("labctl.base.text", "labctl.base.language", "labctl.base.deadline"), ()),
    "errors": (("labctl.errors",), ("text",)),
    "context": (("labctl.base.context", "labctl.events", "labctl.base.threads"), ("text", "errors")),
    "run": (("labctl.base.run", "labctl.base.revision"), ("text", "errors", "context")),
    "wait": (("labctl.base.wait",), ("text", "errors", "context")),
    "paths": (("labctl.base.paths", "labctl.places"), ("text", "errors", "context")),
    "packaged": (("labctl.base.packaged",), ("text", "errors")),
    "files": (("labctl.base.files",), ("text", "wait")),
    "daemon_socket": (("labctl.base.daemon_socket",), ("paths", "text", "errors")),
    "console": (("labctl.cli.console", "labctl.cli.streams", "labctl.cli.wrapping"), ("text", "errors", "context")),
    "yamlfile": (("labctl.base.yamlfile",), ("text", "errors")),
    "cibfile": (("labctl.pacemaker.cibfile",), ("text", "errors", "run")),
    "twin": (("labctl.labfile.twin",), ("cibfile", "description", "facts", *GROUND)),
    "family": (("labctl.labfile.family", "labctl.labfile.image_contents"), ("text", "errors", "packaged", "yamlfile")),
    "description": (("labctl.labfile",), ("text", "errors", "packaged", "yamlfile", "family", "cibfile")),
    "engine.base": (("labctl.nodes.engine.base",), ("description", "run", "text", "errors")),
    "facts": (("labctl.nodes.facts",), ("cibfile", "text", "errors")),
    "guest": (("labctl.guest",), ()),
    "host": (("labctl.host",), GROUND),
    "bmc": (("labctl.bubble.bmc",), ("text", "errors")),
    # Its daemon (labd) ties BMCs to an engine and watches the cluster.
    "bubble": (
        ("labctl.bubble",),
        ("bmc", "host", "cluster", "engine", "engine.base", "faults", "storage", *GROUND),
    ),
    # The lab's daemon sets them up; the command line and drills ask it to.
    "faults": (
        ("labctl.faults",),
        ("engine", "engine.base", "description", "storage", "guest", *GROUND),
    ),
    "image": (("labctl.image",), ("host", "yamlfile", *GROUND)),
    "engine": (("labctl.nodes.engine",), ("engine.base", "description", "host", *GROUND)),
    "cluster": (
        ("labctl.nodes.cluster",),
        ("facts", "description", "engine.base", "cibfile", "guest", "text", "errors", "files"),
    ),
    "storage": (
        ("labctl.nodes.storage",),
        ("guest", "facts", "description", "engine.base", "host", *GROUND),
    ),
    "probe": (("labctl.probe",), ("facts", "guest", "description", "engine.base", *GROUND)),
    "checks": (("labctl.diagnose.checks",), ("facts", "text", "description", "paths")),
    "scheduler": (("labctl.pacemaker.scheduler",), ("cibfile", "facts", "text", "errors")),
    "explain": (("labctl.diagnose.why",), ("scheduler", "cibfile", "checks", "facts", "text", "errors")),
    "lab": (
        ("labctl.lab",),
        ("description", "engine.base", "engine", "storage", "cluster", "bmc", "bubble",
         "image", "probe", "facts", "faults", "guest", "checks", "host", "cibfile", *GROUND),
    ),
    "exercises": (
        ("labctl.course",),
        ("cluster", "checks", "probe", "facts", "guest", "engine.base", "description", "yamlfile",
         "scheduler", "host", "cibfile", *GROUND),
    ),
    "drills": (
        ("labctl.trials.drills",),
        ("lab", "faults", "bubble", "storage", "checks", "cluster", "facts", "guest", "engine",
         "engine.base", "description", "cibfile", *GROUND),
    ),
    "agents": (
        ("labctl.trials.agents",),
        ("bubble", "checks", "cluster", "facts", "guest", "engine.base", "description", *GROUND),
    ),
    "acceptance": (
        ("labctl.trials.acceptance",),
        ("lab", "exercises", "image", "storage", "checks", "facts", "bubble", "engine", "engine.base",
         "description", "host", "probe", *GROUND),
    ),
    "api": (
        ("labctl.api",),
        ("explain", "scheduler",
         "exercises", "drills", "lab", "description", "engine", "engine.base", "storage", "cluster", "bubble",
         "image", "probe", "facts", "faults", "guest", "checks", "host", "acceptance", "yamlfile",
         "agents", "cibfile", "twin", *GROUND),
    ),
    "pytest_plugin": (("labctl.pytest_plugin",), ("api", "text", "errors", "context", "run")),
    "web": (("labctl.web",), ("api", "text", "errors", "context", "paths", "files")),
    "classroom": (
        ("labctl.classroom",),
        ("api", "web", "yamlfile", "host", *GROUND),
    ),
    "cli": (
        ("labctl.cli", "labctl.__main__"),
        ("api", "web", "classroom", "console", "text", "errors", "context", "run", "wait", "paths",
         "packaged", "files"),
    ),
}  # fmt: skip

# labctl.guest runs in nodes, where labctl.base.run is not.
ONLY_IN = {
    "subprocess": (
        "labctl.base.run",
        "labctl.guest.command",
        "labctl.guest.scripts.drill_watch",
        "labctl.guest.scripts.lio_target",
        "labctl.guest.scripts.log_in",
        "labctl.guest.scripts.probe",
        "labctl.guest.scripts.run_agent",
        "labctl.guest.scripts.watch",
    ),
    "rich": ("labctl.cli.console", "labctl.cli.streams", "labctl.cli.wrapping"),
}
OTHER_WAYS_TO_START_A_PROGRAM = {
    "os.system", "os.popen", "os.posix_spawn", "os.posix_spawnp", "os.spawnv", "os.spawnl", "pty.spawn",
    "asyncio.create_subprocess_exec", "asyncio.create_subprocess_shell",
}  # fmt: skip

UNSAFE_PYTHON = re.compile(r'(?<!"sudo", )(sys\.executable|"python3"),\s+"-[cm]?"')


def module_files() -> dict[str, Path]:
    files = {}
    for path in sorted((ROOT / "labctl").rglob("*.py")):
        if path.is_relative_to(ROOT / "labctl/course/exercises"):  # scripts for the nodes, not modules
            continue
        parts = path.relative_to(ROOT).with_suffix("").parts
        files[".".join(parts[:-1] if parts[-1] == "__init__" else parts)] = path
    return files


MODULES = module_files()


def layer_of(module: str) -> str | None:
    fitting = [
        (len(prefix), layer)
        for layer, (prefixes, _) in LAYERS.items()
        for prefix in prefixes
        if module == prefix or module.startswith(f"{prefix}.")
    ]
    return max(fitting)[1] if fitting else None


@functools.cache
def imports(module: str, source: str, *, package: bool = False) -> frozenset[str]:
    """Every module that the source names in an import, as its full name."""
    found = set()
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            found.update(alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            base = node.module or ""
            if node.level:
                above = module.split(".")[: len(module.split(".")) - node.level + package]
                base = ".".join([*above, *([base] if base else [])])
            full = {f"{base}.{alias.name}" for alias in node.names}
            found |= {name if name in MODULES else base for name in full}
    return frozenset(found)


def violations(module: str, source: str, *, package: bool = False) -> list[str]:
    own = layer_of(module)
    allowed = {own, *(LAYERS[own][1] if own else ())}
    found = []
    for target in imports(module, source, package=package):
        top = target.split(".")[0]
        if module not in ONLY_IN.get(top, (module,)):
            found.append(f"{module} imports {target}: only {' and '.join(ONLY_IN[top])} may")
        # The package itself holds the version and exports the public names.
        if top == "labctl" and "labctl" not in (module, target) and layer_of(target) not in allowed:
            found.append(f"{module} ({own}) imports {target} ({layer_of(target)})")
    tree = ast.walk(ast.parse(source))
    attributes = (ast.unparse(node) for node in tree if isinstance(node, ast.Attribute))
    started = [name for name in attributes if name in OTHER_WAYS_TO_START_A_PROGRAM]
    if "ThreadPoolExecutor" in source and not module.startswith(("labctl.base.threads", "labctl.guest")):
        found.append(
            f"{module} uses ThreadPoolExecutor: only labctl.base.threads.ThreadPool keeps the context"
        )
    if module != "labctl.base.run" and not module.startswith("labctl.guest") and UNSAFE_PYTHON.search(source):
        found.append(f"{module} lets Python import from the current directory: use run.python_module or -I")
    return found + [f"{module} uses {name}: programs start in labctl.base.run" for name in started]


@pytest.mark.parametrize("module", MODULES)
def test_imports_only_what_its_layer_may(module: str) -> None:
    path = MODULES[module]
    assert violations(module, path.read_text(), package=path.name == "__init__.py") == []


@pytest.mark.parametrize("module", [name for name in MODULES if name.startswith("labctl.guest")])
def test_a_node_has_what_the_guest_imports(module: str) -> None:
    """Python 3.9 and its standard library; for targetcli the package, too. A script is sent alone."""
    source = MODULES[module].read_text()
    ast.parse(source, feature_version=(3, 9))
    there = {"labctl"} if not module.startswith("labctl.guest.scripts.") else set()
    there |= {"configshell_fb", "targetcli"} if module.startswith("labctl.guest.targetcli.") else set()
    assert {name.split(".")[0] for name in imports(module, source)} <= sys.stdlib_module_names | there


def test_every_module_has_a_layer() -> None:
    assert [name for name in MODULES if name != "labctl" and layer_of(name) is None] == []


def test_layers_name_layers_and_have_no_cycle() -> None:
    graph = {layer: set(uses) for layer, (_, uses) in LAYERS.items()}
    assert {use for uses in graph.values() for use in uses} <= set(LAYERS)
    assert len(list(graphlib.TopologicalSorter(graph).static_order())) == len(LAYERS)


def test_modules_and_folders_have_no_circle() -> None:
    """Not even one that an import inside a function hides."""
    modules: dict[str, set[str]] = {}
    folders: dict[str, set[str]] = {}
    for module, path in MODULES.items():
        if module == "labctl":  # it imports its public names on first use
            continue
        own = ".".join(module.split(".")[:2])
        for target in imports(module, path.read_text(), package=path.name == "__init__.py") - {module}:
            modules.setdefault(module, set()).add(target)
            folders.setdefault(own, set()).update({".".join(target.split(".")[:2])} - {own, "labctl"})
    for graph in (modules, folders):
        graphlib.TopologicalSorter(graph).prepare()


def test_nothing_imports_the_command_line() -> None:
    assert [layer for layer, (_, uses) in LAYERS.items() if "cli" in uses] == []


@pytest.mark.parametrize(
    ("module", "source"),
    [
        ("labctl.errors", "import labctl.base.run"),
        ("labctl.diagnose.checks.quorum", "from labctl import run"),
        ("labctl.labfile.model", "from labctl.nodes.engine.base import Node"),
        ("labctl.host.doctor", "def late() -> None:\n    from labctl.image import store"),
        ("labctl.bubble.bmc.board", "if TYPE_CHECKING:\n    from labctl.lab import apply"),
        ("labctl.nodes.cluster.cib", "from ..run import run"),
        ("labctl.host.doctor", "import subprocess"),
        ("labctl.lab.apply", "from rich.table import Table"),
        ("labctl.bubble.labd", "import os\nos.system('true')"),
        ("labctl.course.attempt", "from labctl.lab.snapshots import snapshot"),
        ("labctl.course.query_checks", "from labctl import console"),
        ("labctl.cli.up", "from labctl.lab import apply"),
        ("labctl.api.up", "from labctl import console"),
        ("labctl.lab.apply", "from concurrent.futures import ThreadPoolExecutor"),
        ("labctl.cli.work", 'argv = [sys.executable, "-m", "labctl"]'),
        ("labctl.lab.transport", 'argv = ["python3", "-c", source]'),
        ("labctl.nowhere", "import labctl.errors"),
    ],
)
def test_a_violation_is_seen(module: str, source: str) -> None:
    assert len(violations(module, source)) == 1


@pytest.mark.parametrize(
    ("module", "source"),
    [
        ("labctl.base.run", "import subprocess\nfrom labctl.errors import CommandFailed"),
        ("labctl.cli.console", "from rich.console import Console"),
        ("labctl.nodes.engine.podman", "from labctl.nodes.engine.base import Node\nfrom labctl import wait"),
        ("labctl.cli.main", "from labctl.api import up\nfrom labctl import __version__"),
    ],
)
def test_what_is_allowed_passes(module: str, source: str) -> None:
    assert violations(module, source) == []


def test_the_command_line_starts_without_the_libraries_of_its_commands() -> None:
    """Every call would pay for them, `labctl --version` too: pydantic alone takes a third of such a start."""
    words = "import sys, labctl.cli.main; print(*sys.modules)"
    loaded = run([sys.executable, "-c", words], timeout=60).stdout.split()
    assert "labctl.cli.main" in loaded
    assert not {"pydantic", "yaml", "podman", "labctl.faults", "labctl.trials.drills"}.intersection(loaded)
