# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters that the playbooks no longer use still work, and Ansible warns that they are deprecated."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.filter.deprecated import (
    FilterModule,
    changed_hosts,
    cluster_layout,
    foreign_refusal,
    site_groups,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import DEFAULT_VERSION
from tests.unit import other_clusters as other
from tests.unit.plugins.module_utils.site.test_run_groups import layout
from tests.unit.plugins.plugin_utils.test_old_names import ROOT, play
from tests.unit.preflight_world import blank

GROUPS = {"kube_control_plane": ["cp1", "cp2"], "kube_node": ["w1"]}
# A true expression for each deprecated filter.
CALLS = {
    "addon_apis": "[] | quorum.kubeadm.addon_apis == {}",
    "api_via": "[] | quorum.kubeadm.api_via({}) == 'localhost'",
    "changed_hosts": "[] | quorum.kubeadm.changed_hosts({}, 'plan', []) == []",
    "cluster_layout": "({} | quorum.kubeadm.cluster_layout({}, {})).workers == []",
    "control_plane_schedulable": "'cp1' | quorum.kubeadm.control_plane_schedulable({'cp1': {}}, {}) is false",
    "etcd_from_plan": "[] | quorum.kubeadm.etcd_from_plan({}, {}) == {}",
    "etcd_upgrade_refusal": f"{{'members': []}} | quorum.kubeadm.etcd_upgrade_refusal('{DEFAULT_VERSION}') == ''",
    "fixed_differences": "{} | quorum.kubeadm.fixed_differences == []",
    "foreign_refusal": "[] | quorum.kubeadm.foreign_refusal({}, {}, 'site') == ''",
    "monitored_hosts": "cluster | quorum.kubeadm.monitored_hosts({}, []) == {}",
    "node_settings": "[] | quorum.kubeadm.node_settings({}) == {}",
    "site_groups": "plan | quorum.kubeadm.site_groups(cluster) == {}",
    "staying_scope": "'w1' not in {'kube_node': ['w1']} | quorum.kubeadm.staying_scope('w1')",
}


def test_exactly_the_unused_filters_are_deprecated() -> None:
    pages = {path.stem: yaml.safe_load(path.read_text()) for path in (ROOT / "plugins" / "filter").glob("*.yml")}
    files = [path for part in ("playbooks", "roles", "molecule") for path in (ROOT / part).rglob("*") if path.is_file()]
    text = "\n".join(path.read_text() for path in files if path.suffix in (".yml", ".j2"))
    used = set(re.findall(r"(?:\|\s*|')quorum\.kubeadm\.(\w+)", text))
    public = yaml.safe_load((ROOT / "docs" / "reference" / "public.yml").read_text())["filter"]
    assert {name for name, page in pages.items() if "deprecated" in page["DOCUMENTATION"]} == set(CALLS)
    assert set(pages).difference(used, public) == set(CALLS)
    assert set(FilterModule().filters()) == set(CALLS)


def test_no_python_file_has_the_name_of_a_deprecated_filter() -> None:
    """Ansible loads every file of the directory by its name, so each run would print that filter's warning."""
    assert not {path.stem for path in (ROOT / "plugins" / "filter").glob("*.py")}.intersection(CALLS)


@pytest.mark.slow
def test_ansible_warns_about_each_of_them(tmp_path: Path) -> None:
    plan = {"hosts": {}, "prepared": [], "idle": [], "etcd_leave": []}
    task = {
        "ansible.builtin.assert": {"that": list(CALLS.values())},
        "vars": {"plan": plan, "cluster": cluster_layout({}, {}, {})},
    }
    warnings = [line for line in play(tmp_path, [task]).splitlines() if "[DEPRECATION WARNING]" in line]
    for name in CALLS:
        assert any(f'"quorum.kubeadm.{name}"' in line and "version 99.0.0" in line for line in warnings), name


def test_cluster_layout_reuses_a_layout_while_the_same_hosts_are_leaving() -> None:
    hostvars = {"cp1": {"ansible_host": "10.0.0.1"}, "cp2": {"ansible_host": "10.0.0.2"}}
    known = cluster_layout(GROUPS, hostvars, {"vip": "10.0.0.100"})
    assert known["api_urls"] == ["https://10.0.0.100:6443", "https://10.0.0.1:6443", "https://10.0.0.2:6443"]
    assert cluster_layout({}, {}, {}, known) == known
    assert cluster_layout(GROUPS, hostvars, {"leaving": "cp1"}, known)["control_planes"] == ["cp2"]


def test_site_groups_follows_the_plan_and_the_software_delivery() -> None:
    world = blank()
    plan, cluster = world.ask().plan.as_dict(), layout(world)
    assert {"kube_site_init", "kube_site_fetch", "kube_site_share"} <= set(
        site_groups(plan, cluster, shared=True)["cp1"]
    )
    assert "kube_site_fetch" not in site_groups(plan, cluster, fetched=False)["cp1"]
    limited = site_groups(plan, cluster, ["w1"])
    assert ["kube_site_prepare" in limited[name] for name in ("w1", "cp1", "lb1")] == [True, True, False]


def test_changed_hosts_are_those_that_joined_or_were_configured() -> None:
    planned = {"plan": {"joined": ["w1"], "etcd_outdated": [], "etcd": {}}}
    hostvars = {name: {"planned": planned, "configured": {"changed": name == "w2"}} for name in ("w1", "w2", "w3")}
    assert changed_hosts(["w1", "w2", "w3"], hostvars, "planned", ["configured"]) == ["w1", "w2"]


def test_foreign_refusal_names_the_other_tool(tmp_path: Path) -> None:
    node = other.facts(tmp_path, {**other.CONTROL_PLANE, **other.PACKAGES}, kubelet=other.RUNNING)
    refusal = foreign_refusal(["cp1"], {"cp1": {"__kube_preflight_node": {"node": node}}}, GROUPS, "site")
    assert "was set up with kubeadm" in " ".join(refusal.split())
