"""Which changes restart Cilium and Calico, and that a new release of the collection restarts neither in `site`."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network import calico, cilium
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.restarts import without_new_restarts
from tests.unit.plugins.module_utils.pod_network.test_pod_network import found, network

Object = dict[str, Any]
SUM, ENVOY_SUM = "cilium.io/cilium-configmap-checksum", "cilium.io/cilium-envoy-configmap-checksum"


def config(name: str, **data: str) -> Object:
    return {"kind": "ConfigMap", "metadata": {"name": name, "namespace": "kube-system"}, "data": data}


def workload(kind: str, name: str, annotations: dict[str, str], **spec: Any) -> Object:
    template = {"metadata": {"annotations": annotations or None}, "spec": spec}
    return {"kind": kind, "metadata": {"name": name, "namespace": "kube-system"}, "spec": {"template": template}}


def chart(agent: str = "a", envoy: str = "a", *, rolls: bool = True) -> list[Object]:
    mounts = {name: [{"configMap": {"name": name}}] for name in ("cilium-config", "envoy-config")}
    return [
        config("cilium-config", **dict.fromkeys(agent, "true")),
        config("envoy-config", bootstrap=envoy),
        workload("DaemonSet", "cilium", {SUM: agent}, volumes=mounts["cilium-config"]),
        workload("DaemonSet", "envoy", {ENVOY_SUM: envoy} if rolls else {}, volumes=mounts["envoy-config"]),
        workload("Deployment", "operator", {SUM: agent} if rolls else {}, volumes=mounts["cilium-config"]),
    ]


def changed(live: list[Object], desired: list[Object]) -> list[str]:
    paths = {f"/{obj['kind'].lower()}s/{obj['metadata']['name']}": obj for obj in live}
    applied = without_new_restarts(lambda path: paths.get(path.partition("kube-system")[2]), desired)
    return [obj["metadata"]["name"] for obj in applied if obj not in live]


def test_every_component_of_cilium_restarts_with_its_configuration() -> None:
    values = cilium.chart_values(network(kube_cni_cilium_l7=True))
    assert values["operator"]["rollOutPods"] is values["envoy"]["rollOutPods"] is True
    assert values["hubble"]["relay"]["rollOutPods"] is values["envoy"]["enabled"] is True


@pytest.mark.parametrize("rolls", [True, False], ids=["current release", "earlier release"])
def test_only_a_changed_configuration_restarts_cilium(rolls: bool) -> None:
    live = chart("ab", rolls=rolls)
    assert changed(live, chart("ab")) == []
    assert changed(live, chart("abc")) == changed(live, chart("a")) == ["cilium-config", "cilium", "operator"]
    assert changed(live, chart("ab", envoy="b")) == ["envoy-config", "envoy"]


def test_an_interrupted_change_still_restarts_the_operator() -> None:
    live = [chart("ab")[0], *chart(rolls=False)[1:]]
    assert changed(live, chart("ab")) == ["cilium", "operator"]


def test_a_new_cluster_gets_everything() -> None:
    assert without_new_restarts(lambda _path: None, chart()) == chart()


def test_beside_flannel_cilium_taints_no_node() -> None:
    assert cilium.chart_values(network(kube_cni_is_second=True))["operator"]["setNodeTaints"] is False
    assert "setNodeTaints" not in cilium.chart_values(network())["operator"]


def test_cilium_must_serve_every_family_of_the_cluster() -> None:
    both = {"kube_cni": "cilium", "kube_pod_cidr": "10.244.0.0/16,fd00:10:244::/56"}
    pool: dict[str, Any] = {"kube_cni_cilium_pod_cidr": "10.245.0.0/16"}
    assert not found(None, new=True, **both)
    assert not found(kube_cni="cilium", **pool)
    (finding,) = found(None, new=True, **both, **pool)
    assert (finding.level, finding.next_step[:31]) == ("fatal", "Remove kube_cni_cilium_pod_cidr")
    assert [one.level for one in found(None, new=False, **both, **pool)] == ["warning"]
    (finding,) = found(None, new=True, **both, kube_cni_cilium_values={"ipv4": {"enabled": False}})
    assert finding.next_step == "Remove ipv4.enabled from kube_cni_cilium_values"


def fitted(**values: Any) -> list[Object]:
    installer = {"name": "install-cni", "image": "cni", "env": [{"name": "SLEEP", "value": "false"}]}
    node = workload(
        "DaemonSet",
        "calico-node",
        {},
        initContainers=[installer],
        containers=[{"name": "calico-node", "image": "node"}],
    )
    return calico.fit_manifest([config("calico-config", veth_mtu="0"), node], network(kube_cni="calico", **values))[1:]


def test_calico_installs_no_plugin_of_the_collection_but_is_not_restarted_for_that() -> None:
    assert changed(fitted(), fitted()) == []
    live = fitted()
    skip = live[1]["spec"]["template"]["spec"]["initContainers"][0]["env"].pop()
    assert skip == {"name": "SKIP_CNI_BINARIES", "value": "flannel,host-local,loopback,portmap,tuning"}
    assert changed(live, fitted()) == []


def test_calicos_mtu_restarts_it() -> None:
    assert fitted(kube_cni_calico_mtu="1370")[0]["data"] == {"veth_mtu": "1370"}
    assert changed(fitted(), fitted(kube_cni_calico_mtu=1370)) == ["calico-config", "calico-node"]
    assert changed(fitted(kube_cni_calico_mtu=1370), fitted()) == ["calico-config", "calico-node"]


@pytest.mark.parametrize("mtu", [100, -1, 70000, "auto", "", 1400.5, True])
def test_an_mtu_that_calico_cannot_use_is_refused(mtu: object) -> None:
    with pytest.raises(InputError, match=r"kube_cni_calico_mtu.*from 576 to 65535"):
        fitted(kube_cni_calico_mtu=mtu)
