# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A single-node cluster on the Rocky Linux 9 look-alike, with firewalld and signed RPM packages.

The node can reach upstream only through an HTTP proxy.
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
# These are the documented firewall rules, without the ports that only other nodes would use.
FIREWALL = """
firewall-cmd --quiet --permanent --add-port=8443/tcp --add-port=6443/tcp --add-port=10250/tcp
firewall-cmd --quiet --permanent --zone=trusted --add-source=10.244.0.0/16 --add-source=10.96.0.0/12
firewall-cmd --quiet --reload
"""


# The password has characters that need URL encoding, because users paste passwords unencoded.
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
def upstream(machine: Site) -> publishing.MockUpstream:
    """The mock upstream server. The node trusts its certificates, but cannot resolve its host names."""
    found = publishing.up(machine.settings, KUBE_VERSION)
    publishing.make_known(found, ["cp1"])
    machine.on("cp1", "sh", "-ec", publishing.FORGET_UPSTREAM)
    return found


@pytest.fixture(scope="module")
def proxy(upstream: publishing.MockUpstream) -> Iterator[ForwardProxy]:
    hosts = dict.fromkeys(publishing.UPSTREAM_HOSTS, upstream.address)
    with ForwardProxy(upstream.settings.gateway, hosts, LOGIN) as running:
        yield running


@pytest.fixture(scope="module")
def arguments(machine: Site, upstream: publishing.MockUpstream, proxy: ForwardProxy) -> tuple[str, str]:
    path = machine.work / "source.json"
    given = {
        "kube_source": "public",
        "kube_bundle_dir": "/srv/delivered",
        "kube_source_key_fingerprint": upstream.fingerprint,
        "kube_source_checksums": upstream.checksums,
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


def test_a_fresh_rocky_machine_becomes_a_verified_cluster(
    machine: Site, hosts: Path, arguments: tuple[str, str]
) -> None:
    assert machine.on("cp1", "systemctl", "is-active", "firewalld") == "active"
    machine.on("cp1", "sh", "-ec", FIREWALL)
    run = machine.play("site.yml", *arguments, inventory=hosts)
    assert run.status == 0, run.end()
    assert run.verify["ok"] is True
    # firewalld allows the API port, so the client can connect from the host.
    with machine.api() as api:
        assert api.ready_nodes() == ["cp1"]


def test_modules_and_programs_run_on_python_3_9(machine: Site, hosts: Path) -> None:
    check = {"ansible.builtin.assert": {"that": "ansible_facts.python_version.startswith('3.9.')"}}
    path = machine.work / "python.json"
    path.write_text(json.dumps([{"hosts": "cp1", "gather_facts": True, "gather_subset": ["min"], "tasks": [check]}]))
    run = machine.play(str(path), inventory=hosts)
    assert run.status == 0, run.end()
    # The units of all the collection's programs name this interpreter.
    assert machine.on("cp1", "/usr/bin/python3", "-I", "--version").startswith("Python 3.9.")
    recovered = machine.on("cp1", "/usr/bin/python3", "-I", "/usr/local/lib/quorum-kubeadm/static-pods.pyz")
    assert recovered == "no restart was interrupted"


def test_kubernetes_came_as_packages_that_an_upgrade_leaves_alone(machine: Site) -> None:
    names = ("kubeadm", "kubelet", "kubectl")
    assert machine.on("cp1", "rpm", "-q", "--qf", "%{VERSION} ", *names).split() == [KUBE_VERSION] * len(names)
    newer = f"{KUBE_VERSION.rpartition('.')[0]}.99"
    offered = machine.on("cp1", "dnf", "-q", "--disableexcludes=all", "list", "--available", "kubelet")
    assert newer in offered
    assert newer not in machine.on("cp1", "sh", "-c", "dnf --assumeno upgrade 2>&1 || true")


def test_everything_came_through_the_proxy(machine: Site, proxy: ForwardProxy) -> None:
    assert set(publishing.UPSTREAM_HOSTS) - proxy.asked <= {"dl.k8s.io"}, "kubeadm comes as a package here"
    assert proxy.asked <= set(publishing.UPSTREAM_HOSTS), "cluster traffic must bypass the proxy"
    pods = machine.on("cp1", "sh", "-c", "cat /etc/kubernetes/manifests/*.yaml")
    assert "HTTPS_PROXY" not in pods.upper()


def test_haproxy_has_its_socket_again_after_a_start(machine: Site) -> None:
    """The socket's directory is in /run, which is empty after a reboot."""
    machine.on("cp1", "systemctl", "stop", "haproxy")
    machine.on("cp1", "test", "!", "-e", "/run/haproxy")
    machine.on("cp1", "systemctl", "start", "haproxy")
    machine.on("cp1", "test", "-S", "/run/haproxy/admin.sock")


def test_the_second_run_changes_nothing(machine: Site, hosts: Path, arguments: tuple[str, str]) -> None:
    run = machine.play("site.yml", *arguments, inventory=hosts)
    assert run.status == 0, run.end()
    assert run.changed() == {}


def test_the_steps_of_an_upgrade_keep_the_holds_and_the_staged_packages(
    machine: Site, hosts: Path, arguments: tuple[str, str]
) -> None:
    """These are the calls that `upgrade` makes. The test comes last, because it replaces the packages."""
    newer = f"{KUBE_VERSION.rpartition('.')[0]}.99"
    repository = f"('{newer}' | quorum.kubeadm.release_repository('rpm', ''))"
    common = {
        "manager": "dnf",
        "url": f"{{{{ {repository}.url }}}}",
        "key_urls": f"{{{{ {repository}.key_urls }}}}",
        "fingerprint": "{{ kube_source_key_fingerprint }}",
        "proxy": "{{ (kube_source_proxy | quorum.kubeadm.source_proxy({'urls': [], 'own': []})).option }}",
        "version": newer,
    }

    def call(**options: object) -> None:
        task = {"quorum.kubeadm.release_packages": common | options}
        path = machine.work / "packages.json"
        path.write_text(json.dumps([{"hosts": "cp1", "gather_facts": False, "tasks": [task]}]))
        run = machine.play(str(path), *arguments, inventory=hosts)
        assert run.status == 0, run.end()
        assert newer not in machine.on("cp1", "sh", "-c", "dnf --assumeno upgrade 2>&1 || true")

    def staged() -> list[str]:
        files = machine.on("cp1", "find", "/var/cache/dnf", "-name", f"kube*-{newer}-*.rpm", "-printf", "%f\n")
        return sorted(name.partition("-")[0] for name in files.split())

    call(state="downloaded")
    assert staged() == ["kubeadm", "kubectl", "kubelet"]
    call(packages=["kubeadm"])
    assert {"kubectl", "kubelet"} <= set(staged())
    call(packages=["kubelet", "kubectl"])
    assert machine.on("cp1", "rpm", "-q", "--qf", "%{VERSION} ", "kubeadm", "kubelet", "kubectl").split() == [newer] * 3
    assert staged() == []
