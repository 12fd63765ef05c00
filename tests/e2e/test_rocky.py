# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One machine that is Rocky Linux 9 for the collection, with firewalld: everything on it, from signed RPM packages.

An HTTP proxy is its only way to the publishers.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab import nodes, publishing, rocky, sshkey
from lab.forward_proxy import ForwardProxy
from lab.settings import CHECKOUT
from tests.e2e.support import Site, own_lab
from tests.lanes import KUBE_VERSION, ROCKY_LAB

HOSTS = """
[kube_control_plane]
cp1

[kube_node:children]
kube_control_plane

[kube_lb:children]
kube_control_plane

[all:vars]
ansible_host={address}
ansible_user=root
ansible_ssh_private_key_file={key}
kube_vip={vip}
kube_api_port=8443
"""
# What docs/requirements.md asks for, on a machine that has no others to talk to.
FIREWALL = """
firewall-cmd --quiet --permanent --add-port=8443/tcp --add-port=6443/tcp --add-port=10250/tcp
firewall-cmd --quiet --permanent --zone=trusted --add-source=10.244.0.0/16 --add-source=10.96.0.0/12
firewall-cmd --quiet --reload
"""


# Characters that a URL would need encoded, as people copy passwords.
LOGIN = "lab:p@ss/word"


@pytest.fixture(scope="module")
def machine(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    settings = own_lab(ROCKY_LAB)
    made = Site(settings, ("cp1",), Path(tmp_path_factory.mktemp("rocky")))
    made.admin = "cp1"
    made.cluster.recreate(rocky.NAME)
    yield made
    nodes.down(settings)


@pytest.fixture(scope="module")
def publisher(machine: Site) -> publishing.Publisher:
    """It stands in for the publishers. The machine trusts its certificates, but cannot resolve their names."""
    found = publishing.up(machine.settings, KUBE_VERSION)
    publishing.make_known(found, ["cp1"])
    machine.on("cp1", "sh", "-ec", publishing.FORGET_PUBLISHERS)
    return found


@pytest.fixture(scope="module")
def proxy(publisher: publishing.Publisher) -> Iterator[ForwardProxy]:
    hosts = dict.fromkeys(publishing.PUBLISHERS, publisher.address)
    with ForwardProxy(publisher.settings.gateway, hosts, LOGIN) as running:
        yield running


@pytest.fixture(scope="module")
def arguments(machine: Site, publisher: publishing.Publisher, proxy: ForwardProxy) -> tuple[str, str]:
    path = machine.work / "source.json"
    given = {
        "kube_source": "public",
        "kube_bundle_dir": "/srv/delivered",
        "kube_source_key_fingerprint": publisher.fingerprint,
        "kube_source_checksums": publisher.checksums,
        "kube_source_proxy": f"http://{LOGIN}@{proxy.server_address[0]!s}:{proxy.server_port}",
    }
    path.write_text(json.dumps(given))
    return "-e", f"@{path}"


@pytest.fixture(scope="module")
def hosts(machine: Site) -> Path:
    settings = machine.settings
    (machine.work / "group_vars").symlink_to(CHECKOUT / "inventories" / "lab" / "group_vars")
    path = machine.work / "hosts.ini"
    address, key = settings.node("cp1").address, sshkey.ensure(settings)
    path.write_text(HOSTS.format(address=address, vip=settings.vip, key=key))
    return path


def test_a_blank_rocky_becomes_a_verified_cluster(machine: Site, hosts: Path, arguments: tuple[str, str]) -> None:
    assert machine.on("cp1", "systemctl", "is-active", "firewalld") == "active"
    machine.on("cp1", "sh", "-ec", FIREWALL)
    run = machine.play("site.yml", *arguments, inventory=hosts)
    assert run.status == 0, run.end()
    assert run.verify["ok"] is True


def test_kubernetes_came_as_packages_that_an_upgrade_leaves_alone(machine: Site) -> None:
    names = ("kubeadm", "kubelet", "kubectl")
    assert machine.on("cp1", "rpm", "-q", "--qf", "%{VERSION} ", *names).split() == [KUBE_VERSION] * len(names)
    newer = f"{KUBE_VERSION.rpartition('.')[0]}.99"
    offered = machine.on("cp1", "dnf", "-q", "--disableexcludes=all", "list", "--available", "kubelet")
    assert newer in offered
    assert newer not in machine.on("cp1", "sh", "-c", "dnf --assumeno upgrade 2>&1 || true")


def test_everything_came_through_the_proxy(machine: Site, proxy: ForwardProxy) -> None:
    assert set(publishing.PUBLISHERS) - proxy.asked <= {"dl.k8s.io"}, "kubeadm comes as a package here"
    assert proxy.asked <= set(publishing.PUBLISHERS), "the cluster's own traffic does not"
    pods = machine.on("cp1", "sh", "-c", "cat /etc/kubernetes/manifests/*.yaml")
    assert "HTTPS_PROXY" not in pods.upper()


def test_haproxy_has_its_socket_again_after_a_start(machine: Site) -> None:
    """Its directory is in /run, which is empty after a boot."""
    machine.on("cp1", "systemctl", "stop", "haproxy")
    machine.on("cp1", "test", "!", "-e", "/run/haproxy")
    machine.on("cp1", "systemctl", "start", "haproxy")
    machine.on("cp1", "test", "-S", "/run/haproxy/admin.sock")


def test_the_second_run_changes_nothing(machine: Site, hosts: Path, arguments: tuple[str, str]) -> None:
    run = machine.play("site.yml", *arguments, inventory=hosts)
    assert run.status == 0, run.end()
    assert run.changed() == {}
