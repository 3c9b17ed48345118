"""The causes that the audit knows without asking the scheduler."""

from __future__ import annotations

from labctl.base.text import Text
from labctl.diagnose.why.suspect import Suspect
from labctl.pacemaker.cib.policy import FenceSetup


def cause_without_edit(code: str, text: str, *nodes: str) -> Suspect:
    """Create a cause that has a code and a text, but no edit of the CIB that would remove it."""
    return Suspect(code, text, edits=(), nodes=nodes)


def fencing_disabled(setup: FenceSetup) -> Suspect:
    """Create the cause that fencing is off. Its id is the cluster property that turns fencing on."""
    return Suspect("fencing-disabled", Text("fencing is disabled"), edits=(), id=setup.switch)


def unknown_attribute_doubt(attribute: str) -> Suspect:
    """Create the doubt that an outcome depends on an attribute that an unknown agent sets."""
    text = Text("it depends on the node attribute {name}, which an unknown agent sets", name=attribute)
    return Suspect("attribute", text, edits=(), id=attribute)


UNKNOWN_CAUSE = cause_without_edit("unknown", Text("the cause is unknown"))
FENCE_RACE = Suspect(
    "race",
    Text("both sides try to fence each other, and no delay decides which one wins"),
    edits=(),
    id="pcmk_delay_base",
)
