# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The objects in the API that hold the endpoint."""

from __future__ import annotations

from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint import cluster as places
from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint import edits, references
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import (
    KubeadmError,
    RefusedError,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubeconfig_text import with_server
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.endpoint_change import (
    Endpoint,
    EndpointChange,
)
from tests.unit.doubles.api import FakeApi

OLD, NEW = "192.0.2.10:6443", "192.0.2.20:8443"
TARGET = Endpoint("192.0.2.20", 8443, NEW)
KUBECONFIG = f"clusters:\n- cluster:\n    certificate-authority: /ca.crt\n    server: https://{OLD}\n  name: default\n"
STORED = f"""apiServer:
  certSANs:
  - 192.0.2.10
  - localhost
  extraArgs:
  - name: event-ttl
    value: 24h
clusterName: kubernetes
controlPlaneEndpoint: {OLD}
kind: ClusterConfiguration
"""
FLANNEL = "/apis/apps/v1/namespaces/kube-flannel/daemonsets/flannel"
PROXY = "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy"


@pytest.mark.parametrize("text", [STORED, "apiServer: {}\nkind: ClusterConfiguration\n", "kind: ClusterConfiguration"])
@pytest.mark.parametrize("host", ["192.0.2.20", "[fd00::1]", "api.example.com", "no"])
def test_only_the_endpoint_and_the_names_change_in_the_stored_configuration(text: str, host: str) -> None:
    names = [host.strip("[]"), "localhost"]
    edited = edits.with_endpoint(text, f"{host}:443", names)
    expected = yaml.safe_load(text) | {"controlPlaneEndpoint": f"{host}:443"}
    expected["apiServer"] = expected.get("apiServer", {}) | {"certSANs": names}
    assert yaml.safe_load(edited) == expected
    assert edits.with_endpoint(edited, f"{host}:443", names) == edited


def test_a_layout_that_kubeadm_does_not_write_is_refused() -> None:
    with pytest.raises(RefusedError, match="cannot be stored safely"):
        edits.with_endpoint('{"kind": "ClusterConfiguration"}', NEW, ["192.0.2.20"])
    with pytest.raises(RefusedError, match="cannot be edited safely"):
        with_server(KUBECONFIG * 2, NEW, "admin.conf")


@pytest.mark.parametrize(
    ("address", "text", "found"),
    [
        ("192.0.2.10", "https://192.0.2.10:6443", True),
        ("192.0.2.10", "Use 192.0.2.10.", True),
        ("192.0.2.10", "192.0.2.100 1192.0.2.10", False),
        ("192.0.2.10:6443", "192.0.2.10:64431 192.0.2.10:8443", False),
        ("api.example.com", "API.example.com:443", True),
        ("api.example.com", "old.api.example.com api.example.com.au new-api.example.com", False),
        ("fd00::10", "https://[fd00::10]:6443", True),
        ("fd00::10", "fd00::10:1 fd00::100", False),
    ],
)
def test_a_reference_is_the_whole_address(address: str, text: str, found: bool) -> None:
    config_map = {"metadata": {"namespace": "ci", "name": "deploy"}, "data": {"server": text}}
    assert references.find_references("ConfigMap", [config_map], [address]) == ["ConfigMap ci/deploy"] * found


def test_a_port_is_found_in_the_variables_of_a_client_library() -> None:
    change = EndpointChange(Endpoint("192.0.2.10", 8443, "192.0.2.10:8443"), Endpoint("192.0.2.10", 6443, OLD))
    assert references.retired_addresses(change, ()) == [OLD]
    assert references.find_references("DaemonSet", [daemon_set("flannel")], [OLD]) == ["DaemonSet x/flannel"]


def daemon_set(name: str) -> dict[str, Any]:
    env = [
        {"name": references.HOST_VARIABLE, "value": "192.0.2.10"},
        {"name": references.PORT_VARIABLE, "value": "6443"},
    ]
    return {
        "metadata": {"namespace": "x", "name": name},
        "spec": {
            "template": {"spec": {"initContainers": [{"name": "init", "env": env}], "containers": [{"name": "a"}]}}
        },
        "status": {"desiredNumberScheduled": 2, "updatedNumberScheduled": 2, "numberAvailable": 2},
    }


def running_cluster() -> FakeApi:
    config = {"metadata": {"resourceVersion": "1", "annotations": {}}, "data": {"kubeconfig.conf": KUBECONFIG}}
    return FakeApi({places.PROXY_CONFIG: config, PROXY: daemon_set("kube-proxy"), FLANNEL: daemon_set("flannel")})


def test_kube_proxy_restarts_once_even_if_the_run_is_killed_after_its_config_map_has_changed() -> None:
    api = running_cluster()
    cluster = places.ClusterEndpoint(api, "flannel", 10)
    api.on(f"PATCH {PROXY}", KubeadmError("killed"), None)
    with pytest.raises(KubeadmError):
        cluster.switch_kube_proxy(NEW)
    api.requests.clear()
    assert [cluster.switch_kube_proxy(NEW), cluster.switch_kube_proxy(NEW)] == [True, False]
    assert len(api.sent(f"PATCH {PROXY}")) == 1
    assert api.objects[places.PROXY_CONFIG]["data"]["kubeconfig.conf"] == KUBECONFIG.replace(OLD, NEW)


def test_only_a_managed_pod_network_is_patched_and_a_stalled_rollout_fails() -> None:
    api = running_cluster()
    assert not places.ClusterEndpoint(api, "none", 10).switch_pod_network(TARGET)
    api.objects[FLANNEL]["status"]["numberAvailable"] = 1
    with pytest.raises(KubeadmError, match="has stalled"):
        places.ClusterEndpoint(api, "flannel", 10, lambda _seconds: None).switch_pod_network(TARGET)
    ((path, body),) = [(request.path, request.body) for request in api.writes]
    (container,) = body["spec"]["template"]["spec"].pop("initContainers")
    assert (path, body["spec"]["template"]["spec"]) == (FLANNEL, {})
    assert references.configured_endpoint(references.environment(container)) == NEW
