# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""On fresh machines, every example inventory, including the README's, passes preflight and yields a cluster plan."""

from __future__ import annotations

import functools
import json
import re
import subprocess
from pathlib import Path
from typing import Any

import jinja2
import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.filter.input_types import FilterModule
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.run import PreflightResult, run_preflight
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.admin_kubeconfig import default_path
from tests.consistency.repo import ROOT, defaults, load, options
from tests.consistency.rules import rule
from tests.unit.preflight_world import blank_node

GROUPS = {"control_plane": "kube_control_plane", "worker": "kube_node", "lb": "kube_lb", "etcd": "etcd"}
EXAMPLES = sorted(ROOT.glob("inventories/example-*"))
COLOCATED = ROOT / "inventories" / "example-colocated-lb"
STACKED = ROOT / "inventories" / "example-stacked"
EXTERNAL = ROOT / "inventories" / "example-external-etcd"
SMALL = ROOT / "inventories" / "example-three-machines"


TEMPLATES = jinja2.Environment(undefined=jinja2.StrictUndefined)
TEMPLATES.filters |= {f"quorum.kubeadm.{name}": function for name, function in FilterModule().filters().items()}
TEMPLATES.globals["lookup"] = lambda _kubeconfig_path, *endpoints: default_path("inventory/hosts.yml", [], endpoints)


def ansible(*argv: str) -> str:
    done = subprocess.run(argv, cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@functools.cache
def inventory(path: Path) -> dict[str, Any]:
    """The inventory as Ansible parses it."""
    return dict(json.loads(ansible("ansible-inventory", "-i", str(path), "--list")))


def members(found: dict[str, Any], group: str) -> list[str]:
    """The hosts in a group and its child groups."""
    entry = found.get(group, {})
    below = (members(found, child) for child in entry.get("children", []))
    return list(dict.fromkeys([*entry.get("hosts", []), *(name for names in below for name in names)]))


def ask(found: dict[str, Any], **changed: Any) -> PreflightResult:
    """The preflight result for fresh machines that match the inventory."""
    hostvars = found["_meta"]["hostvars"]
    names = {group: members(found, of) for group, of in GROUPS.items()}
    own = {**next(iter(hostvars.values())), **changed}
    given = {name: own.get(name, value) for name, value in defaults("kube").items()}
    for _depth in range(2):
        given = {
            name: TEMPLATES.from_string(value).render(own | given)
            if isinstance(value, str) and name != "kube_node_ip"
            else value
            for name, value in given.items()
        }
    hosts = {
        name: {**values, "groups": [group for group in names if name in names[group]], "overrides": {}}
        for name, values in hostvars.items()
    }
    nodes = {name: blank_node(name, values["ansible_host"]) for name, values in hostvars.items()}
    return run_preflight({"cluster": given, "hosts": hosts, "rules": {}}, nodes)


def first_inventory() -> str:
    blocks: list[str] = re.findall(r"```yaml\n(.*?)```", (ROOT / "docs" / "install.md").read_text(), re.DOTALL)
    return next(block for block in blocks if "kube_control_plane:" in block)


def test_an_inventory_that_is_not_there_is_no_run_that_ends_well() -> None:
    done = subprocess.run(
        ["ansible-playbook", "-i", "inventories/exmaple", "playbooks/site.yml"],
        cwd=ROOT,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode != 0
    assert "inventories/exmaple" in done.stderr


def test_there_are_examples() -> None:
    assert {STACKED, COLOCATED, EXTERNAL, SMALL} <= set(EXAMPLES)


@pytest.mark.slow
@rule(EXAMPLES)
def test_preflight_accepts_the_example(path: Path) -> None:
    found = inventory(path)
    answer = ask(found)
    # Unpinned checksums are always reported when the software comes from upstream.
    # The examples use documentation addresses, which count as public.
    assert not [finding for finding in answer.findings if finding.check not in ("source", "exposure")]
    assert answer.plan.state == "new"
    actions = answer.plan.hosts
    assert sorted(actions) == sorted(found["_meta"]["hostvars"])
    planes = members(found, "kube_control_plane")
    assert [actions[name] for name in planes].count("init") == 1
    workers = [name for name in members(found, "kube_node") if name not in planes]
    assert [actions[name] for name in workers] == ["join_worker"] * len(workers)
    assert workers or path == SMALL


@pytest.mark.slow
@rule(EXAMPLES)
def test_site_can_be_read_with_the_example(path: Path) -> None:
    ansible("ansible-playbook", "-i", str(path), "site.yml", "--syntax-check")


@pytest.mark.slow
@rule(EXAMPLES)
def test_the_example_sets_only_what_exists_and_spreads_its_control_planes(path: Path) -> None:
    found = inventory(path)
    known = {name for role in (ROOT / "roles").iterdir() if role.is_dir() for name in options(role.name)}
    for values in found["_meta"]["hostvars"].values():
        assert {name for name in values if not name.startswith("ansible_")} <= known
    if path == SMALL:  # a single site, so it has no zones
        return
    labels = [found["_meta"]["hostvars"][name]["kube_node_labels"] for name in members(found, "kube_control_plane")]
    assert len({label["topology.kubernetes.io/zone"] for label in labels}) == len(labels)


def test_stacked_has_a_gpu_pool_that_keeps_others_out() -> None:
    found = inventory(STACKED)
    counts = {group: len(members(found, of)) for group, of in GROUPS.items()}
    assert counts == {"control_plane": 3, "worker": 3, "lb": 2, "etcd": 0}
    pool = found["_meta"]["hostvars"]["gpu1"]
    assert pool["kube_node_labels"]["pool"] == "gpu"
    assert pool["kube_node_taints"] == [{"key": "dedicated", "value": "gpu", "effect": "NoSchedule"}]
    assert "kube_node_taints" not in found["_meta"]["hostvars"]["w1"]


def test_external_etcd_begins_on_machines_of_its_own() -> None:
    found = inventory(EXTERNAL)
    counts = {group: len(members(found, of)) for group, of in GROUPS.items()}
    assert counts == {"control_plane": 3, "worker": 2, "lb": 2, "etcd": 3}
    plan = ask(found).plan
    assert plan.etcd.topology == "external"
    assert plan.etcd.actions == dict.fromkeys(members(found, "etcd"), "bootstrap")
    assert all("topology" not in name for name in found["_meta"]["hostvars"]["etcd1"])


@pytest.mark.slow
def test_scale_etcd_can_be_read_with_the_example() -> None:
    ansible("ansible-playbook", "-i", str(EXTERNAL), "playbooks/scale_etcd.yml", "--syntax-check")


def test_colocated_load_balancers_are_the_control_planes_on_a_port_of_their_own() -> None:
    found = inventory(COLOCATED)
    assert members(found, "kube_lb") == members(found, "kube_control_plane")
    fatal = [finding.found for finding in ask(found, kube_api_port=6443).fatal]
    assert fatal == ["haproxy and kube-apiserver would both listen on 6443"] * 3


def test_three_machines_are_in_every_group() -> None:
    found = inventory(SMALL)
    machines = {name: values["ansible_host"] for name, values in found["_meta"]["hostvars"].items()}
    assert machines == {"node1": "192.0.2.21", "node2": "192.0.2.22", "node3": "192.0.2.23"}
    for group in ("kube_control_plane", "kube_node", "kube_lb"):
        assert members(found, group) == list(machines)


@pytest.mark.slow
def test_the_manuals_three_machines_are_accepted(tmp_path: Path) -> None:
    (block,) = re.findall(r"```ini\n(.*?)```", (ROOT / "docs" / "topologies.md").read_text(), re.DOTALL)
    (tmp_path / "hosts").write_text(block)
    answer = ask(inventory(tmp_path / "hosts"))
    assert not answer.fatal
    assert sorted(answer.plan.hosts) == ["node1", "node2", "node3"]


@pytest.mark.slow
def test_a_task_is_delegated_to_the_machine_that_is_meant(tmp_path: Path) -> None:
    """Ansible renders a template in ansible_host for the task's original host, not for the delegate."""
    ssh = tmp_path / "ssh"
    ssh.write_text(f'#!/bin/sh\necho "$@" >>{tmp_path}/calls\n')
    ssh.chmod(0o755)
    play = {
        "name": "Delegate",
        "hosts": "kube_control_plane",
        "vars": {"ansible_ssh_executable": str(ssh), "ansible_become": False, "kube_version": "1.36.3"},
        "gather_facts": False,
        "tasks": [
            {
                "name": "Layout",
                "ansible.builtin.import_tasks": str(ROOT / "playbooks" / "tasks/cluster/layout.yml"),
            },
            {"name": "Delegated", "ansible.builtin.raw": "true", "delegate_to": "node1"},
        ],
    }
    (tmp_path / "play.yml").write_text(yaml.safe_dump([play]))
    hosts = tmp_path / "hosts.yml"
    variables = {"ansible_host": "192.0.2.2{{ inventory_hostname | last }}", "kube_vip": "192.0.2.10"}
    hosts.write_text(yaml.safe_dump({"kube_control_plane": {"hosts": {"node[1:3]": None}, "vars": variables}}))
    ansible("ansible-playbook", "-i", str(hosts), str(tmp_path / "play.yml"))
    assert re.findall(r"192\.0\.2\.\d+", (tmp_path / "calls").read_text()) == ["192.0.2.21"] * 3


@pytest.mark.slow
def test_colocated_haproxy_and_keepalived(tmp_path: Path) -> None:
    """Uses the variables of the play of site, not test-specific ones."""
    (task,) = load(ROOT / "playbooks" / "tasks" / "cluster" / "configure_haproxy.yml")
    role = ROOT / "roles" / "kube_lb"
    files = ("haproxy.cfg", "keepalived.conf")
    play: dict[str, Any] = {
        "gather_facts": False,
        "hosts": "kube_lb",
        "connection": "local",
        "vars": task["vars"]
        | {"role_path": str(role), "kube_lb_interface": "eth0", "kube_lb_ca": "a CA", "ansible_become": False}
        | {"kube_lb_keepalived_subsecond_checks": False},
        "pre_tasks": [{"ansible.builtin.import_tasks": str(ROOT / "playbooks" / "tasks/cluster/layout.yml")}],
        "vars_files": [
            *(str(ROOT / "roles" / name / "defaults" / "main.yml") for name in ("kube", "kube_lb")),
            str(role / "vars" / "main.yml"),
        ],
        "tasks": [
            {
                "name": f"Load balancers | Show {name}",
                "ansible.builtin.debug": {
                    "msg": f"@{{{{ inventory_hostname }}}} {name}\n"
                    f"{{{{ lookup('ansible.builtin.template', '{role}/templates/{name}.j2') }}}}@"
                },
            }
            for name in files
        ],
    }
    # Role defaults are loaded as files here and would override the inventory, so its values are applied after them.
    given = inventory(COLOCATED)["_meta"]["hostvars"]["cp1"]
    play["vars_files"].append(str(tmp_path / "given.yml"))
    (tmp_path / "given.yml").write_text(yaml.safe_dump({k: v for k, v in given.items() if k.startswith("kube_")}))
    (tmp_path / "play.yml").write_text(yaml.safe_dump([play]))
    shown = ansible("ansible-playbook", "-i", str(COLOCATED), str(tmp_path / "play.yml"))
    written = {tuple(head.split()): text for head, text in re.findall(r"@(cp\d \S+)\n(.*?)@", shown, re.DOTALL)}
    assert len(written) == 6, shown
    addresses = {"cp1": "192.0.2.21", "cp2": "192.0.2.22", "cp3": "192.0.2.23"}
    for name, address in addresses.items():
        haproxy, keepalived = (written[name, file] for file in files)
        assert re.findall(r"bind (\S+)", haproxy) == ["127.0.0.1:8405", "*:8443"]
        # The checks and the fallback each list every server.
        assert re.findall(r"^ +server (\S+) (\S+)$", haproxy, re.MULTILINE) == 2 * [
            (other, f"{at}:6443") for other, at in addresses.items()
        ]
        assert re.findall(r"^ +server (\S+) (\S+) track kube_api_checks/\1$", haproxy, re.MULTILINE) == [
            (other, f"{at}:6443") for other, at in addresses.items()
        ]
        assert f"unicast_src_ip {address}" in keepalived
        (peers,) = re.findall(r"unicast_peer \{(.*?)\}", keepalived, re.DOTALL)
        assert peers.split() == sorted(set(addresses.values()) - {address})
        assert "192.0.2.10/32" in keepalived


def test_first_inventory_is_short_and_accepted(tmp_path: Path) -> None:
    text = first_inventory()
    assert len([line for line in text.splitlines() if line.strip() and not line.startswith("#")]) <= 12
    (tmp_path / "inventory.yml").write_text(text)
    answer = ask(inventory(tmp_path / "inventory.yml"))
    assert not answer.fatal
    assert answer.plan.state == "new"
