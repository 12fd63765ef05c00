# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare a setting as the user wrote it with the same setting as kubeadm stored it. Pure."""

from __future__ import annotations

import ipaddress
import json
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from ..common.secret_names import SECRET_FIELDS
from ..common.times import duration_seconds

Same = Callable[[str, str], bool]
# A field's path, its desired value and its running value. None means that the field is not set.
FieldDifference = tuple[str, "str | None", "str | None"]

_ZEROS = ("", "0", "false", "null", "{}", "[]")
# Fields of a KubeletConfiguration that kubeadm always writes.
KUBEADM_FIELDS = frozenset({
    "apiVersion", "authentication", "authorization", "cgroupDriver", "clusterDNS", "clusterDomain",
    "containerRuntimeEndpoint", "healthzBindAddress", "healthzPort", "kind", "resolvConf", "rotateCertificates",
    "staticPodPath",
})  # fmt: skip
# kubelet.config.k8s.io/v1beta1 omits these fields when they are zero. For all others, zero is a real value.
LEFT_OUT = frozenset({
    "enableContentionProfiling", "eventBurst", "evictionMaxPodGracePeriod", "kernelMemcgNotification", "kubeAPIBurst",
    "maxOpenFiles", "maxPods", "nodeLeaseDurationSeconds", "podsPerCore", "port", "protectKernelDefaults",
    "readOnlyPort", "registryBurst", "rotateCertificates", "runOnce", "serverTLSBootstrap",
})  # fmt: skip
# Fields that come from the node or from kubeadm instead of the inventory, and one that may contain a secret.
NOT_COMPARED = frozenset(
    {"apiVersion", "clusterDNS", "clusterDomain", "containerRuntimeEndpoint", "kind", *SECRET_FIELDS}
)


def same_text(one: str, other: str) -> bool:
    return one.strip().lower() == other.strip().lower()


def _networks(text: str) -> list[str]:
    return [str(ipaddress.ip_network(part.strip(), strict=False)) for part in text.split(",")]


def same_networks(one: str, other: str) -> bool:
    """Order matters: the first network determines the IP family of the API and of Services."""
    try:
        return _networks(one) == _networks(other)
    except ValueError:
        return same_text(one, other)


def _is_zero(text: str) -> bool:
    return text in _ZEROS or duration_seconds(text) == 0


def _same_value(one: str, other: str) -> bool:
    if one == other:
        return True
    seconds = duration_seconds(one)
    return seconds is not None and seconds == duration_seconds(other)


def _text(value: Any) -> str:
    """A scalar or a list. The order of a list is ignored."""
    if isinstance(value, (list, tuple)):
        return json.dumps(sorted(map(_text, value)))
    if value is None or isinstance(value, (bool, Mapping)):
        return json.dumps(value)
    return str(value).strip()


def flatten(document: Mapping[str, Any], prefix: str = "") -> dict[str, str]:
    """The values of a nested mapping by their path."""
    found: dict[str, str] = {}
    for key, value in document.items():
        if isinstance(value, Mapping) and value:
            found.update(flatten(value, f"{prefix}{key}."))
        else:
            found[f"{prefix}{key}"] = _text(value)
    return found


def missing_fields(desired: Mapping[str, Any], running: Mapping[str, Any]) -> Iterator[FieldDifference]:
    """Fields that do not have the desired value. Fields that only the cluster has are ignored."""
    current = flatten(running)
    for path, value in sorted(flatten(desired).items()):
        there = current.get(path)
        if there is None and _is_zero(value) and (path in LEFT_OUT or value not in ("0", "false")):
            continue
        if there is None or not _same_value(value, there):
            yield path, value, there


def kubelet_differences(desired: Mapping[str, Any], running: Mapping[str, Any]) -> Iterator[FieldDifference]:
    """Includes fields that only the cluster has, unless kubeadm has set them."""
    wanted, current = (
        {key: value for key, value in one.items() if key not in NOT_COMPARED} for one in (desired, running)
    )
    yield from missing_fields(wanted, current)
    known = flatten(wanted)
    for path, value in sorted(flatten(current).items()):
        if path not in known and path.partition(".")[0] not in KUBEADM_FIELDS and not _is_zero(value):
            yield path, None, value
