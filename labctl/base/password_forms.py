"""Recognizes passwords by the text around them: a name, an option, a URL.

No form reaches beyond its line, and whatever can fail to match is bounded, so the cost is linear.
The action `report` imports this module without an installation, so it needs only the standard library.
"""

from __future__ import annotations

import functools
import re
from collections.abc import Iterable, Iterator

Span = tuple[int, int]

_WORDS = (
    r"(?:passw|passphrase|passcode|(?<!by)(?<!com)pass(?![a-z])|pwd|(?<![a-z])pw(?![a-z])|secret|token"
    r"|credential|community|비밀번호|패스워드"
    r"|(?:api|access|priv|private|auth|account|shared|license|secret|encryption)[_.-]?key)"
)
_NAME = rf"{_WORDS}\w{{0,30}}"
_QUOTE = r"""\\?["']"""  # escaped in JSON that is inside of JSON
_GAP = r"""(?:[ \t]{1,80}|["'], ?)"""  # between two arguments, also in a printed list
_ARGUMENTS = r"\b.{0,300}?(?<![\w-])"
# As in "/etc/corosync/authkey: Permission denied" (strerror(3)), and in "pam_unix(passwd:chauthtok)".
_NO_MESSAGE = r"(?!No such file or directory|Permission denied|Is a directory|chauthtok\))"
# Corosync's token is a timeout, in its configuration and in its messages.
_NO_TIMER = r"(?!token\w{0,30} ?[=:] ?[0-9]{1,7}(?![\w-]))"
# The closing quote may be missing, because a long line is cut. The shell and SQL join quoted pieces.
_QUOTED = r"""\\".*?(?:\\"|$)|(?:"[^"\\]*(?:\\.[^"\\]*)*"?|'[^']*'?)(?:"[^"]*"|'[^']*')*"""
# A password may contain a separator, so that ends it only before the next setting.
_BARE = r"""\S+?(?=[,;&]["']?[\w.-]{1,40}["']?[=:]|\s|$)"""
_VALUE = f"(?P<value>{_QUOTED}|{_BARE})"
_PUNCTUATION = ")]}>\"',;:."  # after a bare value, it belongs to the message
_SEPARATOR = r"\s{0,80}(?:=>?|:)\s{0,80}(?!\s)"
_ATTRIBUTE = rf"(?!fail-count-|last-failure-|master-)[\w.-]{{0,60}}{_NAME}"  # not one of a resource
_REST = r"(?P<exact>.+?)(?= \| |$)"  # up to the details in Pacemaker's own log file
_TAKES_OPTION_P = r"fence_\w{1,40}|sshpass|hdbsql|mysql\w{0,20}|mariadb|pcs \w{1,10} auth"

# The forms, by a cheap pattern that their lines contain in lower case. The group `value` may have quotes or
# punctuation around the password, and the group `exact` has none.
_FORMS = {
    "pass|pw|secret|token|credential|community|key|비밀번호|패스워드": (
        rf"(?i){_NO_TIMER}{_NAME}(?:{_QUOTE})?{_SEPARATOR}{_NO_MESSAGE}{_VALUE}",
        # A line of a configuration file, whose value may contain spaces.
        rf"""(?i)^\s*[\w.-]{{0,60}}?{_NO_TIMER}{_NAME} ?[=:]\s+{_NO_MESSAGE}(?P<exact>[^\s"'].*)""",
        rf"(?i)(?<![\w-])--?[\w-]{{0,30}}{_NAME}{_GAP}(?![\s-]){_VALUE}",  # an option
        rf"""(?i){_NAME}\s{{1,80}}(?=["'][^\s,:]){_VALUE}""",  # PASSWORD 'x' in SQL
        rf"(?i)<[\w:-]{{0,30}}{_NAME}>(?P<exact>[^<]+)",
        rf"""(?i){_NAME}["'\]]{{1,2}}:? +@?value={_VALUE}""",  # an nvpair, and its change in Pacemaker's log
        # A node attribute's old and new value in the log of pacemaker-attrd, and crm_attribute's options.
        rf"(?i)(?:Setting|\*) {_ATTRIBUTE}\[[^\]]{{1,255}}\](?: in \w{{1,30}})?(?:: |=){_REST}",
        rf"(?i)(?<!\S)(?:-n ?|--name[= ]){_ATTRIBUTE} (?:-v ?|-U ?|--update[= ]){_VALUE}",
        r"""(?i)(?<![a-z])key["']?\s?[=:]\s?["']?(?P<exact>[a-z0-9+/=]{32,})""",
    ),
    "passw": (
        r"(?i)^\s*password\s+(?P<exact>\S+)\s*$",
        rf"\blogin \S{{1,200}} password {_VALUE}",  # .netrc
        rf"(?i)\bpassword (?:is )?(?=[a-z]{{1,40}}[0-9]){_VALUE}",  # a word with a digit is not prose
        r"""\becho ["']?(?:[\w.-]{1,32}:)?(?P<exact>[^|]{1,200}?)["']? ?\| ?(?:sudo )?(?:ch)?passwd""",
    ),
    # Settings without a separator: those of Redis, keepalived, OpenLDAP, HAProxy and tgt.
    "pass|auth|pw": (
        rf"\b(?:requirepass|masterauth|auth_pass|bindpw|rootpw|insecure-password|stats auth)\s+{_VALUE}",
    ),
    "inguser": (rf"\b(?:incoming|outgoing)user \S{{1,200}} {_VALUE}",),
    "identified ": (rf"(?i)\bidentified (?:with \w{{1,40}} )?by {_VALUE}",),
    "://": (r"://[^\s/:@]{0,200}:(?P<exact>[^\s/]{1,500})@",),
    "authorization|bearer |sig": (
        r"""(?i)\b(?:authorization["']?\s?[:=]\s?["']?(?:\w{1,20} )?|bearer )(?P<exact>[^\s"'&]+)""",
        r"""(?i)[?&](?:sig|[\w-]{0,30}signature)=(?P<exact>[^\s"'&]+)""",
    ),
    r":[0-9]{4,5}:|:\*:": (  # PostgreSQL's .pgpass
        r"^[^\s:]{1,255}:(?:[0-9]{4,5}|\*)(?::[^\s:]{1,63}){2}:(?P<exact>(?:[^:\\]|\\.){1,500})$",
    ),
    r"\$": (r"(?P<exact>\$(?:[156y]|2[aby]|apr1)\$[\w./$=]{20,})",),  # a hash of crypt(5)
    # Programs that take a password on their command line.
    "-u": (
        rf"""(?<![\w-])(?:-u|--user)(?:=|{_GAP})?["']?[^\s:]{{1,200}}:(?!//)(?P<value>\S+)""",
        rf"(?<!\S)-u ?\S{{1,200}} +-p(?!\s){_VALUE}",
    ),
    "-p": (
        rf"\bipmitool{_ARGUMENTS}-P{_GAP}?{_VALUE}",
        rf"\b(?:{_TAKES_OPTION_P}){_ARGUMENTS}-p{_GAP}?(?![\s-]){_VALUE}",
    ),
    "redis-cli": (rf"\bredis-cli{_ARGUMENTS}-a{_GAP}{_VALUE}",),
    "sqlplus|rman": (r"\b(?:sqlplus|rman)\b.{0,100}? \w{1,128}/(?P<exact>[^\s@]+)",),
}
_LINE = re.compile(r"[^\n\r\0]+")


def is_secret_name(name: str) -> bool:
    """Whether a parameter, an attribute or a variable of this name holds a password."""
    return _compiled(rf"(?i){_WORDS}|(?<![a-z])key$").search(name) is not None


def passwords_in(text: str) -> list[str]:
    """Return the passwords that a command or a setting contains, to look for them in other texts."""
    return [text[start:end] for start, end in _passwords(text)]


def passwords_among(settings: Iterable[tuple[str, str]]) -> set[str]:
    """Return the values that have the name of a secret, and the passwords inside of the other values."""
    found = set()
    for name, value in settings:
        found.update([value] if is_secret_name(name) else passwords_in(value))
    return found


def secret_spans(text: str) -> Iterator[Span]:
    """Yield the start and the end of everything that looks like a secret. They may overlap."""
    yield from _passwords(text)
    if "://" in text:  # the user's name may be a token
        yield from (login.span(1) for login in _compiled(r"://([^\s/\0]{1,700})@").finditer(text))
    if "PRIVATE KEY-----" in text:
        yield from _private_keys(text)


def _passwords(text: str) -> Iterator[Span]:
    for line in _LINE.finditer(text):
        words, offset = line[0], line.start()
        lower = words.lower()
        for hint, patterns in _FORMS.items():
            for pattern in patterns if _compiled(hint).search(lower) else ():
                for match in _compiled(pattern).finditer(words):
                    start, end = match.span("exact") if match.lastgroup == "exact" else _value_span(match)
                    if start < end:
                        yield offset + start, offset + end


def _value_span(match: re.Match[str]) -> Span:
    """Leave out a value's quotes, or the punctuation after it, so that its line can still be parsed."""
    value, (start, end) = match["value"], match.span("value")
    if opening := _compiled(_QUOTE).match(value):
        is_closed = value[opening.end() :].endswith(opening[0])
        return start + opening.end(), end - opening.end() * is_closed
    return start, start + len(value.rstrip(_PUNCTUATION))


def _private_keys(text: str) -> Iterator[Span]:
    """Yield the Base64 lines of private keys (RFC 7468), but not the prefixes that a log gives them.

    A text of which only the end was kept may begin inside of a key.
    """
    label, body = "[A-Z ]{0,30}PRIVATE KEY-----", "(?:(?!-----).){0,16000}"
    for key in _compiled(rf"(?s)\A{body}(?=-----END {label})|-----BEGIN {label}{body}").finditer(text):
        yield from (line.span() for line in _compiled("[A-Za-z0-9+/=]{20,}").finditer(text, *key.span()))


@functools.cache
def _compiled(pattern: str) -> re.Pattern[str]:
    """Most commands need few of the patterns, and compiling all would delay their start."""
    return re.compile(pattern)
