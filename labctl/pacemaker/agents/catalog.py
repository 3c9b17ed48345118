"""Finds the description of each primitive's agent, among the user's files and the built-in ones."""

from __future__ import annotations

import os
from collections.abc import Iterable
from dataclasses import replace
from functools import cache
from pathlib import Path
from xml.etree import ElementTree as ET

from labctl.base.errors import BadFile
from labctl.base.text import Text
from labctl.pacemaker.agents.behavior import (
    CONDITIONS,
    AgentBehavior,
    AgentPromotion,
    StateValues,
    typical_promotions,
)
from labctl.pacemaker.agents.description import (
    PLACEHOLDER,
    AgentDescription,
    AttributeDescription,
    PromotionDescription,
    filled,
)
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.elements import STUB_PROVIDER, ResourceAgent

DATA = Path(__file__).parent / "data"
VARIABLE = "LABCTL_AGENTS"


class AgentCatalog:
    """paths: the user's files or directories, which take precedence over LABCTL_AGENTS. Raises BadFile."""

    def __init__(self, paths: Iterable[Path | str] = ()) -> None:
        names = [*paths, *filter(None, os.environ.get(VARIABLE, "").split(os.pathsep))]
        self.files = [file for name in names for file in _files(Path(name))]
        self._custom = [_read(file) for file in self.files]

    def description(self, agent: ResourceAgent) -> AgentDescription | None:
        """A twin's stub has the type of the agent that it stands for."""
        for description in self._custom:
            name = description.agent
            if (name.rpartition(":")[2] if agent.provider == STUB_PROVIDER else name) in (
                str(agent),
                agent.type,
            ):
                return description
        return _built_in(agent.type) if agent.standard == "ocf" and agent.type in built_in_types() else None

    def behaviors(self, configuration: CibConfiguration) -> dict[str, AgentBehavior]:
        """By the id of each primitive.

        If no agent in a promotable clone is known to set a score, its first primitive gets typical ones.
        """
        behaviors = {}
        for top in configuration.section("resources"):
            is_promotable = configuration.is_promotable(top)
            members = {
                primitive.get("id", ""): self._behavior(configuration, primitive, is_promotable=is_promotable)
                for primitive in top.iter("primitive")
            }
            if is_promotable and members and not any(member.promotion for member in members.values()):
                first = next(iter(members))
                members[first] = replace(members[first], promotion=typical_promotions(first)[0])
            behaviors.update(members)
        return behaviors

    def _behavior(
        self, configuration: CibConfiguration, primitive: ET.Element, *, is_promotable: bool
    ) -> AgentBehavior:
        description, name = self.description(configuration.agent(primitive)), primitive.get("id", "")
        if description is None:
            return AgentBehavior()
        given = {key: value for key, value in configuration.parameters(primitive).items() if value}
        given["resource"] = name
        parameters = {key: filled(value, given) for key, value in description.defaults.items()} | given
        facts, promotion = description.facts(parameters), None

        def by_state(values: AttributeDescription | PromotionDescription) -> StateValues:
            templates = values.started, values.promoted or values.started, values.stopped
            return StateValues(*(filled(template, parameters) for template in templates))

        if is_promotable and (scores := facts.promotion):
            promotion = AgentPromotion(
                f"master-{name}",
                by_state(scores),
                next((text for text in CONDITIONS if text == scores.condition), scores.condition),
                filled(scores.failed, parameters),
                scores.survives_stop,
                scores.rejoins,
                scores.elects,
                restarted=filled(scores.restarted, parameters),
            )
        attributes = {filled(key, parameters): by_state(values) for key, values in facts.attributes.items()}
        return AgentBehavior(
            source=description.source,
            borrowed_from=_borrowed_from(description, configuration.agent(primitive)),
            promotion=promotion,
            attributes={attribute: values for attribute, values in attributes.items() if attribute},
            measures=facts.measures or "",
            clone_options=facts.clone_options if is_promotable else {},
            enforces_clone_options=facts.enforces_clone_options,
            needs_monitor=facts.needs_monitor,
            holds=filled(facts.holds, parameters),
            replicates=filled(facts.replicates, parameters),
            protected_constraints=facts.protected_constraints,
            can_be_cloned=facts.can_be_cloned,
            fatal_configuration=facts.fatal_configuration,
            needs_promotion=facts.needs_promotion,
            has_one_primary=facts.has_one_primary,
            needs_fencing=facts.needs_fencing,
            switchover_needs_address=facts.switchover_needs_address,
            most_nodes=facts.most_nodes,
            is_address=facts.is_address,
            timeouts={str(operation): seconds for operation, seconds in facts.timeouts.items()},
            provides=tuple(filled(template, parameters) for template in facts.provides),
            uses=tuple(filled(template, parameters) for template in facts.uses),
            exclusive=tuple(
                filled(template, parameters)
                for template in facts.exclusive
                if all(placeholder[1] in parameters for placeholder in PLACEHOLDER.finditer(template))
            ),
            deciding_parameters=frozenset(name for variant in description.variants for name in variant.when),
        )


def _borrowed_from(description: AgentDescription, agent: ResourceAgent) -> str:
    """Return the agent that a description is about if this one has another provider; otherwise empty.

    Such an agent is usually an adapted copy, so the description is the best guess for it.
    """
    if not description.providers or agent.provider in (*description.providers, STUB_PROVIDER):
        return ""
    return str(ResourceAgent("ocf", description.providers[0], agent.type))


@cache
def built_in_types() -> frozenset[str]:
    return frozenset(file.stem for file in DATA.glob("*.yaml"))


@cache
def _built_in(agent_type: str) -> AgentDescription:
    return _read(DATA / f"{agent_type}.yaml")


def _read(path: Path) -> AgentDescription:
    from labctl.base.yamlfile.validate import load  # takes long to import, and `why` rarely needs it

    return load(path, AgentDescription)


def _files(path: Path) -> list[Path]:
    if not path.is_dir():
        return [path]
    if files := sorted([*path.glob("*.yaml"), *path.glob("*.yml")]):
        return files
    raise BadFile(
        Text("Directory {path} contains no description of an agent.", path=path),
        fix=Text("Name a YAML file, or a directory of such files."),
        code="file.invalid",
    )
