# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The collection's only rules for which names and values are secret. Pure.

secret_flags applies them to a setting, secret_text to free text, and addons/secret_values to nested data.
"""

from __future__ import annotations

import re
from enum import IntEnum
from functools import lru_cache


class Secrecy(IntEnum):
    PUBLIC = 0
    # The name contains a secret word, as secretName does. Hiding the value next to its name costs little.
    POSSIBLE = 1
    # The name ends with one. Such a value is also left out of comparisons, and hidden where it appears without a name.
    LIKELY = 2


# These suggest a secret wherever they appear, even in a comment.
SECRET_WORDS = r"passw|passphrase|secret|token|(?:api|access|private)[-_. ]?key"  # noqa: S105 - a pattern
_KEY_KINDS = "api|access|private|secret|certificate|client|encryption|license|tls|shared|signing|hmac|master"
# The end of a name whose value is secret, even if that value is a mapping or a list.
_SECRET_ENDING = re.compile(
    r"(?:passw(?:or)?d|passphrase|token|secret(?:[-_]?id|contents)?|credentials?|stringdata"
    rf"|(?:{_KEY_KINDS})[-_.]?key(?:[-_]?(?:data|id))?)\Z",
    re.IGNORECASE,
)
# These endings also name ordinary sections of a configuration, so they apply only to a plain value.
_VALUE_ENDING = re.compile(
    r"(?:(?i:auth|authorization|header|(?:^|_)(?:key|pin)|(?:^|[-_.]|require)(?:pass|pwd))|[a-z](?:Pass|Pwd))\Z"
)
# Only a name is suspect for "credential". The configuration of a credential provider has the word, but no secret.
_SUSPECT = re.compile(rf"{SECRET_WORDS}|credential", re.IGNORECASE)
# These name the location of a secret, set its lifetime, or enable a way to authenticate.
_PUBLIC_ENDING = re.compile(
    r"(?:file|path|dir|ttl|expiration|provider-config|(?:anonymous|cert)[-_]auth)\Z", re.IGNORECASE
)
# Go's flags accept all of these as booleans.
_SWITCH = re.compile(r"true|false|null|[01tf]?", re.IGNORECASE)
PATH = re.compile(r"(?:/[\w.@-]+)+|[\w./-]+\.(?:key|pem)")

# Fields of the KubeletConfiguration, and tables of containerd's configuration, in which every value may be secret.
SECRET_FIELDS = ("staticPodURLHeader",)
SECRET_TABLES = ("auth", "auths", "header", "headers")

BOOTSTRAP_TOKEN, CERTIFICATE_KEY = r"\b[a-z0-9]{6}\.[a-z0-9]{16}\b", r"\b[0-9a-f]{64}\b"
# These find a login in the group `secret`. The user of a URL can be a token.
LOGINS = tuple(
    re.compile(pattern)
    for pattern in (
        r"://(?P<secret>[^/\s]+)@",
        # A password with a slash differs from a port and a path only in that it is not a number.
        r'://(?P<secret>[^/\s:@\["]*:(?!\d{1,5}\b|//)[^\s"@]{1,256})@',
        # A proxy without a scheme, and Go's MySQL addresses. An image's tag and digest look similar.
        r"(?<![\w.%:/-])(?P<secret>[\w.%-]+:(?!//)[^\s\"']{1,128})@(?:tcp6?\(|unix\(|(?!sha\d+:)[\w.-]{1,253}:\d+\b)",
    )
)


@lru_cache(maxsize=4096)
def name_secrecy(name: str) -> Secrecy:
    """name: that of a flag, a variable, a field or a directive."""
    if _PUBLIC_ENDING.search(name):
        return Secrecy.PUBLIC
    if _SECRET_ENDING.search(name) or _VALUE_ENDING.search(name):
        return Secrecy.LIKELY
    return Secrecy.POSSIBLE if _SUSPECT.search(name) else Secrecy.PUBLIC


def _is_harmless(name: str, value: str) -> bool:
    """A switch, the path of a key, or the kubelet's authorization settings."""
    is_key_file = name.lower().endswith("key") and bool(PATH.fullmatch(value))
    return is_key_file or bool(_SWITCH.fullmatch(value)) or (name == "authorization" and value.startswith("{"))


def is_secret(name: str, value: str, at_least: Secrecy = Secrecy.POSSIBLE) -> bool:
    """Whether the name makes this whole value secret."""
    return name_secrecy(name) >= at_least and not _is_harmless(name, value)


def is_secret_section(name: str) -> bool:
    """Whether everything below this key of a mapping is secret."""
    return bool(_SECRET_ENDING.search(name))


def is_ambiguous(name: str) -> bool:
    """In Kubernetes objects and logs, `key` names a label, a taint or an object. In rclone's options it is a secret."""
    return name in ("key", "Key")
