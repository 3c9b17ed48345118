"""The public import path of labctl's errors and exit codes."""

from labctl.base.errors import *  # noqa: F403
