# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node with the files that kubeadm 1.36.3 wrote, for tests that edit them."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.running_settings import extra_args
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.setting_documents import SECTIONS
from ansible_collections.quorum.kubeadm.plugins.module_utils.drift.node_files import read_node_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.drift.nodes import summarize
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from tests.unit import running_cluster
from tests.unit.doubles.api import ApiRequest, FakeApi
from tests.unit.running_cluster import FOLDER

API = "/etc/kubernetes/manifests/kube-apiserver.yaml"
KUBELET = "/var/lib/kubelet/config.yaml"
FLAGS = "/var/lib/kubelet/kubeadm-flags.env"


class Node:
    """Also serves the cluster's ConfigMaps, and stands in for kubeadm."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.api = FakeApi().on("GET */configmaps/*", self._config_map)
        self.stored = {name: (FOLDER / name).read_text() for name in ("kubeadm-config", "kubelet-config")}
        self.generated_from: list[list[dict[str, Any]]] = []
        for name in SECTIONS:
            self.write(f"/etc/kubernetes/manifests/{name}.yaml", (FOLDER / name).read_text())
        self.write(KUBELET, self.stored["kubelet-config"])
        self.write(FLAGS, 'KUBELET_KUBEADM_ARGS="--node-ip=10.0.0.21 --node-labels=a=b"\n')
        self.write("/etc/systemd/system/kubelet.service.d/10-kubeadm.conf", "# Kept by quorum.kubeadm.\n")
        self.install_kubeadm("1.36.3")

    def install_kubeadm(self, version: str) -> None:
        self.write("/usr/bin/kubeadm", f"#!/bin/sh\necho v{version}\n").chmod(0o755)

    def write(self, path: str, text: str) -> Path:
        target = self.root / path[1:]
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_text(text)
        return target

    def edit(self, path: str, old: str, new: str) -> None:
        text = (self.root / path[1:]).read_text()
        assert old in text
        self.write(path, text.replace(old, new, 1))

    def add_flag(self, flag: str) -> None:
        self.edit(API, "    - kube-apiserver\n", f"    - kube-apiserver\n    - {flag}\n")

    def _config_map(self, request: ApiRequest) -> dict[str, Any]:
        text = self.stored[request.path.rpartition("/")[2]]
        return {"data": {"ClusterConfiguration": text, "kubelet": text}}

    def generate(self, documents: list[dict[str, Any]]) -> dict[str, str]:
        """The recorded manifests, with the extra flags of these documents."""
        self.generated_from.append(documents)
        manifests = {}
        for name in SECTIONS:
            flags = extra_args(documents[1], name)
            if "invalid" in flags:
                raise CommandError("kubeadm could not generate the static pod manifests")
            lines = (FOLDER / name).read_text().splitlines(keepends=True)
            kept = "".join(line for line in lines if line.strip(" -").partition("=")[0] not in flags)
            added = "".join(f"    - --{flag}={value}\n" for flag, value in flags.items())
            manifests[name] = kept.replace(f"    - {name}\n", f"    - {name}\n{added}", 1)
        return manifests

    def result(self, name: str = "cp1", **inputs: Any) -> dict[str, Any]:
        """What drift_info registers. inputs: the inventory's values, as for running_cluster.desired."""
        config = running_cluster.desired(**inputs)["documents"] if name.startswith("cp") else []
        return {
            "drift": summarize(name, read_node_files(Host(str(self.root)), config, lambda: self.api, self.generate))
        }
