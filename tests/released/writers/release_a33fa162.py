# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# The imports resolve only in a checkout of that release.
# mypy: ignore-errors
"""Lets a33fa162 write the formats that were introduced or extended after 0.5.0."""

from __future__ import annotations

import lzma
import tempfile
from dataclasses import replace
from pathlib import Path
from unittest import mock

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat
from sample_file import RELEASED, write_missing

from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall import packet_filter_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.packet_filter import PacketFilter
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.systemd import UnitPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import kubelet_approval
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.backend_host import BackendHost
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init import files, text
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.proposal import propose
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import kubeconfig_failover
from tests.consistency.test_baseline import role_template
from tests.unit.plugins.action import test_bundle_make, test_kubeconfig_contexts
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok
from tests.unit.plugins.module_utils.kube import test_kubelet_approval
from tests.unit.plugins.plugin_utils.test_init_proposal import three


def admin_kubeconfig(folder: Path) -> None:
    """Three control planes with local proxies. The usual context points at cp1."""
    controller = test_kubeconfig_contexts.Controller(folder / "controller" / "config")
    with mock.patch.object(kubeconfig_failover, "is_ready", return_value=True):
        controller.store(test_kubeconfig_contexts.ADMIN, test_kubeconfig_contexts.servers())


def init_inventory(folder: Path) -> None:
    """Three machines, as in the quick start."""
    files.write_inventory(str(folder / "controller" / "cluster"), text.inventory_files(propose(three())))


def load_balancer(folder: Path) -> None:
    """A control plane that serves the VIP, and also has a local proxy."""
    host = FakeHost(folder / "cp1")
    backends = {f"cp{number}": f"192.0.2.2{number}" for number in (1, 2, 3)}
    given = {"kube_api_port": 8443, "kube_local_proxy": True, "kube_lb_local_port": 7445, "kube_lb_backends": backends}
    host.write("/etc/haproxy/haproxy.cfg", role_template("kube_lb", "haproxy.cfg.j2", **given))
    host.write("/etc/keepalived/keepalived.conf", role_template("kube_lb", "keepalived.conf.j2", **given))


def packet_filter(folder: Path) -> None:
    """The rules and units of a cluster with two machines."""
    host = FakeHost(folder / "cp1", {"systemctl": ok(), "nft": ok()})
    config = PacketFilter(
        machines={"cp1": ["192.0.2.21"], "w1": ["192.0.2.31", "2001:db8::31"]},
        tcp=[2379, 2380, 10250],
        udp=[8472],
        trusted=["198.51.100.0/24"],
        pods=["10.244.0.0/16"],
        closed=["10.244.0.0/16", "10.96.0.0/12"],
    )
    change = packet_filter_host.plan_change(host, config)
    packet_filter_host.apply_change(host, replace(change, units=UnitPlan(())))


def flannel_backend(folder: Path) -> None:
    """A switch to WireGuard has just begun."""
    BackendHost(FakeHost(folder / "w1"), "wireguard").begin()


def kubelet_names(_folder: Path) -> dict:
    """The names that the renewal timer may approve for each node."""
    cluster = test_kubelet_approval.FakeCluster()
    cluster.module()
    return {kubelet_approval.CONFIG_MAP: cluster.config_map}


def write_bundle(target: Path) -> None:
    """A signed bundle whose manifest lists flannel's version. Its files and images come from the tests' mirror."""
    key = Ed25519PrivateKey.generate()
    with pytest.MonkeyPatch.context() as patches, tempfile.TemporaryDirectory() as folder:
        archive = Path(folder, f"kubernetes-{test_bundle_make.VERSION}-amd64.tar")
        for server in test_bundle_make.server.__wrapped__(patches):
            builder, _messages = test_bundle_make.maker(server, Path(folder))
            builder.make(str(archive), key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()), "key")
        content = archive.read_bytes()
    assert folder.encode() not in content
    target.mkdir()
    (target / f"{archive.name}.xz").write_bytes(lzma.compress(content))
    (target / "bundle.pub").write_bytes(key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo))


if __name__ == "__main__":
    writers = admin_kubeconfig, init_inventory, load_balancer, packet_filter, flannel_backend, kubelet_names
    write_missing("a33fa162", *writers)
    if not (RELEASED / "bundle-a33fa162").exists():
        write_bundle(RELEASED / "bundle-a33fa162")
