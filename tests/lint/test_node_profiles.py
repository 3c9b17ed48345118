"""Code asks a node for its properties, and not the lab for its family or mode (ADR 91)."""

import re
from pathlib import Path

import pytest

SOURCE = Path(__file__).parents[2] / "labctl"
COMPARES_MODE = r'(node|spec|workplace|\))\.mode [!=]= "(vm|container)"'
LOADS_FAMILY_OF_LAB = r"load_family\([\w.]*lab\.family\)"


@pytest.mark.parametrize(
    ("pattern", "allowed"),
    [
        # The page's results name the mode.
        (COMPARES_MODE, ["web/terminals.py"]),
        # The course runs only where all nodes have the lab's family, and all VMs share one base disk.
        (LOADS_FAMILY_OF_LAB, ["api/course/", "course/", "lab/up/vms.py"]),
    ],
)
def test_code_asks_the_node(pattern, allowed):
    found = [
        str(path.relative_to(SOURCE)) for path in SOURCE.rglob("*.py") if re.search(pattern, path.read_text())
    ]
    assert found, "the pattern no longer matches the allowed uses"
    assert [name for name in found if not name.startswith(tuple(allowed))] == []
