"""What the releases offered is still there (docs/stability.md)."""

from pathlib import Path

from interface import command_line

from labctl.host import doctor

RECORDED = Path(__file__).parent / "recorded"


def test_every_released_command_option_choice_and_variable_exists():
    released = set((RECORDED / "command-line.txt").read_text().splitlines())
    assert "labctl up --family=debian" in released
    assert released - command_line() == set()


def test_findings_that_are_no_longer_needed_keep_their_ids(tmp_path):
    findings = {finding.id: finding for finding in doctor.examine(tmp_path)}
    for name in ("iptables", "program-iptables"):
        assert (findings[name].ok, findings[name].required) == (True, False)
