# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Other spellings reach the modules in the usual one, and settings next to a wrapper are not dropped."""

from __future__ import annotations

import json
from pathlib import Path

import yaml

from tests.unit.plays.test_site_plays import Make, ca_pem, make  # noqa: F401 - fixtures


def test_modules_get_the_usual_spelling(make: Make) -> None:  # noqa: F811 - the imported fixture
    plays = make(nodes=())
    version = plays.world.cluster["kube_version"]
    plays.variables |= {
        "kube_source": "Bundle",
        "kube_node_labels": ["pool=gpu"],
        "kube_node_taints": ["dedicated=gpu:PreferNoSchedule"],
        "kubelet_config": {"maxPods": "90"},
        "kube_host_extra_packages": "open-iscsi,nfs-common",
        "etcd_backup_enabled": True,
        "etcd_backup_interval_hours": "daily",
    }
    plays.play("site", "-e", f"kube_version=v{version}")
    # The doubles take no backups, so the closing checks fail.
    assert plays.of("cluster_verify"), plays.output[-3000:]
    sent = json.dumps([call.arguments for call in plays.calls])
    for written in (f"vv{version}", f'version": "v{version}', "Bundle", "dedicated=gpu", '"maxPods": "90"'):
        assert written not in sent
    assert '"pool": "gpu"' in sent
    assert "OnCalendar=*-*-* 00:00:00 UTC" in sent
    assert plays.of("host_packages", "w1")[0].arguments["names"][-2:] == ["open-iscsi", "nfs-common"]
    assert "nfs-common" in plays.of("host_config", "w1")[0].arguments["packages"], "the receipt notices its removal"


def test_no_cluster_is_created_without_the_settings_next_to_the_wrapper(make: Make, tmp_path: Path) -> None:  # noqa: F811 - the imported fixture
    plays = make(nodes=())
    project = tmp_path / "project"
    (project / "group_vars").mkdir(parents=True)
    (project / "group_vars" / "all.yml").write_text("kube_pod_cidr: 10.42.0.0/16\n")
    (project / "cluster.yml").write_text("- import_playbook: quorum.kubeadm.site\n")
    assert plays.play(str(project / "cluster"), "--check") != 0
    assert "1 fatal, 0 warnings" in plays.output, plays.output[-3000:]
    assert "kube_pod_cidr" in plays.output
    assert plays.order() == []


def test_colocated_load_balancers_need_no_port_and_a_minor_version_is_one_finding(make: Make, tmp_path: Path) -> None:  # noqa: F811 - the imported fixture
    plays = make(nodes=())
    plays.variables["kube_version"] = 1.37
    inventory = plays.inventory()
    inventory["all"]["children"]["kube_lb"] = {"children": {"kube_control_plane": None}}
    plays.inventory_file = str(tmp_path / "colocated.yml")
    Path(plays.inventory_file).write_text(yaml.safe_dump(inventory))
    assert plays.play("site", "--check") != 0
    assert "1 fatal" in plays.output, plays.output[-3000:]
    assert "Set kube_version to 1.37." in plays.output
    facts = plays.of("node_info", "w1")[0].arguments
    assert 8443 in facts["watch_ports"]
    assert facts["api_urls"][0].endswith(":8443")
