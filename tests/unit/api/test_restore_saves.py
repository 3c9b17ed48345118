"""A restore saves the state that it replaces, with real files of a lab whose machines never start."""

import errno
import json
import threading

import pytest

from labctl import Context, Lab
from labctl.base import events
from labctl.base.context import cancellation
from labctl.base.errors import FAILED, OK, ActionFailed, Cancelled, HostLacks
from labctl.cli.main import run
from labctl.lab import resolved
from labctl.lab.snapshots import (
    before_restore,
    capture,
    last_writes,
    metadata,
    restore,
    snapshot,
    swap,
    undo,
    verification,
)
from labctl.lab.snapshots.tree_copy import TreeCopy
from labctl.lab.up.options import LabOptions, settled
from labctl.labfile.load import load_lab
from tests.rig.errors import raises_code
from tests.rig.kills import CHANGES, killed_at
from tests.rig.terminal_keys import typing

FIRST = f"{before_restore.PREFIX}1"


@pytest.fixture
def notes():
    return []


@pytest.fixture
def lab(paths, monkeypatch, notes, no_processes):
    """The nodes hold "work", and those in the automatic snapshot `fresh` hold "fresh"."""
    description = settled(load_lab("x", nodes=2, environment={}), "debian", "none")
    resolved.save(paths, resolved.ResolvedLab(options=LabOptions(), described=description, lab=description))
    paths.storage.mkdir()
    monkeypatch.setattr(restore, "bring_up_locked", lambda *_, **__: None)
    monkeypatch.setattr(verification, "_verify_images", lambda *_: None)
    monkeypatch.setenv("LABCTL_LAB", "x")

    def on_event(event):
        if isinstance(event, events.Note):
            notes.append(event.message)

    handle = Lab("x", Context(on_event=on_event))
    write(handle, "fresh")
    capture.create(paths, "fresh", note=snapshot.BY_UP, say=lambda _: None)
    write(handle, "work")
    return handle


def write(lab, text):
    (lab.paths.storage / "file").write_text(text)


def content(lab):
    return (lab.paths.storage / "file").read_text()


def saved_contents(lab):
    files = [lab.paths.snapshots / name / "tree/storage/file" for name in before_restore.saves(lab.paths)]
    return [file.read_text() for file in files]


def test_the_printed_command_returns_to_the_replaced_state(lab, notes):
    inode = (lab.paths.storage / "file").stat().st_ino
    assert lab.restore_snapshot("fresh").saved == FIRST
    assert content(lab) == "fresh"
    assert (lab.paths.snapshots / FIRST / "tree/storage/file").stat().st_ino == inode, "it was copied"
    [note] = notes
    assert f"labctl snapshot restore {FIRST} --lab x" in note
    lab.restore_snapshot(FIRST)
    assert (content(lab), saved_contents(lab)) == ("work", ["work", "fresh"])


def test_the_command_line_saves_unless_told_otherwise(lab, capsys):
    assert run(["snapshot", "restore", "fresh", "--json"]) == OK
    assert json.loads(capsys.readouterr().out)["saved"] == FIRST
    assert run(["snapshot", "restore", FIRST, "--no-save"]) == OK
    assert (content(lab), snapshot.names(lab.paths)) == ("work", [FIRST, "fresh"])


def test_a_series_of_restores_keeps_the_work_and_the_last_three_states(lab, notes):
    users = lab.create_snapshot(FIRST).snapshot.name
    for number in range(8):
        lab.restore_snapshot("fresh")
        write(lab, str(number))
    assert saved_contents(lab) == ["work", "4", "5", "6"]
    assert users in snapshot.names(lab.paths)
    assert f"{before_restore.PREFIX}6" in notes[-2]
    assert not (lab.paths.root / ".restore").exists()


def test_restores_far_apart_keep_the_last_three_states_and_the_restored_one(lab, monkeypatch):
    monkeypatch.setattr(before_restore, "SERIES_SECONDS", 0)
    for number in range(3):
        lab.restore_snapshot("fresh")
        write(lab, str(number))
    lab.restore_snapshot(FIRST)
    assert (content(lab), saved_contents(lab)) == ("work", ["work", "0", "1", "2"])
    lab.restore_snapshot("fresh")
    assert saved_contents(lab) == ["1", "2", "work"]


@pytest.mark.parametrize("record", ["no json", '{"format": 99}', None])
def test_the_state_of_a_lab_without_a_usable_record_can_be_restored(lab, record):
    if record:
        lab.paths.record.write_text(record)
    else:
        lab.paths.record.unlink()
    lab.restore_snapshot(lab.restore_snapshot("fresh").saved)
    assert content(lab) == "work"


def test_a_restore_that_is_killed_anywhere_loses_nothing(lab):
    outcomes = set()
    for step in range(1, 100):
        was_killed = killed_at(step, CHANGES, lambda: lab.restore_snapshot("fresh"))
        killed_at(step % 7 + 1, CHANGES, lambda: undo.recover(lab.paths, print))  # so is the first recovery
        undo.recover(lab.paths, print)
        outcomes.add((content(lab), *saved_contents(lab)))
        if content(lab) == "fresh":
            lab.restore_snapshot(FIRST, save=False)
            lab.delete_snapshot(FIRST)
        if not was_killed:
            break
    assert not was_killed
    assert outcomes == {("work",), ("fresh", "work")}


def test_a_disk_that_fills_up_during_the_swap_loses_nothing(lab, monkeypatch):
    def full(*_, **__):
        raise OSError(errno.ENOSPC, "No space left on device")

    with monkeypatch.context() as patch, raises_code("snapshot.disk_full", HostLacks):
        patch.setattr(metadata, "write_metadata", full)
        lab.restore_snapshot("fresh")
    with raises_code("snapshot.exists"):  # the restore is completed first
        lab.create_snapshot(FIRST)
    assert (content(lab), saved_contents(lab)) == ("fresh", ["work"])


@pytest.mark.parametrize(
    ("step", "expected"),
    [
        ((TreeCopy, "copy_all"), ["work"]),
        ((swap, "end_processes"), ["fresh", "work"]),
        ((restore, "bring_up_locked"), ["fresh", "work"]),
    ],
)
def test_a_cancelled_restore_says_what_state_the_lab_is_in(lab, notes, monkeypatch, step, expected):
    def cancel(*_, **__):
        lab.context.cancel.cancel()
        cancellation().check()

    monkeypatch.setattr(*step, cancel)
    with pytest.raises(Cancelled) as cancelled:
        lab.restore_snapshot("fresh")
    assert [content(lab), *saved_contents(lab)] == expected
    assert notes == [cancelled.value.details]
    for command in ("labctl up --lab x", f"labctl snapshot restore {FIRST} --lab x"):
        assert (command in cancelled.value.details) == (content(lab) == "fresh")
    assert not (lab.paths.root / ".restore/tree/storage").exists()


def test_a_lab_that_does_not_start_names_the_saved_state(lab, monkeypatch):
    def fail(*_, **__):
        raise ActionFailed("broken")

    monkeypatch.setattr(restore, "bring_up_locked", fail)
    with pytest.raises(ActionFailed) as failed:
        lab.restore_snapshot("fresh")
    assert f"labctl snapshot restore {FIRST}" in failed.value.details


def test_a_flush_that_hangs_until_the_lab_is_stopped_does_not_block_the_restore(lab, monkeypatch):
    stopped, was_released = threading.Event(), []
    monkeypatch.setattr(restore.bubble, "find", lambda _: object())
    monkeypatch.setattr(last_writes, "FLUSH_SECONDS", 0.01)
    monkeypatch.setattr(capture, "resume_if_frozen", lambda *_: was_released.append(stopped.wait(60)))
    monkeypatch.setattr(swap, "end_processes", lambda _: stopped.set())
    lab.restore_snapshot("fresh")
    assert (was_released, saved_contents(lab)) == ([True], ["work"])


@pytest.mark.parametrize(
    ("typed", "stays"),
    [
        ("down:\n", True), ("down:", True), ("down --all:n\n", True), ("down:y\n", False),
        ("down --yes:n\n", False), ("down --json:n\n", False),
    ],
)  # fmt: skip
def test_down_names_the_users_snapshots_and_asks(lab, monkeypatch, capsys, typed, stays):
    line, keys = typed.split(":")
    lab.create_snapshot("mine")
    with typing(monkeypatch, keys):
        assert run(line.split()) == (FAILED if stays else OK)
    assert lab.exists == stays
    assert ("mine" in capsys.readouterr().err) == ("--yes" not in line and "--json" not in line)


def test_down_asks_about_a_damaged_snapshot_but_not_about_automatic_ones(lab, monkeypatch):
    lab.restore_snapshot("fresh")
    lab.create_snapshot("mine")
    (lab.paths.snapshots / "mine" / snapshot.META).write_text("{")
    with typing(monkeypatch, "n\n"):
        assert run(["down"]) == FAILED
    lab.delete_snapshot("mine")
    with typing(monkeypatch, "n\n"):
        assert run(["down"]) == OK
    assert not lab.exists


@pytest.mark.parametrize(
    ("name", "note", "is_users"),
    [
        ("mine", "the start of my upgrade", True),
        ("mine", "unfinished work on the database", True),
        ("start-day1-x", "the start of day1/x", False),
        ("unfinished-1", "unfinished work on day1/x", False),
    ],
)
def test_a_users_note_may_begin_like_one_of_labctl(lab, name, note, is_users):
    lab.create_snapshot(name, note=note)
    assert snapshot.made_by_user(lab.paths) == ([name] if is_users else [])


def test_a_scripts_down_is_an_order(lab):
    lab.create_snapshot("mine")
    assert run(["down"]) == OK
    assert not lab.exists
