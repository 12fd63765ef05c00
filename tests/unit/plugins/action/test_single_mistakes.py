# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One mistake gives one finding, which names the user's own variable, its line and, if it is clear, the correction.

Ansible parses the inventory. The steps cluster_layout and site_plan run in this process, with the options that their
tasks pass, on the facts of fresh machines.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest
from ansible.inventory.helpers import get_group_vars
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.utils.display import Display

from ansible_collections.quorum.kubeadm.plugins.action.step import ActionModule
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.variable_places import VariablePlaces
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import role_arguments
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.common import cluster_layout
from tests.consistency.repo import ROOT, defaults, load
from tests.unit.preflight_world import ADDRESSES, blank_node

INVENTORY = """[kube_control_plane]
cp1 ansible_host=10.0.0.21
cp2 ansible_host=10.0.0.22
cp3 ansible_host=10.0.0.23
[kube_node]
w1 ansible_host=10.0.0.41
w2 ansible_host=10.0.0.42
[kube_lb]
lb1 ansible_host=10.0.0.11
lb2 ansible_host=10.0.0.12
[all:vars]
kube_vip=10.0.0.100
kube_version=1.37.3
"""
DEFAULTS = defaults("kube_inputs") | defaults("kube_preflight")
LAYOUT_TASK = load(ROOT / "playbooks/tasks/cluster/layout.yml")[0]["quorum.kubeadm.step"]
PLAN_TASK = load(ROOT / "roles/kube_preflight/tasks/plan.yml")[0]["quorum.kubeadm.step"]


def filled(templates: dict[str, Any], variables: dict[str, Any]) -> dict[str, Any]:
    """Each template is one variable, with a default. Rendering them would take most of the time."""
    options = {}
    for option, template in templates.items():
        if isinstance(template, dict):
            options[option] = filled(template, variables)
        elif (name := re.findall(r"\w+", template)[0]) in variables:
            options[option] = variables[name]
    return options


@dataclass
class Run:
    """The checks of site. `failure` is what node_info returns on every host instead of its facts."""

    path: Path
    failure: dict[str, Any] = field(default_factory=dict)
    printed: list[str] = field(default_factory=list)

    def step(self, name: str, options: dict[str, Any], variables: dict[str, Any]) -> dict[str, Any]:
        task = MagicMock(action="quorum.kubeadm.step", args={"name": name, "args": options}, async_val=0)
        return ActionModule(task, MagicMock(), MagicMock(), DataLoader(), MagicMock()).run(None, variables)

    def facts(self, name: str, address: str) -> dict[str, Any]:
        if self.failure:
            return {**self.failure, "msg": self.failure["msg"].format(address)}
        node = blank_node(name, address if address in ADDRESSES.values() else ADDRESSES[name])
        return {"node": node, "clock": {"sent": 999.9, "received": 1000.1}}

    def result(self) -> dict[str, Any]:
        inventory = InventoryManager(DataLoader(), str(self.path))
        hostvars = {
            name: plain(get_group_vars(host.get_groups()) | host.get_vars()) for name, host in inventory.hosts.items()
        }
        task_vars = {
            "groups": inventory.get_groups_dict(),
            "hostvars": hostvars,
            "inventory_hostname": next(iter(hostvars)),
            "ansible_play_hosts_all": list(hostvars),
            "ansible_inventory_sources": [str(self.path)],
        }
        own = hostvars[task_vars["inventory_hostname"]]
        options = filled(LAYOUT_TASK["args"], DEFAULTS | own | {"start_playbook": "site"})
        layout = self.step("cluster_layout", options, task_vars)
        if layout.get("failed"):
            return layout
        for entry in layout["host_variables"]:
            hostvars[entry["name"]].update({name: value for name, value in entry.items() if name.startswith("kube")})
        for name, variables in hostvars.items():
            variables["__kube_preflight_node"] = self.facts(name, variables["ansible_host"])
        play = {
            "kube_bundle_dir": f"/srv/bundles/{own['kube_version']}",
            "kube_kubeconfig": str(self.path.with_name("kubeconfig")),
            "kube_proxy": True,
            "kube_source": "bundle",
            "kube_api_via": "localhost",
            "kube_preflight_groups": layout["members"],
            "kube_preflight_kubelet_config": own.get("kube_control_plane_kubelet_config", {}),
            "__kube_preflight_later_stages": True,
        }
        options = filled(PLAN_TASK["args"], DEFAULTS | play | own)
        return self.step("site_plan", options, task_vars | {"__cluster": layout})

    def findings(self) -> list[str]:
        """The printed findings of a refusal, once they are known to be printed only once and counted correctly."""
        result = self.result()
        assert result.get("failed"), self.printed
        assert "findings" not in result
        assert result["msg"] == "Preflight found 1 reason(s) to stop; nothing was changed. See the findings above."
        lines = "\n".join(self.printed).splitlines()
        return [line for line in lines if line != "Preflight of 7 hosts: 1 fatal, 0 warnings"]


@pytest.fixture
def run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Run:
    made = Run(tmp_path / "hosts.ini")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(Display(), "columns", 79)
    monkeypatch.setattr(Display(), "display", lambda text, **_options: made.printed.append(text))
    return made


def setting(line: str, says: str) -> Any:
    """A line in [all:vars], instead of the one that sets this variable correctly."""
    name = line.partition("=")[0]
    return pytest.param(re.sub(rf"(?m)^{name}=.*\n", "", INVENTORY) + line + "\n", line, says, id=line)


def edit(old: str, new: str, says: str) -> Any:
    return pytest.param(INVENTORY.replace(old, new), new, says, id=new)


def on_w1(entry: str, says: str) -> Any:
    return edit("w1 ansible_host=10.0.0.41", f"w1 ansible_host=10.0.0.41 {entry}", says)


MISTAKES = [
    setting("kube_vip=10.0.0.100/24", "Remove /24: set kube_vip to 10.0.0.100."),
    setting("kube_vip=10.0.0.100 # the VIP", "keeps it as part of the value: set kube_vip to 10.0.0.100."),
    setting("kube_vip=10.0.0.100 ; the VIP", "set kube_vip to 10.0.0.100."),
    setting("kube_vip=10.0.0.100:6443", "Remove :6443: set kube_vip to 10.0.0.100."),
    setting("kube_vip=https://10.0.0.100:6443", "Remove https:// and :6443: set kube_vip to 10.0.0.100."),
    setting("kube_api_port=None", "an integer from 1 to 65535"),
    setting("kube_vip=10.0.0.1000", "an IP address like"),
    setting("kube_vip=10.0.9.100", "not in any of its subnets"),
    setting("kube_vip=10.0.0.41", "is the VIP"),
    edit("kube_vip=", "kube_vipp=", "Rename it to kube_vip."),
    setting("kube_version=1.37", "1.37.3"),
    setting("kube_version=1.37.3 # pinned", "set kube_version to 1.37.3."),
    setting("kube_version=latest", "kube_version is 'latest'"),
    setting("kube_version=1.20.4", "is not supported"),
    setting("kube_api_port=https", "an integer from 1 to 65535"),
    setting("kube_api_port=70000", "an integer from 1 to 65535"),
    setting("kube_local_proxy=true # no VIP", "set kube_local_proxy to true."),
    setting("kube_local_proxy=ture", "set kube_local_proxy to true."),
    setting("kube_pod_cidr=10.244.0.1/16", "set kube_pod_cidr to 10.244.0.0/16."),
    setting("kube_pod_cidr=10.244.0.0", "a network like"),
    setting("kube_pod_cidr=10.244.0.0/16 # pods", "set kube_pod_cidr to 10.244.0.0/16."),
    setting("kube_pod_cidr=10.0.0.0/16", "overlaps the network of cp1, cp2, cp3, lb1, lb2, w1, w2"),
    setting("kube_pod_cidr=10.96.0.0/16", "and the default Service network 10.96.0.0/12 overlap"),
    setting("kube_service_cidr=10.244.0.0/20", "the default pod network 10.244.0.0/16 and"),
    setting("kube_cni=flanel", "set kube_cni to flannel."),
    setting("kube_cni=weave", "one of flannel, cilium"),
    setting("kube_source=bundles", "set kube_source to bundle."),
    setting("kube_dns_domain=my_cluster.local", "a domain name"),
    setting("kube_cluster_name=my cluster", "at most 63 letters"),
    setting("kube_image_repository=https://registry.example.com/", "to registry.example.com."),
    setting("kube_host_swap=disable", "one of off, keep"),
    setting("kube_lb_health_port=none", "an integer from 1 to 65535"),
    setting("kube_lb_vrid=300", "an integer from 0 to 255"),
    setting("kube_vip_interface=ens3", "has no interface ens3"),
    setting("kube_preflight_allow_even=maybe", "true or false"),
    setting("kube_host_firewall=manage # ufw", "set kube_host_firewall to manage."),
    setting("etcd_backup_enabled=true # nightly", "set etcd_backup_enabled to true."),
    setting("etcd_backup_enabled=true\netcd_backup_old_after_hours=6", "Correct etcd_backup_old_after_hours"),
    setting("kubelet_config={'maxPods': 'many'}", "maxPods"),
    setting("kubelet_config={'maxPod': 200}", "maxPod"),
    setting("kube_control_plane_kubelet_config={'maxPods': 'many'}", "maxPods"),
    on_w1("kube_node_ip=10.0.0.41/24", "w1: kube_node_ip is '10.0.0.41/24'. Next: Remove /24"),
    on_w1("kube_node_ip=10.0.0.49", "is not on any of its interfaces"),
    on_w1("kube_node_taints=gpu", "FATAL w1: kube_node_taints"),
    on_w1("kube_node_labels=gpu", "FATAL w1: kube_node_labels"),
    edit("w2 ansible_host=10.0.0.42", "w2 ansible_host=10.0.0.41", "have the same address"),
    edit("[kube_control_plane]", "[masters]", "Rename the group masters to kube_control_plane"),
    edit("[kube_node]", "[workers]", "Rename the group workers to kube_node"),
    edit("[kube_lb]", "[loadbalancers]", "Rename the group loadbalancers to kube_lb"),
]


@pytest.mark.parametrize(("text", "mistake", "says"), MISTAKES)
def test_one_mistake_gives_one_finding(run: Run, text: str, mistake: str, says: str) -> None:
    run.path.write_text(text)
    lines = [line for line in run.findings() if not line.startswith("Preflight of ")]
    assert len(lines) == 1, "\n".join(lines)
    assert says in lines[0]
    found = lines[0].partition(". Next: ")[0].partition(": did you mean")[0]
    named = set(re.findall(r"\w+", found)) & role_arguments.all_options().keys()
    assert named <= set(re.findall(r"(\w+)=", text)), lines[0]
    number = text[: text.index(mistake) + len(mistake)].count("\n") + 1
    assert re.search(rf"See .*hosts.ini:{number}\b", lines[0]), lines[0]


@pytest.mark.parametrize(
    ("name", "written", "usual"),
    [
        ("kube_cni", "Calico", "calico"),
        ("etcd_backup_enabled", "y", "true"),
        ("kube_local_proxy", "n", "false"),
        ("etcd_backup_interval_hours", "daily", "24"),
        ("kube_control_plane_endpoint", "https://api.example.com:6443/", "api.example.com:6443"),
    ],
)
def test_a_spelling_that_cannot_be_converted_gets_its_correction(
    run: Run, monkeypatch: pytest.MonkeyPatch, name: str, written: str, usual: str
) -> None:
    """add_host overrides neither extra variables nor host_vars files."""
    monkeypatch.setattr(cluster_layout, "respelled", lambda *_arguments: {})
    run.path.write_text(f"{INVENTORY}{name}={written}\n")
    (line,) = run.findings()
    assert f"set {name} to {usual}. See" in line


def test_the_inventory_without_a_mistake_has_no_finding(run: Run) -> None:
    run.path.write_text(INVENTORY)
    assert run.result()["findings"] == []


def test_all_mistakes_are_reported_together_and_without_a_plan(run: Run) -> None:
    run.path.write_text(INVENTORY.replace(".100", ".100/24") + "kubelet_config={'maxPods': 'many'}\nkube_cni=weave\n")
    assert "found 3 reason(s)" in run.result()["msg"]
    title, *lines = "\n".join(run.printed).splitlines()
    assert (title, len(lines)) == ("Preflight of 7 hosts: 3 fatal, 0 warnings", 3)


def test_a_value_that_breaks_node_info_is_not_blamed_on_the_hosts(run: Run) -> None:
    run.path.write_text(INVENTORY.replace(".100", ".100/24"))
    run.failure = {"msg": "arp_probe has no valid address"}
    (line,) = run.findings()
    assert "Remove /24" in line


def test_a_login_that_fails_on_every_host_is_one_finding(run: Run) -> None:
    run.path.write_text(INVENTORY)
    run.failure = {"msg": "Missing sudo password on {}"}
    (line,) = run.findings()
    assert line.startswith("FATAL cp1, cp2, cp3, lb1, lb2, w1, w2: cannot read its facts: Missing sudo password")


def test_a_playbook_without_preflight_also_names_the_mistake(run: Run) -> None:
    assert run.step("cluster_layout", {"vip": "10.0.0.100/24", "playbook": "upgrade"}, {"groups": {}})["failed"]
    assert run.printed == ["FATAL cluster: kube_vip is '10.0.0.100/24'. Next: Remove /24: set kube_vip to 10.0.0.100"]


def test_a_secret_is_never_proposed(run: Run) -> None:
    run.path.write_text(INVENTORY + "kube_source_proxy=http://me:hunter2@proxy:3128 # office\n")
    (line,) = run.findings()
    assert "hunter2" not in line


def test_the_places_of_a_variable_are_those_that_apply_to_the_host(tmp_path: Path) -> None:
    files = {
        "hosts.yml": "all:\n children:\n  gpu:\n   hosts:\n    w1: {a: 1}\n    w2:\n   vars:\n    a: 2\n",
        "group_vars/all/main.yml": "# a: 0\nb: {a: 1}\n",
        "host_vars/cp1.yml": "a: 3\n",
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    places = VariablePlaces([str(tmp_path)], ["c=1"], DataLoader())

    def of(name: str, *hosts: str) -> list[str]:
        groups = {"all": ["w1", "w2", "cp1"], "gpu": ["w1", "w2"]}
        return [place.removeprefix(f"{tmp_path}/") for place in places.of(name, hosts, groups)]

    assert [of("a", host) for host in ("w1", "w2", "cp1")] == [
        ["hosts.yml:5"],
        ["hosts.yml:8"],
        ["host_vars/cp1.yml:1"],
    ]
    assert (of("b"), of("c"), of("d")) == (["group_vars/all/main.yml:2"], ["-e on the command line"], [])
