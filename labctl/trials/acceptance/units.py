"""Provokes the failures of systemd units that would come late, and tells which units a lab needs."""

from __future__ import annotations

from labctl.base.text import Text
from labctl.lab.verdicts import AcceptanceVerdict
from labctl.labfile.family import Family

# Needed besides those that family.yaml names, and labctl's own.
ALWAYS_NEEDED = frozenset({
    "dbus", "pcsd-ruby", "qemu-guest-agent", "systemd-journald", "systemd-tmpfiles-setup", "systemd-udevd",
    "systemd-user-sessions",
})  # fmt: skip
# Starts the service of each timer, except labctl's, in an empty network namespace (systemd.exec(5)).
# A service that needs a mirror thus fails on every host, as it does on one that is offline.
START_TIMER_SERVICES = r"""
timers=$(systemctl list-units -t timer --state=active --plain --no-legend | awk '!/^labctl-/ {print $1}')
[ -n "$timers" ] || exit 0
services=$(systemctl show --property=Unit --value $timers)
for service in $services; do
    mkdir -p "/run/systemd/system/$service.d"
    printf '[Service]\nPrivateNetwork=yes\n' >"/run/systemd/system/$service.d/labctl-offline.conf"
done
systemctl daemon-reload
systemctl start $services || :
"""


def is_needed(unit: str, family: Family) -> bool:
    """Whether the lab or an exercise uses the unit. A service's socket and its instances count with it."""
    name = _name(unit)
    return name.startswith("labctl-") or name in ALWAYS_NEEDED or name in map(_name, family.units.values())


def warning(verdict: AcceptanceVerdict) -> Text:
    """For a verdict with tolerated units."""
    return Text(
        "These systemd units fail in {family} nodes on this host: {units}. The lab does not need them, so"
        " labctl ignores them.",
        family=verdict.combination.family,
        units=", ".join(verdict.tolerated_units),
    )


def _name(unit: str) -> str:
    return unit.rpartition(".")[0].partition("@")[0]
