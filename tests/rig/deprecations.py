"""Finds the deprecation warnings that the printed commands of an exercise draw from the cluster's tools."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import contextmanager
from unittest.mock import patch

from labctl.api.course import examples, session

# Python's own DeprecationWarning comes from a fence agent's imports, whichever way the agent is called.
WARNING = re.compile(r"^(?!.*DeprecationWarning).*deprecat.*$", re.IGNORECASE | re.MULTILINE)
# No form of a rule suits both pcs 0.11 and 0.12 (tests/unit/course/test_portable.py), and the texts say so.
UNAVOIDABLE = re.compile(r"pcs constraint location \S+ rule ")


@contextmanager
def watched() -> Iterator[dict[str, list[str]]]:
    """Yield the warnings by command, which grow as solutions and worked examples run."""
    warnings = {}

    def watching(run):
        def run_and_watch(env, exercise, step):
            outputs = run(env, exercise, step)
            lines = [line for out in outputs for line in WARNING.findall(f"{out.stdout}\n{out.stderr}")]
            if lines and step.printed and not UNAVOIDABLE.search(step.run):
                warnings[step.run] = lines
            return outputs

        return run_and_watch

    with (
        patch.object(session, "run_solution_step", watching(session.run_solution_step)),
        patch.object(examples, "run_step", watching(examples.run_step)),
    ):
        yield warnings
