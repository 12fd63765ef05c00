# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the series that rules and panels query, and those that are missing from a healthy cluster."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.monitoring.panels import PANELS
from tests.monitoring.rules import ALERTS, RECORDED

GROUPING = re.compile(r"\b(?:by|on|ignoring|without|group_left|group_right) *\([^)]*\)")
# A text, a number or a duration, or a name with its labels.
WORD = re.compile(r'"[^"]*"|\d[\w.]*|([a-z_]\w*(?::\w+)?)(\{[^}]*\})?(?= *(\(?))')
OPERATORS = ("and", "or", "unless", "bool")
# Series that exist only after some event, by selector prefix.
REASONS = {
    'apiserver_request_total{code=~"5..': "no request has failed so far",
    "quorum_kubeadm_operation_started_timestamp_seconds": "no operation is unfinished",
    "quorum_kubeadm_static_pod_stopped": "no operation is unfinished",
    "quorum_kubeadm_ca_rotation_started_timestamp_seconds": "no CA rotation is unfinished",
    "quorum_kubeadm_addon": "the cluster has no add-ons",
    "quorum_kubeadm_local_proxy_": "the cluster has no local proxies",
    "quorum_kubeadm:local_proxy_": "the cluster has no local proxies",
    "quorum_kubeadm_velero_": "the cluster has no Velero schedule",
    'up{job="kube-thanos"': "Thanos is off",
    'grpc_client_handled_total{job="kube-thanos"': "Thanos is off",
    "etcd_network_peer_round_trip_": "etcd has a single member",
    "thanos_": "Thanos is off",
}


def selectors(expression: str) -> list[str]:
    """The series that an expression asks for, as it writes them."""
    words = WORD.finditer(GROUPING.sub(" ", expression))
    names = [(match[1], match[2] or "") for match in words if match[1] and not match[3]]
    return list(dict.fromkeys(name + labels for name, labels in names if name not in OPERATORS))


def expressions() -> Iterator[tuple[str, str]]:
    """All queries, each with the name of its alert, record or panel."""
    yield from RECORDED.items()
    for alert in ALERTS:
        yield alert.name, alert.expression
    for panel in PANELS:
        yield panel.title, panel.expression


def all_selectors() -> list[str]:
    return list(dict.fromkeys(found for _name, text in expressions() for found in selectors(text)))


def reason(selector: str) -> str:
    """Why a healthy cluster has no such series, "" if it has to."""
    return next((text for start, text in REASONS.items() if selector.startswith(start)), "")


def without_samples(count: Callable[[str], int]) -> dict[str, str]:
    """The selectors without samples, with the reason. count: how many series an expression returns."""
    return {selector: reason(selector) for selector in all_selectors() if not count(selector)}


def empty_panels(count: Callable[[str], int]) -> list[str]:
    """Panels that would say "no data"."""
    return [panel.title for panel in PANELS if not (panel.none or panel.empty) and not count(panel.expression)]
