# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ask a probe pod to connect to an address or to resolve a name, through the API server's proxy."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any
from urllib.parse import urlencode

from ..common.report_rows import names
from ..kube.client import KubeApi
from .probe_manifests import NAMESPACES, PORT, Object

# The pod resolves the name before it rejects this invalid request, so it never connects to that host.
RESOLVE_ONLY = "%"
# The status of the pod's response if the name does not resolve.
UNRESOLVED = 400


def dial(api: KubeApi, namespace: str, pod: str, target: tuple[str, int], request: str) -> Object:
    query = {"host": target[0], "port": target[1], "request": request, "protocol": "http", "tries": 1}
    return api.get(f"{NAMESPACES}/{namespace}/pods/{pod}:{PORT}/proxy/dial?{urlencode(query)}")


def connection_error(response: Mapping[str, Any]) -> str:
    """The error in the probe pod's response. Empty when the connection worked."""
    if response.get("responses"):
        return ""
    return names(str(error) for error in response.get("errors") or []) or "no response"


def resolved_address(response: Mapping[str, Any]) -> str:
    """The response to RESOLVE_ONLY quotes the invalid URL, which has the address."""
    match = re.search(r"http://\[?([\da-f.:]+)\]?:\d+/%", connection_error(response))
    return match[1] if match else ""
