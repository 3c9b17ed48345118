"""typer's usage errors are English sentences; this turns them into translatable texts."""

from __future__ import annotations

from labctl.base.text import Text, recognised

EXTRA_ARGUMENTS = Text("Got unexpected extra argument(s) ({words})")
SENTENCES = (
    Text("No such command {name}. Did you mean {near}?"),
    Text("No such command {name}."),
    Text("No such option: {name} Did you mean {near}?"),
    Text("No such option: {name} (Possible options: {near})"),
    Text("No such option: {name}"),
    Text("Missing argument '{name}'."),
    Text("Missing command."),
    Text("Option {name} requires an argument."),
    Text("Option {name} does not take a value."),
    EXTRA_ARGUMENTS,
)
INVALID = Text("Invalid value for {name}: {invalid}")
VALUES = (
    Text("Input should be a valid integer, unable to parse string as an integer"),
    Text("Input should be a valid number, unable to parse string as a number"),
    Text("Input should be greater than or equal to {least}"),
    Text("Input should be less than or equal to {most}"),
    Text("Value error, {word} is not one of {words}."),
)


def explained(message: str) -> str:
    """typer's sentence as a Text, where it is one that is known."""
    found = recognised(message, (*SENTENCES, INVALID))
    if isinstance(found, Text) and found.template == INVALID:
        name, invalid = found.values["name"], found.values["invalid"]
        return Text("Invalid value for {name}: {invalid}", name=name, invalid=recognised(invalid, VALUES))
    return found
