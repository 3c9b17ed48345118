"""The rule for settings that the predictions do not account for. Their services cannot be said to survive."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from labctl.base.spelling import closest
from labctl.base.text import Text
from labctl.diagnose.audit.rules.rule import Defect, RuleBreach, RuleList, cite_pacemaker_explained
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.pacemaker.cib.constraints import MOVE_AND_BAN_PREFIXES
from labctl.pacemaker.options.dated import dated_sets
from labctl.pacemaker.options.table import option_names
from labctl.pacemaker.options.unmodelled import UnmodelledSetting, unmodelled_settings

RULES = RuleList()


@RULES.rule("option.not_modelled", cite_pacemaker_explained("Cluster Options"))
def _not_modelled(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the options and the rules on dates whose effect the audit does not know."""
    baseline = run.baseline
    configuration = baseline.cluster.configuration
    resources_by_breach: dict[tuple[RuleBreach, str], list[str]] = {}
    for setting in unmodelled_settings(configuration):
        breach = RuleBreach(setting.owner or setting.name, _message(setting), _advice(setting))
        resources_by_breach.setdefault((breach, str(setting)), []).append(setting.resource)
    for (breach, label), resources in resources_by_breach.items():
        yield from _with_defects(baseline, breach, label, resources)
    for dated in dated_sets(configuration):
        breach = _date_breach(dated.id, dated.options)
        yield from _with_defects(baseline, breach, dated.options, [dated.resource])
    for location in baseline.suspects.locations:
        # The lifetime of a move or ban only removes it, and another rule reports these constraints.
        is_temporary = location.id.startswith(MOVE_AND_BAN_PREFIXES)
        rules = configuration.rules(location.constraint)
        if not is_temporary and any(rule.can_change(configuration.now) for rule in rules):
            breach = _date_breach(location.id, location.id)
            yield from _with_defects(baseline, breach, location.id, location.resources)


def _with_defects(
    baseline: Baseline, breach: RuleBreach, setting: str, resources: Iterable[str]
) -> Iterator[RuleBreach]:
    """Yield a breach for each fence device and each service to which a setting applies.

    resources: an empty name stands for the whole cluster.
    """
    fencer = baseline.fencer
    names: list[str] = []
    for name in resources:
        if name in fencer.devices:
            names.append(name)
        elif name:
            names.append(baseline.cluster.outermost(name))
        else:
            names += baseline.top_level_resources
    for name in dict.fromkeys(names):
        if name in fencer.devices:
            nodes = fencer.nodes_relying_on(name, baseline.members)
            yield breach._replace(defect=Defect("fence-device", name, nodes=nodes, setting=setting))
        else:
            yield breach._replace(defect=Defect("resource", name, setting=setting))


def _message(setting: UnmodelledSetting) -> Text:
    values = {"setting": str(setting), "subjects": setting.owner or "crm_config"}
    texts = {
        "unknown": Text("The audit does not know the option {setting} in {subjects}.", **values),
        "not-modelled": Text("The audit does not model {setting} in {subjects}.", **values),
        "node-rule": Text("A rule on node attributes decides {setting} in {subjects}.", **values),
    }
    return texts[setting.reason]


def _advice(setting: UnmodelledSetting) -> Text:
    if setting.reason != "unknown":
        return Text("Remove the setting unless it is needed. Otherwise test the failures with a drill.")
    if near := closest(setting.name, option_names(setting.section)):
        return Text("Remove it, or correct its name to {name}.", name=near)
    return Text("Remove it, or move it to where Pacemaker reads it.")


def _date_breach(subject: str, setting: str) -> RuleBreach:
    text = Text("{setting} depends on the date, and the audit examines only the present.", setting=setting)
    return RuleBreach(subject, text, Text("Audit a copy in which the rule has its other result."))
