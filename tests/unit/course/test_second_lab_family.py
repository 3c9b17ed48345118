"""What a student learns if the family of a second lab fails. No lab is started."""

from types import SimpleNamespace

import pytest

from labctl import Context
from labctl.api.common.handle import LabHandle
from labctl.api.course import other_labs
from labctl.base.errors import ActionFailed
from labctl.base.events import Note
from labctl.course import catalog, needs
from labctl.lab.up.options import LabOptions
from tests.rig.errors import raises_code

[LVM] = catalog.load(only={"day3/ha-lvm"}).exercises


def create(monkeypatch, up, family, *, is_auto=False):
    """Create the second lab next to one of this family. Returns the notes for the student."""
    first, events = LabOptions(family=family).describe("first"), []
    monkeypatch.setattr("labctl.api.up.up", up)
    monkeypatch.setattr(LabHandle, "description", lambda _: first)
    home = LabHandle("first", Context(on_event=events.append))
    other_labs.create(home, LVM, needs.other_lab(LVM, first, is_auto=is_auto), 0)
    return [event.message for event in events if isinstance(event, Note)]


@pytest.mark.parametrize(("family", "fix"), [("alma9", "--family debian"), ("debian", "check the mirror")])
def test_a_named_family_that_fails_leads_to_a_proven_one(monkeypatch, family, fix):
    def fail(*_, **__):
        raise ActionFailed("No kernel.", fix="check the mirror", code="image.build_failed")

    with raises_code("image.build_failed") as caught:
        create(monkeypatch, fail, family)
    assert fix in caught.value.fix
    assert "check the mirror" in str(caught.value)


def test_a_fallback_is_explained(monkeypatch):
    result = SimpleNamespace(notes=["The nodes run Debian 12."], summary=SimpleNamespace(created=True))
    assert create(monkeypatch, lambda *_, **__: result, "alma9", is_auto=True) == result.notes
