"""labctl's source for the tests that inspect it. It is parsed once per process."""

from __future__ import annotations

import ast
import functools
from pathlib import Path

PACKAGE = Path(__file__).parents[2] / "labctl"
KEPT = (ast.Call, ast.JoinedStr, ast.Constant, ast.Import, ast.ImportFrom)


@functools.cache
def _nodes_by_file():
    return {
        path: [node for node in ast.walk(ast.parse(path.read_text("utf-8"))) if isinstance(node, KEPT)]
        for path in sorted(PACKAGE.rglob("*.py"))
    }


def source_nodes(kind):
    """The path and the node for each node of this kind, which must be one of KEPT."""
    assert kind in KEPT
    return [
        (path, node) for path, nodes in _nodes_by_file().items() for node in nodes if isinstance(node, kind)
    ]
