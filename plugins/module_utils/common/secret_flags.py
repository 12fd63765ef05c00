# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hide the values of flags and fields that may be secret, before they appear in a report."""

from __future__ import annotations

import re

HIDDEN = "(hidden)"
_SECRET_NAME = re.compile(r"passw|secret|token|credential|header$|(?:api|access|private)[-_]?key", re.IGNORECASE)
# These name the location of a secret, or set its lifetime.
_PUBLIC_NAME = re.compile(r"(?:file|path|dir|ttl|expiration)$", re.IGNORECASE)
_LOGIN = re.compile(r"(?<=://)[^/\s]*@")
_QUERY = re.compile(r"(://[^?\s]*\?)\S+")
# A bootstrap token or a certificate key.
SECRET_TEXT = re.compile(r"\b[a-z0-9]{6}\.[a-z0-9]{16}\b|\b[0-9a-f]{64}\b")
_BEARER = re.compile(r"(?<=Bearer )\S+|\beyJ[\w-]+\.[\w.-]+")
_ASSIGNMENT = re.compile(r"""([\w-]+)(=|":)("[^"]*"|[^\s,]+)""")


def shown_value(name: str, value: str) -> str:
    """Hide the whole value if the name suggests a secret. Otherwise hide the login and the query of a URL."""
    if value not in ("", "true", "false") and _SECRET_NAME.search(name) and not _PUBLIC_NAME.search(name):
        return HIDDEN
    return _QUERY.sub(rf"\1{HIDDEN}", _LOGIN.sub(f"{HIDDEN}@", value))


def shown_flag(word: str) -> str:
    """A flag of the form --name=value, without secrets."""
    name, equals, value = word.partition("=")
    return f"{name}{equals}{shown_value(name, value)}"


def shown_line(line: str) -> str:
    """A log line without tokens, logins, and the values of fields whose names suggest a secret."""
    line = shown_value("", _BEARER.sub(HIDDEN, SECRET_TEXT.sub(HIDDEN, line)))
    return _ASSIGNMENT.sub(_shown_assignment, line)


def _shown_assignment(field: re.Match[str]) -> str:
    name, separator, value = field.groups()
    # A quoted message can contain more fields.
    return name + separator + shown_value(name, _ASSIGNMENT.sub(_shown_assignment, value))
