"""Proxy settings left in static pods because kubeadm once ran with a proxy in its environment."""

from __future__ import annotations

from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubernetes import proxied_pods
from tests.unit.plugins.module_utils.fake_host import FakeHost
from tests.unit.preflight_world import existing

POD = """spec:
  containers:
  - command:
    - kube-apiserver
    env:
    - name: HTTPS_PROXY
      value: http://me:s3cret@proxy:3128
    image: registry.k8s.io/kube-apiserver:v1.36.3
"""


def test_the_pods_with_a_proxy_are_named_without_its_value(tmp_path: Path) -> None:
    host = FakeHost(tmp_path)
    host.write("/etc/kubernetes/manifests/kube-apiserver.yaml", POD)
    host.write("/etc/kubernetes/manifests/etcd.yaml", POD.replace("HTTPS_PROXY", "GODEBUG"))
    assert proxied_pods(host) == ["kube-apiserver"]
    host.write("/etc/kubernetes/component-patches/kube-apiserver000+strategic.json", '{"name": "HTTPS_PROXY"}')
    assert proxied_pods(host) == [], "the inventory asks for this one"


def test_the_finding_has_the_command_that_mends_it() -> None:
    world = existing()
    world.kubernetes("cp2")["proxied_pods"] = ["kube-apiserver"]
    finding = world.only_finding("proxy", "warning")
    assert finding.host == "cp2"
    assert "kube-apiserver" in finding.found
    assert "quorum.kubeadm.rolling_restart -i INVENTORY -e nodes=cp2" in finding.next_step
