"""check.py VENV CONSTRAINTS COMMAND [ARGUMENT …]: print "current", "postponed" or "outdated".

./lab runs this with the environment's own Python, so the same start shows whether that Python still works.
"""

import sys

from state import RETRYING_COMMANDS, VirtualEnvironment, required_extra


def can_import_labctl() -> bool:
    """Return whether labctl is found. An upgrade of Python may have changed the directory of the packages."""
    try:
        import labctl  # noqa: F401
    except ImportError:
        return False
    return True


def has_labctl_installed() -> bool:
    """Return whether labctl is among the packages, even if the clone has moved since its installation."""
    from importlib import metadata

    try:
        metadata.version("labctl")
    except metadata.PackageNotFoundError:
        return False
    return True


def check(directory: str, constraints: str, command: str, *arguments: str) -> str:
    """Return the state of the environment for this command."""
    venv = VirtualEnvironment(directory, constraints)
    if venv.matches_recipe(required_extra(command, list(arguments))) and can_import_labctl():
        return "current"
    may_postpone = command not in RETRYING_COMMANDS and venv.update_has_failed()
    if may_postpone and venv.is_complete() and has_labctl_installed():
        return "postponed"
    return "outdated"


if __name__ == "__main__":
    print(check(*sys.argv[1:]))
