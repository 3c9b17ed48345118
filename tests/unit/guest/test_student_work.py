"""The signs of work on a node, in a real directory tree."""

import os

import pytest

from labctl.guest.scripts import student_work

CIB = '<cib epoch="{epoch}"><configuration>{content}</configuration><status/></cib>'


@pytest.fixture
def node(tmp_path, monkeypatch):
    """The root of a node whose start has been recorded a minute ago."""
    for name in ("etc", "tmp", "units"):
        (tmp_path / name).mkdir()
    (tmp_path / "etc/hosts").write_text("127.0.0.1 localhost\n")
    (tmp_path / "cib.xml").write_text(CIB.format(epoch=1, content=""))
    monkeypatch.setattr(student_work, "SEARCHED", (str(tmp_path / "etc"),))
    monkeypatch.setattr(student_work, "SCRATCH", (str(tmp_path / "tmp"),))
    files = {
        "START_FILE": "start",
        "HISTORY_FILE": "history",
        "CIB_FILE": "cib.xml",
        "RUNNING_UNITS": "units",
    }
    for constant, name in files.items():
        monkeypatch.setattr(student_work, constant, str(tmp_path / name))
    student_work.record([])
    began = (tmp_path / "start").stat().st_mtime - 60
    os.utime(tmp_path / "start", (began, began))
    return tmp_path


@pytest.mark.parametrize(
    ("path", "content", "is_work"),
    [
        ("etc/hosts", "# a comment\n127.0.0.1 localhost\n", True),
        ("etc/hosts", None, True),
        ("etc/new", "", True),
        ("tmp/notes", "", True),
        ("history", "#1\npcs status\n", True),
        ("cib.xml", CIB.format(epoch=2, content="<resources/>"), True),
        ("units/invocation:apache2.service", "", True),
        ("units/invocation:systemd-journald.service", "", True),
        ("cib.xml", CIB.format(epoch=2, content=""), False),
        ("units/invocation:pcsd.service", "", False),
        ("etc/__pycache__/module.pyc", "", False),
    ],
)
def test_only_changes_by_a_person_count(node, path, content, is_work):
    if content is None:
        (node / path).unlink()
    else:
        (node / path).parent.mkdir(exist_ok=True)
        (node / path).write_text(content)
    assert any(student_work.changes_since_start()) is is_work


def test_a_typed_command_is_named_only_if_nothing_has_changed(node):
    (node / "history").write_text("ls\n")
    assert next(student_work.changes_since_start()) == student_work.ONLY_TYPED
    (node / "tmp/notes").write_text("work")
    assert next(student_work.changes_since_start()) != student_work.ONLY_TYPED


def test_a_node_without_a_recorded_start_may_have_work(node):
    (node / "start").unlink()
    assert any(student_work.changes_since_start())
