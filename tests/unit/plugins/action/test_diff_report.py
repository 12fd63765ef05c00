# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""diff_report: every kind of difference, with the playbook that resolves it."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.pasteable import RunContext
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.health import diff_report
from tests.unit import running_cluster
from tests.unit.drift_world import Node
from tests.unit.preflight_world import ADDRESSES, BALANCERS, PLANES, WORKERS, existing


class Cluster:
    """The results that diff registers on a cluster without drift, until a test changes them."""

    def __init__(self, folder: Path) -> None:
        self.world, self.cp1 = existing().etcd_runs(*PLANES), Node(folder)
        self.inputs: dict[str, Any] = {}
        self.registered: dict[str, dict[str, Any]] = {}
        self.nodes: dict[str, Any] = {name: {"name": name, "kubelet_version": "1.36.3"} for name in (*PLANES, *WORKERS)}
        self.printed = ""

    def run(self, **options: Any) -> dict[str, Any]:
        world = self.world
        world.nodes["cp1"] |= {"running": running_cluster.running(), "desired": running_cluster.desired(**self.inputs)}
        preflight = world.ask()
        plan = {"plan": preflight.plan.as_dict(), "findings": [one.as_dict() for one in preflight.findings]}
        facts = {
            name: {"node": world.nodes[name]} if name in world.nodes else {"unreachable": True} for name in world.hosts
        }
        hostvars = {name: {"__kube_preflight_node": facts[name], **self.registered.get(name, {})} for name in facts}
        hostvars["cp1"]["__drift"] = self.cp1.result(**self.inputs)
        nodes = [name for name in world.hosts if name not in BALANCERS]
        layout = {"nodes": nodes, "load_balancers": BALANCERS, "etcd_hosts": PLANES, "etcd_machines": []}
        given = {name: spec.get("default") for name, spec in diff_report.SPEC.items()}
        given |= {"cluster": layout, "plan": plan, "version": "1.36.3"}
        given |= {"api": {"cluster": {"nodes": list(self.nodes.values())}}, **options}
        action = diff_report.Step(*(MagicMock() for _argument in range(5)))
        display = MagicMock()
        action.messages = RunContext("-i prod", screen=display)
        variables = {"hostvars": hostvars, "ansible_play_hosts_all": list(facts)}
        result = action.plan(given, variables)
        self.printed = "\n".join(call.args[0] for call in display.display.call_args_list)
        return result

    def differences(self, **options: Any) -> dict[str, str]:
        """The playbook for each difference."""
        report = self.run(**options)["report"]
        assert not report["unchecked"]
        return {f"{one['host']} {one['id']}".strip(): one["playbook"] for one in report["differences"]}


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    return Cluster(tmp_path)


def test_a_cluster_that_matches_passes(cluster: Cluster) -> None:
    result = cluster.run(fail=True)
    assert (result["failed"], result["report"]["ok"], cluster.printed) == (False, True, "diff: no differences")


def test_nodes_members_and_versions(cluster: Cluster) -> None:
    cluster.world.add("w3", "worker", "10.0.0.43")
    cluster.world.answers(*(ADDRESSES[name] for name in PLANES))
    cluster.nodes["old"] = cluster.nodes.pop("w2") | {"name": "old"}
    cluster.nodes["w1"]["kubelet_version"] = "1.35.4"
    members = [cluster.world.member("cp1"), cluster.world.member("cp2"), cluster.world.member("w1", name="cp9")]
    cluster.world.etcd_runs("cp1", "cp2", "cp3", members=members)
    found = cluster.differences()
    assert {name: playbook for name, playbook in found.items() if "preflight" not in name} == {
        "w3 nodes:missing": "site",
        "w2 nodes:missing": "replace_node",
        "old nodes:extra": "remove_node",
        "w1 version:kube_version": "upgrade",
        "cp3 etcd-members:missing": "replace_node",
        "cp9 etcd-members:extra": "remove_node",
    }
    assert "ansible-playbook quorum.kubeadm.replace_node -i prod -e nodes=w2" in cluster.printed


def test_a_changed_address_is_found_with_and_without_ssh(cluster: Cluster) -> None:
    cluster.world.kubernetes("w1")["node_ip"] = "10.0.0.77"
    assert cluster.differences() == {"w1 address:kube_node_ip": "move_node"}
    del cluster.world.nodes["w1"]
    cluster.nodes["w1"]["addresses"] = [{"type": "InternalIP", "address": "10.0.0.77"}]
    assert [one["found"] for one in cluster.run()["report"]["differences"]] == [
        "running: 10.0.0.77; inventory: 10.0.0.41"
    ]


def test_each_setting_is_listed_once_with_its_playbook(cluster: Cluster) -> None:
    cluster.inputs = {"api_server_args": {"event-ttl": "2h"}, "cert_sans": ["k8s.example.com"]}
    assert cluster.differences() == {
        "cp1 kube-apiserver:--event-ttl": "rolling_restart",
        "cp1 settings:kube_control_plane_cert_sans": "renew_certificates",
    }


def test_a_setting_that_cannot_change_never_recommends_a_restart(cluster: Cluster) -> None:
    cluster.inputs = {"dns_domain": "other.local"}
    assert cluster.differences() == {"cp1 fixed:kube_dns_domain": ""}
    assert "Set it back" in cluster.printed


def test_an_edited_default_audit_policy_has_no_playbook(cluster: Cluster) -> None:
    cluster.registered["cp1"] = {"__diff_audit_policy": {"changed_files": ["/etc/kubernetes/audit/policy.yaml"]}}
    assert cluster.differences() == {"cp1 unmanaged:/etc/kubernetes/audit/policy.yaml": ""}


def test_settings_of_coredns_and_kube_proxy(cluster: Cluster) -> None:
    result = {"steps": ["coredns: replicas 2 -> 3"], "notes": ["kube-proxy keeps its settings. Next: Repair w1"]}
    assert cluster.differences(core_addons=result) == {"coredns:replicas": "site", "kube-proxy:blocked": ""}


def test_results_of_check_mode(cluster: Cluster) -> None:
    path = "/etc/default/kubelet"
    steps = [f"update {path}", "daemon-reload", f"kubelet.service is running with an outdated {path}"]
    cluster.registered = {
        "w1": {"__kubelet_config": {"steps": steps, "changed_files": [path], "stale_units": ["kubelet.service"]}},
        "lb1": {"__kube_host_config": {"steps": ["sysctl net.ipv4.ip_forward: 0 -> 1"]}},
    }
    # On w2, the inventory has the same flag, so the role has no step.
    for name in WORKERS:
        cluster.world.kubernetes(name)["kubelet_edits"] = [{"path": path, "added": ["--v=9"]}]
    before, after = {"labels": {"a": "1", "b": "1"}, "taints": []}, {"labels": {"a": "1"}, "taints": ["c=:NoSchedule"]}
    objects = [
        {"kind": "DaemonSet", "namespace": "n", "name": name, "action": name} for name in ("changed", "unchanged")
    ]
    addons = {"changed_addons": ["metallb"], "plan": ["metallb 0.16.2: 1 to change", "  change  Pool a", "velero: ok"]}
    labels = {"diff": {"before": {"w2": before}, "after": {"w2": after}}}
    assert cluster.differences(labels=labels, pod_network={"objects": objects}, addons=addons) == {
        f"w1 kubelet:{path}": "rolling_restart",
        "lb1 host:net.ipv4.ip_forward": "site",
        "w2 labels:b": "site",
        "w2 taints:c:NoSchedule": "site",
        "pod-network:DaemonSet/n/changed": "site",
        "add-ons:metallb": "site",
    }
    assert (
        f"kubelet:{path} (w1), manual change\n    added --v=9\n    To keep it, set kubelet_extra_args"
        in cluster.printed
    )
    assert "metallb 0.16.2: 1 to change; change Pool a\n" in cluster.printed


def test_drift_fails_only_on_request_and_unless_it_is_ignored(cluster: Cluster, tmp_path: Path) -> None:
    cluster.cp1.add_flag("--event-ttl=2h")
    assert not cluster.run()["failed"]
    result = cluster.run(fail=True, output="json", output_file=str(tmp_path / "diff.json"))
    assert (result["failed"], result["msg"]) == (True, "diff: 1 difference (1 manual)")
    assert json.loads(cluster.printed) == json.loads((tmp_path / "diff.json").read_text()) == {"diff": result["report"]}
    assert cluster.run(fail=True, ignore=["cp2:kube-apiserver:*"])["failed"]
    assert "cp2:kube-apiserver:* in diff_ignore matches no difference" in cluster.printed
    for pattern in ("cp1:kube-apiserver:*", "*:--event-ttl"):
        result = cluster.run(fail=True, ignore=[pattern])
        assert (result["failed"], len(result["report"]["ignored"])) == (False, 1)


def test_an_incomplete_comparison_does_not_pass(cluster: Cluster) -> None:
    del cluster.world.nodes["w1"]
    cluster.registered = {"w2": {"__containerd_config": {"failed": True, "msg": "no template"}}}
    result = cluster.run(fail=True, api={"failed": True, "msg": "timed out"})
    assert (result["failed"], result["msg"]) == (True, "diff: no differences (3 not compared)")
    assert "Not compared: containerd (w2): no template" in cluster.printed


def test_an_invalid_variable_always_fails(cluster: Cluster) -> None:
    cluster.world.cluster["kube_pod_cidr"] = "ten"
    result = cluster.run()
    assert result["failed"]
    assert "kube_pod_cidr" in result["msg"]
