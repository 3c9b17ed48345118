"""Finds the simple commands in shell text, without running any (POSIX.1-2017, XCU 2).

Variables with literal values and `for` loops over literal words are evaluated. A command that depends on
anything else carries that obstacle.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from labctl.base.errors import BadFile
from labctl.base.text import Text
from labctl.pacemaker.cibfile.transcript import CALL, HERE_DOCUMENT, InputLine, LineReport

MAX_COMMANDS = 50_000
MAX_VALUE = 4096
MAX_NESTING = 8
UNKNOWN = "\0"  # stands for a value that only a shell could compute
PART = r"""'[^']*'|"(?>(?:\\.|[^"\\])*)"|\\.|\$\([^()]*\)|`[^`]*`"""
# Guides leave the # of Pacemaker's built-in node attributes unquoted.
TOKEN = re.compile(
    r"(?P<comment>\#(?!(?:uname|kind|id|is_dc|site-name|cluster-name|health\S*) \w).*)"
    r"|(?P<redirect>[0-9&]?>>?&?|<+-?)|(?P<operator>&&|\|\||[;|&])"
    rf"""|(?P<word>(?>(?:{PART}|<[\w-]+>|[^\s;|&<>'"])+))|(?P<quote>['"].*)"""
)
# crmsh's $id= and $role= are no variables.
VARIABLE = re.compile(
    r"""\\([$"`\\])|\$(?!(?:id|id-ref|role)=)(?:(\w+)|\{(\w+)(?::?[-=]([^}$]*))?\}|[({@*])|`"""
)
ASSIGNMENT = re.compile(r"([A-Za-z_]\w*)(\+?)=(.*)")
SUBSTITUTION = re.compile(r"\$\([^)]*|`[^`]*")
OPENING, CLOSING = ("if", "for", "while", "until", "case", "{"), ("fi", "done", "esac", "}")
PREFIXES = ("sudo", "time", "command", "env", "export", "readonly", "declare", "local")
# Changes of the configuration that are not a plain call of the text's tool.
CHANGE = re.compile(
    r"(?:\bpcs|\bcrm|\x00)\s+(?:-\S+\s+(?:\S+\s+)?){0,3}"
    r"(?:resource|stonith|constraint|property|node|conf(?:igure)?|tag|quorum"
    r"|cluster(?= (?:setup|cib-push|node)))\s+(?!status|show|config|list|cleanup|refresh)\w"
    r"|\b(?:(?:resource|stonith) (?:create|update|meta)"
    r"|constraint (?:order|colocation|location)|property set) "
    r"|\bcibadmin\b.{0,500} (?:-[CMRDEPBd]|--(?:create|modify|replace|delete|erase|patch))"
    r"|\bcrm_(?:attribute|standby|master)\b.{0,500} (?:-[vD]|--(?:update|delete|attr-value))"
    r"|\bcrm_resource\b.{0,500} (?:-[MBUpdD]|--(?:move|ban|clear|un-move|set-|delete))"
    r"|\bstonith_admin\b.{0,500} (?:-[RDrd]|--(?:de)?register)|\bcrm_shadow\b.{0,500} (?:-C|--commit)"
)
MESSAGE = re.compile(r"(?i)\s*(?:(?:deprecation )?warning|error|info|hint|usage|note):")
CONDITIONAL = Text("It depends on a condition, a loop or a function.")


@dataclass(frozen=True)
class ShellCommand:
    """output: the file that it is redirected to.  obstacle: why it cannot be applied, if it matters."""

    line: InputLine
    words: tuple[str, ...]
    output: str = ""
    obstacle: str = ""


def commands(lines: Sequence[InputLine], name: str) -> list[ShellCommand]:
    """name: of the file. Raises BadFile."""
    return list(_Interpreter(name).run([command for line in lines for command in _split(line)]))


def check_foreign(command: ShellCommand, report: LineReport) -> None:
    """Report a command or output that is not applied, if it may change the configuration."""
    line, program = command.line, command.words[0]
    if MESSAGE.match(line.text) or (program in ("echo", "printf") and not re.search(r"[|`]|\$\(", line.text)):
        return
    if program in ("source", ".") or re.search(r"\.(ba)?sh$", " ".join(command.words[:2])):
        report.note(line, Text("the script that it calls was not read."))
    for place, text in [
        (line, " ".join([*command.words, *SUBSTITUTION.findall(line.text)])),
        *((inner, inner.text) for inner in line.document),
    ]:
        if CHANGE.search(text):
            report.refuse(place, Text("Only plain calls of either pcs or crm are applied."))


def _split(line: InputLine) -> Iterator[ShellCommand]:
    """The words keep their quotes."""
    words: list[str] = []
    output = redirect = obstacle = ""
    for token in TOKEN.finditer(line.text):
        if token.lastgroup == "operator":
            if words:
                yield ShellCommand(line, tuple(words), output, obstacle)
            call = " ".join(words)
            succeeds = re.match(rf"{CALL}|cd |sleep ", call) and not re.search(
                " (status|show|config)( |$)", call
            )
            if token[0] == "||" or (token[0] == "&&" and not succeeds):
                obstacle = CONDITIONAL
            words, output, obstacle = [], "", "" if token[0] == ";" else obstacle
        elif token.lastgroup == "redirect":
            redirect = token[0]
        elif token.lastgroup == "quote":
            words.append(token[0])
            obstacle = Text("A quotation mark is not closed on this line.")
        elif token.lastgroup == "word":
            if not redirect:
                words.append(token[0])
            elif redirect == "<":
                obstacle = Text("It has a placeholder, or reads another file.")
            output, redirect = token[0] if redirect == ">" else output, ""
    if words:
        yield ShellCommand(line, tuple(words), output, obstacle)


class _Interpreter:
    def __init__(self, name: str) -> None:
        self._name, self._count = name, 0
        self._variables: dict[str, str] = {}

    def run(self, script: Sequence[ShellCommand], nesting: int = 0) -> Iterator[ShellCommand]:
        depth, start, obstacle = 0, None, ""
        for index, command in enumerate(script):
            self._count_command()
            words, change = _without_keywords(command.words)
            if not depth and words[:1] == ("for",) and words[2:3] == ("in",) and nesting < MAX_NESTING:
                start = index
            depth = max(depth + change, 0)
            if start is not None and (not depth or index == len(script) - 1):
                yield from self._loop(script[start], script[start + 1 : index + bool(depth)], nesting)
                start = None
            elif start is None:
                reason = command.obstacle or (CONDITIONAL if depth else obstacle)
                yield from self._simple(replace(command, words=words, obstacle=reason))
                if words[:1] == ("exit",) and not (reason or command.line.prompt):
                    obstacle = Text("The script exits before it.")

    def _loop(self, head: ShellCommand, body: Sequence[ShellCommand], nesting: int) -> Iterator[ShellCommand]:
        words = _without_keywords(head.words)[0]
        values = [value for word in words[3:] for value in self._fields(word)]
        jumps = any({"break", "continue"} & set(command.words[:2]) for command in body)
        if head.obstacle or jumps or re.search(f"[{UNKNOWN}*?{{]", "".join(values)):
            values, body = [UNKNOWN], [replace(command, obstacle=CONDITIONAL) for command in body]
        for value in values:
            self._variables[words[1]] = value
            yield from self.run(body, nesting + 1)

    def _simple(self, command: ShellCommand) -> Iterator[ShellCommand]:
        words = list(command.words)
        while words:
            if (match := ASSIGNMENT.fullmatch(words[0])) and not any(
                map(CHANGE.search, SUBSTITUTION.findall(words[0]))
            ):
                value = " ".join(self._fields(match[3]))
                is_known = not (
                    command.obstacle or match[2] or value.startswith("(") or len(value) > MAX_VALUE
                )
                self._variables[match[1]] = value if is_known else UNKNOWN
            elif words[0] not in PREFIXES and not (words[0].startswith("-") and command.words[0] in PREFIXES):
                break
            del words[0]
        if not (fields := [value for word in words for value in self._fields(word)]):
            return
        if fields[0] in ("read", "unset"):
            self._variables |= dict.fromkeys(fields[1:], UNKNOWN)
        line, obstacle = command.line, command.obstacle
        if (marker := HERE_DOCUMENT.search(line.text)) and not marker[1]:
            document = (replace(inner, text=self._expanded(inner.text)) for inner in line.document)
            line = replace(line, document=tuple(document))
        text = "".join([*fields, *(inner.text for inner in line.document)])
        if UNKNOWN in text:
            obstacle = obstacle or Text(
                "It uses a command's output, or a variable that the file does not set."
            )
        elif re.search("[\x01-\x08\x0b-\x1f]", text):
            obstacle = Text("It has control characters from editing in a terminal.")
        program = fields[0] if " " in fields[0] else posixpath.basename(fields[0])
        yield ShellCommand(line, (program, *fields[1:]), "".join(self._fields(command.output)), obstacle)

    def _fields(self, word: str) -> list[str]:
        """The word without its quotes. The value of an unquoted variable is split at spaces."""
        fields, is_quoted = [""], False
        for part in filter(None, re.split(f"({PART})", word)):
            if part[0] in "'\"":
                fields[-1] += part[1:-1] if part[0] == "'" else self._expanded(part[1:-1])
                is_quoted = True
            elif part[0] == "\\":
                fields[-1] += part[1:]
            else:
                first, *others = re.split(r"\s+", self._expanded(part))
                fields[-1:] = [fields[-1] + first, *others]
        return fields if is_quoted else list(filter(None, fields))

    def _expanded(self, text: str) -> str:
        def value(match: re.Match[str]) -> str:
            self._count_command()
            default = UNKNOWN if match[4] is None else match[4]
            return match[1] or self._variables.get(match[2] or match[3], default)

        return VARIABLE.sub(value, text)

    def _count_command(self) -> None:
        self._count += 1
        if self._count > MAX_COMMANDS:
            raise too_many(self._name, MAX_COMMANDS)


def too_many(name: str, limit: int) -> BadFile:
    return BadFile(
        Text("{path} has more than {limit} commands.", path=name, limit=limit),
        fix=Text("On a cluster node, run: cibadmin --query > cib.xml"),
        code="cib.too_large",
    )


def _without_keywords(words: tuple[str, ...]) -> tuple[tuple[str, ...], int]:
    """The command, and the number of blocks that it opens; -1 if it closes one."""
    while words and words[0] in ("do", "then", "else"):
        words = words[1:]
    if not words or words[0] in CLOSING:
        return (), -len(words[:1])
    is_function = re.match(r"(function [\w-]+( ?\(\))?|[\w-]+ ?\(\)) ?\{", " ".join(words))
    return words, int(bool(words[0] in OPENING or is_function))
