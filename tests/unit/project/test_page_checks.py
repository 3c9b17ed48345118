"""The tools that check the page's JavaScript are pinned, and CI runs them. These tests need no Node.js."""

import json
import re

import pytest

from tests.rig.driver import ROOT

DECLARED = json.loads((ROOT / "package.json").read_text())["devDependencies"]
LOCKED = json.loads((ROOT / "package-lock.json").read_text())["packages"]


def test_each_tool_is_locked_at_its_declared_version():
    assert {name: LOCKED[f"node_modules/{name}"]["version"] for name in DECLARED} == DECLARED


def test_each_locked_package_has_a_checksum_and_no_address():
    packages = {name: package for name, package in LOCKED.items() if name}
    assert [name for name, package in packages.items() if "resolved" in package] == []
    assert [name for name, package in packages.items() if "integrity" not in package] == []


@pytest.mark.parametrize("path", [".ci/run", ".github/workflows/ci.yml"])
def test_ci_lints_the_page_and_loads_it(path):
    commands = re.findall(r"(?m)^(?: +- run: )?(npm .*|\./lab test .*)", (ROOT / path).read_text())
    assert {"npm ci", "npm run lint", "./lab test tests/lab/web/test_page_load.py"} <= set(commands)
