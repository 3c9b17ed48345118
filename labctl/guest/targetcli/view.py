"""What all objects that targetcli works on have in common: they are views of one document in memory."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, ClassVar

from labctl.guest.target import configuration

Entry = dict[str, Any]

CONFIG: Entry = configuration.empty()  # main.py fills it, and brings tgtd to what a command has changed
FEATURES = ("acls", "auth", "nps", "tpgts")  # of LIO's, those that tgtd has
CHOICES = {"AuthMethod": ("CHAP", "CHAP,None", "None"), "ImmediateData": ("Yes", "No")}


class RTSLibError(Exception):
    """Why a command is refused; targetcli prints it."""


class RTSLibBrokenLink(RTSLibError):
    """What an object refers to is gone."""


class ObjectView:
    """One object. entry: its part of the document."""

    attributes: ClassVar[Mapping[str, int]] = {}  # with their defaults
    parameters: ClassVar[Mapping[str, str]] = {}

    def __init__(self, entry: Entry) -> None:
        self.entry = entry

    def __eq__(self, other: object) -> bool:
        return isinstance(other, ObjectView) and other.entry is self.entry

    def __hash__(self) -> int:
        return id(self.entry)

    def has_feature(self, name: str) -> bool:
        return name in FEATURES

    def dump(self) -> Entry:
        return dict(self.entry)

    def list_attributes(self, writable: bool | None = None) -> list[str]:
        return [] if writable is False else sorted(self.attributes)

    def get_attribute(self, name: str) -> str:
        return str(self.entry["attributes"].get(name, self.attributes[name]))

    def set_attribute(self, name: str, value: int) -> None:
        if value not in (0, 1):
            raise RTSLibError(f"Cannot set attribute {name}: it is 0 or 1")
        self.entry["attributes"][name] = value

    def list_parameters(self, writable: bool | None = None) -> list[str]:
        return [] if writable is False else sorted(self.parameters)

    def get_parameter(self, name: str) -> str:
        return str(self.entry["parameters"].get(name, self.parameters[name]))

    def set_parameter(self, name: str, value: object) -> None:
        if str(value) not in CHOICES.get(name, (str(value),)):
            raise RTSLibError(f"Cannot set parameter {name}: it is {' or '.join(CHOICES[name])}")
        self.entry["parameters"][name] = str(value)


class ChapSetting:
    """A CHAP setting. The document leaves out the empty ones."""

    def __set_name__(self, owner: type, name: str) -> None:
        self._name = name

    def __get__(self, holder: ObjectView, owner: type) -> str:
        return str(holder.entry.get(self._name, ""))

    def __set__(self, holder: ObjectView, value: str) -> None:
        if not value.isprintable() or set(value) & set(", "):
            raise RTSLibError("tgtd takes printable characters without comma and space")
        holder.entry.pop(self._name, None)
        if value:
            holder.entry[self._name] = value


class WithChap(ObjectView):
    """A portal group or an ACL."""

    chap_userid, chap_password = ChapSetting(), ChapSetting()
    chap_mutual_userid, chap_mutual_password = ChapSetting(), ChapSetting()

    @property
    def authenticate_target(self) -> bool:
        return bool(self.chap_mutual_userid and self.chap_mutual_password)
