# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove known secrets from a support bundle by their value. common/secret_text removes the others by shape. Pure.

This is the second line of defense. The first is that only listed files and objects are collected.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from urllib.parse import unquote

from ..addons.redaction import Redactor
from ..addons.secret_values import SHORTEST_GUESS
from ..common.secret_text import credentials
from ..common.unchecked import base64_text

_BASIC_LOGIN = re.compile(r"Basic ([\w+/=]{8,})")


def credentials_in(text: str) -> Iterator[str]:
    """The credentials in a configuration, also decoded, to recognize them where a log has them without a name."""
    for secret in credentials(text):
        yield from (secret, unquote(secret))
    yield from (base64_text(login).partition(":")[2] for login in _BASIC_LOGIN.findall(text))


def value_redactor(secrets: Iterable[str]) -> Redactor:
    """Hiding a very short value everywhere would garble the logs, and so reveal it."""
    return Redactor({secret for secret in secrets if len(secret) >= SHORTEST_GUESS})
