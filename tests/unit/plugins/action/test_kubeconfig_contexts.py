# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""With local proxies, the controller's kubeconfig follows the control planes, and never has the loopback address."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.action import kubeconfig
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import make_layout
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.kubeconfig import load, parse
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import kubeconfig_failover
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.admin_kubeconfig import check_destination
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.client_servers import ClientServers, entry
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


def api_urls(given: ClientServers) -> list[str]:
    """What the playbooks pass as `endpoints`, which never includes a DNS name."""
    return [server for server in given.urls if "example.com" not in server]


class Controller:
    def __init__(self, path: Path) -> None:
        # Servers that are not ready. The machines of those in `unready` still answer.
        self.path, self.down, self.unready = path, set[str](), set[str]()

    def store(self, admin: bytes, given: ClientServers, **options: Any) -> dict[str, Any]:
        return kubeconfig.store(str(self.path), admin, given, api_urls(given), check_mode=False, **options)

    def start(self, given: ClientServers, *, check_mode: bool = False) -> dict[str, Any]:
        return kubeconfig_failover.fail_over(str(self.path), given, check_mode=check_mode)

    def stop(self, name: str, given: ClientServers) -> dict[str, Any]:
        return kubeconfig_failover.update_contexts(
            str(self.path), given, api_urls(given), stopping=[name], check_mode=False
        )

    def edit(self, kind: str, name: str, **fields: str) -> None:
        tree = yaml.safe_load(self.path.read_text())
        entry(tree, kind, name).update(fields)
        self.path.write_text(yaml.safe_dump(tree))

    def as_of_0_5_0(self) -> None:
        tree = yaml.safe_load(self.path.read_text())
        for cluster in tree["clusters"]:
            del cluster["cluster"]["extensions"]
        self.path.write_text(yaml.safe_dump(tree))

    def update(self, given: ClientServers, *, check_mode: bool = False) -> bool:
        return bool(
            kubeconfig_failover.update_contexts(str(self.path), given, api_urls(given), check_mode=check_mode)[
                "changed"
            ]
        )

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
    monkeypatch.setattr(
        kubeconfig_failover, "is_ready", lambda _config, server: server not in controller.down | controller.unready
    )
    monkeypatch.setattr(kubeconfig_failover, "reaches_any", lambda urls, *_rest: bool(set(urls) - controller.down))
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
    assert [controller.update(servers(), check_mode=check_mode) for check_mode in (True, False, False)] == [
        True,
        True,
        False,
    ]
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
    controller.store(ADMIN, servers(), new_endpoint=True)
    assert controller.server == url(1)
    controller.use("admin/cp2")
    controller.store(at_vip, without, new_endpoint=True)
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


@pytest.mark.parametrize("is_old", [False, True])
def test_a_playbook_leaves_a_dead_control_plane_and_says_so(controller: Controller, is_old: bool) -> None:
    controller.store(ADMIN, servers())
    if is_old:
        controller.as_of_0_5_0()
    assert controller.start(servers()) == {"changed": False}
    controller.down = {url(1), url(2)}
    assert controller.start(servers(), check_mode=True)["notice"].endswith("would use cp3, because cp1 is not ready")
    assert controller.server == url(1)
    result = controller.start(servers())
    assert result["notice"] == f"kubeconfig: {controller.path} now uses cp3, because cp1 is not ready"
    assert (controller.server, result["warnings"]) == (url(3), [])


def test_a_playbook_does_not_start_with_what_the_inventory_only_plans(controller: Controller) -> None:
    controller.store(ADMIN, servers([1, 2]))
    planned, before = servers([4, 2], vip="192.0.2.10"), controller.path.read_bytes()
    controller.unready = {VIP, url(4)}
    controller.start(planned)
    assert controller.path.read_bytes() == before
    controller.down = {url(1), url(2)}
    controller.start(planned)
    assert controller.path.read_bytes() == before
    controller.down = {url(1)}
    assert controller.start(planned)["notice"].endswith(
        "now uses cp2, because cp1 is leaving, or is not in the inventory"
    )


@pytest.mark.parametrize("given", [{"vip": "192.0.2.10"}, {"endpoint": "api.example.com"}])
def test_a_new_endpoint_is_used_only_once_it_responds(controller: Controller, given: dict[str, str]) -> None:
    controller.store(ADMIN, servers())
    changed = servers(**given)
    controller.down = {changed.endpoint}
    (warning,) = controller.store(ADMIN, changed, new_endpoint=True)["warnings"]
    assert f"cannot reach the API at {changed.endpoint}" in warning
    assert not controller.update(changed)
    assert controller.server == url(1)
    controller.down = set()
    assert controller.update(changed)
    assert controller.server == changed.endpoint
    assert "warnings" not in controller.store(ADMIN, changed, new_endpoint=True)


def test_a_restore_on_new_addresses_says_why_kubectl_moves(controller: Controller) -> None:
    controller.store(ADMIN, servers())
    moved = ClientServers("", {"cp1": url(4), "cp2": url(5), "cp3": url(6)}, local_proxy=True)
    assert controller.store(ADMIN, moved)["notice"].endswith("now uses cp1, because cp1 has a new address")


def test_an_endpoint_that_is_down_stays(controller: Controller) -> None:
    controller.store(ADMIN, servers(vip="192.0.2.10"))
    controller.down = {VIP}
    assert controller.start(servers(vip="192.0.2.10")) == {"changed": False, "notice": "", "warnings": []}
    assert controller.server == VIP


@pytest.mark.parametrize("staying", [[1, 2, 3], [2, 3]], ids=["restart", "removal"])
@pytest.mark.parametrize("context", ["admin", "admin/cp1"])
def test_kubectl_leaves_a_server_before_it_stops(controller: Controller, context: str, staying: list[int]) -> None:
    controller.store(ADMIN, servers())
    controller.use(context)
    assert not controller.stop("cp3", servers())["changed"]
    controller.unready = {url(2)}
    assert "now uses cp3, because cp1 is about to stop" in controller.stop("cp1", servers(staying))["notice"]
    assert controller.server == url(3)


def test_a_chosen_context_stays_while_its_machine_answers(controller: Controller) -> None:
    controller.store(ADMIN, servers())
    controller.use("admin/cp3")
    controller.edit("context", "admin/cp3", namespace="shop")
    controller.unready = {url(3)}
    (warning,) = controller.start(servers())["warnings"]
    assert warning.endswith("Add --context admin/cp1 to kubectl")
    assert controller.server == url(3)
    controller.down = {url(3)}
    assert controller.start(servers())["notice"].endswith("(context admin, namespace shop)")
    assert controller.server == url(1)


def test_a_chosen_context_does_not_wait_for_its_replacement(controller: Controller) -> None:
    controller.store(ADMIN, servers())
    controller.use("admin/cp3")
    controller.down, controller.unready = {url(3)}, {url(9)}
    controller.start(ClientServers("", {**servers().control_planes, "cp3": url(9)}, local_proxy=True))
    assert controller.server == url(1)


@pytest.mark.parametrize("is_old", [False, True])
def test_the_users_server_survives_everything(controller: Controller, is_old: bool) -> None:
    tunnel = "https://127.0.0.1:16443"
    controller.store(ADMIN, servers())
    if is_old:
        controller.as_of_0_5_0()
    controller.edit("cluster", "kubernetes", server=tunnel)
    controller.down = {tunnel, url(1)}
    assert "you have edited it" in controller.start(servers())["warnings"][0]
    controller.stop("cp2", servers())
    controller.update(servers([2, 4]))
    controller.store(admin_conf(OTHER_CA + CA, "127.0.0.1"), servers([2, 4]))
    assert controller.servers() == {"admin": tunnel, "admin/cp2": url(2), "admin/cp4": url(4)}
    assert {config.ca_pem for config in controller.contexts().values()} == {OTHER_CA + CA}


def test_addresses_that_the_user_has_translated_stay(controller: Controller) -> None:
    controller.store(ADMIN, servers())
    for name in ("kubernetes", "kubernetes/cp1"):
        controller.edit("cluster", name, server="https://198.51.100.1:6443")
    before = controller.path.read_bytes()
    controller.update(servers())
    assert "about to stop" in controller.stop("cp1", servers())["warnings"][0]
    assert controller.path.read_bytes() == before


@pytest.mark.parametrize("kind", ["copy", "comment"])
def test_a_file_of_the_user_is_not_rewritten(controller: Controller, kind: str) -> None:
    controller.store(ADMIN, servers())
    own = ADMIN.replace(b"127.0.0.1", b"192.0.2.21") if kind == "copy" else b"# Mine\n" + controller.path.read_bytes()
    controller.path.write_bytes(own)
    controller.stop("cp1", servers())
    controller.down = {url(1)}
    (warning,) = controller.start(servers())["warnings"]
    assert ("quorum.kubeadm.site" if kind == "copy" else "--context admin/cp2") in warning
    controller.update(servers([2, 3]))
    assert controller.path.read_bytes() == own


def test_new_credentials_do_not_lose_comments(controller: Controller) -> None:
    controller.store(ADMIN, servers())
    own = b"# Mine\n" + controller.path.read_bytes()
    controller.path.write_bytes(own)
    assert Path(controller.store(admin_conf(CA, "127.0.0.1"), servers())["archived"]).read_bytes() == own


def test_frozen_servers_are_awaited_together(controller: Controller, monkeypatch: pytest.MonkeyPatch) -> None:
    many, thawed = servers(range(1, 10)), threading.Event()
    controller.store(ADMIN, many)
    monkeypatch.setattr(kubeconfig_failover, "is_ready", lambda _config, server: server == url(9) or thawed.wait(60))
    monkeypatch.setattr(kubeconfig_failover, "PROBE_SECONDS", 0.5)
    began = time.monotonic()
    controller.start(many)
    thawed.set()
    assert time.monotonic() - began < 8 * 0.5
    assert controller.server == url(9)


def test_a_full_disk_does_not_stop_the_run(controller: Controller, monkeypatch: pytest.MonkeyPatch) -> None:
    def full(*_arguments: Any) -> None:
        raise OSError(28, "No space left on device")

    controller.store(ADMIN, servers())
    monkeypatch.setattr(kubeconfig_failover, "write_private", full)
    assert "No space left" in controller.stop("cp1", servers())["warnings"][0]
