# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The desired cluster settings, from a control plane node's variables or from the shared variables only."""

from __future__ import annotations

from typing import Any

from ansible.errors import AnsibleError

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.live_inputs import SITE, find_differences
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.running_settings import parse_settings
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import desired_settings as subject
from tests.unit.preflight_world import CLUSTER
from tests.unit.running_cluster import desired, running


def same(value: Any) -> Any:
    return value


def test_a_host_without_the_variable_is_no_control_plane() -> None:
    assert subject.read("wanted", {}, same) == {}


def test_a_play_without_the_roles_settings_compares_nothing() -> None:
    assert subject.read("wanted", {"wanted": {"documents": [], "join_endpoint": ""}}, same) == {}


def test_a_secret_flag_loses_its_value() -> None:
    read = subject.read("wanted", {"wanted": desired(api_server_args={"my-token": "geheim", "v": 2})}, same)
    assert "geheim" not in str(read)
    assert "my-token" in str(read)


def test_a_template_that_fails_is_told() -> None:
    def fails(_value: Any) -> Any:
        raise AnsibleError("kube_version 9.9.9\n is unknown")

    assert subject.read("wanted", {"wanted": {}}, fails) == {"problem": "kube_version 9.9.9 is unknown"}


def found(**changed: Any) -> list[str]:
    """Compare with the cluster's stored settings, as in a run that includes no control plane nodes."""
    wanted = subject.from_cluster({**CLUSTER, **changed})
    settings = parse_settings({"running": {"stored": {"cluster": running()["stored"]["cluster"]}}, "desired": wanted})
    return [one.found for one in find_differences("", settings, SITE)] if settings else []


def test_the_shared_variables_are_enough_for_what_cannot_change() -> None:
    assert found() == []
    assert found(kube_dns_domain="other.example") == [
        "kube_dns_domain is other.example, but the running cluster has cluster.local"
    ]
    assert subject.from_cluster({}) == {}


def test_only_control_planes_have_settings_which_include_the_pod_network_and_the_topology() -> None:
    groups = {"kube_control_plane": ["cp1"], "etcd": ["etcd1"]}
    variables = {"wanted": {"documents": desired()["documents"]}, "groups": groups, "kube_cni": "cilium"}
    assert subject.read("wanted", {**variables, "inventory_hostname": "w1"}, same) == {}
    read = subject.read("wanted", {**variables, "inventory_hostname": "cp1", "kube_cni_cilium_routing": "native"}, same)
    assert (read["pod_network"], read["pod_pool"], read["external_etcd"]) == (["cilium", "native"], "", True)
