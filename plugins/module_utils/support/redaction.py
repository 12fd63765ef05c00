# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove secrets from logs and configuration files, by value and by shape. Pure.

This is the second line of defense. The first is that only listed files and objects are collected.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from urllib.parse import unquote

from ..addons.redaction import HIDDEN, Redactor
from ..addons.secret_values import SHORTEST_GUESS
from ..common.unchecked import base64_text

_NAME = (
    r"(?:passw(?:or)?d|passphrase|secret|token|credentials?|auth|authorization|header"
    r"|(?:api|access|private|secret|certificate|client|encryption)[-_]?key(?:[-_]?(?:data|id))?)"
)
# A quote may be escaped, because logs embed JSON in strings.
_QUOTE = r"""\\*["']"""
# Switches and the paths of key files are no secrets.
_VALUE = r"""(?!(?:true|false|null)\b|/etc/|/var/)(?P<secret>(?<=")[^"\n]+|(?<=')[^'\n]+|[^\s"'\\{\[(][^\s"']*)"""
# These find one credential, in the group `secret`.
CREDENTIALS = tuple(
    re.compile(pattern)
    for pattern in (
        r"://[^/\s:@]*:(?P<secret>[^\s/]+)@",
        r"(?:Bearer|Basic) (?P<secret>[\w.~+/=-]{8,})",
        rf"(?i){_NAME}(?:{_QUOTE})?[ \t]*[:=][ \t]*\[?(?:{_QUOTE})?{_VALUE}",
        # Flags with a separate value, keepalived's VRRP password, and HAProxy's logins.
        rf"(?i)--[\w-]{{0,40}}{_NAME}[ \t]+(?!-)(?P<secret>\S+)",
        r"(?m)^[ \t]*(?:auth_pass|stats auth|user \S+ (?:insecure-)?password)[ \t]+(?P<secret>\S+)",
    )
)
# These find text that is or may contain a secret.
SHAPES = tuple(
    re.compile(pattern)
    for pattern in (
        r"(?s)(?P<secret>-----BEGIN [A-Z ]*PRIVATE KEY.{0,20000}?-----END [A-Z ]*-----)",
        # JSON web tokens, and bootstrap tokens.
        r"(?P<secret>eyJ[\w-]{8,}\.[\w-]+\.[\w-]*)",
        r"\.(?<=\b[a-z0-9]{6}\.)(?P<secret>[a-z0-9]{16})\b",
        # A token as the user of a URL, and the query of a signed URL.
        r"://(?P<secret>[^/\s:@]+)@",
        r"""://[^?\s"]{1,2000}\?(?!timeout=\w+\\?")(?P<secret>[^\s"]+)""",
        # The kubelet logs the environment of a container that fails to start. A verbose API server logs Secrets.
        r"EnvVar\{Name:[^,]*,Value:(?P<secret>.*?),ValueFrom:",
        r"""(?:data|stringData)\\*": ?\{(?P<secret>[^}\n]+)""",
        # The environment of a static pod, and the kubelet's HTTP headers.
        r"(?m)^(?P<indent> +)(?:- )?value: (?P<secret>.+(?:\n(?P=indent) {2,}(?!name:)\S.*)*)",
        r"staticPodURLHeader:(?P<secret>.*(?:\n[ -].*)*)",
    )
)
_ENCODED = re.compile(r"[A-Za-z0-9+/]{40,}={0,2}")
# About 40 % of random base64 is in each case. Paths, identifiers and hexadecimal digests have far less of one.
LEAST_CASE_SHARE = 0.17


def _is_random(text: str) -> bool:
    return min(sum(map(str.isupper, text)), sum(map(str.islower, text))) >= LEAST_CASE_SHARE * len(text)


def _hide(match: re.Match[str]) -> str:
    start, end = match.span("secret")
    return match.string[match.start() : start] + HIDDEN + match.string[end : match.end()]


def hide_shapes(text: str) -> str:
    for pattern in (*SHAPES, *CREDENTIALS):
        text = pattern.sub(_hide, text)
    return _ENCODED.sub(lambda match: HIDDEN if _is_random(match[0]) else match[0], text)


def credentials_in(text: str) -> Iterator[str]:
    """The credentials in a configuration, also decoded, to recognize them where a log has them without a name."""
    for match in (match for pattern in CREDENTIALS for match in pattern.finditer(text)):
        secret = match["secret"]
        yield from (secret, unquote(secret))
        if match[0].startswith("Basic "):
            yield base64_text(secret).partition(":")[2]


def value_redactor(secrets: Iterable[str]) -> Redactor:
    """Hiding a very short value everywhere would garble the logs, and so reveal it."""
    return Redactor({secret for secret in secrets if len(secret) >= SHORTEST_GUESS})
