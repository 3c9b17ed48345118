"""What the closing check (labctl.course.checks.intact) examines: nodes, fencing and resources."""

from typing import TypeAlias

from labctl.course.attempt_notes import Guarantee

# A guarantee, and why it does not hold; "" if it does.
Assessment: TypeAlias = tuple[Guarantee, str]
