# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell which service account key has signed a token. Pure."""

from __future__ import annotations

import base64
import hashlib
import json
from typing import Any

from ..common import pem


def key_id(public_key: str) -> str:
    """The `kid` of the tokens that this service account key signs."""
    return base64.urlsafe_b64encode(hashlib.sha256(pem.der(public_key)).digest()).decode().rstrip("=")


def token_part(token: str, index: int) -> dict[str, Any]:
    """A JWT's header (0) or claims (1), unverified. Empty for any other text."""
    try:
        return dict(json.loads(base64.urlsafe_b64decode(token.split(".")[index] + "==")))
    except (ValueError, TypeError, IndexError):
        return {}
