# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the secrets in a user's add-on configuration, and keep them out of error messages. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any

from ..common.secret_names import Secrecy, is_ambiguous, is_secret, is_secret_section
from ..errors import KubeadmError
from .redaction import spellings

HIDDEN = "(hidden)"
# These hold the name of a Secret.
REFERENCE_KEY = re.compile(r"existing|name\Z|ref\Z", re.IGNORECASE)
# Hiding shorter guesses would garble unrelated text.
SHORTEST_GUESS = 6


def strings_in(value: Any) -> Iterator[str]:
    """Every non-empty string and number in the data."""
    if isinstance(value, (Mapping, list, tuple)):
        for entry in value.values() if isinstance(value, Mapping) else value:
            yield from strings_in(entry)
    elif value not in (None, "") and not isinstance(value, bool):
        yield str(value)


def _is_secret_entry(label: str, entry: Any) -> bool:
    """Chart values and patches declare no secrets, so those are recognized by their keys."""
    if isinstance(entry, str):
        return is_secret(label, entry, Secrecy.LIKELY) and not is_ambiguous(label)
    return is_secret_section(label)


def likely_secrets(value: Any, *, inside: bool = False) -> Iterator[str]:
    """The strings under keys such as password, including environment variables with such a name."""
    if isinstance(value, Mapping):
        for key, entry in value.items():
            label = str(value.get("name") if key == "value" else key)
            secret = (inside or _is_secret_entry(label, entry)) and not REFERENCE_KEY.search(label)
            yield from likely_secrets(entry, inside=secret)
    elif isinstance(value, (list, tuple)):
        for entry in value:
            yield from likely_secrets(entry, inside=inside)
    elif inside and isinstance(value, str) and len(value) >= SHORTEST_GUESS:
        yield value


def hide(text: str, secrets: Iterable[str]) -> str:
    """Replace each secret, also in its quoted and base64 forms, and each line of a long one."""
    forms = set()
    for secret in secrets:
        forms |= spellings(secret)
        forms |= {line.strip() for line in secret.splitlines() if len(line.strip()) >= SHORTEST_GUESS}
    longest_first = sorted(filter(None, forms), key=len, reverse=True)
    return re.sub("|".join(map(re.escape, longest_first)), HIDDEN, text) if longest_first else text


@contextmanager
def hiding(secrets: Iterable[str]) -> Iterator[None]:
    """Remove the secrets from any error that is raised inside."""
    try:
        yield
    except KubeadmError as exc:
        known = list(secrets)
        what, where, found, step = (hide(text, known) for text in (exc.what, exc.where, exc.found, exc.next_step))
        raise type(exc)(what, where=where, found=found, next_step=step) from None
