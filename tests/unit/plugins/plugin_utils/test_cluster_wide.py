# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One host's value must never become that of the whole cluster."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.live_inputs import INPUTS
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.cluster_wide import check_cluster_wide, cluster_wide

GROUPS = {"kube_control_plane": ["cp1", "cp2"], "kube_node": ["w1", "w2"], "kube_lb": ["lb1"], "etcd": ["e1"]}
HOSTS = [host for hosts in GROUPS.values() for host in hosts]
KUBELET = "kube_control_plane_kubelet_config"


def check(name: str, values: dict[str, Any], playbook: str = "site", **variables: Any) -> list[str]:
    hostvars = {host: {name: values[host]} if host in values else {} for host in HOSTS}
    given = {"groups": GROUPS, "hostvars": hostvars, "ansible_play_hosts_all": HOSTS}
    return check_cluster_wide(playbook, given | variables)


@pytest.mark.parametrize("name", cluster_wide(stacked=False))
def test_every_cluster_wide_variable_is_compared(name: str) -> None:
    assert check(name, dict.fromkeys(HOSTS, "a=b")) == []
    with pytest.raises(InputError, match=f"{name} is .* on cp1, w1.*, but .* on cp2"):
        check(name, dict.fromkeys(HOSTS, "a=b") | {"cp2": "a=c"})


def test_every_input_that_is_compared_with_the_cluster_is_cluster_wide() -> None:
    compared = {name for entry in INPUTS for name in entry.variables if not name.startswith("kube_node_")}
    per_host = {f"kube_control_plane_{name}" for name in ("schedulable", "patches", "host_files")}
    assert compared - set(cluster_wide(stacked=True)) <= {"etcd", *per_host}


@pytest.mark.parametrize(
    ("name", "values"),
    [
        (KUBELET, {"cp1": {"maxPods": 20, "failSwapOn": False}, "cp2": '{"failSwapOn": false, "maxPods": 20}'}),
        ("kube_control_plane_cert_sans", {"cp1": ["a", "b"], "cp2": "a,b"}),
        ("kube_control_plane_coredns", {"cp1": "yes"}),
        ("kube_api_port", {"w1": "6443"}),
        ("kube_version", {"cp1": "1.36.3"}),
        ("kube_pod_cidr", {host: "10.1.0.0/16" for host in HOSTS if host != "e1"}),
        ("kube_node_labels", {"w1": {"a": "b"}}),
        ("kube_source_proxy", {"w1": "http://proxy"}),
        ("kubelet_config", {"w1": {"maxPods": 20}}),
        ("etcd_quota_mib", {"e1": 4096}),
    ],
)
def test_accepted(name: str, values: dict[str, Any]) -> None:
    assert check(name, values) == []


@pytest.mark.parametrize(
    ("name", "values", "says"),
    [
        (KUBELET, {"cp2": {"maxPods": 20}}, "not set on cp1, but another value on cp2.*use kubelet_config"),
        (KUBELET, {"w1": {"maxPods": 20}}, "not set on cp1, cp2, but another value on w1"),
        ("kube_cni", {"cp1": "cilium", "cp2": "cilium"}, 'not set on w1, w2, lb1, but "cilium" on cp1, cp2'),
        ("kube_version", {"cp1": "1.36.3", "e1": "1.35.4"}, '"1.36.3" on cp1, but "1.35.4" on e1'),
        ("kube_addons", {"cp1": [{"name": "a", "settings": {"password": "hunter2"}}]}, "another value on cp1"),
    ],
)
def test_refused(name: str, values: dict[str, Any], says: str) -> None:
    with pytest.raises(InputError, match=says) as refusal:
        check(name, values)
    assert "hunter2" not in str(refusal.value)


def test_the_members_of_a_stacked_etcd_must_agree() -> None:
    with pytest.raises(InputError, match="etcd_quota_mib"):
        check("etcd_quota_mib", {"cp1": 4097}, groups={**GROUPS, "etcd": []})


def test_a_limit_hides_only_workers() -> None:
    assert check("kube_cni", {"w2": "cilium"}, ansible_play_hosts_all=["w1"]) == []
    with pytest.raises(InputError):
        check("kube_cni", {"cp2": "cilium"}, ansible_play_hosts_all=["w1"])


def test_a_restore_stops_only_if_the_hosts_disagree_about_which_cluster_this_is() -> None:
    (warning,) = check(KUBELET, {"cp2": {"maxPods": 20}}, "restore_etcd")
    assert KUBELET in warning
    with pytest.raises(InputError, match="kube_vip"):
        check("kube_vip", {"cp1": "192.0.2.1", "cp2": "192.0.2.2"}, "restore_etcd")
