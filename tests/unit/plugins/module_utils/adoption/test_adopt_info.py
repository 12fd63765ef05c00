# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every setting of a node is carried into a variable, or refused by name."""

from __future__ import annotations

import json
from collections.abc import Callable

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import report
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.hosts import survey_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.survey import Survey, parse_survey
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Shell, alternatives_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.drift.kubelet import fields_of
from tests.unit.hand_built import API, ETCD, KUBELET_UNIT, MANAGER, RELEASE, SCHEDULER, HandBuiltNode, request

DROP_IN = "/etc/systemd/system/kubelet.service.d/20-own.conf"
SECRET = "hunter2"
PROXY = f"HTTPS_PROXY=http://me:{SECRET}@proxy:3128"


def refusals(node: HandBuiltNode) -> str:
    return "\n".join(found for found, _step in node.survey().refusals)


def test_a_cluster_from_the_guide_needs_only_the_basic_variables() -> None:
    survey = HandBuiltNode("cp1").survey()
    assert (survey.refusals, survey.host_variables) == ([], {})
    variables = survey.cluster_variables
    assert (variables["kube_vip"], variables["kube_api_port"], variables["kube_cni"]) == ("10.0.0.21", 6443, "none")
    assert [name for name, value in variables.items() if value and isinstance(value, (dict, list))] == []
    assert (variables["kube_control_plane_encryption_at_rest"], variables["kube_control_plane_audit"]) == (False, {})


def test_edited_flags_and_volumes_are_carried_over() -> None:
    node = HandBuiltNode("cp1")
    node.add_flags(API, "--event-ttl", "2h", "--service-account-issuer=a", "--service-account-issuer=b")
    node.add_flags(ETCD, "--quota-backend-bytes=4294967296", "--snapshot-count=5000")
    node.mount(API, "audit-log", "/var/log/audit")
    survey = node.survey()
    assert survey.refusals == []
    variables = survey.cluster_variables
    assert variables["kube_control_plane_api_server_args"] == {"event-ttl": "2h", "service-account-issuer": ["a", "b"]}
    assert (variables["etcd_quota_mib"], variables["kube_control_plane_etcd_args"]) == (
        4096,
        {"snapshot-count": "5000"},
    )
    (volume,) = variables["kube_control_plane_volumes"][API]
    assert (volume["name"], volume["readOnly"], volume["pathType"]) == ("adopted-audit-log", False, "Directory")


def test_a_default_of_etcd_does_not_become_a_patch_that_would_override_its_variable() -> None:
    node = HandBuiltNode("cp1")
    node.add_flags(ETCD, "--quota-backend-bytes=2147483648")
    survey = node.survey()
    assert (survey.refusals, survey.cluster_variables["etcd_quota_mib"]) == ([], 2048)
    assert "kube_control_plane_patches" not in survey.cluster_variables
    assert "the default of --quota-backend-bytes" in str(survey.differences)


def test_encryption_and_the_audit_log_are_kept_and_backed_up() -> None:
    node, files = HandBuiltNode("cp1"), ["/etc/kubernetes/audit/policy.yaml", "/etc/kubernetes/enc/enc.yaml"]
    node.add_flags(API, f"--audit-policy-file={files[0]}", f"--encryption-provider-config={files[1]}")
    node.add_flags(ETCD, "--listen-metrics-urls=http://0.0.0.0:2381")
    survey = node.survey()
    variables = survey.cluster_variables
    assert (survey.refusals, list(variables["kube_control_plane_api_server_args"].values())) == ([], files)
    assert variables["etcd_backup_pki_paths"] == ["/etc/kubernetes/pki", "/etc/kubernetes/encryption", *files]
    assert variables["kube_control_plane_etcd_args"] == {"listen-metrics-urls": "http://0.0.0.0:2381"}
    text = "\n".join([*report.difference_lines(request(node)), *report.path_lines(request(node), ["inventory"])])
    assert [claim for claim in ("not encrypted", "no audit log", "enable_encryption") if claim in text] == []


def test_other_edits_become_patches_without_secrets_and_own_addresses() -> None:
    node = HandBuiltNode("cp1")
    peers = {"name": "NO_PROXY", "value": "10.0.0.21,10.0.0.22"}
    node.container(API).update(env=[{"name": "TOKEN", "value": SECRET}, peers], resources={"limits": {"cpu": "1"}})
    node.add_flags(ETCD, "--listen-metrics-urls=http://10.0.0.21:2381", "--quota-backend-bytes=1000")
    survey = node.survey()
    patches = survey.cluster_variables["kube_control_plane_patches"]
    env = [{"name": "TOKEN", "value": "${kept:kube-apiserver:TOKEN}"}, peers]
    assert patches[API] == [
        {"spec": {"containers": [{"name": API, "env": env, "resources": {"limits": {"cpu": "1"}}}]}}
    ]
    flags = ["--listen-metrics-urls=http://${node_address}:2381", "--quota-backend-bytes=1000"]
    assert (survey.refusals, [entry["value"] for entry in patches[ETCD]]) == ([], flags)
    assert SECRET not in json.dumps(survey.as_dict())


def test_a_change_that_the_plan_does_not_print_is_refused() -> None:
    node, rendered = HandBuiltNode("cp1"), HandBuiltNode("cp1")
    node.add_flags(API, "--event-ttl=2h")
    rendered.add_flags(API, "--profiling=false")
    survey = survey_host(node.files(), lambda _documents: rendered.files()["control_plane"]["running"])
    assert [found.partition(" in ")[0] for found, _step in survey.refusals] == [
        "the next restart would change --event-ttl"
    ]


def test_empty_values_that_turn_a_default_off_are_kept() -> None:
    node, off = HandBuiltNode("cp1"), {"resolvConf": "", "enforceNodeAllocatable": []}
    node.stored_kubelet |= off
    node.kubelet_config |= off
    timeouts = {"tcpEstablishedTimeout": "0s", "tcpCloseWaitTimeout": None, "udpTimeout": "0s"}
    node.kube_proxy["config.conf"] = json.dumps({"conntrack": timeouts})
    survey = node.survey()
    variables = survey.cluster_variables
    assert (survey.refusals, variables["kube_control_plane_kubelet_config"]) == ([], off)
    assert variables["kube_control_plane_kube_proxy_config"] == {"conntrack": {"tcpEstablishedTimeout": "0s"}}


def test_the_settings_of_one_node_become_its_own_variables() -> None:
    node = HandBuiltNode("w1")
    node.kubelet["command"] += ["--node-ip=10.0.0.41", "--max-pods", "90", "--v=2"]
    node.kubelet["files"]["/var/lib/kubelet/kubeadm-flags.env"] = 'KUBELET_KUBEADM_ARGS="--node-ip=10.0.0.41 --v=2"'
    node.kubelet_config |= {"failSwapOn": False, "resolvConf": "/run/systemd/resolve/resolv.conf"}
    node.found = {"has_swap": True, "hostname": "other"}
    assert node.survey().host_variables == {
        "kubelet_extra_args": ["--max-pods=90", "--v=2"],
        "kubelet_config": {"failSwapOn": False},
        "kube_host_swap": "keep",
        "kube_host_set_hostname": False,
    }


def test_an_endpoint_behind_kube_vip_stays() -> None:
    node = HandBuiltNode("cp1")
    node.cluster |= {"controlPlaneEndpoint": "api.example.com:8443"}
    node.top = {"static_pods": ["/etc/kubernetes/manifests/kube-vip.yaml"]}
    node.plane = {"certificate_names": ["cp1", "api.example.com", "added-by-hand.example.com"]}
    survey = node.survey()
    variables = survey.cluster_variables
    assert (survey.refusals, variables["kube_vip"], variables["kube_api_port"]) == ([], "api.example.com", 8443)
    assert variables["kube_control_plane_cert_sans"] == ["added-by-hand.example.com"]
    assert "kube-vip.yaml stays" in str(survey.differences)


def test_a_newer_etcd_is_not_downgraded() -> None:
    node = HandBuiltNode("cp1")
    newer = f"{RELEASE.etcd.rpartition('.')[0]}.99-0"
    for pods in (node.pods, node.plain):
        pods[ETCD]["spec"]["containers"][0]["image"] = f"registry.k8s.io/etcd:{newer}"
    assert node.survey().cluster_variables["kube_control_plane_etcd_image_tag"] == newer


REFUSED: dict[str, Callable[[HandBuiltNode], object]] = {
    "--v: it is given more than once": lambda node: node.container(SCHEDULER).update(
        command=[SCHEDULER, "--v=1", "--v=2"]
    ),
    "lacks kubeadm's --authorization-mode": lambda node: node.container(API)["command"].pop(),
    "does not run etcd as kubeadm does": lambda node: node.container(ETCD)["command"].insert(0, "nice"),
    "has --data-dir=/data": lambda node: node.add_flags(ETCD, "--data-dir=/data"),
    "featureGates.A": lambda node: node.cluster.update(featureGates={"A": True}),
    "contradicts kubeadm-config": lambda node: node.cluster.update(etcd={"external": {}}),
    "ca.key is missing": lambda node: node.plane.update(missing_keys=["/etc/kubernetes/pki/ca.key"]),
    "cannot generate manifests": lambda node: node.plane.update(plain={}),
    "etcd.yaml.bak": lambda node: node.top.update(
        static_pods=["/etc/kubernetes/manifests/etcd.yaml.bak"],
        second_manifests=[
            {"path": "/etc/kubernetes/manifests/etcd.yaml.bak", "pod": "kube-system/etcd", "original": "etcd.yaml"}
        ],
    ),
    "/etc/default/kubelet has a custom": lambda node: node.kubelet["files"].update({"/etc/default/kubelet": PROXY}),
    "custom Environment": lambda node: node.kubelet["unit_files"].update({KUBELET_UNIT: f"Environment={PROXY}"}),
    "sets ExecStart": lambda node: node.kubelet["unit_files"].update({DROP_IN: "ExecStart=\n"}),
    "--root-dir=/data": lambda node: node.kubelet["command"].append("--root-dir=/data"),
    "--storage-driver-password": lambda node: node.kubelet["command"].append(f"--storage-driver-password={SECRET}"),
    "has staticPodURLHeader": lambda node: node.kubelet_config.update(staticPodURLHeader={"a": [SECRET]}),
    "another clusterDNS": lambda node: node.kubelet_config.update(clusterDNS=["10.0.0.53"]),
    "changed after kubelet started": lambda node: node.kubelet.update(stale="/etc/default/kubelet"),
    "crio.sock": lambda node: node.kubelet_config.update(containerRuntimeEndpoint="unix:///run/crio/crio.sock"),
    "runs from /opt/bin/containerd": lambda node: node.containerd.update(command=["/opt/bin/containerd"]),
    "runs with --config": lambda node: node.containerd.update(command=["/usr/bin/containerd", "--config=/a.toml"]),
    "cgroupfs": lambda node: node.containerd.update(systemd_cgroup=False),
    "Docker has 2 containers": lambda node: node.containerd.update(docker_containers=2),
    "containerd is 1.6.20": lambda node: node.versions.update(containerd="1.6.20"),
    "cannot read the cluster's configuration": lambda node: node.top.update(problem="expired"),
}


@pytest.mark.parametrize("words", REFUSED)
def test_what_no_variable_expresses_is_refused_by_name(words: str) -> None:
    node = HandBuiltNode("cp1")
    REFUSED[words](node)
    assert words in refusals(node)
    assert SECRET not in json.dumps(node.survey().as_dict())


def test_containerd_may_name_its_default_configuration() -> None:
    node = HandBuiltNode("w1")
    node.containerd["command"] = ["/usr/bin/containerd", "--config", "/etc/containerd/config.toml"]
    assert node.survey().refusals == []


def test_following_the_advice_for_an_uncarried_setting_never_starts_containerd_without_it() -> None:
    node = HandBuiltNode("w1")
    node.containerd["uncarried"] = ["root"]
    ((_found, step),) = node.survey().refusals
    assert "Leave it in config.toml, and do not restart containerd" in step
    assert "version = 3" in step


def test_a_refusal_keeps_its_actions_on_the_way_to_the_plan() -> None:
    survey, command = Survey(), Shell("kubeadm init phase upload-config all")
    survey.refuse("a ConfigMap is missing", NextStep("Store it: ", command))
    survey.refuse("a key is missing", "Copy it")
    received = parse_survey(json.loads(json.dumps(survey.as_dict())))
    assert received == survey
    assert [alternatives_of(step) for _found, step in received.refusals] == [((command,),), ()]


def test_what_stays_on_the_node_is_accepted() -> None:
    node = HandBuiltNode("w1")
    node.kubelet["unit_files"][DROP_IN] = "[Service]\nEnvironment=HTTPS_PROXY=a\n"
    node.containerd |= {"restricts_oom": True, "sandbox": "a/pause:3"}
    assert refusals(node) == ""
    assert node.survey().host_variables == {
        "containerd_restrict_oom_score_adj": True,
        "containerd_sandbox_image": "a/pause:3",
    }


def test_containerd_1_7_keeps_its_configuration_until_its_upgrade() -> None:
    node = HandBuiltNode("w1")
    node.versions["containerd"] = "1.7.24"
    assert refusals(node) == ""
    assert node.survey().differences == [
        [f"containerd is 1.7.24 instead of {RELEASE.containerd}", "upgrade_containerd"]
    ]


def test_a_default_kubeone_cluster_is_accepted() -> None:
    node = HandBuiltNode("cp1")
    node.add_flags(API, "--kubelet-certificate-authority=/etc/kubernetes/pki/ca.crt", "--profiling=false")
    node.add_flags(MANAGER, "--flex-volume-plugin-dir=/var/lib/kubelet/volumeplugins")
    node.mount(MANAGER, "flexvolume-dir", "/var/lib/kubelet/volumeplugins")
    node.container(ETCD)["env"] = node.cluster["etcd"]["local"]["extraEnvs"] = [
        {"name": "ETCDCTL_CACERT", "value": "a"}
    ]
    for config in (node.stored_kubelet, node.kubelet_config):
        config |= {"serverTLSBootstrap": True, "clusterDNS": ["169.254.20.10"]}
    node.container(MANAGER)["env"] = [{"name": "SSL_CERT_FILE", "value": "/etc/ssl/certs/ca-certificates.crt"}]
    node.add_flags(ETCD, "--experimental-compact-hash-check-enabled=true", "--experimental-corrupt-check-time=240m")
    node.kubelet["command"] += ["--volume-plugin-dir=/var/lib/kubelet/volumeplugins", "--pod-max-pids=-1"]
    survey = node.survey()
    assert survey.refusals == []
    assert survey.cluster_variables["kube_kubelet_serving_certificates"] is True
    assert survey.cluster_variables["kube_control_plane_kubelet_config"]["clusterDNS"] == ["169.254.20.10"]
    assert "kube_control_plane_volumes" not in survey.cluster_variables
    for name in ("ETCDCTL_CACERT", "SSL_CERT_FILE"):
        assert name in str(survey.cluster_variables["kube_control_plane_patches"])


def test_other_paths_than_kubeadms_and_kubesprays_are_refused() -> None:
    node = HandBuiltNode("cp1")
    node.cluster["certificatesDir"] = "/srv/ssl"
    node.kubelet["command"] = ["/opt/bin/kubelet", "--config=/etc/kubernetes/kubelet-config.yaml"]
    for words in ("certificatesDir: /srv/ssl", "/opt/bin/kubelet"):
        assert words in refusals(node)
    assert "docs/install.md#migrate" in str(node.survey().refusals)


def test_a_distribution_without_kubeadm_is_refused() -> None:
    ((found, step),) = survey_host({"state": "none", "tool": "k3s"}).refusals
    assert "k3s" in found
    assert "Build a new cluster" in step


def test_kubeadms_spelling_of_the_socket_is_not_drift() -> None:
    own, default = (
        {"containerRuntimeEndpoint": f"unix://{run}/containerd/containerd.sock"} for run in ("/run", "/var/run")
    )
    assert fields_of(default) == fields_of(own)
    assert fields_of({"containerRuntimeEndpoint": ""}) == {}
