# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""With local proxies, the controller's kubeconfig follows the control planes, and never has the loopback address."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.action import kubeconfig
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.kubeconfig import load, parse
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.layout import make_layout
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.admin_kubeconfig import check_destination
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.client_servers import ClientServers
from tests.unit.admin_kubeconfigs import admin_conf, key_and_certificate

CA, OTHER_CA = key_and_certificate()[1], key_and_certificate()[1]
ADMIN, OTHER = admin_conf(CA, "127.0.0.1"), admin_conf(OTHER_CA, "127.0.0.1")
VIP = "https://192.0.2.10:6443"


def url(number: int) -> str:
    return f"https://192.0.2.2{number}:6443"


def servers(numbers: Iterable[int] = (1, 2, 3), **given: Any) -> ClientServers:
    groups = {"kube_control_plane": [f"cp{number}" for number in numbers]}
    layout = make_layout(groups, lambda name: {"ansible_host": f"192.0.2.2{name[-1]}"}, {"local_proxy": True, **given})
    return ClientServers(**layout.client_servers)


class Controller:
    def __init__(self, path: Path) -> None:
        self.path, self.down = path, set[str]()

    def store(self, admin: bytes, given: ClientServers) -> dict[str, Any]:
        return kubeconfig.store(str(self.path), admin, given, given.urls, effects=True)

    def update(self, given: ClientServers, *, effects: bool = True) -> bool:
        return bool(kubeconfig.update_contexts(str(self.path), given, given.urls, effects=effects)["changed"])

    def use(self, context: str) -> None:
        """As `kubectl config use-context` does, which also sorts the entries."""
        tree = yaml.safe_load(self.path.read_text()) | {"current-context": context}
        tree["contexts"].reverse()
        self.path.write_text(yaml.safe_dump(tree))

    def contexts(self) -> dict[str, Any]:
        tree = yaml.safe_load(self.path.read_text())
        assert len(tree["clusters"]) == len(tree["contexts"])
        names = [context["name"] for context in tree["contexts"]]
        return {name: parse(yaml.safe_dump(tree | {"current-context": name}), "", str) for name in names}

    def servers(self) -> dict[str, str]:
        return {name: config.server for name, config in self.contexts().items()}

    @property
    def server(self) -> str:
        return load(str(self.path)).server


@pytest.fixture(name="controller")
def _controller(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Controller:
    controller = Controller(tmp_path / "config")
    monkeypatch.setattr(kubeconfig, "is_ready", lambda _config, server: server not in controller.down)
    return controller


@pytest.mark.parametrize(
    ("given", "usual"),
    [
        ({}, url(2)),
        ({"vip": "192.0.2.10"}, VIP),
        ({"endpoint": "api.example.com", "api_port": 8443}, "https://api.example.com:6443"),
        ({"vip": "192.0.2.10", "local_proxy": False}, VIP),
    ],
)
def test_the_copy_has_the_client_endpoint_or_a_healthy_control_plane(
    controller: Controller, given: dict[str, Any], usual: str
) -> None:
    controller.down = {url(1)}
    assert controller.store(ADMIN, servers(**given))["changed"]
    assert controller.servers() == {"admin": usual, "admin/cp1": url(1), "admin/cp2": url(2), "admin/cp3": url(3)}
    controller.down = set()
    assert not controller.store(ADMIN, servers(**given))["changed"]
    assert not controller.update(servers(**given))


def test_a_chosen_context_is_left_only_for_a_healthy_one(controller: Controller) -> None:
    controller.store(ADMIN, servers())
    controller.use("admin/cp3")
    assert not controller.update(servers())
    controller.down = {url(1), url(2), url(3)}
    assert not controller.update(servers())
    controller.down = {url(1), url(3)}
    assert [controller.update(servers(), effects=effects) for effects in (False, True, True)] == [True, True, False]
    assert controller.server == url(2)


def test_contexts_follow_a_replacement_even_of_the_current_one(controller: Controller) -> None:
    controller.store(ADMIN, servers())
    controller.use("admin/cp1")
    assert controller.update(servers([2, 4]))
    assert controller.servers() == {"admin": url(2), "admin/cp2": url(2), "admin/cp4": url(4)}
    assert controller.server == url(2)


def test_a_new_ca_reaches_every_context(controller: Controller) -> None:
    controller.store(ADMIN, servers())
    controller.use("admin/cp2")
    controller.store(admin_conf(OTHER_CA + CA, "127.0.0.1"), servers())
    assert {config.ca_pem for config in controller.contexts().values()} == {OTHER_CA + CA}
    assert controller.server == url(2)


def test_the_move_to_proxies_and_back_leaves_the_original_file(controller: Controller) -> None:
    at_vip, without = ADMIN.replace(b"127.0.0.1", b"192.0.2.10"), servers(vip="192.0.2.10", local_proxy=False)
    controller.store(at_vip, without)
    assert controller.path.read_bytes() == at_vip
    controller.store(ADMIN, servers())
    assert controller.server == url(1)
    controller.use("admin/cp2")
    controller.store(at_vip, without)
    assert controller.path.read_bytes() == at_vip


@pytest.mark.parametrize("is_raw_copy", [False, True])
def test_another_cluster_with_local_proxies_keeps_its_file(controller: Controller, is_raw_copy: bool) -> None:
    controller.store(OTHER, ClientServers() if is_raw_copy else servers([7, 8]))
    before = controller.path.read_bytes()
    assert [finding.level for finding in check_destination(str(controller.path), CA, servers().urls)] == ["fatal"]
    with pytest.raises(RefusedError):
        controller.store(ADMIN, servers())
    controller.down = set(servers().urls)
    assert not controller.update(servers())
    assert controller.path.read_bytes() == before


def test_an_earlier_cluster_on_some_of_the_machines_is_archived(controller: Controller) -> None:
    controller.store(OTHER, servers([7, 3]))
    assert check_destination(str(controller.path), "", servers().urls) == []
    assert "archived" in controller.store(ADMIN, servers())
    assert controller.server == url(1)
