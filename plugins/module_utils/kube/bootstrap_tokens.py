# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create bootstrap tokens in kubeadm's format, and convert them to and from Secrets."""

from __future__ import annotations

import base64
import binascii
import re
import secrets
import string
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone
from typing import Any

from ..common.times import format_time, parse_time
from ..errors import InputError

SECRET_TYPE = "bootstrap.kubernetes.io/token"  # noqa: S105 - a type name, not a secret
SECRET_PREFIX = "bootstrap-token-"  # noqa: S105 - a name prefix, not a secret
NAMESPACE = "kube-system"
USAGES = ("authentication", "signing")
DEFAULT_GROUP = "system:bootstrappers:kubeadm:default-node-token"

UPLOAD_DESCRIPTION = "Proxy for managing TTL for the kubeadm-certs secret"

_ALPHABET = string.ascii_lowercase + string.digits
_TOKEN = re.compile(r"([a-z0-9]{6})\.([a-z0-9]{16})")
_ID = re.compile(r"[a-z0-9]{6}")
_GROUP = re.compile(r"system:bootstrappers:[a-z0-9:-]{0,255}[a-z0-9]")


@dataclass(frozen=True)
class BootstrapToken:
    """A bootstrap token. `expires` is None when it never expires."""

    token_id: str
    secret: str = field(repr=False)
    expires: datetime | None = None
    description: str = ""
    usages: tuple[str, ...] = ()
    groups: tuple[str, ...] = ()

    @property
    def token(self) -> str:
        return f"{self.token_id}.{self.secret}"

    def expired(self, now: datetime) -> bool:
        """Whether the API server rejects it at this time."""
        return self.expires is not None and self.expires <= now


def mint(
    *,
    now: datetime,
    ttl: timedelta,
    description: str,
    usages: Iterable[str] = USAGES,
    groups: Iterable[str] = (DEFAULT_GROUP,),
    choose: Callable[[Sequence[str]], str] = secrets.choice,
) -> BootstrapToken:
    """A new random token that expires `ttl` after `now`."""
    usages, groups = tuple(sorted(set(usages))), tuple(sorted(set(groups)))
    if ttl <= timedelta(0):
        raise InputError(
            "A token's lifetime must be positive", found=str(ttl), next_step="Set ttl_minutes to 1 or more"
        )
    unknown = sorted(set(usages) - set(USAGES))
    if unknown or not usages:
        raise InputError(
            "A token's usages are missing or unknown",
            found=", ".join(unknown) or "none",
            next_step="Use " + ", ".join(USAGES),
        )
    bad = [group for group in groups if not _GROUP.fullmatch(group)]
    if bad:
        raise InputError(
            "A token's groups must begin with system:bootstrappers:",
            found=", ".join(bad),
            next_step=f"Use {DEFAULT_GROUP}",
        )
    return BootstrapToken(
        token_id="".join(choose(_ALPHABET) for _n in range(6)),
        secret="".join(choose(_ALPHABET) for _n in range(16)),
        expires=(now + ttl).astimezone(timezone.utc).replace(microsecond=0),
        description=description,
        usages=usages,
        groups=groups,
    )


def split_token(text: str) -> tuple[str, str]:
    """Split a token into its ID and its secret."""
    match = _TOKEN.fullmatch(text)
    if match is None:
        # The text is not quoted: it may contain most of the secret.
        raise InputError("The token does not have the form abcdef.0123456789abcdef")
    return match[1], match[2]


def check_id(text: str) -> str:
    """Return a valid token ID. The error does not quote the text: it may be a whole token."""
    if _ID.fullmatch(text) is None:
        raise InputError(
            "A token_id must be 6 characters from a-z and 0-9",
            found=f"{len(text)} characters",
            next_step="Use the part before the dot",
        )
    return text


def secret_name(token_id: str) -> str:
    return SECRET_PREFIX + token_id


def to_secret(token: BootstrapToken) -> dict[str, Any]:
    """Build the Secret exactly as kubeadm would."""
    values = {"token-id": token.token_id, "token-secret": token.secret}
    if token.description:
        values["description"] = token.description
    if token.expires is not None:
        values["expiration"] = format_time(token.expires)
    values.update({f"usage-bootstrap-{usage}": "true" for usage in token.usages})
    if token.groups:
        values["auth-extra-groups"] = ",".join(token.groups)
    return {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": secret_name(token.token_id), "namespace": NAMESPACE},
        "type": SECRET_TYPE,
        "data": {key: encode(value) for key, value in values.items()},
    }


def public_part(secret: Mapping[str, Any]) -> tuple[str, str, datetime | None]:
    """A token's ID, description and expiry from its Secret. The ID is in the Secret's name if it is not in the data."""
    data, name = secret.get("data") or {}, str((secret.get("metadata") or {}).get("name", ""))
    expiration = decode(data, "expiration")
    token_id = decode(data, "token-id") or name.replace(SECRET_PREFIX, "", 1)
    return token_id, decode(data, "description"), parse_time(expiration).replace(microsecond=0) if expiration else None


def from_secret(secret: Mapping[str, Any]) -> BootstrapToken:
    """Parse a token's Secret."""
    data = secret.get("data") or {}
    token_id, token_secret = split_token(f"{decode(data, 'token-id')}.{decode(data, 'token-secret')}")
    _id, description, expires = public_part(secret)
    return BootstrapToken(
        token_id=token_id,
        secret=token_secret,
        expires=expires,
        description=description,
        usages=tuple(usage for usage in USAGES if decode(data, f"usage-bootstrap-{usage}") == "true"),
        groups=tuple(sorted(group for group in decode(data, "auth-extra-groups").split(",") if group)),
    )


def is_upload_owner(secret: Mapping[str, Any]) -> bool:
    """Whether kubeadm created this token only to expire uploaded certificates. Such a token cannot authenticate.

    Every upload creates one. The kubeadm-certs Secret refers to the latest, and the earlier ones are left behind.
    """
    data = secret.get("data") or {}
    usages = [usage for usage in USAGES if decode(data, f"usage-bootstrap-{usage}") == "true"]
    return decode(data, "description") == UPLOAD_DESCRIPTION and not usages


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def decode(data: Mapping[str, Any], key: str) -> str:
    """The text under this key of a Secret's data; empty when there is none."""
    try:
        return base64.b64decode(data.get(key) or "", validate=True).decode()
    except (binascii.Error, ValueError):
        raise InputError("A token's Secret contains invalid base64", found=f"key {key}") from None


def expiry_problem(token: BootstrapToken | None, now: datetime, least: timedelta) -> str:
    """Explain why a token will not stay valid for at least `least`. Returns "" if it will."""
    if token is None:
        return "no longer exists"
    if token.expires is None or token.expires > now + least:
        return ""
    return f"{'expired' if token.expired(now) else 'expires'} at {format_time(token.expires)}"


def earlier_expiry(expires: datetime | None, now: datetime, ttl: timedelta) -> datetime | None:
    """Return an expiry of `ttl` from now, or None if the token already expires by then."""
    limit = (now + ttl).astimezone(timezone.utc).replace(microsecond=0)
    return limit if expires is None or expires > limit else None
