# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's labels and taints from the inventory, and whether a control plane runs workloads."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any

from ansible.errors import AnsibleFilterError
from ansible.module_utils.parsing.convert_bool import boolean

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_dict, as_taints
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import workloads


def node_settings(
    names: list[str],
    hostvars: Mapping[str, Any],
    groups: Mapping[str, Sequence[str]] | None = None,
    joined: Collection[str] = (),
) -> dict[str, dict[str, Any]]:
    """Each node's labels and taints from the inventory, in the format of kube_node.

    groups: if given, the result also says which control planes run workloads. joined: nodes that have just joined.
    """
    planes = set((groups or {}).get("kube_control_plane") or [])
    workers = set((groups or {}).get("kube_node") or [])
    out: dict[str, dict[str, Any]] = {}
    for name in names:
        values = hostvars[name]
        out[name] = {
            "labels": as_dict(values.get("kube_node_labels")),
            "taints": as_taints(values.get("kube_node_taints")),
        }
        if name in planes:
            decided = _workloads(values, name in workers)
            out[name] |= {"workloads": decided.remove_marks, "joined": name in joined}
            if decided.remove_marks is None:
                out[name]["schedulable"] = decided.schedulable
    return out


def control_plane_schedulable(name: str, hostvars: Mapping[str, Any], groups: Mapping[str, Sequence[str]]) -> bool:
    """Whether a control plane starts or joins without kubeadm's taint."""
    return _workloads(hostvars[name], name in (groups.get("kube_node") or [])).schedulable


def _workloads(values: Mapping[str, Any], is_worker: bool) -> workloads.Workloads:
    given = values.get("kube_control_plane_schedulable")
    try:
        return workloads.decide(is_worker, None if given is None else boolean(given))
    except TypeError as exc:
        raise AnsibleFilterError(f"kube_control_plane_schedulable: {exc}") from exc
