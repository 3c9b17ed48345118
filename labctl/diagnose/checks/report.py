"""Writes check results as JUnit XML, for CI systems."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from pathlib import Path

from junitparser import Error, Failure, JUnitXml, Skipped, TestCase, TestSuite

from labctl.base import output_file
from labctl.base.password_mask import PasswordMask
from labctl.base.text import without_colours
from labctl.diagnose.checks.result import CheckResult, CheckStatus


def write_junit(
    results: Sequence[CheckResult],
    path: Path,
    suite: str,
    *,
    class_name: str = "",
    seconds: Mapping[str, float] | None = None,
    mask: PasswordMask | None = None,
    properties: Mapping[str, object] | None = None,
) -> None:
    """Write a JUnit file with one test case per result. Raises LabError.

    CI systems identify a case across runs by its class and its name. The message is written both as an
    attribute and as the element's text, because GitLab shows only the text
    (https://docs.gitlab.com/ci/testing/unit_test_reports), and Jenkins shows both
    (https://github.com/jenkinsci/junit-plugin, CaseResult).

    class_name: the class of all cases, for results whose node differs from run to run. By default, the class
    is the suite with the node, the cluster or "lab".
    seconds: each result's duration, by its id.
    mask: knows the passwords that the results may quote. Whatever looks like one is masked in any case.
    properties: those of the suite, such as measurements.
    """
    masked = (mask or PasswordMask()).in_file
    test_suite = TestSuite(_xml_safe(suite))
    for name, value in (properties or {}).items():
        test_suite.add_property(name, _xml_safe(str(value)))
    for result in results:
        case_class = _xml_safe(class_name or f"{suite}.{result.node or result.cluster or 'lab'}")
        duration = (seconds or {}).get(result.id)
        case = TestCase(
            result.id, classname=case_class, time=None if duration is None else round(duration, 3)
        )
        message, hint = (masked(_xml_safe(text)) for text in (result.message, result.hint))
        if result.not_judged:
            error = Error(message, type_=result.not_judged.code)
            error.text = f"{message}\n{hint}"
            case.result = [error]
        elif result.failed:
            failure = Failure(message, type_=result.id)
            failure.text = f"{message}\n{hint}"
            case.result = [failure]
        elif result.status is CheckStatus.SKIPPED:
            skip = Skipped(message)
            skip.text = message
            case.result = [skip]
        test_suite.add_testcase(case)
    document = JUnitXml()
    document.add_testsuite(test_suite)
    with output_file.writing(path) as file:
        document.write(file, pretty=True)


def _xml_safe(text: str) -> str:
    """The text without a terminal's colours and other characters that XML may not have (XML 1.0, 2.2)."""
    return re.sub(
        "[^\\t\\n\\r\\x20-\\ud7ff\\ue000-\\ufffd\\U00010000-\\U0010ffff]", "\ufffd", without_colours(text)
    )
