"""Reports a container node that has refused to boot, because it cannot put its guards for the host in place.

images/node/usr/lib/labctl/container-init prints the reason on the console, and exits with a code for this.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator

from labctl.base.errors import ActionFailed, LabError
from labctl.base.text import Text
from labctl.nodes.engine.base import Engine

EXIT_CODE = 78
REASON_PREFIX = "labctl: cannot guard the host: "


@contextlib.contextmanager
def reporting_refused_boot(engine: Engine) -> Iterator[None]:
    """If a node has refused to boot, raise that instead of the failure that this causes in the block."""
    try:
        yield
    except ActionFailed as error:
        refusal = None
        with contextlib.suppress(LabError):  # the engine itself may be what has failed
            refusal = _refusal(engine)
        if refusal is None:
            raise
        raise refusal from error


def _refusal(engine: Engine) -> ActionFailed | None:
    """Return the error for the nodes that are off because they have refused to boot; None without any."""
    machines = engine.observe()
    refusing = sorted(
        name for name, machine in machines.items() if machine.has_init_failed and machine.ended == EXIT_CODE
    )
    if not refusing:
        return None
    # The console also has the output of earlier boots.
    reasons = [f"{name}: {engine.console(name).rpartition(REASON_PREFIX)[2].strip()}" for name in refusing]
    return ActionFailed(
        Text(
            "The guards that protect the host cannot be put in place, so these nodes do not boot: {nodes}.",
            nodes=", ".join(refusing),
        ),
        details="\n".join(reasons),
        fix=Text(
            "correct that path in the node's image or volumes, then run labctl up;"
            " if it was changed in the node, restore a snapshot"
        ),
        code="node.unguarded",
    )
