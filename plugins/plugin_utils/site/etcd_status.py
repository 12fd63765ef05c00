# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of etcd as read for this run's plan."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster import scope
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import PREFLIGHT_FACTS, VERIFY_FACTS


def etcd_from_plan(
    hosts: Iterable[str], hostvars: Mapping[str, Mapping[str, Any]], groups: Mapping[str, Sequence[str]]
) -> dict[str, Any]:
    """The state of etcd as read for the plan of this run, in the form of etcd_info, from the first host that has it.

    Empty if no host has it, or if a host other than a worker was checked again since then: it was changed, so the state
    may be outdated. hostvars is empty while Ansible only parses a playbook, as with --syntax-check.
    """
    if any(VERIFY_FACTS in hostvars[host] for host in scope.removal_scope(groups, []) if host in hostvars):
        return {}
    for host in hosts:
        result = hostvars[host].get(PREFLIGHT_FACTS) or {} if host in hostvars else {}
        etcd = (result.get("node") or {}).get("etcd") or {}
        if etcd.get("etcd"):
            return dict(etcd)
    return {}
