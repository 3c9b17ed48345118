"""The tests do not depend on the variables of whoever runs them."""

import sys

from labctl.base.run import run
from labctl.cli.app import invoke
from tests.rig.driver import ROOT

VARIABLES = {"GITHUB_ACTIONS": "true", "FORCE_COLOR": "1", "TERMINAL_WIDTH": "20", "LABCTL_LANG": "ko"}


def test_a_test_of_the_help_passes_in_a_process_that_starts_with_githubs_variables(tmp_path):
    """Without xdist, the process that has imported the plugins also runs the test."""
    test = f"{__file__}::test_the_help_is_plain_english"
    argv = [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", f"--basetemp={tmp_path}/run", test]
    result = run(argv, timeout=240, cwd=ROOT, env=VARIABLES, check=False)
    assert result.ok, result.stdout


def test_the_help_is_plain_english(capsys):
    assert invoke(["--help"]) == 0
    assert "Usage: labctl [OPTIONS] COMMAND" in capsys.readouterr().out
