"""The public import path of the progress events."""

from labctl.base.events import *  # noqa: F403
