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


def shown_value(name: str, value: str) -> str:
    """Hide the whole value if the name suggests a secret. Otherwise hide the login and the query of a URL."""
    if value not in ("", "true", "false") and _SECRET_NAME.search(name) and not _PUBLIC_NAME.search(name):
        return HIDDEN
    return _QUERY.sub(rf"\1{HIDDEN}", _LOGIN.sub(f"{HIDDEN}@", value))


def shown_flag(word: str) -> str:
    """A flag of the form --name=value, without secrets."""
    name, equals, value = word.partition("=")
    return f"{name}{equals}{shown_value(name, value)}"
