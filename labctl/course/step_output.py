"""The output of an exercise's step on one node. The API's results import it without the code of steps.py."""

from __future__ import annotations

from pydantic import Field

from labctl.base.result_model import Result


class StepOutput(Result):
    node: str = Field(description="A node, or `host`.")
    skipped: bool = Field(description="There was nothing to do.")
    stdout: str
    stderr: str
