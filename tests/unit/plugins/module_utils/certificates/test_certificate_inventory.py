"""Which certificates a host has, depending on its roles."""

from __future__ import annotations

from itertools import combinations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import (
    CA,
    KUBEADM,
    KUBECONFIG,
    LEAF,
    MEMORY,
    NOT_RENEWED,
    ON_ETCD,
    CertificateLocation,
    certificate_locations,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.machine_roles import (
    CONTROL_PLANE,
    ETCD,
    LOAD_BALANCER,
    ROLES,
    WORKER,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import etcd_certificates as etcd_pki
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade import host as host_upgrade

STACKED = (CONTROL_PLANE, ETCD)
# Taken from `kubeadm certs renew --help` and `kubeadm certs check-expiration` in 1.36, with stacked etcd.
RENEW = {
    "admin.conf", "apiserver", "apiserver-etcd-client", "apiserver-kubelet-client", "controller-manager.conf",
    "etcd-healthcheck-client", "etcd-peer", "etcd-server", "front-proxy-client", "scheduler.conf", "super-admin.conf",
}  # fmt: skip
AUTHORITIES = {"ca", "etcd-ca", "front-proxy-ca"}
COMBINATIONS = [roles for size in range(1, len(ROLES) + 1) for roles in combinations(ROLES, size)]


def by_name(*roles: str) -> dict[str, CertificateLocation]:
    return {one.name: one for one in certificate_locations(roles)}


def test_control_plane_with_stacked_etcd() -> None:
    found = by_name(*STACKED)
    assert {name for name, one in found.items() if one.renewed_by == KUBEADM} == RENEW
    assert {name for name, one in found.items() if one.kind == CA} == AUTHORITIES
    rest = set(found) - RENEW - AUTHORITIES
    assert {name for name in rest if found[name].kind == MEMORY} == {"controller-manager-serving", "scheduler-serving"}
    assert {name for name in rest if found[name].kind != MEMORY} == {
        "kubelet.conf", "kubelet-client", "kubelet-serving", "kubelet-serving-self-signed",
    }  # fmt: skip


def test_control_plane_with_external_etcd() -> None:
    found = by_name(CONTROL_PLANE)
    assert {name for name in found if "etcd" in name} == {"etcd-ca", "apiserver-etcd-client"}
    assert found["apiserver-etcd-client"].renewed_by == ON_ETCD
    assert found["apiserver-etcd-client"].restarts == ("kube-apiserver",)


def test_external_etcd_machine() -> None:
    found = by_name(ETCD)
    made = {(phase, f"{path}.crt") for phase, path, _serves in etcd_pki.CERTIFICATES}
    assert {(one.phase, one.path) for one in found.values() if one.kind == LEAF} == made
    assert {name for name, one in found.items() if one.kind == CA} == {"etcd-ca"}
    # The role makes only these two keys readable by the etcd group.
    assert {name for name, one in found.items() if one.key_mode == 0o640} == {"etcd-server", "etcd-peer"}
    assert {one.key_mode for one in certificate_locations(STACKED)} == {0o600}
    assert {service for one in found.values() for service in one.restarts} == {"etcd"}


def test_worker() -> None:
    assert list(by_name(WORKER)) == [
        "ca", "kubelet.conf", "kubelet-client", "kubelet-serving", "kubelet-serving-self-signed"
    ]  # fmt: skip
    assert list(by_name(LOAD_BALANCER)) == ["haproxy-ca"]
    assert set(by_name(*STACKED, LOAD_BALANCER)) == set(by_name(*STACKED)) | {"haproxy-ca"}


def test_served_ports() -> None:
    assert {(one.name, one.port) for one in certificate_locations(STACKED, api_port=6444) if one.port} == {
        ("apiserver", 6444), ("etcd-server", 2379), ("etcd-peer", 2380), ("kubelet-serving", 10250),
        ("kubelet-serving-self-signed", 10250), ("controller-manager-serving", 10257), ("scheduler-serving", 10259),
    }  # fmt: skip


def test_inventory_covers_what_an_upgrade_reads() -> None:
    paths = {one.path for one in certificate_locations(STACKED)}
    assert {f"{host_upgrade.ETC}/{name}" for name in host_upgrade.KUBECONFIGS} <= paths
    assert host_upgrade.CLIENT_CERTIFICATE in paths


@pytest.mark.parametrize("roles", COMBINATIONS, ids="+".join)
def test_inventory_is_complete(roles: tuple[str, ...]) -> None:
    found = certificate_locations(roles)
    names, paths = [one.name for one in found], [one.path for one in found if one.path]
    assert len(set(names)) == len(names)
    assert len(set(paths)) == len(paths)
    for one in found:
        # A CA is listed before the certificates that it signs.
        assert not one.signer or names.index(one.signer) < names.index(one.name)
        assert bool(one.path) == (one.kind != MEMORY)
        assert one.kind != KUBECONFIG or one.key == one.path
        assert one.kind != CA or (one.renewed_by, one.signer) == (NOT_RENEWED, "")
        assert not one.unless or one.unless in names
        assert set(one.restarts) <= {
            "kube-apiserver", "kube-controller-manager", "kube-scheduler", "etcd", "kubelet", "haproxy"
        }  # fmt: skip


def test_key_paths() -> None:
    found = by_name(*STACKED)
    assert found["etcd-peer"].key == "/etc/kubernetes/pki/etcd/peer.key"
    assert found["kubelet-client"].key == found["kubelet-client"].path
