"""The launcher's messages. They go to stderr, because stdout belongs to the command."""

import os
import sys

# These exit codes are labctl's (docs/reference/commands.md).
USAGE = 2
UNAVAILABLE = 69


class Console:
    """This class prints each message in English or in Korean, in the same form as ./lab does."""

    def __init__(self, language: str) -> None:
        self._language = language

    def say(self, english: str, korean: str) -> None:
        """Print a message in the user's language."""
        message = korean if self._language == "ko" else english
        self.write(os.fsencode(f"lab: {message}\n"))

    def fix(self, english: str, korean: str) -> None:
        """Print the remedy for the error that was just reported."""
        self.say(f"Fix: {english}", f"해결: {korean}")

    def error(self, error: OSError) -> None:
        """Print an error of the operating system, which has no translation."""
        self.write(os.fsencode(f"lab: {error}\n"))

    def write(self, output: bytes) -> None:
        """Print bytes unchanged: a path or a program's output need not be valid UTF-8."""
        sys.stderr.buffer.write(output)
        sys.stderr.buffer.flush()
