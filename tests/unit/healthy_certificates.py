"""The certificates of a healthy cluster, for tests to change one thing at a time."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from datetime import datetime, timedelta, timezone
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.certificate import (
    FROM_MEMORY,
    SAME,
    CertificateStatus,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import (
    CA,
    KUBECONFIG,
    MEMORY,
    CertificateLocation,
    certificate_locations,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import format_time

NOW = datetime(2026, 11, 28, 12, 0, tzinfo=timezone.utc)
YEAR, DECADE = timedelta(days=365), timedelta(days=3650)
STACKED = ("control_plane", "etcd")


def at(days: float) -> str:
    """Return the time this many days from now."""
    return format_time(NOW + timedelta(days=days))


def one(host: str, place: CertificateLocation) -> CertificateStatus:
    """Return a valid ten-year CA or one-year certificate that was issued 100 days ago."""
    own = place.kind != CA
    return CertificateStatus(
        host=host,
        name=place.name,
        kind=place.kind,
        path=place.path,
        state="memory" if place.kind == MEMORY else "present",
        issuer=f"CN={place.signer or place.name}",
        serial="4d2",
        not_before=at(-100),
        not_after=at(265 if own else 3550),
        sha256=f"{host}-{place.name}",
        bundle=() if own else (f"{place.name.replace('haproxy-', '')}-print",),
        signer=place.signer,
        signed="yes" if own and place.kind != MEMORY else "",
        signer_not_after=at(3550) if place.signer else "",
        trusts="yes" if place.kind == KUBECONFIG else "",
        key_path=place.key,
        key_mode="" if place.kind == MEMORY else "0600",
        key_state="" if place.kind in (KUBECONFIG, MEMORY) else "own",
        key_mode_allowed=f"{place.key_mode:04o}",
        served=(FROM_MEMORY if place.kind == MEMORY else SAME) if place.port else "",
        served_port=place.port,
        served_serial="4d2" if place.port else "",
        renewed_by=place.renewed_by,
        restarts=place.restarts,
        rereads=place.rereads,
    )


def host(name: str, *roles: str) -> list[CertificateStatus]:
    """All certificates of a host. The kubelet has a self-signed serving certificate."""
    return [one(name, place) for place in certificate_locations(roles or STACKED) if place.name != "kubelet-serving"]


def cluster() -> list[CertificateStatus]:
    """Two control plane nodes, a worker and a load balancer."""
    return [*host("cp1"), *host("cp2"), *host("w1", "worker"), *host("lb1", "load_balancer")]


def changed(certificates: Iterable[CertificateStatus], on: str, name: str, **changes: Any) -> list[CertificateStatus]:
    """The same cluster with one certificate changed."""
    listed = list(certificates)
    assert sum((entry.host, entry.name) == (on, name) for entry in listed) == 1
    return [replace(entry, **changes) if (entry.host, entry.name) == (on, name) else entry for entry in listed]
