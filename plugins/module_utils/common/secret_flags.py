# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply secret_names to flags, variables and small files, before they reach a report or the inventory. Pure."""

from __future__ import annotations

import re

from .secret_names import BOOTSTRAP_TOKEN, CERTIFICATE_KEY, LOGINS, SECRET_WORDS, is_secret
from .secret_text import masked, named_credentials

HIDDEN = "(hidden)"
_MENTION = re.compile(rf"{SECRET_WORDS}|authorization", re.IGNORECASE)
_QUERY = re.compile(r"://(?:(?!://)[^?\s])*\?(?P<secret>\S+)")
SECRET_TEXT = re.compile(f"{BOOTSTRAP_TOKEN}|{CERTIFICATE_KEY}")


def mentions_secret(text: str) -> bool:
    """Whether a file or a line, whose names and values cannot be told apart, may contain a secret."""
    # Only environment variables count by their ending. A node label such as example.com/auth=ldap is harmless.
    has_variable = any(name.isupper() for name, _value in named_credentials(text))
    return has_variable or any(pattern.search(text) for pattern in (_MENTION, *LOGINS))


def shown_value(name: str, value: str) -> str:
    """Hide the whole value if the name suggests a secret. Otherwise hide the login and the query of a URL."""
    # A proxy's login needs no scheme.
    if is_secret(name, value) or (name.lower().endswith("_proxy") and "@" in value):
        return HIDDEN
    spans = (match.span("secret") for pattern in (*LOGINS, _QUERY) for match in pattern.finditer(value))
    return masked(value, spans, HIDDEN)


def shown_flag(word: str) -> str:
    """A flag of the form --name=value, without secrets."""
    name, equals, value = word.partition("=")
    return f"{name}{equals}{shown_value(name, value)}"
