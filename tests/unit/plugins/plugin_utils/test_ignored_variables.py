# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings next to a wrapper playbook stop a new cluster. Other variables there are no concern."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible.parsing.dataloader import DataLoader

from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.ignored_files import check_ignored_files
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.ignored_variables import (
    dropped_settings,
    ignored_variable_folders,
)

GROUPS = {"all": ["cp1", "w1", "db1"], "kube_control_plane": ["cp1"], "kube_node": ["w1"], "db": ["db1"]}


def test_only_variable_folders_that_ansible_ignores_are_reported(tmp_path: Path) -> None:
    for name in ("group_vars", "inventory"):
        (tmp_path / name).mkdir()
    for name in ("wrapper.yml", "hosts", "inventory/hosts"):
        (tmp_path / name).touch()

    def ignored(playbook: str, inventory: Path, playbook_dir: Path = tmp_path / "collection") -> list[Path]:
        return list(ignored_variable_folders([playbook], str(playbook_dir), [str(inventory)]))

    wrapper = str(tmp_path / "wrapper.yml")
    assert ignored(wrapper, tmp_path / "inventory") == [tmp_path / "group_vars"]
    assert ignored(wrapper, tmp_path / "inventory" / "hosts") == [tmp_path / "group_vars"]
    assert ignored(wrapper, tmp_path / "hosts") == []
    assert ignored(wrapper, tmp_path / "inventory", tmp_path) == []
    assert ignored("quorum.kubeadm.site", tmp_path / "inventory") == []


@pytest.mark.parametrize(
    ("path", "text", "dropped"),
    [
        ("group_vars/all/k8s.yml", "kube_pod_cidr: 10.42.0.0/16\nntp: a", ["kube_pod_cidr"]),
        ("group_vars/kube_node.yml", "kubelet_config: {maxPods: 9}", ["kubelet_config"]),
        ("host_vars/w1", "ansible_host: 192.0.2.9", ["ansible_host"]),
        ("group_vars/all.yml", "kube_vip: 192.0.2.11", ["kube_vip"]),
        ("group_vars/all.yml", "kube_vip: 192.0.2.10", []),
        ("group_vars/all.yml", "kube_cni: calico", []),
        ("group_vars/all.yml", "ntp: a\nnodes: 3\nkube_dashboard: true", []),
        ("group_vars/all.yml", "", []),
        ("group_vars/db.yml", "kube_pod_cidr: 10.42.0.0/16", []),
        ("host_vars/db1.yml", "ansible_host: 192.0.2.9", []),
    ],
)
def test_only_settings_that_would_change_the_run_count(tmp_path: Path, path: str, text: str, dropped: Any) -> None:
    file = tmp_path / path
    file.parent.mkdir(parents=True)
    file.write_text(text)
    variables = {"groups": GROUPS, "hostvars": {name: {"kube_vip": "192.0.2.10"} for name in GROUPS["all"]}}
    found = dropped_settings([tmp_path / path.split("/", 1)[0]], variables, {"kube_cni": "cilium"}, DataLoader())
    assert found == ({str(file): dropped} if dropped else {})


@pytest.mark.parametrize(("creates", "level"), [(True, "fatal"), (False, "warning")])
def test_only_a_new_cluster_is_refused(creates: bool, level: str) -> None:
    (finding,) = check_ignored_files({"group_vars/all.yml": ["kube_pod_cidr"]}, creates=creates)
    assert finding.level == level
    assert finding.found.startswith("group_vars/all.yml sets kube_pod_cidr")
