"""Workers join through the VIP, get their labels and taints, and keep no join credentials."""

from __future__ import annotations

import os

from testinfra.host import Host

from lab import settings as lab_settings
from tests.e2e.observer import Observer
from tests.scenarios import scenario_lab

testinfra_hosts = ["ssh://w1"]
LAB = lab_settings.load({**os.environ, "LAB_NAME": scenario_lab(os.environ["MOLECULE_SCENARIO_NAME"])})


def test_the_node_is_ready(host: Host, api: Observer) -> None:
    name = host.backend.get_hostname()
    assert name in api.ready_nodes()
    assert not [taint for taint in api.nodes()[name].spec.taints or () if taint.key.startswith("node.kubernetes.io/")]


def test_nodes_have_their_inventory_labels(api: Observer) -> None:
    zones = {name: node.metadata.labels.get("topology.kubernetes.io/zone") for name, node in api.nodes().items()}
    assert zones == {"cp1": "zone-a", "cp2": "zone-b", "w1": "zone-a"}


def test_a_taint_is_only_on_the_node_that_declares_it(api: Observer) -> None:
    taints = {
        name: [(taint.key, taint.value, taint.effect) for taint in node.spec.taints or ()]
        for name, node in api.nodes().items()
    }
    assert ("dedicated", "gpu", "PreferNoSchedule") in taints["w1"]
    assert ("dedicated", "gpu", "PreferNoSchedule") not in taints["cp2"]


def test_the_kubelet_talks_to_the_vip(host: Host) -> None:
    assert host.service("kubelet").is_running
    assert f"server: https://{LAB.vip}:6443" in host.file("/etc/kubernetes/kubelet.conf").content_string


def test_the_kubelet_read_only_port_is_off(host: Host) -> None:
    assert not host.socket("tcp://0.0.0.0:10255").is_listening
    assert host.run("curl -ks -m 2 -o /dev/null -w '%{http_code}' https://127.0.0.1:10250/pods").stdout in {
        "401",
        "403",
    }


def test_no_join_credentials_are_left(host: Host) -> None:
    assert not host.file("/etc/kubernetes/bootstrap-kubelet.conf").exists
    assert not host.file("/etc/kubernetes/admin.conf").exists
    assert host.check_output("find /run /tmp -name 'kubeadm*' -type f") == ""
    found = host.file("/etc/kubernetes/kubelet.conf")
    assert (found.user, found.mode) == ("root", 0o600)
