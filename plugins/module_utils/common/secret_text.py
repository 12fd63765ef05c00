# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hide secrets in free text by their shape. Reports and support bundles both use this. Pure."""

from __future__ import annotations

import re

from .secret_flags import BOOTSTRAP_TOKEN, CERTIFICATE_KEY, PUBLIC_ENDINGS, SECRET_WORDS

MASK = "(secret)"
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
        # JSON web tokens, and other tokens.
        r"(?P<secret>eyJ[\w-]+\.[\w.-]+)",
        rf"(?P<secret>{BOOTSTRAP_TOKEN})",
        r"Bearer (?P<secret>\S+)",
        # The login of a URL, whose user can be a token, and the query of a signed URL.
        r"://(?P<secret>[^/\s]+)@",
        r"""://[^?\s]{0,2000}\?(?!timeout=\w+\\?")(?P<secret>(?:[^\s"]|"(?=[^\s:,}\]]))+)""",
        # The kubelet logs the environment of a container that fails to start. A verbose API server logs Secrets.
        r"EnvVar\{Name:[^,]*,Value:(?P<secret>.*?),ValueFrom:",
        r"""(?:data|stringData)\\*": ?\{(?P<secret>[^}\n]+)""",
        # The environment of a static pod, and the kubelet's HTTP headers.
        r"(?m)^(?P<indent> +)(?:- )?value: (?P<secret>.+(?:\n(?P=indent) {2,}(?!name:)\S.*)*)",
        r"staticPodURLHeader:(?P<secret>.*(?:\n[ -].*)*)",
    )
)
# A flag or field that secret_flags would hide. Its name can continue after the telling word.
_FIELD = re.compile(
    rf"(?i)(?:(?:{SECRET_WORDS})[\w-]{{0,200}}|header)"
    + "".join(f"(?<!{ending})" for ending in PUBLIC_ENDINGS)
    + r"""(?:=|":)(?!(?:true|false)["}]*(?![^\s,]))"?(?P<secret>(?<=")[^"\n]+(?=")|[^\s,]+)"""
)
_HEXADECIMAL = re.compile(rf"(?P<secret>{CERTIFICATE_KEY})")
_ENCODED = re.compile(r"[A-Za-z0-9+/]{40,}={0,2}")
# About 40 % of random base64 is in each case. Paths, identifiers and hexadecimal digests have far less of one.
LEAST_CASE_SHARE = 0.17


def _is_random(text: str) -> bool:
    return min(sum(map(str.isupper, text)), sum(map(str.islower, text))) >= LEAST_CASE_SHARE * len(text)


def hide_shapes(text: str, *, keep_ids: bool = False) -> str:
    """keep_ids: keep container IDs and digests, although a certificate key without a name looks the same.

    Every pattern searches the original text, so that one replacement cannot cut another pattern's match short.
    """
    patterns = (*SHAPES, _FIELD, *CREDENTIALS, *(() if keep_ids else (_HEXADECIMAL,)))
    spans = [match.span("secret") for pattern in patterns for match in pattern.finditer(text)]
    spans += [match.span() for match in _ENCODED.finditer(text) if _is_random(match[0])]
    parts: list[str] = []
    position = 0
    for start, end in sorted(spans):
        if start > position or not parts:
            parts += (text[position:start], MASK)
        position = max(position, end)
    return "".join(parts) + text[position:]
