"""Every lab has these two processes, so their imports cost CPU time in each start, and memory afterwards."""

import sys

import pytest

from labctl.base.run import run


@pytest.mark.parametrize("module", ["labctl.bubble.init", "labctl.bubble.labd"])
def test_the_resident_processes_do_not_load_the_lab_files_model(module):
    modules = run([sys.executable, "-c", f"import sys, {module}; print(*sys.modules)"], timeout=120).stdout
    assert not {"pydantic", "labctl.labfile.model"} & set(modules.split())
