# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node whose address has changed, and manual changes to the kubelet's service."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.secret_flags import shown_flag
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubelet_dropins import INVENTORY, render
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubelet_files import (
    KUBEADM_FLAGS,
    read_kubelet_service,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.receipts import receipt_path
from ansible_collections.quorum.kubeadm.plugins.module_utils.removal.machines import ALIVE, SERVING
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.node_checks import check_inventory
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.operations import KubernetesUpgrade
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.health.verify_report import check_addresses
from tests.unit import running_cluster
from tests.unit.preflight_world import ADDRESSES, PLANES, WORKERS, World, existing
from tests.unit.removal_world import Removal
from tests.unit.upgrade_world import NEW, inspection

DEFAULTS, UNIT = "/etc/default/kubelet", "/etc/systemd/system/kubelet.service"
WRITTEN = {DEFAULTS: "KUBELET_EXTRA_ARGS=--v=2\n", UNIT: "[Service]\nRestartSec=5\nLimitNOFILE=20000\n"}


def joined() -> World:
    world = existing()
    for name in (*PLANES, *WORKERS):
        world.kubernetes(name)["node_ip"] = ADDRESSES[name]
    return world


def moved(name: str, *, machine: bool = True, inventory: bool = True) -> World:
    world = joined()
    new = {"interface": "eth0", "address": "10.0.0.77", "prefix": 24, "family": 4}
    world.nodes[name]["addresses"] = [new] if machine else [*world.nodes[name]["addresses"], new]
    if inventory:
        world.hosts[name]["ansible_host"] = "10.0.0.77"
    return world


def test_nodes_that_keep_their_addresses_have_no_finding() -> None:
    assert not joined().ask().findings


@pytest.mark.parametrize("inventory", [True, False])
def test_a_worker_that_has_lost_its_address_is_refused(inventory: bool) -> None:
    (finding,) = moved("w1", inventory=inventory).ask().fatal
    assert (finding.host, finding.check) == ("w1", "address-changed")
    assert "10.0.0.41, which the machine no longer has" in finding.found
    assert finding.next_step.endswith("quorum.kubeadm.move_node -i INVENTORY -e nodes=w1")
    assert ("set kube_node_ip to it" in finding.next_step) != inventory


def test_a_control_plane_that_has_lost_its_address_gets_one_piece_of_advice() -> None:
    world = moved("cp1")
    world.nodes["cp1"] |= {"running": running_cluster.running(), "desired": running_cluster.desired("10.0.0.77")}
    (finding,) = world.ask().fatal
    assert "API server" in finding.found
    assert "-e nodes=cp1" in finding.next_step


def test_an_address_that_changed_only_in_the_inventory_can_be_set_back() -> None:
    (finding,) = moved("w1", machine=False).ask().fatal
    assert finding.next_step.startswith("Set kube_node_ip: 10.0.0.41. To use 10.0.0.77 instead")


def test_a_node_ip_in_the_extra_flags_may_differ_from_the_inventory() -> None:
    world = moved("w1", machine=False)
    world.kubernetes("w1")["node_ip_overridden"] = True
    assert not world.ask().fatal


def test_swapped_addresses_never_lead_to_a_replacement() -> None:
    world = moved("w1")
    world.kubernetes("w1")["node_name"] = "w2"
    assert [finding.check for finding in world.ask().fatal] == ["identity"]


def test_the_replacement_passes_preflight() -> None:
    world = moved("w1")
    world.rules["replaced"] = "w1"
    assert not world.ask().fatal


@pytest.mark.parametrize(("has_moved", "state"), [(True, ALIVE), (False, SERVING)])
def test_replace_node_rejoins_a_ready_node_only_if_it_has_moved(has_moved: bool, state: str) -> None:
    class Moved(Removal):
        def facts(self, name: str) -> dict[str, Any]:
            found = super().facts(name)
            found["kubernetes"]["node_ip"] = "192.0.2.200" if has_moved and name == "w1" else self.address(name)
            return found

    (machine,) = Moved().ask("w1", replacement="w1").request.machines
    assert machine.state == state


@pytest.mark.parametrize(("machine", "status"), [(True, "fail"), (False, "warn")])
def test_verify_fails_only_if_the_old_address_is_gone(machine: bool, status: str) -> None:
    world = moved("w1", machine=machine)
    (row,) = check_addresses([*PLANES, *WORKERS, "down"], world.nodes, {"hostvars": world.hosts})
    assert (row["check"], row["subject"], row["status"]) == ("addresses", "w1", status)


def test_an_upgrade_refuses_a_node_that_has_lost_its_address() -> None:
    snapshot = inspection(hosts={name: {"node": node} for name, node in moved("w1").nodes.items()}).snapshot()
    findings = check_inventory(snapshot, KubernetesUpgrade(NEW))
    assert [(one.host, one.check) for one in findings] == [("w1", "address-changed")]


def service_of(root: Path, **edited: str) -> dict[str, Any]:
    receipt = {"params": {"files": [{"path": path, "content": text} for path, text in WRITTEN.items()]}}
    files = {
        KUBEADM_FLAGS: 'KUBELET_KUBEADM_ARGS="--node-ip=10.0.0.41,fd00::41 --node-labels=a=b"\n',
        receipt_path("kubelet"): json.dumps(receipt),
        **WRITTEN,
        **edited,
    }
    for path, text in files.items():
        (root / path[1:]).parent.mkdir(parents=True, exist_ok=True)
        (root / path[1:]).write_text(text)
    return dict(read_kubelet_service(Host(str(root))))


def test_comments_and_quotes_are_not_edits(tmp_path: Path) -> None:
    found = service_of(tmp_path, **{DEFAULTS: '# a=b\nKUBELET_EXTRA_ARGS="--v 2"\n'})
    assert found == {"node_ip": "10.0.0.41,fd00::41", "node_ip_overridden": False, "kubelet_edits": []}


def test_site_names_the_edits_that_it_overwrites_without_secrets(tmp_path: Path) -> None:
    edited = {
        DEFAULTS: "KUBELET_EXTRA_ARGS=--node-ip 10.0.0.41 --storage-driver-password=hunter2\nHTTP_PROXY=a:hunter2@b\n",
        UNIT: "[Service]\nRestartSec=5\nLimitNOFILE=99\n",
    }
    found = service_of(tmp_path, **edited)
    assert (found["node_ip"], found["node_ip_overridden"]) == ("10.0.0.41", True)
    assert "hunter2" not in str(found)
    world = joined()
    world.kubernetes("w1").update(found)
    flags, unit = world.findings("manual-change")
    assert flags.found.endswith("--storage-driver-password, removed --v=2, changed HTTP_PROXY")
    assert flags.next_step.startswith("To keep it, set kubelet_extra_args to match, and move HTTP_PROXY to a new")
    assert unit.next_step == "To keep it, set kubelet_limit_nofile to match"


def test_edits_to_the_drop_in_configuration_are_named_by_field(tmp_path: Path) -> None:
    receipt = {receipt_path("kubelet"): json.dumps({"params": {"kubelet_config": {"config": {"maxPods": 50}}}})}
    assert not service_of(tmp_path, **receipt, **{INVENTORY: render({"maxPods": 50})})["kubelet_edits"]
    own = INVENTORY.replace("50-inventory", "90-own")
    edited = {INVENTORY: render({"maxPods": 60}), own: "staticPodURLHeader:\n  a:\n  - hunter2\n"}
    assert service_of(tmp_path, **receipt, **edited)["kubelet_edits"] == [
        {"path": INVENTORY, "fields": ["maxPods: 60"]},
        {"path": own, "fields": ["staticPodURLHeader: (hidden)"]},
    ]


@pytest.mark.parametrize(
    ("flag", "shown"),
    [
        ("--oidc-client-secret=hunter2", "--oidc-client-secret=(hidden)"),
        ("--manifest-url-header=Authorization:hunter2", "--manifest-url-header=(hidden)"),
        ("--etcd-servers=https://a:hunter2@b:2379", "--etcd-servers=https://(hidden)@b:2379"),
        ("--manifest-url=https://a/b?key=hunter2", "--manifest-url=https://a/b?(hidden)"),
        ("--token-auth-file=/etc/tokens.csv", "--token-auth-file=/etc/tokens.csv"),
        ("--enable-bootstrap-token-auth=false", "--enable-bootstrap-token-auth=false"),
    ],
)
def test_secret_values_are_hidden(flag: str, shown: str) -> None:
    assert shown_flag(flag) == shown
