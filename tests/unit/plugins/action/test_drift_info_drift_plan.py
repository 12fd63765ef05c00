# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Manual changes to a node's files, and the plans that name them."""

from __future__ import annotations

import json
import os
from dataclasses import replace
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import NodeInfo, parse_node_info
from ansible_collections.quorum.kubeadm.plugins.module_utils.drift.difference import EDITED, PENDING, UNLISTED
from ansible_collections.quorum.kubeadm.plugins.module_utils.drift.manifests import compare_manifests
from ansible_collections.quorum.kubeadm.plugins.module_utils.drift.nodes import NodeDrift, desired_kubelet, node_drift
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.etcd_manifest import with_guard, with_uid
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.component_files import ROOT
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.pasteable import RunContext
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.site import drift_plan
from tests.unit import running_cluster
from tests.unit.drift_world import API, FLAGS, KUBELET, Node

ETCD = """kind: Pod
metadata:
  name: etcd
spec:
  containers:
  - command:
    - etcd
    - --initial-advertise-peer-urls=https://10.0.0.21:2380
    - --initial-cluster=cp1=https://10.0.0.21:2380
    - --name=cp1
    name: etcd
"""


@pytest.fixture
def node(tmp_path: Path) -> Node:
    return Node(tmp_path)


def drift_of(node: Node, **inputs: Any) -> NodeDrift:
    facts = parse_node_info("cp1", {"desired": running_cluster.desired(**inputs)})
    return node_drift(facts, node.result(**inputs), desired_kubelet([facts]))


def origins(node: Node, **inputs: Any) -> dict[str, str]:
    drift = drift_of(node, **inputs)
    assert not drift.unchecked
    return {one.id: one.origin for one in drift.differences}


def test_a_second_manifest_is_not_taken_for_an_additional_pod(node: Node) -> None:
    for name in ("kube-apiserver", "kube-vip"):
        pod = {"kind": "Pod", "metadata": {"name": name, "namespace": "kube-system"}}
        node.write(f"/etc/kubernetes/manifests/{name}-new.yaml", json.dumps(pod))
    assert list(origins(node)) == ["unmanaged:/etc/kubernetes/manifests/kube-apiserver-new.yaml"]


def plan(node: Node, operation: str, variables: Any = None, result: Any = None, **inputs: Any) -> str:
    """What drift_plan prints."""
    action = drift_plan.Step(*(MagicMock() for _argument in range(5)))
    display = MagicMock()
    action.messages = RunContext(screen=display)
    edit = {"path": "/etc/default/kubelet", "added": ["--v=9"]}
    facts = {"desired": running_cluster.desired(**inputs), "kubernetes": {"kubelet_edits": [edit]}}
    own = {"__kube_preflight_node": {"node": facts}, "__drift": result or node.result(**inputs), **(variables or {})}
    action.plan({"operation": operation, "nodes": ["cp1"], "control_planes": ["cp1"]}, {"hostvars": {"cp1": own}})
    return "\n".join(call.args[0] for call in display.display.call_args_list)


def test_an_untouched_node_has_no_difference(node: Node) -> None:
    assert origins(node) == {}
    assert plan(node, "upgrade") == ""


def test_a_manifest_from_a_run_with_longer_timeouts_is_no_difference() -> None:
    def differences(field: str) -> list[str]:
        running, desired = ({"etcd": f"{ETCD}    startupProbe:\n      {field}: {value}\n"} for value in (72, 24))
        return [one.id for one in compare_manifests("cp1", {"running": running, "stored": desired, "desired": desired})]

    assert differences("failureThreshold") == []
    assert len(differences("periodSeconds")) == 1


def test_formatting_and_what_kubeadm_derives_from_the_host_are_no_difference(node: Node) -> None:
    pod = yaml.safe_load((node.root / API[1:]).read_text())
    container = pod["spec"]["containers"][0]
    container["args"] = [part for word in container["command"][:0:-1] for part in word.split("=", 1)]
    container["command"] = container["command"][:1]
    container["volumeMounts"].append({"name": "etc-pki-tls-certs", "mountPath": "/etc/pki/tls/certs"})
    node.write(API, "# A comment.\n" + yaml.safe_dump(pod, default_flow_style=None))
    node.edit(KUBELET, "kind:", "resolvConf: /run/systemd/resolve/resolv.conf # A comment.\nkind:")
    assert origins(node) == {}


def test_the_etcd_guard_is_no_difference() -> None:
    running = {"etcd": with_uid(with_guard(ETCD, "cp1=a,cp2=b"), "1234")}
    assert not list(compare_manifests("cp1", {"running": running, "stored": {"etcd": ETCD}, "desired": {"etcd": ETCD}}))


def test_values_that_kubeadm_reformats_are_no_difference(node: Node) -> None:
    written = "imageMinimumGCAge: 2m0s\nregisterWithTaints:\n- effect: NoSchedule\n  key: a"
    node.edit(KUBELET, "imageMinimumGCAge: 0s", written)
    node.stored["kubelet-config"] = (node.root / KUBELET[1:]).read_text()
    taints = [{"key": "a", "effect": "NoSchedule"}]
    assert origins(node, kubelet={"imageMinimumGCAge": "120s", "registerWithTaints": taints}) == {}


def test_every_kind_of_edit_is_found(node: Node) -> None:
    node.add_flag("--oidc-issuer-url=https://login.example.com")
    node.edit(API, "cpu: 250m", "cpu: 1")
    node.edit(API, "    volumeMounts:\n", "    volumeMounts:\n    - {name: own, mountPath: /own}\n")
    node.edit(API, "  volumes:\n", "  volumes:\n  - {name: own, hostPath: {path: /srv/own}}\n")
    node.edit(KUBELET, "kind:", "failSwapOn: false\nkind:")
    node.edit(KUBELET, "mode: Webhook", "mode: AlwaysAllow")
    node.edit(FLAGS, "--node-labels", "--max-pods 50 --node-labels")
    node.write(f"{API}.bak", "")
    node.write("/etc/kubernetes/manifests/.etcd.yaml.swp", "")
    node.write("/etc/systemd/system/kubelet.service.d/override.conf", "[Service]\nCPUQuota=50%\n")
    assert origins(node) == dict.fromkeys(
        (
            "kube-apiserver:--oidc-issuer-url",
            "kube-apiserver:resources.requests.cpu",
            "kube-apiserver:volume=/own",
            "kubelet-config:authorization.mode",
            "kubelet-config:failSwapOn",
            "unmanaged:--max-pods",
            f"unmanaged:{API}.bak",
            "unmanaged:/etc/systemd/system/kubelet.service.d/override.conf",
        ),
        EDITED,
    )


def test_a_change_in_the_inventory_is_not_a_manual_change(node: Node) -> None:
    inputs = {"api_server_args": {"event-ttl": "2h", "profiling": "true"}, "kubelet": {"maxPods": 50}}
    expected = ("kube-apiserver:--event-ttl", "kube-apiserver:--profiling", "kubelet-config:maxPods")
    assert origins(node, **inputs) == dict.fromkeys(expected, PENDING)
    assert plan(node, "upgrade", **inputs) == ""


def test_the_plan_names_an_edit_until_the_inventory_has_it(node: Node) -> None:
    node.add_flag("--event-ttl=2h")
    node.edit(KUBELET, "kind:", "maxPods: 50\nkind:")
    printed = plan(node, "upgrade")
    assert "This run discards 2 settings" in printed
    assert 'To keep it, add event-ttl: "2h" to kube_control_plane_api_server_args' in printed
    assert "kubelet-config:maxPods (cp1)\n      running: 50; inventory: not set" in printed
    assert plan(node, "upgrade", api_server_args={"event-ttl": "2h"}, kubelet={"maxPods": 50}) == ""
    assert plan(node, "upgrade", {"kubelet_config": {"maxPods": 50}}, api_server_args={"event-ttl": "2h"}) == ""


def test_an_edit_that_was_also_made_in_the_config_map_is_named(node: Node) -> None:
    node.add_flag("--event-ttl=2h")
    flag = "  extraArgs:\n  - name: event-ttl\n    value: 2h\n"
    node.stored["kubeadm-config"] = node.stored["kubeadm-config"].replace("  extraArgs:\n", flag, 1)
    assert origins(node) == {"kube-apiserver:--event-ttl": UNLISTED}
    assert "--event-ttl" in plan(node, "upgrade")


def test_an_edit_to_the_config_maps_alone_is_drift_but_no_node_loses_it(node: Node) -> None:
    flag = "  extraArgs:\n  - name: event-ttl\n    value: 2h\n"
    node.stored["kubeadm-config"] = node.stored["kubeadm-config"].replace("  extraArgs:\n", flag, 1)
    node.stored["kubelet-config"] += "maxPods: 50\n"
    assert origins(node) == {"stored:kube-apiserver:--event-ttl": PENDING, "stored:kubelet:maxPods": PENDING}
    assert plan(node, "upgrade") == ""


@pytest.mark.parametrize(("operation", "count"), [("etcd_servers", 1), ("upgrade", 2), ("restart", 3), ("replace", 4)])
def test_a_plan_names_only_what_its_operation_rewrites(node: Node, operation: str, count: int) -> None:
    node.add_flag("--event-ttl=2h")
    node.edit(KUBELET, "kind:", "maxPods: 50\nkind:")
    node.edit(FLAGS, "--node-labels", "--v=4 --node-labels")
    printed = plan(node, operation)
    names = ["kube-apiserver:--event-ttl", "kubelet-config:maxPods", "kubelet:/etc/default/kubelet", "unmanaged:--v"]
    assert [name for name in names if f"  {name} " in printed] == names[:count]


def test_a_file_of_a_component_counts_as_edited_if_it_is_newer_than_the_manifest(node: Node) -> None:
    changes = {
        f"{ROOT}/kube-apiserver/{name}": change for name, change in (("a", "changed"), ("b", "changed"), ("c", "extra"))
    }
    for path, modified in zip(changes, (4e9, 1, 1), strict=True):
        os.utime(node.write(path, "hunter2"), (modified, modified))
    settings = running_cluster.settings()
    facts = NodeInfo("cp1", settings=replace(settings, running=replace(settings.running, file_changes=changes)))
    assert [one.origin for one in node_drift(facts, node.result(), None).differences] == [EDITED, PENDING, UNLISTED]


def test_no_secret_is_returned(node: Node) -> None:
    node.add_flag("--oidc-client-secret=hunter2")
    node.add_flag("--webhook=https://user:hunter2@example.com")
    node.edit(API, "    image:", "    env: [{name: HTTPS_PROXY, value: hunter2}]\n    image:")
    node.edit(API, "  hostNetwork:", "  - {name: kms, args: [hunter2]}\n  hostNetwork:")
    node.edit(API, "  annotations:\n", "  annotations:\n    note: hunter2\n")
    node.edit(KUBELET, "kind:", "staticPodURLHeader: {Authorization: [hunter2]}\nkind:")
    node.edit(FLAGS, "--node-labels", "--manifest-url-header=a:hunter2 --node-labels")
    node.write("/etc/kubernetes/manifests/kube-scheduler.yaml", "a: [hunter2\n")
    assert len(origins(node)) == 8
    assert "hunter2" not in json.dumps(node.result())


def test_an_upgrade_compares_at_the_running_version_and_address(node: Node) -> None:
    node.write("/etc/kubernetes/manifests/etcd.yaml", running_cluster.ETCD)
    assert origins(node, version="1.37.3", etcd_image_tag="3.7.3-0", address="10.0.0.77") == {}
    init, cluster = node.generated_from[-1]
    assert (cluster["kubernetesVersion"], cluster["etcd"]["local"]["imageTag"]) == ("v1.36.3", "3.6.16-0")
    assert init["localAPIEndpoint"]["advertiseAddress"] == "10.0.0.21"


def test_an_edited_advertise_address_is_the_only_difference(node: Node) -> None:
    node.edit(API, "--advertise-address=10.0.0.21", "--advertise-address=10.0.0.99")
    (difference,) = drift_of(node).differences
    assert (difference.item, difference.origin) == ("--advertise-address", EDITED)
    assert node.generated_from[-1][0]["localAPIEndpoint"]["advertiseAddress"] == "10.0.0.21"


def test_what_cannot_be_compared_is_reported(node: Node) -> None:
    node.add_flag("--event-ttl=2h")
    printed = plan(node, "upgrade", api_server_args={"invalid": "true"})
    assert "--event-ttl" in printed
    assert "kubeadm rejects the inventory's configuration" in printed
    node.api.down = True
    printed = plan(node, "upgrade")
    assert "--event-ttl" in printed
    assert "Not compared: kubelet-config (cp1): cannot read the ConfigMap kubelet-config" in printed
    node.install_kubeadm("1.37.10")
    assert "kubeadm 1.37.10 cannot generate manifests for v1.36.3" in plan(node, "upgrade")
    printed = plan(node, "upgrade", result={"failed": True, "msg": "hunter2"})
    assert "could not be read" in printed
    assert "hunter2" not in printed


@pytest.mark.parametrize(
    ("running", "origin"),
    [("a/etcd:3.5.16-0", PENDING), ("a/etcd:3.5.40-0", EDITED), ("b/etcd:3.5.16-0", EDITED), ("a/etcd:mine", EDITED)],
)
def test_an_older_release_of_the_same_image_is_not_a_manual_change(running: str, origin: str) -> None:
    old, new = ({"etcd": f"{ETCD}    image: {image}\n"} for image in (running, "a/etcd:3.5.32-0"))
    (found,) = compare_manifests("cp1", {"running": old, "stored": new, "desired": new})
    assert (found.item, found.origin) == ("image", origin)


def test_a_newer_pin_of_etcd_is_left_to_upgrade() -> None:
    old, new = ({"etcd": f"{ETCD}    image: a/etcd:{version}-0\n"} for version in ("3.6.5", "3.6.14"))
    (found,) = compare_manifests("cp1", {"running": old, "stored": old, "desired": new})
    assert found.playbook == "upgrade"
