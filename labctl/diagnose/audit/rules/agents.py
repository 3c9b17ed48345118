"""The rule for what the description of an agent requires of its resources."""

from __future__ import annotations

from collections.abc import Iterator

from labctl.base.text import Text
from labctl.diagnose.audit import advice, remedies
from labctl.diagnose.audit.rules.rule import RuleBreach, RuleList, cannot_work, may_not_work
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.reasons import fencing_disabled
from labctl.pacemaker.cib.changes import SetMeta
from labctl.pacemaker.cib.configuration import META
from labctl.pacemaker.cib.elements import DEFAULT_TIMEOUT, is_true

RULES = RuleList()


@RULES.rule("resource.agent_requirement", "the agent's source and metadata")
def _agent_requirement(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the primitives that are configured in a way that their agent does not support."""
    baseline = run.baseline
    for name in baseline.agents.behaviors:
        yield from _missing_clone_options(baseline, name)
        yield from _wrong_kind_of_resource(baseline, name)
        yield from _several_primaries(baseline, name)
        yield from _missing_fencing(baseline, name)
        yield from _short_timeouts(baseline, name)


def _missing_clone_options(baseline: Baseline, name: str) -> Iterator[RuleBreach]:
    """Report the clone options that a primitive needs, and that the clone around it lacks."""
    cluster = baseline.cluster
    behavior = baseline.agents.behaviors[name]
    clone = cluster.outermost(name)
    if not cluster.is_clone(clone):
        return
    wanted = dict(behavior.clone_options)
    # notify has no effect on a primitive, so whoever has set it there has meant it for the clone.
    if is_true(_option_of_primitive(baseline, name, "notify")):
        wanted.setdefault("notify", "true")
    for option, value in wanted.items():
        if _matches(cluster.meta(clone, option), value):
            continue
        breach = _missing_option(baseline, name, option, value)
        if option not in behavior.clone_options:  # only the misplaced notify; the agent may work without it
            yield breach
        elif behavior.enforces_clone_options:
            yield cannot_work(baseline, name, breach)
        else:
            yield may_not_work(name, breach)


def _missing_option(baseline: Baseline, name: str, option: str, value: str) -> RuleBreach:
    """Report that the clone of a primitive lacks an option, which may have been set on the primitive."""
    clone = baseline.cluster.outermost(name)
    values = {"subjects": clone, "option": option, "value": value}
    if _matches(_option_of_primitive(baseline, name, option), value):
        text = Text(
            "{option}={value} has no effect on the primitive {name}; it belongs to the clone {subjects}.",
            name=name,
            **values,
        )
    else:
        text = Text("The agent of {subjects} needs the clone option {option}={value}.", **values)
    return RuleBreach(clone, text, Text("Set the option on the clone."), (SetMeta(clone, option, value),))


def _option_of_primitive(baseline: Baseline, name: str, option: str) -> str:
    """Return a meta-attribute that is set on a primitive itself, and not inherited; empty if none is."""
    cluster = baseline.cluster
    return cluster.configuration.declared(cluster.elements[name], META).get(option, "")


def _matches(value: str, wanted: str) -> bool:
    """Tell whether an option has the wanted value. All spellings of true are the same."""
    return value == wanted or (is_true(value) and is_true(wanted))


def _wrong_kind_of_resource(baseline: Baseline, name: str) -> Iterator[RuleBreach]:
    """Report a primitive that must be promotable and is not, or that is cloned and must not be."""
    behavior = baseline.agents.behaviors[name]
    is_promotable = behavior.promotion is not None
    if behavior.needs_promotion and not is_promotable:
        text = Text(
            "The agent of {subjects} needs a promotable clone; without one, no instance becomes primary.",
            subjects=name,
        )
        fix = Text("Make it a promotable clone, and tie its users to the promoted role.")
        yield cannot_work(baseline, name, RuleBreach(name, text, fix))
    if baseline.is_in_clone(name) and not behavior.can_be_cloned:
        text = Text(
            "The agent of {subjects} refuses to run as a clone, which would corrupt the data.", subjects=name
        )
        fix = Text("Run it on one node, or use storage that is made for sharing.")
        yield cannot_work(baseline, name, RuleBreach(name, text, fix))


def _several_primaries(baseline: Baseline, name: str) -> Iterator[RuleBreach]:
    """Report a clone that may promote several instances of an agent that replicates from one primary."""
    if baseline.agents.behaviors[name].has_one_primary and (baseline.cluster.promoted_max(name) or 0) > 1:
        yield may_not_work(name, _missing_option(baseline, name, "promoted-max", "1"))


def _missing_fencing(baseline: Baseline, name: str) -> Iterator[RuleBreach]:
    """Report a primitive whose agent refuses to start while fencing is disabled."""
    setup = baseline.fencer.setup
    if baseline.agents.behaviors[name].needs_fencing and not setup.enabled:
        text = Text("The agent of {subjects} refuses to start while fencing is disabled.", subjects=name)
        causes = (fencing_disabled(setup),)
        changes = tuple(remedies.enable_fencing(baseline))
        yield cannot_work(baseline, name, RuleBreach(name, text, advice.for_causes(causes), changes, causes))


def _short_timeouts(baseline: Baseline, name: str) -> Iterator[RuleBreach]:
    """Report a primitive that has at most the default timeout, although its agent advises a longer one."""
    for operation, advised in baseline.agents.behaviors[name].timeouts.items():
        if advised > DEFAULT_TIMEOUT and baseline.simulation.timeout(name, operation) <= DEFAULT_TIMEOUT:
            text = Text(
                "The start or stop of {subjects} times out within {seconds:.0f} s, sooner than the agent"
                " advises. A stop that times out gets its node fenced.",
                subjects=name,
                seconds=DEFAULT_TIMEOUT,
            )
            yield RuleBreach(name, text, Text("Set the timeouts from the agent's metadata, or longer ones."))
            return  # one report covers all operations
