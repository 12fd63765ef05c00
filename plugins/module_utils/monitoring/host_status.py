# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The metrics that a host exposes through node_exporter: its certificates and its unfinished operations."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ..certificates.certificate import (
    ABSENT,
    DAMAGED,
    FROM_MEMORY,
    NO,
    NO_CERTIFICATE,
    OTHER,
    PRESENT,
    SAME,
    SILENT,
    UNKNOWN,
    YES,
    CertificateStatus,
)
from ..certificates.inventory import CA, KUBECONFIG, MEMORY, CertificateLocation
from ..common import x509
from ..common.prometheus import gauge
from ..common.times import format_time
from ..errors import InputError, KubeadmError
from ..load_balancer.haproxy_servers import BackendServer, backends_up

CONFIG_PATH = "/etc/quorum-kubeadm/host-metrics.json"
FILE = "quorum_kubeadm_host.prom"
PREFIX = "quorum_kubeadm"


@dataclass(frozen=True)
class HostMetricsConfig:
    """The configuration file on the host, which the role kube_monitor writes."""

    roles: tuple[str, ...]
    address: str
    directory: str
    api_port: int = 6443


def parse_config(text: str | None, where: str = CONFIG_PATH) -> HostMetricsConfig:
    try:
        raw = dict(json.loads(text or ""))
        return HostMetricsConfig(**{**raw, "roles": tuple(raw["roles"])})
    except (ValueError, TypeError, KeyError) as exc:
        found = str(exc) if text else "the file is missing or empty"
        raise InputError("The host metrics configuration is invalid", where=where, found=found) from None


def certificate_statuses(
    locations: Sequence[CertificateLocation], results: Sequence[Mapping[str, Any]]
) -> list[CertificateStatus]:
    """Build the same statuses as the controller's report, using only the standard library. CAs must come first."""
    by_name = {str(one["name"]): one for one in results}
    existing = {name for name, one in by_name.items() if one["state"] != ABSENT}
    paths = {location.path for location in locations if location.path}
    authorities: dict[str, list[bytes]] = {}
    found = []
    for location in locations:
        if location.unless in existing or (location.optional and location.name not in existing):
            continue
        one = _status(location, by_name[location.name], authorities)
        # A kubeconfig that references another location's file has no expiry date to report.
        found.append(replace(one, not_after="") if one.uses in paths else one)
    return found


def _status(
    location: CertificateLocation, result: Mapping[str, Any], authorities: dict[str, list[bytes]]
) -> CertificateStatus:
    served = result["served"] or {"state": "", "pem": ""}
    base = CertificateStatus(
        host="",
        name=location.name,
        kind=location.kind,
        path=location.path,
        uses=result["uses"],
        state=result["state"],
        key_state=result["key"]["state"],
        served_port=location.port,
    )
    try:
        chain = x509.certificates(served["pem"] if location.kind == MEMORY else result["pem"])
        if not chain:
            damaged = base.state == PRESENT and location.kind != KUBECONFIG
            return replace(base, state=DAMAGED if damaged else base.state)
        # During a CA rotation the file holds two certificates. The one that expires later is the signer.
        valid = [x509.validity(one) for one in (chain if location.kind == CA else chain[:1])]
        start, end = max(valid, key=lambda one: one[1])
        signed = _signed(chain[0], authorities.get(location.signer, []))
        state = _served(location, served, chain[0])
    except KubeadmError:
        return replace(base, state=DAMAGED)
    if location.kind == CA:
        authorities[location.name] = chain
    return replace(
        base,
        signed=signed,
        served=state,
        not_before=format_time(start),
        not_after=format_time(end),
    )


def _signed(der: bytes, authorities: Sequence[bytes]) -> str:
    """Compare key identifiers only. The controller's report verifies the actual signature."""
    wanted = x509.key_identifiers(der)[1]
    known = {x509.key_identifiers(one)[0] for one in authorities}
    if not wanted or not known or b"" in known:
        return UNKNOWN
    return YES if wanted in known else NO


def _served(location: CertificateLocation, served: Mapping[str, Any], der: bytes) -> str:
    if not location.port:
        return ""
    shown = x509.certificates(served["pem"])
    if not shown:
        return SILENT if served["state"] == "silent" else NO_CERTIFICATE
    return FROM_MEMORY if location.kind == MEMORY else SAME if shown[0] == der else OTHER


def host_metrics(
    certificates: Sequence[CertificateStatus],
    marker: Mapping[str, Any] | None,
    stopped: Sequence[str],
    failed_units: Mapping[str, bool],
) -> str:
    """Format the metrics. `marker` describes an unfinished operation, and `stopped` the static pods it stopped."""
    lifetimes = [
        ({"name": one.name, "kind": one.kind, "path": one.path}, one.lifetime_seconds)
        for one in certificates
        if one.is_readable
    ]
    started = [({"action": marker.get("action", "unknown")}, float(marker.get("started") or 1))] if marker else []
    pods = [({"component": name}, 1.0) for name in stopped]
    units = [({"unit": name}, float(failed)) for name, failed in failed_units.items()]
    gauges = (
        ("certificate_lifetime_seconds", "Total validity period of the certificate.", lifetimes),
        ("operation_started_timestamp_seconds", "Start time of an operation that has not finished.", started),
        ("static_pod_stopped", "Static pods that an operation stopped and has not restarted.", pods),
        ("unit_failed", "Whether the last run of this service failed.", units),
    )
    return "".join(gauge(f"{PREFIX}_{name}", text, samples) for name, text, samples in gauges)


def rotation_metric(record: Mapping[str, Any] | None) -> str:
    """record: the host's unfinished CA rotation, if any."""
    name, text = f"{PREFIX}_ca_rotation_started_timestamp_seconds", "Start time of a CA rotation that has not finished."
    return gauge(name, text, [({}, float(record["started"]))]) if record else ""


def proxy_metrics(servers: Mapping[str, BackendServer] | None) -> str:
    """servers: those of the node's proxy, or None without one. Counts keep this at two series for each node."""
    if servers is None:
        return ""
    gauges = (
        ("servers", "API servers that this node's proxy knows. 0 if it is down.", len(servers)),
        ("servers_up", "API servers to which this node's proxy sends connections.", backends_up(servers)),
    )
    return "".join(gauge(f"{PREFIX}_local_proxy_{name}", text, [({}, float(count))]) for name, text, count in gauges)


def prometheus_metric(ready: bool | None) -> str:
    """Prometheus listens on loopback, so the other monitor reads its state from here. None if the host runs none."""
    samples: list[tuple[dict[str, str], float]] = [] if ready is None else [({}, float(ready))]
    return (
        gauge(f"{PREFIX}_prometheus_ready", "Whether this monitor's Prometheus is ready.", samples) if samples else ""
    )
