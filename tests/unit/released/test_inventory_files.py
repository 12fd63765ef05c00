# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Today's code updates the files that an earlier release has written on the Ansible host."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init import extension
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import kubeconfig_failover
from tests.unit.init_machines import machine, read_inventory
from tests.unit.plugins.action.test_kubeconfig_contexts import Controller, servers, url
from tests.unit.released.samples import load

KUBECONFIGS = ("3bfb6a78/admin_kubeconfig", "a33fa162/admin_kubeconfig")


def with_cp1_down(name: str, folder: Path, monkeypatch: pytest.MonkeyPatch) -> Controller:
    monkeypatch.setattr(kubeconfig_failover, "is_ready", lambda _config, server: server != url(1))
    monkeypatch.setattr(kubeconfig_failover, "reaches_any", lambda urls, *_rest: bool(set(urls) - {url(1)}))
    return Controller(Path(load(name).host(folder, "controller").real("/config")))


@pytest.mark.parametrize("name", KUBECONFIGS)
def test_the_admin_kubeconfig_leaves_a_dead_control_plane(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str
) -> None:
    controller = with_cp1_down(name, tmp_path, monkeypatch)
    key = controller.contexts()["admin"].client_key_pem
    assert controller.server == url(1)
    assert [controller.start(servers())["changed"] for _run in range(2)] == [True, False]
    assert controller.servers() == {"admin": url(2), "admin/cp1": url(1), "admin/cp2": url(2), "admin/cp3": url(3)}
    assert controller.contexts()["admin"].client_key_pem == key


def test_a_server_that_differs_from_the_recorded_one_is_kept(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    controller = with_cp1_down("a33fa162/admin_kubeconfig", tmp_path, monkeypatch)
    behind_nat = "https://203.0.113.3:6443"
    controller.edit("cluster", "kubernetes/cp3", server=behind_nat)
    assert controller.update(servers())
    assert controller.servers() == {"admin": url(2), "admin/cp1": url(1), "admin/cp2": url(2), "admin/cp3": behind_nat}


@pytest.mark.parametrize("name", ["3bfb6a78/init_inventory", "a33fa162/init_inventory"])
def test_a_worker_is_added_to_an_inventory_that_init_has_written(tmp_path: Path, name: str) -> None:
    directory = Path(load(name).host(tmp_path, "controller").real("/cluster"))
    groups, before = read_inventory(directory)
    node_ips = [before[host]["kube_node_ip"] for host in groups["kube_control_plane"]]
    proposal = extension.propose_additions([machine(24)], groups, node_ips)

    hosts_file = directory / "hosts.yml"
    added = {host: extension.own_variables(proposal, host, ()) for host in proposal.machines}
    members = {group: proposal.members(group) for group in proposal.groups}
    hosts_file.write_text(extension.extend_hosts(hosts_file.read_text(), str(hosts_file), added, members))

    groups, after = read_inventory(directory)
    assert groups["kube_node"] == [*groups["kube_control_plane"], "vm24"]
    assert after.pop("vm24")["kube_node_ip"] == "10.0.0.24"
    assert after == before
