"""Breaking a lab on purpose, and putting it right again.

    place = Place(paths, lab, engine)
    with turn(paths, engine.pace):
        cut = inject(place, Fault("cut", between="node1,node2/node3", seconds=30))
    heal(paths, [cut.id])

inject() returns once the fault has its effect, heal() once it is undone. The lab's daemon sets faults up and
ends them (labctl.faults.keeper): also when the process that asked for them was killed.
"""

from __future__ import annotations

from labctl.faults.ask import heal, inject, turn
from labctl.faults.kind import Place
from labctl.faults.record import Active, Fault, active, names_of

__all__ = ["Active", "Fault", "Place", "active", "heal", "inject", "names_of", "turn"]
