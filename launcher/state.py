"""The state of the virtual environment, and what a command requires of it.

Every call of ./lab imports this module, so it imports only cheap modules, which excludes pathlib and typing.
"""

import binascii
import os

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))

# Files in the environment.
MADE = ".labctl-made"  # the recipe of the last complete installation, and a line with its extra
MAKING = ".labctl-making"  # exists during an installation, and after one that was interrupted
FAILED = ".labctl-failed"  # the recipe of an update that has failed

# The commands that run a script of the clone instead of labctl.
SCRIPTS = {"test": "ci/testing/run_tests.py", "messages": "ci/generate/messages.py"}
# After a failed update, only these commands wait for pip again.
RETRYING_COMMANDS = ("up", "doctor", *SCRIPTS)


def required_extra(command: str, arguments: list[str]) -> str:
    """Return the extra of pyproject.toml that a command needs, or "base" if it needs none."""
    if command == "test" and may_select_slow_tests(arguments[1:]):
        return "dev,slow"
    return "dev" if command in SCRIPTS else "base"


def may_select_slow_tests(arguments: list[str]) -> bool:
    """Return whether these arguments of `./lab test` may select more than the quick tests."""
    for argument in arguments:
        if argument.startswith(("tests/unit", "tests/lint", "tests/quick")):
            continue
        if argument.startswith(("-k", "-m")) or argument in ("--release", "--all"):
            return True
        if argument and not argument.startswith("-"):
            return True
    return False


def content(path: str) -> bytes:
    """Return a file's content, which is empty if the file cannot be read."""
    try:
        with open(path, "rb") as file:
            return file.read()
    except OSError:
        return b""


class VirtualEnvironment:
    """This class reads the files that record how an environment was installed. It starts no program."""

    def __init__(self, directory: str, constraints: str) -> None:
        self.directory = directory
        self.constraints = constraints
        self.python = f"{directory}/bin/python"
        self.labctl = f"{directory}/bin/labctl"

    def recipe(self) -> str:
        """Return the checksum of the requirements, and the two paths that an installation depends on."""
        checksum = binascii.crc32(content(f"{ROOT}/pyproject.toml") + content(self.constraints))
        return f"{checksum}\n{ROOT}\n{self.directory}\n"

    def extra_to_install(self, required: str) -> str:
        """Return the required extra, or a larger one that the environment already has."""
        installed = self._read(MADE).rstrip("\n").rpartition("\n")[2]
        if installed == "dev,slow" or (installed == "dev" and required == "base"):
            return installed
        return required

    def is_complete(self) -> bool:
        """Return whether an installation has finished, even if from other requirements or elsewhere."""
        return bool(self._read(MADE)) and not os.path.exists(f"{self.directory}/{MAKING}")

    def matches_recipe(self, required: str) -> bool:
        """Return whether labctl is installed from the current requirements, with the required extra."""
        if not self.is_complete() or not os.access(self.labctl, os.X_OK):
            return False
        return self._read(MADE) == f"{self.recipe()}{self.extra_to_install(required)}\n"

    def update_has_failed(self) -> bool:
        """Return whether an update to the current requirements has been tried without success."""
        return self._read(FAILED) == self.recipe()

    def _read(self, name: str) -> str:
        return os.fsdecode(content(f"{self.directory}/{name}"))
