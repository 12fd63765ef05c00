# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hide the values of flags and fields that may be secret, before they appear in a report."""

from __future__ import annotations

import re

HIDDEN = "(hidden)"
SECRET_WORDS = r"passw|secret|token|credential|(?:api|access|private)[-_]?key"  # noqa: S105 - parts of names
# These name the location of a secret, or set its lifetime.
PUBLIC_ENDINGS = ("file", "path", "dir", "ttl", "expiration", "provider-config")
_SECRET_NAME = re.compile(rf"{SECRET_WORDS}|header$", re.IGNORECASE)
_LOGIN = re.compile(r"(?<=://)[^/\s]*@")
_QUERY = re.compile(r"(://[^?\s]*\?)\S+")
BOOTSTRAP_TOKEN, CERTIFICATE_KEY = r"\b[a-z0-9]{6}\.[a-z0-9]{16}\b", r"\b[0-9a-f]{64}\b"
SECRET_TEXT = re.compile(f"{BOOTSTRAP_TOKEN}|{CERTIFICATE_KEY}")


def shown_value(name: str, value: str) -> str:
    """Hide the whole value if the name suggests a secret. Otherwise hide the login and the query of a URL."""
    if value not in ("", "true", "false") and _SECRET_NAME.search(name) and not name.lower().endswith(PUBLIC_ENDINGS):
        return HIDDEN
    return _QUERY.sub(rf"\1{HIDDEN}", _LOGIN.sub(f"{HIDDEN}@", value))


def shown_flag(word: str) -> str:
    """A flag of the form --name=value, without secrets."""
    name, equals, value = word.partition("=")
    return f"{name}{equals}{shown_value(name, value)}"
