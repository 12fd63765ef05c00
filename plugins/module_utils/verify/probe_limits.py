# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fit a probe pod's resources to the LimitRanges and ResourceQuotas that some clusters add to each new namespace."""

from __future__ import annotations

from collections.abc import Sequence

from ..common.kubelet_fields import quantity
from ..errors import ApiError
from ..kube.admission import is_over_limits
from ..kube.client import KubeApi
from .probe_manifests import NAMESPACES, Object

PREFERRED = {"cpu": "100m", "memory": "64Mi"}


def read_limits(api: KubeApi, namespace: str) -> list[Object]:
    ranges = api.list(f"{NAMESPACES}/{namespace}/limitranges")
    limits = [limit for limit_range in ranges for limit in limit_range["spec"].get("limits") or ()]
    return [limit for limit in limits if limit["type"] in ("Container", "Pod")]


def _size(text: str) -> float:
    return quantity(text) or 0.0


def fitted(pod: Object, limits: Sequence[Object]) -> Object:
    """Requests that equal the limits satisfy every maxLimitRequestRatio, and every quota that requires both."""
    amounts = dict(PREFERRED)
    for limit in limits:
        for name in PREFERRED:
            amounts[name] = max(amounts[name], limit.get("min", {}).get(name, amounts[name]), key=_size)
            amounts[name] = min(amounts[name], limit.get("max", {}).get(name, amounts[name]), key=_size)
    resources = {"requests": amounts, "limits": amounts}
    containers = [{**container, "resources": resources} for container in pod["spec"]["containers"]]
    return {**pod, "spec": {**pod["spec"], "containers": containers}}


def create_fitted(api: KubeApi, namespace: str, collection: str, obj: Object) -> Object:
    """Create an object. A pod that the namespace's limits deny gets a second attempt."""
    try:
        return api.create(collection, obj)
    except ApiError as exc:
        if obj["kind"] != "Pod" or not is_over_limits(exc.found):
            raise
    return api.create(collection, fitted(obj, read_limits(api, namespace)))
