# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kube_timeout_factor: one variable that extends every timeout that a slow machine can hit.

The controller multiplies the module options in WAITS and kubeadm's timeouts. Limits that are applied on the host, such
as command timeouts, go through host_timeouts.py, which reads the factor from the module's environment.

Durations that measure something or affect safety are never scaled: leases, drains, drills and stability periods.
"""

from __future__ import annotations

import math
import re
from collections.abc import Mapping
from typing import Any

from ..errors import InputError
from .next_steps import NextStep, SetVariable
from .times import duration_seconds

VARIABLE = "kube_timeout_factor"
MAX_FACTOR = 100
# These are the default `timeout` options of the Kubernetes API modules and the etcd modules.
KUBE_API, ETCD_API = {"timeout": 30}, {"timeout": 2}
# For each module, this lists the options that limit a wait, with their defaults. Options that only limit a command are
# left out, because `Host` applies the factor to commands itself.
WAITS: dict[str, dict[str, int]] = {
    "addon_apply": {**KUBE_API, "wait_seconds": 600},
    "addon_remove": {**KUBE_API, "wait_seconds": 600},
    "addon_gate": KUBE_API,
    "addon_verify": {"timeout": 5, "wait_seconds": 120},
    "bootstrap_token": KUBE_API,
    "ca_rotation_host": {"timeout": 120},
    "ca_rotation_info": {"timeout": 300},
    "certificate_info": {"timeout": 3},
    "certificate_key": KUBE_API,
    "certificate_renewal": {"timeout": 120},
    "cluster_info": KUBE_API,
    "cluster_verify": {"timeout": 120},
    "core_addons": {**KUBE_API, "wait_seconds": 180},
    "encryption_enable": {"timeout": 120},
    "encryption_rewrite": KUBE_API,
    "encryption_stored": {"timeout": 30},
    "endpoint_check": {"timeout": 30},
    "endpoint_cluster": {**KUBE_API, "wait_seconds": 300},
    "endpoint_step": {"timeout": 90},
    "etcd_bootstrap": {**ETCD_API, "wait_seconds": 120},
    "etcd_gate": {**ETCD_API, "wait_seconds": 0},
    "etcd_guard": {"timeout": 120},
    "etcd_info": ETCD_API,
    "etcd_maintenance": {**ETCD_API, "wait_seconds": 120},
    "etcd_member": {**ETCD_API, "wait_seconds": 120},
    "etcd_restore": {"wait_seconds": 600},
    "etcd_snapshot": {**ETCD_API, "wait_seconds": 600},
    "flannel_host": {"seconds": 60},
    "flannel_restart": {**KUBE_API, "seconds": 300},
    "kube_apply": KUBE_API,
    "kube_drain": {**KUBE_API, "daemon_set_seconds": 0},
    "kube_node": {**KUBE_API, "wait_seconds": 0},
    "kube_node_absent": KUBE_API,
    "kube_spread": {**KUBE_API, "wait": 30},
    "kubeadm": {"timeout": 300},
    "kubelet_serving_csr": {**KUBE_API, "wait_seconds": 60},
    "move_host": {"timeout": 120},
    "move_pods": {**KUBE_API, "wait_seconds": 180},
    "node_health_info": {"settle_seconds": 0},
    "node_info": {"settle_seconds": 0},
    "node_plan_info": {"settle_seconds": 0},
    "node_settled": {"timeout": 180},
    "pki_restore": {"wait_seconds": 60},
    "pod_network_apply": KUBE_API,
    "pod_network_info": KUBE_API,
    "pod_network_node": {**KUBE_API, "seconds": 900},
    "pod_network_removal": KUBE_API,
    "reconcile_step": {"timeout": 30},
    "static_pods": {"timeout": 120},
    "static_pods_hold": {"timeout": 120},
}
# kubeadm's defaults (kubeadm.k8s.io/v1beta4), in seconds.
KUBEADM_TIMEOUTS = {
    "controlPlaneComponentHealthCheck": 240,
    "discovery": 300,
    "etcdAPICall": 120,
    "kubeletHealthCheck": 240,
    "kubernetesAPICall": 60,
    "tlsBootstrap": 300,
    "upgradeManifests": 300,
}
# Only these kinds have timeouts, and kubeadm stores none of them in the cluster.
KUBEADM_KINDS = ("InitConfiguration", "JoinConfiguration", "UpgradeConfiguration")


def parse_factor(value: object) -> int:
    """Parse the factor, which the inventory may supply as a string."""
    text = str(value).strip()
    if not re.fullmatch(r"[0-9]{1,3}", text) or not 1 <= int(text) <= MAX_FACTOR:
        raise InputError(
            f"{VARIABLE} must be an integer from 1 to {MAX_FACTOR}",
            where="the inventory or -e",
            found=repr(text),
            next_step=NextStep(
                SetVariable(VARIABLE), " to 1 for the default timeouts, or to 3 to wait three times as long"
            ),
        )
    return int(text)


def scaled_arguments(module: str, arguments: Mapping[str, Any], factor: int) -> dict[str, Any]:
    """Return a copy of a module's arguments with scaled timeouts. A factor of 1 changes nothing."""
    result = dict(arguments)
    if factor == 1:
        return result
    for option, default in WAITS.get(module, {}).items():
        given = result.get(option)
        result[option] = _multiplied(default if given is None else given, factor)
    if module == "kubeadm" and isinstance(result.get("config"), list):
        result["config"] = [_with_timeouts(document, factor) for document in result["config"]]
    return result


def _multiplied(value: Any, factor: int) -> Any:
    try:
        product = float(value) * factor
    except (TypeError, ValueError):
        # The module reports the invalid value.
        return value
    return int(product) if product.is_integer() else product


def _with_timeouts(document: Any, factor: int) -> Any:
    if not isinstance(document, Mapping) or document.get("kind") not in KUBEADM_KINDS:
        return document
    defaults = {name: f"{seconds}s" for name, seconds in KUBEADM_TIMEOUTS.items()}
    timeouts = {**defaults, **(document.get("timeouts") or {})}
    return {**document, "timeouts": {name: _longer(duration, factor) for name, duration in timeouts.items()}}


def _longer(duration: Any, factor: int) -> Any:
    seconds = duration_seconds(duration)
    # kubeadm rejects an invalid value.
    return duration if seconds is None else f"{math.ceil(seconds * factor)}s"
