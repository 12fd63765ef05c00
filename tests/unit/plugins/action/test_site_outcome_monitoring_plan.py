# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans that read the results that the hosts registered during the run."""

from __future__ import annotations

from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import make_layout
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import registers
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.monitoring import monitoring_plan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.site import site_outcome

GROUPS = {"kube_control_plane": ["cp1", "cp2"], "kube_node": ["w1", "w2", "w3"], "kube_monitor": ["m1", "m2"]}
NAMES = [name for names in GROUPS.values() for name in names]


def plan(module: Any, hostvars: dict[str, Any], **task_vars: Any) -> Any:
    hostvars = {name: {"ansible_host": f"192.0.2.{NAMES.index(name) + 1}", **hostvars.get(name, {})} for name in NAMES}
    layout = make_layout(GROUPS, hostvars.__getitem__, {"vip": "192.0.2.100"}).as_dict()
    return module.Step.plan(None, {"cluster": layout}, {"groups": GROUPS, "hostvars": hostvars, **task_vars})


def test_the_outcome_of_site() -> None:
    stale = {registers.KUBELET_CONFIG: {"changed": True, "stale_units": ["kubelet.service"]}}
    site_plan = {
        "hosts": {"cp1": "keep", "cp2": "keep", "w1": "join_worker", "w2": "join_worker", "w3": "keep"},
        "joined": ["w1", "w2"],
        "idle": ["w3"],
        "etcd": {},
        "etcd_order": ["cp2", "cp1"],
        "etcd_outdated": [],
    }
    found = plan(
        site_outcome,
        {"cp1": stale, "w1": stale, "cp2": {registers.ETCD_CONFIG: {"stale_units": ["etcd.service"]}}},
        ansible_play_hosts_all=["cp1", "cp2", "w1", "w2"],
        ansible_play_hosts=["cp1", "cp2", "w1"],
        **{registers.SITE_PLAN: {"plan": site_plan}},
    )
    assert found["changed_hosts"] == ["cp1", "w1", "w2"]
    assert found["joined"] == ["w1"], "w2 has failed"
    assert list(found["node_settings"]) == ["cp1", "cp2", "w1", "w3"]
    assert found["outdated_units"] == {"cp1": ["kubelet.service"], "cp2": [], "w1": [], "w2": []}
    assert found["etcd_restarts"] == ["cp2"]


def test_a_dead_monitor_stays_a_peer_and_a_dead_control_plane_signs_nothing() -> None:
    facts = {registers.MONITORING_FACTS: {"node": {"os": {"id": "debian", "version": "13"}}}}
    found = plan(monitoring_plan, {"m1": facts}, ansible_play_hosts=["m1", "cp2"])
    assert found["monitors"] == [{"name": "m1", "inputs": {"peers": ["192.0.2.7"], "http2_option": True}}]
    assert (found["readers"], found["ca_host"]) == (["192.0.2.6", "192.0.2.7"], "cp2")
    assert set(found["targets"]) == set(NAMES)
