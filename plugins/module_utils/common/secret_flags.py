# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize the flags, variables and texts that may be secret, before they reach a report or the inventory."""

from __future__ import annotations

import re

HIDDEN = "(hidden)"
_TELLING_WORDS = r"passw|secret|token|(?:api|access|private)[-_ ]?key"
# Only a name is suspect for "credential". The configuration of a credential provider has the word, but no secret.
SECRET_WORDS = rf"{_TELLING_WORDS}|credential"
# These name the location of a secret, or set its lifetime.
PUBLIC_ENDINGS = ("file", "path", "dir", "ttl", "expiration", "provider-config")
_SECRET_NAME = re.compile(rf"{SECRET_WORDS}|header$", re.IGNORECASE)
_LOGIN = re.compile(r"(?<=://)[^/\s]*@")
_SECRET_VARIABLE = re.compile(r"(?:^|_)(?:key|pass|pwd|auth|pin)$", re.IGNORECASE)
_MENTION = re.compile(rf"{_TELLING_WORDS}|authorization|{_LOGIN.pattern}", re.IGNORECASE)
_QUERY = re.compile(r"(://[^?\s]*\?)\S+")
BOOTSTRAP_TOKEN, CERTIFICATE_KEY = r"\b[a-z0-9]{6}\.[a-z0-9]{16}\b", r"\b[0-9a-f]{64}\b"
SECRET_TEXT = re.compile(f"{BOOTSTRAP_TOKEN}|{CERTIFICATE_KEY}")


def _is_secret_as_a_whole(name: str, value: str) -> bool:
    # A proxy's login needs no scheme.
    if (value and _SECRET_VARIABLE.search(name)) or (name.lower().endswith("_proxy") and "@" in value):
        return True
    is_public = value in ("", "true", "false") or name.lower().endswith(PUBLIC_ENDINGS)
    return not is_public and bool(_SECRET_NAME.search(name))


def mentions_secret(text: str) -> bool:
    """Whether a file or a line, whose names and values cannot be told apart, may contain a secret."""
    return bool(_MENTION.search(text))


def shown_value(name: str, value: str) -> str:
    """Hide the whole value if the name suggests a secret. Otherwise hide the login and the query of a URL."""
    if _is_secret_as_a_whole(name, value):
        return HIDDEN
    return _QUERY.sub(rf"\1{HIDDEN}", _LOGIN.sub(f"{HIDDEN}@", value))


def shown_flag(word: str) -> str:
    """A flag of the form --name=value, without secrets."""
    name, equals, value = word.partition("=")
    return f"{name}{equals}{shown_value(name, value)}"
