"""Programs that are sent to a machine when needed. They import only the standard library and each other."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path

LOADER = (
    "import json, os, sys\n"
    f"package = sys.modules['{__name__}'] = type(sys)('scripts')\n"
    "for name in sys.argv[1].split():\n"
    f"  module = vars(package)[name] = sys.modules['{__name__}.' + name] = type(sys)(name)\n"
    "  exec(os.environ.pop('labctl_' + name), vars(module))\n"
    "module.main(json.loads(os.environ.pop('labctl_argument')))"
)


def source(name: str) -> str:
    """The text of one of these files."""
    return Path(__file__).with_name(name).read_text(encoding="utf-8")


def command(modules: tuple[str, ...], argument: object) -> list[str]:
    """The command that loads these modules in order, and calls main(argument) of the last.

    All is passed in variables, so that `ps` in the machine shows one short line.
    """
    variables = {name: source(f"{name}.py") for name in modules} | {"argument": json.dumps(argument)}
    start = "import os; exec(os.environ.pop('labctl_loader'))"
    settings = (f"labctl_{name}={value}" for name, value in (variables | {"loader": LOADER}).items())
    return ["env", "MALLOC_ARENA_MAX=1", *settings, "python3", "-I", "-S", "-c", start, " ".join(modules)]


def with_arguments(name: str, arguments: Mapping[str, object], *, python: str = "python3") -> list[str]:
    """The command that runs one of these files with JSON as its argument, and file names in UTF-8."""
    return [python, "-I", "-S", "-X", "utf8", "-c", source(name), json.dumps(arguments)]
