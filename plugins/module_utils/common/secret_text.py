# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find and hide secrets in free text. Reports, error messages and support bundles all use this. Pure.

Any pod can write to the logs, so every search must take linear time: bound a repetition, or let nothing after it fail.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from .secret_commands import QUOTE, QUOTED, Span, argument_spans
from .secret_names import (
    BOOTSTRAP_TOKEN,
    CERTIFICATE_KEY,
    LOGINS,
    PATH,
    SECRET_FIELDS,
    SECRET_TABLES,
    Secrecy,
    is_ambiguous,
    is_secret,
    name_secrecy,
)

MASK = "(secret)"
# These find one credential, in the group `secret`.
_CREDENTIALS = tuple(
    re.compile(pattern)
    for pattern in (
        # The API server's "invalid bearer token" is an ordinary error.
        r"(?:Basic|[Bb]earer|BEARER) (?!tokens?\b|auth(?:entication|orization)?\b)(?P<secret>[\w.~+/=-]{8,})",
        rf"(?i)authorization(?:{QUOTE})?[ \t]*[:=][ \t]*\[?(?:{QUOTE})?[\w-]{{1,40}} "
        r"""(?P<secret>[^\s"'\\]+(?:(?<=,) [^\s"'\\]+)*)""",
        # keepalived's VRRP password, and HAProxy's logins.
        r"(?m)(?:auth_pass|stats auth|^[ \t]*user \S+ (?:insecure-)?password)[ \t]+(?P<secret>\S+)",
    )
)
_TABLE = "|".join(SECRET_TABLES)
# These find text that is or may contain a secret.
_SHAPES = tuple(
    re.compile(pattern)
    for pattern in (
        r"(?s)(?P<secret>-----BEGIN [A-Z ]{0,40}PRIVATE KEY(?:(?!-----BEGIN ).){0,20000}?-----END [A-Z ]{0,40}-----)",
        # JSON web tokens, and other tokens.
        r"(?P<secret>eyJ(?:(?!eyJ)[\w-])+(?:eyJ(?:(?!eyJ)[\w-])*){0,8}\.[\w.-]+)",
        rf"(?P<secret>{BOOTSTRAP_TOKEN})",
        r"(?:[Bb]earer|BEARER) (?!tokens?\b|auth(?:entication|orization)?\b)(?P<secret>\S+)",
        # The login of a proxy needs neither a scheme nor a port.
        rf"(?i)_proxy(?:{QUOTE})?[:=] ?(?:{QUOTE})?(?:\w{{1,10}}://)?(?P<secret>\S{{1,256}})@",
        # The query of a signed URL.
        r"""://(?:(?!://)[^?\s])*\?(?!timeout=\w+\\?")(?P<secret>(?:[^\s"]|"(?=[^\s:,}\]]))+)""",
        # The kubelet logs the specification of a container that fails to start. A verbose API server logs Secrets.
        r"EnvVar\{Name:[^,]{0,256},Value:(?P<secret>(?:(?!,ValueFrom:).)*)",
        r"HTTPHeader\{Name:[^,]{0,256},Value:(?P<secret>(?:(?!,\}).)*)",
        r"""(?:data|stringData)\\{0,7}": ?\{(?P<secret>[^}\n]+)""",
        # The values of environment variables, whatever their names, in YAML and in JSON.
        r"(?m)^(?P<indent> +)(?:- )?value: (?P<secret>.+(?:\n+(?P=indent) {2,}(?!name:)\S.*)*)",
        rf"(?:value{QUOTE}|[{{,] ?value): ?{QUOTED}",
        r"""[{,] ?value: (?P<secret>[^"'}\n][^}\n]*)""",
        # HTTP headers and registry logins: a YAML block, an inline mapping, a TOML table and a dotted TOML key.
        rf"(?:{'|'.join(SECRET_FIELDS)}):(?P<secret>.*(?:\n[ -].*)*)",
        rf"(?:{'|'.join(SECRET_FIELDS)}|\b(?:{_TABLE}))(?:{QUOTE}:| ?=) ?\{{(?P<secret>[^}}]{{1,4096}})",
        rf"""(?m)^[ \t]*\[.{{0,300}}\.["']?(?:{_TABLE})["']?\].*(?:\n[ \t]*(?:#.*)?$)*"""
        # The table ends at the next one, or in a log at the next timestamp.
        r"(?:\n[ \t]*(?=[^\s\[])(?!\d{4}-)(?P<secret>.*(?:\n(?![ \t]*\[|\d{4}-).*)*))?",
        r"""\bheaders?\.[\w"'-]{1,100} ?= ?(?P<secret>.+)""",
    )
)
# A name and what leads to its value: an assignment, a field, or a flag with a separate value.
_NAME = re.compile(
    rf"(?m)(?P<line_start>^[ \t]*(?:- |export )?)?(?<![\w.-])(?P<name>(?P<flag>--)?[\w.-]+)"
    rf"(?P<separator>(?:{QUOTE})?[ \t]*[:=]|(?(flag)[ \t](?![ \t]*-)|(?!)))[ \t]*"
)
_QUOTED_VALUE = re.compile(rf"\[?{QUOTED}")
# A switch or a path ends at a comma, which any other value may contain. A mapping is not a value.
_SHORT_VALUE = re.compile(r"""(?P<secret>true|false|null|/[\w./-]+|(?=\{[\s"\\}]))(?=[\\"'}\])]*(?:[\s,]|\Z)|\{)""")
_WORD = re.compile(r"""(?P<secret>(?:[^\s,"]|,(?![\s"\\])|"(?=[^\s:,}\]]))*)""")
_LINE = re.compile(r"(?P<secret>.*)")
_DIRECTIVE = re.compile(r"""(?<![^\s{;#"])(?P<name>[\w-]+)"?[ \t]+(?=[^\s{}])""")
_VARIABLE_REFERENCE = re.compile(r"\$(?:[{(].*|[A-Z_]+)")
_HEXADECIMAL = re.compile(rf"(?P<secret>{CERTIFICATE_KEY})")
_ENCODED = re.compile(r"[A-Za-z0-9+/]{40,}={0,2}")
# About 40 % of random base64 is in each case. Paths, identifiers and hexadecimal digests have far less of one.
LEAST_CASE_SHARE = 0.17


def _is_random(text: str) -> bool:
    return min(sum(map(str.isupper, text)), sum(map(str.islower, text))) >= LEAST_CASE_SHARE * len(text)


def _names_secret(field: re.Match[str], at_least: Secrecy) -> bool:
    name, separator = field["name"], field["separator"]
    secrecy = name_secrecy(name)
    if secrecy < at_least:
        return False
    if is_ambiguous(name):
        return separator.endswith(" =") or (separator == "=" and field["line_start"] is not None)
    # Prose has colons too, as in "failed to list secrets: timeout".
    return secrecy is Secrecy.LIKELY or separator != ":" or name.isupper()


def _fields(text: str, at_least: Secrecy) -> Iterator[tuple[str, Span]]:
    """The name of each secret setting, and the place of its value."""
    covered = 0
    for field in _NAME.finditer(text):
        if not _names_secret(field, at_least):
            continue
        start = field.end()
        value = _QUOTED_VALUE.match(text, start)
        if not value and start >= covered:
            # In a configuration file, a value can have spaces without quotes.
            value = _SHORT_VALUE.match(text, start) or (_WORD if field["line_start"] is None else _LINE).match(
                text, start
            )
        if value and is_secret(field["name"], value["secret"]):
            covered = max(covered, value.end())
            yield field["name"], value.span("secret")


def named_credentials(text: str) -> Iterator[tuple[str, str]]:
    """The settings whose value is likely the secret itself, and not the file or the variable that has it."""
    for name, (start, end) in _fields(text, Secrecy.LIKELY):
        value = text[start:end].strip()
        if value and not PATH.fullmatch(value) and not _VARIABLE_REFERENCE.fullmatch(value):
            yield name, value


def credentials(text: str) -> Iterator[str]:
    """The passwords and tokens in a text, without what surrounds them."""
    for _name, value in named_credentials(text):
        yield from (value, value.partition(" #")[0])
    yield from (match["secret"] for pattern in _CREDENTIALS for match in pattern.finditer(text))
    yield from (match["secret"].partition(":")[2] for pattern in LOGINS for match in pattern.finditer(text))


def masked(text: str, spans: Iterable[Span], mask: str = MASK) -> str:
    """Spans that overlap or touch get one mask."""
    parts: list[str] = []
    position = 0
    for start, end in sorted(span for span in spans if span[0] < span[1]):
        if start > position or not parts:
            parts += (text[position:start], mask)
        position = max(position, end)
    return "".join(parts) + text[position:]


def hide_directives(text: str) -> str:
    """Hide the rest of a line after a secret name, in a format that separates them with spaces, such as a Corefile."""
    lines = []
    for line in text.split("\n"):
        names = (word for word in _DIRECTIVE.finditer(line) if name_secrecy(word["name"]) is Secrecy.LIKELY)
        first = next(names, None)
        lines.append(line[: first.end()] + MASK if first and is_secret(first["name"], line[first.end() :]) else line)
    return "\n".join(lines)


def hide_shapes(text: str, *, keep_ids: bool = False) -> str:
    """keep_ids: keep container IDs and digests, although a certificate key without a name looks the same.

    Every pattern searches the original text, so that one replacement cannot cut another pattern's match short.
    """
    patterns = (*_SHAPES, *_CREDENTIALS, *LOGINS, *(() if keep_ids else (_HEXADECIMAL,)))
    spans = [match.span("secret") for pattern in patterns for match in pattern.finditer(text)]
    spans += [span for _name, span in _fields(text, Secrecy.POSSIBLE)]
    spans += [match.span() for match in _ENCODED.finditer(text) if _is_random(match[0])]
    return masked(text, [*spans, *argument_spans(text)])
