"""The format of the file that describes an agent, and its placeholders."""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Mapping
from fnmatch import fnmatchcase
from typing import Annotated, Literal

from pydantic import AfterValidator, BaseModel, BeforeValidator, ConfigDict, PositiveInt, StringConstraints

from labctl.base.text import Text
from labctl.pacemaker.cib.elements import is_true

PLACEHOLDER = re.compile(r"\{([\w.-]+)(?:\|(\w+))?\}")
FILTERS: dict[str, Callable[[str], str]] = {
    "lower": str.lower,
    "count": lambda value: str(len(value.split())),
    "last": lambda value: "".join(value.split()[-1:]),
    "prefix": lambda value: value.partition("_")[0],
}


def _as_text(value: object) -> object:
    """In a CIB, numbers and booleans are strings."""
    return str(value).lower() if isinstance(value, int) else value


def _check_template(template: str) -> str:
    filters = {match[2] for match in PLACEHOLDER.finditer(template)} - {None}
    if not filters <= FILTERS.keys() or re.search("[{}]", PLACEHOLDER.sub("", template)):
        raise ValueError(
            Text("has an invalid placeholder; the filters are {names}", names=", ".join(FILTERS))
        )
    if not template.isprintable():
        raise ValueError(Text("must be one line"))
    return template


def _check_score(template: str) -> str:
    if not (PLACEHOLDER.search(template) or re.fullmatch(r"[-+]?([0-9]+|INFINITY)", template)):
        raise ValueError(Text("must be a score, such as 100 or -INFINITY"))
    return template


Template = Annotated[str, BeforeValidator(_as_text), AfterValidator(_check_template)]
ScoreTemplate = Annotated[Template, AfterValidator(_check_score)]
Words = Annotated[str, StringConstraints(strip_whitespace=True, min_length=1)]


class _AgentSection(BaseModel):
    model_config = ConfigDict(frozen=True, extra="forbid", defer_build=True)


class AttributeDescription(_AgentSection):
    started: Template = ""
    promoted: Template = ""
    stopped: Template = ""


class PromotionDescription(_AgentSection):
    started: ScoreTemplate
    promoted: ScoreTemplate
    stopped: ScoreTemplate = ""
    failed: ScoreTemplate = ""
    restarted: ScoreTemplate = ""
    survives_stop: bool = False
    rejoins: bool = True
    elects: bool = False
    condition: str = "the replica is in sync"


class AgentFacts(_AgentSection):
    promotion: PromotionDescription | None = None
    attributes: Mapping[Template, AttributeDescription] = {}
    measures: Literal["connectivity", "health"] | None = None
    clone_options: Mapping[str, Template] = {}
    enforces_clone_options: bool = False
    needs_monitor: bool = True
    can_be_cloned: bool = True
    fatal_configuration: bool = False
    needs_promotion: bool = False
    has_one_primary: bool = False
    needs_fencing: bool = False
    switchover_needs_address: bool = False
    most_nodes: PositiveInt | None = None
    is_address: bool = False
    timeouts: Mapping[Literal["start", "stop"], PositiveInt] = {}
    provides: tuple[Template, ...] = ()
    uses: tuple[Template, ...] = ()
    exclusive: tuple[Template, ...] = ()
    holds: Template = ""
    replicates: Template = ""
    protected_constraints: tuple[Words, ...] = ()


class AgentVariant(AgentFacts):
    when: Mapping[str, Template]

    def applies(self, parameters: Mapping[str, str]) -> bool:
        return all(
            is_true(parameters.get(name)) == is_true(wanted)
            if wanted in ("true", "false")
            else any(fnmatchcase(parameters.get(name, ""), pattern) for pattern in wanted.split("|"))
            for name, wanted in self.when.items()
        )


class AgentDescription(AgentFacts):
    version: Literal[1] = 1
    agent: Words
    providers: tuple[Words, ...] = ()
    source: Words
    defaults: Mapping[str, Template] = {}
    variants: tuple[AgentVariant, ...] = ()

    def facts(self, parameters: Mapping[str, str]) -> AgentFacts:
        """The keys of the first variant that applies replace those of the file."""
        for variant in self.variants:
            if variant.applies(parameters):
                keys = variant.model_fields_set - {"when"}
                return self.model_copy(update={key: getattr(variant, key) for key in keys})
        return self


def filled(template: str, parameters: Mapping[str, str]) -> str:
    """The template with its placeholders replaced. `A * B` is the product of two numbers."""
    text = PLACEHOLDER.sub(lambda match: FILTERS.get(match[2], str)(parameters.get(match[1], "")), template)
    if " * " not in template:
        return text
    return str(math.prod(int(word) for word in text.split(" * ") if re.fullmatch("-?[0-9]{1,9}", word)))
