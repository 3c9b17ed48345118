"""Every front end names the cause of each broken state that was recorded from a real lab."""

import re
from types import SimpleNamespace

import pytest

from labctl import Lab
from labctl.base.paths import lab_paths
from labctl.bubble import start
from tests.rig import evidence
from tests.rig.broken_states import STATES


@pytest.fixture
def lab(tmp_path, monkeypatch):
    monkeypatch.setenv("LABCTL_STATE", str(tmp_path))
    monkeypatch.setattr(start, "find", lambda _: SimpleNamespace(init=1))
    return Lab(evidence.LAB)


@pytest.mark.parametrize("name", STATES)
def test_the_cause(lab, name):
    state = STATES[name]
    answers = evidence.replay(lab, evidence.restore(name, lab_paths(lab.name)), state.resource)
    for front_end in state.front_ends:
        text, commands = answers[front_end]
        assert re.search(state.cause, text), front_end
        assert not state.shown_by or any(f" -- {state.shown_by} " in command for command in commands), (
            front_end
        )
    for front_end, (text, commands) in answers.items():
        # The client's standby is intended, nothing invites another mkfs, and a cleanup cannot help yet.
        assert not re.search("standby|superblock|&apos;|reset-failed", " ".join([text, *commands])), front_end
        assert not (re.search("start operation", text) and "cleanup" in "".join(commands[:1])), front_end


@pytest.mark.parametrize("name", [name for name, state in STATES.items() if state.hint])
def test_the_hint_is_for_the_mistake(lab, name):
    assert STATES[name].hint in evidence.first_hint(lab, evidence.restore(name, lab_paths(lab.name)))
