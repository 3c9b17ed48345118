"""The slow tests import only names that exist. One stale import would stop every run that selects from all.

The quick tests cannot collect them, because their libraries are not installed, and mypy checks no tests.
"""

import functools
import re
import symtable

from tests.rig.tiers import QUICK, TESTS

IMPORT = re.compile(r"(?m)^from ((?:labctl|tests|ci)\.[\w.]+) import (\([^)]*\)|.*)")


@functools.cache
def names_in(module):
    """The module's global names, or a package's together with its modules."""
    path = TESTS.parent / module.replace(".", "/")
    names = {child.stem for child in path.iterdir()} if path.is_dir() else set()
    file = path / "__init__.py" if path.is_dir() else path.with_suffix(".py")
    if file.exists():
        names.update(symtable.symtable(file.read_text("utf-8"), file.name, "exec").get_identifiers())
    return names


def missing_names(path):
    for module, imported in IMPORT.findall(re.sub(r"#.*", "", path.read_text("utf-8"))):
        for name in re.findall(r"(\w+)(?: as \w+)?", imported):
            if name not in names_in(module):
                yield f"{path.relative_to(TESTS)}: {module}.{name}"


def test_each_imported_name_exists():
    files = [path for path in TESTS.rglob("*.py") if path.relative_to(TESTS).parts[0] not in QUICK]
    assert len(files) > 100
    assert [name for path in files for name in missing_names(path)] == []
