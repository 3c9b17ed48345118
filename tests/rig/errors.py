"""Assertions about labctl's errors that do not depend on their wording."""

import re
from contextlib import contextmanager

import pytest

from labctl.base.errors import LabError


def error_codes(stderr):
    """The codes of the errors that the command line printed."""
    return re.findall(r" \[([a-z][a-z0-9_.]*)\]$", stderr, re.MULTILINE)


def refuses(capsys, argv, exit_code, error, *, fix=""):
    """Run labctl in this process: it must fail with this exit code and error code. Returns its stderr."""
    from labctl.cli.main import run

    capsys.readouterr()
    returned = run(list(argv))
    stderr = capsys.readouterr().err
    assert (returned, error_codes(stderr)[-1:]) == (exit_code, [error]), stderr
    assert not fix or any(fix in line for line in stderr.splitlines() if line.startswith("fix:")), stderr
    return stderr


@contextmanager
def raises_code(code, kind=LabError, *, naming=None):
    """Like pytest.raises, for an error with this code. naming: a pattern for the values in it."""
    with pytest.raises(kind, match=naming) as caught:
        yield caught
    assert caught.value.code == code, str(caught.value)
