"""The third outcome of every verdict, besides good and bad: labctl could not judge.

It carries its cause, never counts as a pass, and is never recorded against a student. A skipped check
differs from it: that check does not apply. A document has it in the key `not_judged`, and JUnit as <error>.
"""

from __future__ import annotations

from typing import Self

from labctl.base.errors import ActionFailed, LabError, summary
from labctl.base.result_model import Message, Result
from labctl.base.text import Text


class NotJudged(Result):
    """Why there is no verdict. `code` is stable, like that of an error; `fix` may be empty."""

    code: str
    message: Message
    fix: Message = ""

    @classmethod
    def of(cls, error: LabError) -> Self:
        return cls(code=error.code, message=summary(error), fix=error.fix)

    @property
    def text(self) -> Text:
        return Text("Could not be judged: {reason}", reason=self.message)

    def as_error(self) -> ActionFailed:
        """For a caller that cannot continue without a verdict."""
        return ActionFailed(self.text, fix=self.fix, code=self.code)
