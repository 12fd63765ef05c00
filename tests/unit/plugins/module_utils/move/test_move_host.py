# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The switch of a node's files, static pods and etcd member to a new address."""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from typing import Any, cast

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.etcd_manifest import with_uid
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubeadm_files import KUBELET_CONFIG
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubelet_dropins import INVENTORY, render
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubelet_files import KUBEADM_FLAGS
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import StaticPodIo, StaticPodRunner
from ansible_collections.quorum.kubeadm.plugins.module_utils.move import rewrite
from ansible_collections.quorum.kubeadm.plugins.module_utils.move.local_routes import route_commands
from ansible_collections.quorum.kubeadm.plugins.module_utils.move.rewrite import Move
from ansible_collections.quorum.kubeadm.plugins.module_utils.move.switch import AddressSwitch
from tests.unit.doubles.killed import Killed

OLD, NEW = "10.0.0.2", "10.0.0.121"
MOVE = Move((OLD,), (NEW,))
ETCD = """metadata:
  annotations:
    kubeadm.kubernetes.io/etcd.advertise-client-urls: https://{host}:2379
spec:
    - --advertise-client-urls=https://{host}:2379
    - --initial-advertise-peer-urls=https://{host}:2380
    # Joined with --initial-cluster=cp1=https://{host}:2380,cp2=https://10.0.0.22:2380
    - --initial-cluster=cp1=https://{host}:2380
    - --listen-client-urls=https://127.0.0.1:2379,https://{host}:2379
    - --listen-peer-urls=https://{host}:2380
"""
API = """metadata:
  annotations:
    kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint: {host}:6443
spec:
    - --advertise-address={address}
      httpGet:
        host: {address}
"""
PHASES = ("apiserver", "etcd-server", "etcd-peer")


def manifests(address: str) -> dict[str, str]:
    values = {"address": address, "host": f"[{address}]" if ":" in address else address}
    return {"etcd": ETCD.format(**values), "kube-apiserver": API.format(**values), "kube-scheduler": "spec: {}\n"}


def files(address: str) -> dict[str, str]:
    return {
        KUBEADM_FLAGS: f'KUBELET_KUBEADM_ARGS="--node-ip={address} --node-labels=a=b"\n',
        KUBELET_CONFIG: f"address: {address}\nclusterDNS:\n- {OLD}\n",
        INVENTORY: render({"address": address, "maxPods": 50}),
        "/etc/kubernetes/kubelet.conf": f"    server: https://{address}:6443\n",
        "/etc/kubernetes/admin.conf": "    server: https://10.0.0.200:6443\n",
        **dict.fromkeys(PHASES, f"{address} cp1"),
    }


def link(primary: str, *secondaries: str) -> dict[str, Any]:
    rows: list[dict[str, Any]] = [{"local": primary}, *({"local": one, "secondary": True} for one in secondaries)]
    return {"ifname": "eth0", "addr_info": [{"family": "inet", "prefixlen": 24, **row} for row in rows]}


@dataclass
class Machine:
    """A control plane whose pods run as soon as they have a manifest. It loses power at change number `cut`."""

    held: tuple[str, ...] = (OLD, NEW)
    disk: dict[str, str] = field(default_factory=lambda: files(OLD))
    active: dict[str, str] = field(default_factory=lambda: manifests(OLD))
    saved: dict[str, str] = field(default_factory=dict)
    peer_urls: Sequence[str] = (f"https://{OLD}:2380",)
    rejects: str = "nothing"
    has_quorum: bool = True
    cut: int = -1
    changes: list[str] = field(default_factory=list)
    # The source of the machine's connections to each address, and the one to NEW when etcd last started.
    sources: dict[str, str] = field(default_factory=lambda: {NEW: OLD})
    gateway_source: str = ""

    def _change(self, what: str) -> None:
        self.changes.append(what)
        if len(self.changes) == self.cut:
            raise Killed

    def read(self, path: str) -> str:
        return self.disk.get(path, "")

    def write(self, files: dict[str, str]) -> None:
        for path, text in files.items():
            self._change(path)
            self.disk[path] = text

    def addresses(self) -> Collection[str]:
        return self.held

    def set_local_routes(self, move: Move) -> None:
        for argv in route_commands([link(*self.held)], move):
            self.sources[argv[4]] = argv[-1]

    def certificate_names(self, phase: str) -> frozenset[str]:
        return frozenset(self.disk[phase].split())

    def issue(self, phase: str, _address: str, names: Collection[str]) -> dict[str, str]:
        return {phase: " ".join(sorted(names))}

    def set_peer_urls(self, urls: Sequence[str], **_options: bool) -> bool:
        if not self.has_quorum and NEW not in self.active.get("etcd", ""):
            raise UnreachableError("No etcd endpoint answers")
        differs = tuple(urls) != self.peer_urls
        if differs:
            self._change("peer URL")
            self.peer_urls = tuple(urls)
        return differs

    def restart_kubelet(self) -> None:
        self._change("kubelet")

    def manifests(self) -> dict[str, str]:
        return dict(self.active)

    def saved_manifests(self) -> dict[str, str]:
        return dict(self.saved)

    def save_manifest(self, component: str) -> None:
        self._change(f"stop {component}")
        self.saved.setdefault(component, self.active.pop(component))

    def remove(self, component: str) -> None:
        self.active.pop(component, None)

    def write_manifest(self, component: str, text: str) -> None:
        self._change(f"start {component}")
        self.active[component] = text
        if component == "etcd":
            self.gateway_source = self.sources[NEW]

    def delete_saved(self) -> None:
        self._change("delete the saved manifests")
        self.saved.clear()

    def is_running(self, component: str) -> bool:
        return component in self.active

    def health_problem(self, _component: str, manifest: str) -> str:
        return "it exits" if self.rejects in manifest else ""

    def differences(self, _component: str, _manifest: str) -> list[str]:
        return []

    def recent_log(self, _component: str) -> str:
        return ""

    def move(self, move: Move = MOVE, *, alone: bool = False, check_mode: bool = False) -> list[str]:
        runner = StaticPodRunner(cast("StaticPodIo", self), 0)
        return AddressSwitch(cast("Any", self), runner, alone).run(move, check_mode=check_mode)

    def is_at(self, address: str) -> bool:
        """The peer certificate is left out, because it may have both addresses."""
        expected = {**files(address), "etcd-peer": self.disk["etcd-peer"]}
        state = (self.disk, self.active, self.saved, self.peer_urls)
        is_routed = OLD not in self.held or self.sources[NEW] == address
        return is_routed and state == (expected, manifests(address), {}, (f"https://{address}:2380",))


@pytest.mark.parametrize(("old", "new"), [(OLD, NEW), ("fd00::2", "fd00::2:1")])
def test_a_moved_manifest_is_the_one_that_kubeadm_writes_for_the_new_address(old: str, new: str) -> None:
    move = Move.between([old], [new])
    assert {name: rewrite.moved_manifest(text, move) for name, text in manifests(old).items()} == manifests(new)


def test_a_changed_manifest_loses_its_fixed_uid() -> None:
    assert rewrite.moved_manifest(with_uid(manifests(OLD)["etcd"], "abc"), MOVE) == manifests(NEW)["etcd"]


def test_other_flags_keep_the_address_and_are_named_without_their_values() -> None:
    issuer = f"    - --service-account-issuer=https://secret@{OLD}\n"
    manifest = manifests(OLD)["kube-apiserver"] + issuer
    assert rewrite.moved_manifest(manifest, MOVE).endswith(issuer)
    assert rewrite.other_uses(manifest, MOVE) == ["service-account-issuer"]


def test_another_members_manifest_changes_only_in_its_comment() -> None:
    before = with_uid(manifests(OLD)["etcd"], "abc")
    after = rewrite.moved_peer(before, Move(("10.0.0.22",), (NEW,)))
    assert after == before.replace("10.0.0.22", NEW) != before


def test_each_family_of_a_dual_stack_node_moves_separately() -> None:
    move = Move.between([OLD, "fd00::2"], [OLD, "FD00:0::9"])
    assert rewrite.moved_kubelet_flags(f'A="--node-ip={OLD},fd00::2"', move) == f'A="--node-ip={OLD},fd00::9"'


def test_a_second_run_and_a_dry_run_change_nothing() -> None:
    machine = Machine()
    steps = machine.move(check_mode=True)
    assert machine.changes == []
    assert machine.move() == steps
    assert machine.is_at(NEW)
    assert machine.move() == []


@pytest.mark.parametrize(("held", "names"), [((OLD, NEW), {OLD, NEW, "cp1"}), ((NEW,), {NEW, "cp1"})])
def test_the_peer_certificate_keeps_an_address_that_can_be_the_source(held: tuple[str, ...], names: set[str]) -> None:
    machine = Machine(held)
    machine.move()
    assert machine.certificate_names("etcd-peer") == names


def test_etcds_gateway_does_not_connect_from_the_old_address() -> None:
    machine = Machine()
    machine.move()
    assert machine.gateway_source == NEW


@pytest.mark.parametrize(
    "links",
    [
        [link(NEW)],
        [link(OLD), link(NEW)],
        [link("10.0.0.9", NEW)],
        [link(OLD, "10.0.0.200")],
        [{"ifname": "eth0", "addr_info": [{"family": "inet6", "local": "fd00::2", "prefixlen": 64}]}, {"ifname": "a"}],
    ],
)
def test_routes_that_do_not_depend_on_the_old_address_are_left_alone(links: list[dict[str, Any]]) -> None:
    assert route_commands(links, MOVE) == []


@pytest.mark.parametrize(("move", "source"), [(MOVE, NEW), (Move((NEW,), (OLD,)), OLD)])
def test_the_etcd_members_in_the_subnet_get_a_host_route(move: Move, source: str) -> None:
    members = ["10.0.0.22", "10.9.0.23", "fd00::24", "etcd.example.com", "127.0.0.1"]
    _local, *routes = route_commands([link(OLD, NEW)], move, members)
    assert [" ".join(argv) for argv in routes] == [f"ip route replace 10.0.0.22/32 dev eth0 src {source}"]


@pytest.mark.parametrize(
    ("path", "expected"),
    [
        ({"gateway": "10.0.0.1", "dev": "eth0"}, [f"10.1.0.22/32 via 10.0.0.1 dev eth0 src {NEW}"]),
        ({"gateway": "192.0.2.1", "dev": "eth0"}, []),
        ({"gateway": "10.0.0.1", "dev": "eth0", "table": "100"}, []),
        ({"dev": "wg0"}, []),
    ],
    ids=["the subnet's router", "another subnet's router", "policy routing", "another interface"],
)
def test_a_member_behind_a_router_is_reached_from_the_new_address(path: dict[str, str], expected: list[str]) -> None:
    _local, *routes = route_commands([link(OLD, NEW)], MOVE, ["10.1.0.22"], [{"dst": "10.1.0.22", **path}])
    assert [" ".join(argv[3:]) for argv in routes] == expected


def test_pods_that_do_not_start_are_rolled_back_with_their_files_and_peer_url() -> None:
    machine = Machine(rejects=NEW)
    with pytest.raises(CommandError, match="was rolled back"):
        machine.move()
    assert machine.is_at(OLD)


def test_there_is_no_rollback_to_a_lost_address() -> None:
    machine = Machine((NEW,), rejects=NEW)
    with pytest.raises(CommandError, match="did not become healthy"):
        machine.move()
    machine.rejects = "nothing"
    machine.move()
    assert machine.is_at(NEW)


def test_nothing_stops_unless_the_other_members_know_the_new_url() -> None:
    machine = Machine(has_quorum=False)
    with pytest.raises(UnreachableError):
        machine.move()
    assert machine.changes == []


def test_the_only_member_gets_its_url_once_it_runs() -> None:
    machine = Machine((NEW,), has_quorum=False)
    machine.move(alone=True)
    assert machine.is_at(NEW)


@pytest.mark.parametrize("target", [NEW, OLD])
@pytest.mark.parametrize("cut", range(1, 16))
def test_a_move_that_is_cut_off_anywhere_can_be_finished_or_reversed(cut: int, target: str) -> None:
    machine = Machine(cut=cut)
    with contextlib.suppress(Killed):
        machine.move()
    machine.cut = -1
    machine.move(Move.between([OLD, NEW], [target]))
    assert machine.is_at(target)
