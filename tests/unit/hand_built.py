# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The results of adopt_info for a cluster that was built with the kubeadm guide."""

from __future__ import annotations

import copy
import json
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import kubelet_config, plan, stored
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.hosts import survey_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import release_for

VERSION = "1.36.3"
RELEASE = release_for(VERSION)
API, MANAGER, SCHEDULER, ETCD = "kube-apiserver", "kube-controller-manager", "kube-scheduler", "etcd"
ADDRESSES = {"cp1": "10.0.0.21", "cp2": "10.0.0.22", "cp3": "10.0.0.23", "w1": "10.0.0.41"}
KUBELET_UNIT = "/usr/lib/systemd/system/kubelet.service"
Document = dict[str, Any]


def pod(name: str, *flags: str) -> Document:
    tag = f"{RELEASE.etcd}-0" if name == ETCD else f"v{VERSION}"
    container = {"name": name, "image": f"registry.k8s.io/{name}:{tag}", "command": [name, *flags], "volumeMounts": []}
    return {"metadata": {"name": name}, "spec": {"containers": [container], "volumes": []}}


def as_yaml(document: Mapping[str, Any]) -> str:
    """Format the document as kubeadm does, because some readers match lines."""
    return str(yaml.safe_dump(document))


class HandBuiltNode:
    """One node's documents, which a test can edit before it calls survey()."""

    def __init__(self, name: str) -> None:
        self.name, self.is_control_plane = name, name.startswith("cp")
        api_flags = (f"--advertise-address={ADDRESSES[name]}", "--secure-port=6443", "--authorization-mode=Node,RBAC")
        self.plain = {API: pod(API, *api_flags), **{one: pod(one, "--v=0") for one in (MANAGER, SCHEDULER, ETCD)}}
        self.pods = copy.deepcopy(self.plain)
        networking = {"dnsDomain": "cluster.local", "podSubnet": "10.244.0.0/16", "serviceSubnet": "10.96.0.0/12"}
        self.cluster: Document = {
            "apiServer": {},
            "certificatesDir": "/etc/kubernetes/pki",
            "clusterName": "kubernetes",
            "etcd": {"local": {"dataDir": "/var/lib/etcd"}},
            "imageRepository": "registry.k8s.io",
            "networking": networking,
        }
        own = {"clusterDNS": ["10.96.0.10"], "clusterDomain": "cluster.local", "syncFrequency": "0s"}
        self.stored_kubelet: Document = {**copy.deepcopy(stored.KUBELET_DEFAULTS), **own}
        self.kubelet_config = {
            **self.stored_kubelet,
            "containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock",
        }
        self.kube_proxy = {
            "config.conf": json.dumps(stored.KUBE_PROXY_DEFAULTS),
            "kubeconfig.conf": "server: https://a:1",
        }
        self.kubelet: Document = {
            "command": ["/usr/bin/kubelet", *kubelet_config.UNIT_FLAGS],
            "unit_files": {KUBELET_UNIT: "[Service]\nExecStart=/usr/bin/kubelet\nRestart=always\n# Nice=1\n"},
            "stale": "",
            "files": {"/etc/default/kubelet": "KUBELET_EXTRA_ARGS=\n"},
        }
        self.containerd: Document = {
            "command": ["/usr/bin/containerd"],
            "unit_files": {},
            "stale": "",
            "systemd_cgroup": True,
            "restricts_oom": False,
            "sandbox": "registry.k8s.io/pause:3.8",
            "settings": {},
            "docker_containers": 0,
        }
        self.versions = {"kubelet": VERSION, "kubeadm": VERSION, "containerd": RELEASE.containerd}
        self.nodes = {one: {"ready": True, "address": ADDRESSES[one], "is_tainted": True} for one in ("cp1", "w1")}
        # These override the entries of the result, of its `found` and of its `control_plane`.
        self.top: Document = {}
        self.found: Document = {}
        self.plane: Document = {}

    def container(self, component: str) -> Document:
        found: Document = self.pods[component]["spec"]["containers"][0]
        return found

    def add_flags(self, component: str, *flags: str) -> None:
        self.container(component)["command"] += flags

    def mount(self, component: str, name: str, path: str, **more: Any) -> None:
        self.container(component)["volumeMounts"].append({"name": name, "mountPath": path, **more})
        self.pods[component]["spec"]["volumes"].append({"name": name, "hostPath": {"path": path, "type": "Directory"}})

    def files(self) -> Document:
        maps = {
            "kubeadm-config": {"ClusterConfiguration": json.dumps(self.cluster)},
            "kubelet-config": {"kubelet": json.dumps(self.stored_kubelet)},
            "kube-proxy": self.kube_proxy,
        }
        files = {**self.kubelet["files"], "/var/lib/kubelet/config.yaml": json.dumps(self.kubelet_config)}
        shared = {"versions": self.versions, "server": "https://10.0.0.21:6443"}
        found = {"kubelet": {**self.kubelet, "files": files}, "containerd": self.containerd, "stored": maps}
        plane = {
            "running": {name: as_yaml(one) for name, one in self.pods.items()},
            "plain": {name: as_yaml(one) for name, one in self.plain.items()},
            "stored_now": maps["kubeadm-config"],
            "missing_keys": [],
            "certificate_names": [self.name, ADDRESSES[self.name], "10.96.0.1", "kubernetes.default.svc.cluster.local"],
            "nodes": self.nodes,
            "pod_networks": ["kube-flannel/kube-flannel-ds (flannel:v0.28.4)"],
        }
        return {
            "state": "foreign",
            "tool": "kubeadm",
            "node": self.name,
            "is_control_plane": self.is_control_plane,
            "static_pods": [],
            "missing_copies": [],
            **shared,
            "found": {**found, **shared, "hostname": self.name, "has_swap": False, **self.found},
            **({"control_plane": plane | self.plane} if self.is_control_plane else {}),
            **self.top,
        }

    def survey(self) -> Any:
        return survey_host(self.files())


def request(*nodes: HandBuiltNode, **more: Any) -> Any:
    return plan.AdoptionRequest({node.name: node.survey() for node in nodes}, **more)


def described(given: Any) -> Any:
    """The request after its inventory has been written."""
    groups = {"kube_control_plane": given.control_planes, "kube_node": ["w1"]}
    return replace(given, groups=groups, given={name: plan.derived_variables(given, name) for name in given.nodes})
