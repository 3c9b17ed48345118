"""The phrases that the checks of a drill share."""

from __future__ import annotations

import shlex
from collections.abc import Sequence

from labctl.base.paths import lab_flag
from labctl.base.text import Joined, Text, abridged
from labctl.trials.drills.outcome import DrillOutcome
from labctl.trials.drills.rounds import Round

SHOWN = 5  # items of a list in a message
CUT_SHORT = Text("not tested, because the drill was interrupted")


def round_values(result: Round) -> dict[str, object]:
    """Return the template values that identify a round."""
    return {"number": result.step.number, "test": result.step.test}


def abbreviated(items: Sequence[str]) -> str:
    return Joined(", ", truncated(items))


def truncated(items: Sequence[str]) -> list[str]:
    return abridged(items, SHOWN)


def why_command(outcome: DrillOutcome) -> str:
    """Return the command that explains what happened to the service."""
    settings = outcome.settings
    words = ["logs"] if settings.leader else ["why", *filter(None, [settings.resource])]
    return f"labctl {shlex.join(words)}{lab_flag(outcome.lab)}"


def why_unfinished(result: Round) -> str:
    """Say why the state after a fault was not tested."""
    return CUT_SHORT if result.interrupted else Text("not tested, because the cluster did not recover")
