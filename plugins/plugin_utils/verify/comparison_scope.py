# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether the failures of `verify` call for a comparison, and what it reads."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.machine_roles import CONTROL_PLANE, WORKER
from ansible_collections.quorum.kubeadm.plugins.module_utils.compare.explanation import addon_namespace
from ansible_collections.quorum.kubeadm.plugins.module_utils.compare.peers import choose_hosts
from ansible_collections.quorum.kubeadm.plugins.module_utils.compare.symptoms import (
    failing_hosts,
    is_comparable,
    probed_hosts,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.causes import Result

SERVERS = ("etcd process", "etcd", "kube-apiserver", "api")


def comparison_scope(
    rows: Sequence[Result], roles: Mapping[str, Sequence[str]], *, with_warnings: bool
) -> dict[str, Any]:
    """roles: those of the hosts that respond. The result is empty if there is nothing to compare."""
    symptoms = [row for row in rows if is_comparable(row, with_warnings=with_warnings)]
    if not symptoms or not roles:
        return {}
    failing = failing_hosts(rows, roles)
    hosts = choose_hosts(roles, failing, probed_hosts(rows))
    planes = sorted((name for name in hosts if CONTROL_PLANE in roles[name]), key=lambda name: name in failing)
    return {
        "hosts": hosts,
        "failing": failing,
        "down": [row["subject"] for row in rows if row["status"] == "fail" and row["check"] in SERVERS],
        "nodes": [name for name in hosts if {CONTROL_PLANE, WORKER}.intersection(roles[name])],
        "control_plane": next(iter(planes), ""),
        "namespaces": sorted({addon_namespace(row) for row in symptoms} - {""}),
        "with_warnings": with_warnings,
    }
