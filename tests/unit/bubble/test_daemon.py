"""What decides whether a lab's daemon can be replaced. tests/lab/upgrades replaces real ones."""

import json
import shutil

import pytest

from labctl.base.errors import ActionFailed
from labctl.bubble import code, daemon
from labctl.bubble.settings import BubbleSettings


def test_the_version_follows_the_daemons_source_and_not_its_location(tmp_path, monkeypatch):
    original = daemon.code_version()
    shutil.copytree(code.PACKAGE, tmp_path / "labctl", ignore=shutil.ignore_patterns("course", "__pycache__"))
    monkeypatch.setattr(code, "PACKAGE", tmp_path / "labctl")
    (tmp_path / "labctl/cli/main.py").write_text("# the daemon does not import this\n")
    assert daemon.code_version() == original
    (tmp_path / "labctl/bubble/faults/server.py").write_text("# a later commit\n")
    assert daemon.code_version() != original


@pytest.mark.parametrize(
    "change",
    [lambda raw: raw.update(later_key=1), lambda raw: raw.pop("storage"), lambda raw: raw.pop("ssh")],
    ids=["unknown key", "missing key", "missing list"],
)
def test_settings_of_another_version_ask_for_a_restart_of_the_lab(tmp_path, change):
    path = tmp_path / "bubble.json"
    BubbleSettings("x", "", "", [], {}, [], [], [], {}, "none", []).save(path)
    change(raw := json.loads(path.read_text()))
    path.write_text(json.dumps(raw))
    with pytest.raises(ActionFailed) as raised:
        BubbleSettings.load(path)
    assert raised.value.code == "lab.restart_required"
    assert raised.value.fix == "labctl down --keep --lab x && labctl up --lab x"
