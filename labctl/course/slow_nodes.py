"""Lets the course's plain pcs commands work in a slow lab that an older labctl has created."""

from __future__ import annotations

import contextlib
from typing import Final

from labctl.base.errors import LabError
from labctl.base.threads import in_parallel
from labctl.course.environment import ExerciseEnv
from labctl.nodes.engine.guest_files import PCS_SETUP, pcs_timeout_files

COMMAND_SECONDS: Final = 20.0


def provide_pcs_timeouts(env: ExerciseEnv) -> None:
    """In a slow lab, install longer timeouts for pcs on the nodes that lack them.

    Only nodes that an older labctl has created lack them.
    """
    if not env.is_slow:
        return

    def provide(name: str) -> None:
        node = env.node(name)
        with contextlib.suppress(LabError):  # the exercise may have powered the node off
            is_installed = node.run(["test", "-x", PCS_SETUP], timeout=COMMAND_SECONDS, check=False).ok
            if not is_installed:
                node.put(pcs_timeout_files(node.timeout_factor))
                node.run([PCS_SETUP], timeout=COMMAND_SECONDS)

    in_parallel(provide, env.node_names)
