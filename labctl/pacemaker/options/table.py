"""The table of Pacemaker's options, each with the way in which the audit treats it.

The names and defaults are those of Pacemaker 2.1.5 and 3.0, with a few that only later or earlier versions
have. Sources: lib/common/options.c, include/crm/common/options.h and xml/resources-*.rng.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from fnmatch import fnmatchcase
from typing import Literal, TypeAlias

from labctl.pacemaker.cib.elements import OLD_NAMES
from labctl.pacemaker.options.values import BOOLEAN, COUNT, DURATION, INTEGER, TEXT, OptionValues, one_of

Section = Literal["property", "meta", "operation", "operation-parameter", "fencing"]
Treatment = Literal["modelled", "irrelevant", "not-modelled"]
"""modelled: Pacemaker's scheduler or the audit's own models apply it.

irrelevant: it cannot change the outcome of a failure.  not-modelled: the predictions assume its default.
"""


@dataclass(frozen=True)
class PacemakerOption:
    """name: may be a shell pattern.  default: empty if it has none, or if that depends on something else.

    values: those for which the treatment holds. No other value is modelled.
    """

    section: Section
    name: str
    treatment: Treatment
    values: OptionValues
    default: str

    def is_default(self, value: str) -> bool:
        return bool(self.default) and self.values.read(value) == self.values.read(self.default)

    def is_understood(self, value: str) -> bool:
        """Tell whether the audit's predictions hold if the option has this value."""
        return self.is_default(value) or (self.treatment != "not-modelled" and value in self.values)


_Rows: TypeAlias = dict[str, tuple[OptionValues, str]]  # the values and the default, by name


def _section(
    section: Section, *, modelled: _Rows, irrelevant: _Rows, not_modelled: _Rows
) -> Iterator[PacemakerOption]:
    by_treatment: dict[Treatment, _Rows] = {
        "modelled": modelled,
        "irrelevant": irrelevant,
        "not-modelled": not_modelled,
    }
    for treatment, rows in by_treatment.items():
        for name, (values, default) in rows.items():
            yield PacemakerOption(section, name, treatment, values, default)


# The audit assumes that no operation times out, which is implausible with less time than this.
OPERATION_TIMEOUT = OptionValues("duration", least=5)
FENCING_TIMEOUT = OptionValues("duration", least=10)
# Pacemaker 2.1.5 ignores the unit of a device's timeouts, so 2min is 2 s (get_action_timeout()).
DEVICE_ACTION_TIMEOUT = OptionValues("seconds", least=10)
DEVICE_QUERY_TIMEOUT = OptionValues("seconds", least=5)
ROLES = one_of("Started", "Stopped", "Promoted", "Unpromoted", "Master", "Slave")
HARMLESS_ACTIONS = one_of("monitor", "status", "list", "metadata")

_PROPERTIES = _section(
    "property",
    modelled={
        # By the scheduler.
        "cluster-name": (TEXT, ""),
        "concurrent-fencing": (BOOLEAN, ""),
        "maintenance-mode": (BOOLEAN, "false"),
        "no-quorum-policy": (one_of("stop", "freeze", "ignore", "demote", "fence", "suicide"), "stop"),
        "node-health-strategy": (
            one_of("none", "migrate-on-red", "only-green", "progressive", "custom"),
            "none",
        ),
        "node-health-base": (INTEGER, "0"),
        "node-health-green": (INTEGER, "0"),
        "node-health-yellow": (INTEGER, "0"),
        "node-health-red": (INTEGER, "-INFINITY"),
        "placement-strategy": (one_of("default", "utilization", "minimal", "balanced"), "default"),
        "stop-all-resources": (BOOLEAN, "false"),
        "stop-orphan-actions": (BOOLEAN, "true"),
        "stop-orphan-resources": (BOOLEAN, "true"),
        "symmetric-cluster": (BOOLEAN, "true"),
        # By the models of the controller and the fencer, and by the rules.
        "have-watchdog": (BOOLEAN, "false"),
        "priority-fencing-delay": (DURATION, "0"),
        "start-failure-is-fatal": (BOOLEAN, "true"),
        "startup-fencing": (BOOLEAN, "true"),
        "stonith-action": (one_of("reboot", "off", "poweroff"), "reboot"),
        "stonith-enabled": (BOOLEAN, "true"),
        "stonith-timeout": (FENCING_TIMEOUT, "60s"),
        "stonith-watchdog-timeout": (TEXT, "0"),  # a duration, or any negative number
        "transition-delay": (DURATION, "0s"),
        "crmd-transition-delay": (DURATION, "0s"),  # its old name
    },
    irrelevant={
        # Records of the cluster, its tools, and the agents for SAP HANA, MySQL, Redis and OVN.
        "cluster-infrastructure": (TEXT, ""),
        "dc-version": (TEXT, ""),
        "expected-quorum-votes": (TEXT, ""),
        "last-lrm-refresh": (TEXT, ""),
        "hana_*": (TEXT, ""),
        "*_REPL_INFO": (TEXT, ""),
        # Administration.
        "enable-acl": (BOOLEAN, "false"),
        "pe-error-series-max": (INTEGER, "-1"),
        "pe-input-series-max": (INTEGER, "4000"),
        "pe-warn-series-max": (INTEGER, "5000"),
        # These slow a recovery down, but at least one action always runs (controld_throttle.c).
        "batch-limit": (INTEGER, "0"),
        "load-threshold": (TEXT, "80%"),
        "migration-limit": (INTEGER, "-1"),
        "node-action-limit": (INTEGER, "0"),
        "cluster-ipc-limit": (OptionValues("integer", least=500), ""),
        # How long to wait for a result that never comes.
        "cluster-delay": (OptionValues("duration", least=60), "60s"),
        # An orderly start or shutdown.
        "dc-deadtime": (DURATION, "20s"),
        "shutdown-escalation": (DURATION, "20min"),
        "shutdown-lock-limit": (DURATION, "0"),  # only shortens shutdown-lock
        # The scheduler sets its own timer for failure-timeout and for dates.
        "cluster-recheck-interval": (DURATION, "15min"),
        # A device that has failed fails again, and a fenced node takes no further part.
        "stonith-max-attempts": (INTEGER, "10"),
        "fence-reaction": (one_of("stop", "panic"), "stop"),
    },
    not_modelled={
        "enable-startup-probes": (BOOLEAN, "true"),  # without probes, a resource can start a second time
        "shutdown-lock": (BOOLEAN, "false"),  # the services of a node that shuts down stay down
        "remove-after-stop": (BOOLEAN, "false"),
        "fence-remote-without-quorum": (BOOLEAN, "false"),  # newer than the families' schedulers
        "node-pending-timeout": (DURATION, "0"),
        # The controller's timers.
        "election-timeout": (DURATION, "2min"),
        "join-finalization-timeout": (DURATION, "30min"),
        "join-integration-timeout": (DURATION, "3min"),
        "crmd-finalization-timeout": (DURATION, "30min"),
        "crmd-integration-timeout": (DURATION, "3min"),
    },
)

_META_ATTRIBUTES = _section(
    "meta",
    modelled={
        # By the scheduler. unmodelled.py has the exceptions for allow-migrate, globally-unique and ordered.
        "allow-migrate": (BOOLEAN, ""),
        "allow-unhealthy-nodes": (BOOLEAN, "false"),
        "container": (TEXT, ""),
        "container-attribute-target": (TEXT, ""),
        "critical": (BOOLEAN, "true"),
        "failure-timeout": (DURATION, "0"),
        "is-managed": (BOOLEAN, "true"),
        "maintenance": (BOOLEAN, "false"),
        "migration-threshold": (COUNT, "INFINITY"),
        # No simulation starts a resource twice, after which block and stop_only would need an operator.
        "multiple-active": (one_of("stop_start", "stop_unexpected"), "stop_start"),
        "priority": (TEXT, "0"),
        "provides": (one_of("unfencing"), ""),
        "remote-allow-migrate": (BOOLEAN, "true"),
        "remote-node": (TEXT, ""),
        "requires": (one_of("nothing", "quorum", "fencing", "unfencing"), ""),
        "resource-stickiness": (INTEGER, ""),
        "target-role": (ROLES, "Started"),
        # Of clones.
        "clone-max": (COUNT, ""),
        "clone-min": (COUNT, "0"),
        "clone-node-max": (COUNT, "1"),
        "globally-unique": (BOOLEAN, ""),
        "interleave": (BOOLEAN, "false"),
        "master-max": (COUNT, "1"),
        "master-node-max": (COUNT, "1"),
        "notify": (BOOLEAN, "false"),
        "ordered": (BOOLEAN, ""),
        "promotable": (BOOLEAN, "false"),
        "promoted-max": (COUNT, "1"),
        "promoted-node-max": (COUNT, "1"),
    },
    irrelevant={
        # How to reach a guest node. Like an agent's parameters, they are assumed to be right.
        "remote-addr": (TEXT, ""),
        "remote-connect-timeout": (OPERATION_TIMEOUT, "60s"),
        "remote-port": (COUNT, "3121"),
        # Notes of administrators, and of labctl in a twin.
        "comment": (TEXT, ""),
        "description": (TEXT, ""),
        "labctl-*": (TEXT, ""),
    },
    not_modelled={
        # The rules take the dependencies from groups and constraints, and these two change their meaning.
        "collocated": (BOOLEAN, "true"),
        "restart-type": (one_of("ignore", "restart"), "ignore"),
    },
)

# The standard ways to make a monitor more thorough, and to trace an agent (ocf-shellfuncs).
_AGENT_SWITCHES: _Rows = dict.fromkeys(
    ("OCF_CHECK_LEVEL", "depth", "trace_dir", "trace_file", "trace_ra"), (TEXT, "")
)
ON_FAIL = one_of("ignore", "block", "stop", "restart", "demote", "standby", "fence", "restart-container")

_OPERATION_ATTRIBUTES = _section(
    "operation",
    modelled={
        "enabled": (BOOLEAN, "true"),
        "interval": (DURATION, "0"),
        "name": (TEXT, ""),
        "on-fail": (ON_FAIL, ""),  # unmodelled.py has the exceptions
        "role": (ROLES, ""),
        "start-delay": (DURATION, "0"),
        "timeout": (OPERATION_TIMEOUT, "20s"),
    },
    irrelevant={
        "description": (TEXT, ""),
        "id": (TEXT, ""),
        "interval-origin": (TEXT, ""),  # delays the first run by less than the interval
        "record-pending": (BOOLEAN, "true"),
        **_AGENT_SWITCHES,
    },
    not_modelled={"role_after_failure": (ROLES, "")},
)
# An operation's instance attributes. pcs and crmsh put every word that they do not know there.
_OPERATION_PARAMETERS = _section(
    "operation-parameter", modelled={}, irrelevant=_AGENT_SWITCHES, not_modelled={}
)

_FENCING_PARAMETERS = _section(
    "fencing",
    modelled={
        "pcmk_delay_base": (TEXT, "0s"),  # a duration, or one for each node
        "pcmk_delay_max": (DURATION, "0s"),
        "pcmk_host_check": (one_of("dynamic-list", "static-list", "status", "none"), ""),
        "pcmk_host_list": (TEXT, ""),
        "pcmk_host_map": (TEXT, ""),
        "pcmk_host_argument": (one_of("port", "plug"), ""),  # unmodelled.py accepts more for some devices
        "pcmk_off_timeout": (DEVICE_ACTION_TIMEOUT, ""),
        "pcmk_reboot_timeout": (DEVICE_ACTION_TIMEOUT, ""),
        # A fenced node is assumed to stay off. `action` is an old way to set pcmk_reboot_action.
        "pcmk_reboot_action": (one_of("reboot", "off"), "reboot"),
        "action": (one_of("reboot", "off"), "reboot"),
    },
    irrelevant={
        "pcmk_action_limit": (INTEGER, "1"),
        # The first try is always made, and a device that has failed fails again.
        **{
            f"pcmk_{action}_retries": (COUNT, "2")
            for action in ("reboot", "off", "on", "list", "monitor", "status")
        },
        # The fencer also uses a device whose monitor has failed.
        "pcmk_monitor_action": (HARMLESS_ACTIONS, "monitor"),
        "pcmk_status_action": (HARMLESS_ACTIONS, "status"),
        "pcmk_list_timeout": (DEVICE_QUERY_TIMEOUT, ""),
        "pcmk_monitor_timeout": (DEVICE_QUERY_TIMEOUT, ""),
        "pcmk_status_timeout": (DEVICE_QUERY_TIMEOUT, ""),
        "pcmk_on_timeout": (DEVICE_ACTION_TIMEOUT, ""),
        # As parameters, the fencer neither reads these nor passes them on (pcmk_stonith_param()).
        "provides": (TEXT, ""),
        "stonith-timeout": (TEXT, ""),
    },
    not_modelled={
        # A level with several devices switches all of them off, and then on, to cut redundant power feeds.
        "pcmk_off_action": (TEXT, "off"),
        "pcmk_on_action": (TEXT, "on"),
        "pcmk_list_action": (TEXT, "list"),
    },
)

OPTIONS = (
    *_PROPERTIES,
    *_META_ATTRIBUTES,
    *_OPERATION_ATTRIBUTES,
    *_OPERATION_PARAMETERS,
    *_FENCING_PARAMETERS,
)
_BY_NAME = {(option.section, option.name): option for option in OPTIONS}
_PATTERNS = [option for option in OPTIONS if "*" in option.name]


def find_option(section: Section, name: str) -> PacemakerOption | None:
    """Return the option of this name, which may be a property's newer one; None if it is unknown."""
    if option := _BY_NAME.get((section, OLD_NAMES.get(name, name) if section == "property" else name)):
        return option
    matches = (option for option in _PATTERNS if option.section == section and fnmatchcase(name, option.name))
    return next(matches, None)


def option_names(section: Section) -> frozenset[str]:
    """Return the names of a section's options, without the patterns."""
    names = {option.name for option in OPTIONS if option.section == section and option not in _PATTERNS}
    return frozenset(names | OLD_NAMES.keys() if section == "property" else names)
