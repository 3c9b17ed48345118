"""The base class of results that consist of checks."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from typing import Any, Self

from labctl.api.result import Check, Result
from labctl.checks.result import CheckResult


class CheckReport(Result):
    """Checks, and their number by status."""

    passed: int
    failed: int
    skipped: int
    checks: list[Check]

    @property
    def ok(self) -> bool:
        """Whether no check failed."""
        return not self.failed

    @classmethod
    def of(cls, results: Iterable[CheckResult], **fields: Any) -> Self:
        """Count the results. fields: those that a subclass adds."""
        checks = [Check.of(result) for result in results]
        counts = Counter(check.status for check in checks)
        return cls(
            passed=counts["passed"],
            failed=counts["failed"],
            skipped=counts["skipped"],
            checks=checks,
            **fields,
        )
