# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build etcd's environment variables. They do not list the other members, so membership can change freely. Pure.

The values are validated here because they depend on each other, and invalid ones would keep a member from restarting.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field, fields
from typing import Any

from ..common.urls import is_base_url
from ..errors import InputError
from .cluster_status import CLIENT_PORT, client_url, peer_url

PKI = "/etc/kubernetes/pki/etcd"
DATA_DIR = "/var/lib/etcd"
# Heartbeat interval and election timeout in milliseconds.
PROFILES = {"default": (100, 1000), "high_latency": (500, 2500)}
# etcd rejects an election timeout shorter than five heartbeats or longer than 50 s.
MIN_ELECTION_HEARTBEATS, MAX_ELECTION_MS = 5, 50_000
# etcd logs a warning above this size: the database needs as much memory, and takes minutes to defragment or to copy to
# a new member.
MAX_QUOTA_MIB = 8192
# etcd's default request size, which Kubernetes relies on, and the largest that etcd recommends.
DEFAULT_REQUEST_KIB, MAX_REQUEST_KIB = 1536, 10240
REQUEST_VARIABLE = "ETCD_MAX_REQUEST_BYTES"
MODES = ("periodic", "revision")
RETENTION = re.compile(r"\d{1,9}[hms]?", re.ASCII)
REVISIONS = re.compile(r"\d{1,9}", re.ASCII)
METRICS_VARIABLE = "ETCD_LISTEN_METRICS_URLS"
VARIABLE = re.compile(r"[A-Z][A-Z0-9_]{0,80}", re.ASCII)
# These variables could make the member create a separate cluster or discover a different one.
FORBIDDEN = ("ETCD_INITIAL_", "ETCD_DISCOVERY", "ETCD_FORCE_NEW_CLUSTER", "ETCD_UNSAFE_", "ETCD_CONFIG_FILE")
# etcd still serves Kubernetes with these variables set, but the collection can no longer query, change or restore it.
NOT_SUPPORTED = {
    "ETCD_WAL_DIR": "a restore puts the WAL in the data directory, so etcd would not start afterwards",
    "ETCD_ENABLE_GRPC_GATEWAY": "the playbooks read etcd through its gateway",
    "ETCD_LISTEN_CLIENT_HTTP_URLS": "the playbooks read etcd through the gateway at its client URLs",
}
# These match kubeadm's settings for stacked etcd: a corrupt member refuses to start, and API server watches stay
# current. etcd_extra_env can override them.
RECOMMENDED = {
    "ETCD_FEATURE_GATES": "InitialCorruptCheck=true",
    "ETCD_WATCH_PROGRESS_NOTIFY_INTERVAL": "5s",
    "ETCD_SNAPSHOT_COUNT": "10000",
    "ETCD_TLS_MIN_VERSION": "TLS1.2",
}


@dataclass(frozen=True)
class EtcdInputs:
    """Variables of the etcd role."""

    name: str
    address: str
    profile: str = "default"
    heartbeat_ms: int = 0  # 0 uses the profile's value
    election_ms: int = 0  # 0 uses the profile's value
    quota_mib: int = 2048
    max_request_kib: int = DEFAULT_REQUEST_KIB
    compaction_mode: str = "periodic"
    compaction_retention: str = "0"
    metrics_urls: list[str] = field(default_factory=list)
    extra_env: Mapping[str, Any] = field(default_factory=dict)


def etcd_inputs(values: Mapping[str, Any]) -> EtcdInputs:
    """Parse the role variables. Numbers may arrive as strings, as with `-e name=5`."""
    known = {item.name: item.type for item in fields(EtcdInputs)}
    unknown = sorted(set(values) - set(known))
    if unknown:
        raise InputError("Unknown inputs for etcd", found=", ".join(unknown), next_step=f"Use {', '.join(known)}")
    try:
        parsed: dict[str, Any] = {n: int(value) if known[n] == "int" else value for n, value in values.items()}
        return EtcdInputs(**parsed)
    except (TypeError, ValueError) as exc:
        raise InputError(
            "Inputs for etcd are missing or not numeric", found=str(exc), next_step="Correct these inputs"
        ) from exc


def timing(inputs: EtcdInputs) -> tuple[int, int]:
    """Heartbeat interval and election timeout in milliseconds."""
    heartbeat, election = PROFILES[inputs.profile]
    return inputs.heartbeat_ms or heartbeat, inputs.election_ms or election


def problems(inputs: EtcdInputs) -> list[str]:
    if inputs.profile not in PROFILES:
        return [f"etcd_profile is {inputs.profile!r}, not one of {', '.join(PROFILES)}"]
    heartbeat, election = timing(inputs)
    retention = REVISIONS if inputs.compaction_mode == "revision" else RETENTION
    bad_urls = [url for url in inputs.metrics_urls if not is_base_url(str(url), "http", "https")]
    checks = (
        (heartbeat < 10, f"a heartbeat interval of {heartbeat} ms is too short, the minimum is 10 ms"),
        (
            election < MIN_ELECTION_HEARTBEATS * heartbeat,
            f"an election timeout of {election} ms is less than {MIN_ELECTION_HEARTBEATS} heartbeats of {heartbeat} ms",
        ),
        (election > MAX_ELECTION_MS, f"an election timeout of {election} ms is more than {MAX_ELECTION_MS} ms"),
        (
            not 64 <= inputs.quota_mib <= MAX_QUOTA_MIB,
            f"a quota of {inputs.quota_mib} MiB is not between 64 and {MAX_QUOTA_MIB}",
        ),
        (
            not DEFAULT_REQUEST_KIB <= inputs.max_request_kib <= MAX_REQUEST_KIB,
            f"etcd_max_request_kib {inputs.max_request_kib} is not between {DEFAULT_REQUEST_KIB} and {MAX_REQUEST_KIB}",
        ),
        (
            inputs.max_request_kib != DEFAULT_REQUEST_KIB and REQUEST_VARIABLE in inputs.extra_env,
            f"etcd_extra_env: {REQUEST_VARIABLE} is also set by etcd_max_request_kib",
        ),
        (inputs.compaction_mode not in MODES, f"etcd_compaction_mode is not one of {', '.join(MODES)}"),
        (
            not retention.fullmatch(str(inputs.compaction_retention)),
            f"etcd_compaction_retention {str(inputs.compaction_retention)[:40]!r} is not valid for mode "
            f"{inputs.compaction_mode}: use a duration such as 8h, or a number of revisions",
        ),
        (bool(bad_urls), f"invalid URLs in etcd_metrics_urls: {', '.join(map(str, bad_urls))[:200]}"),
    )
    return [text for wrong, text in checks if wrong] + _extra_problems(inputs.extra_env)


def _extra_problems(extra: Mapping[str, Any]) -> list[str]:
    managed = _managed_variables(EtcdInputs("name", "192.0.2.1"))
    wrong = []
    for name, value in extra.items():
        if not VARIABLE.fullmatch(str(name)) or "\n" in str(value) or "\0" in str(value):
            wrong.append(f"etcd_extra_env: {str(name)[:80]!r} must be a valid variable name with a single-line value")
        elif name in managed or name == METRICS_VARIABLE or name.startswith(FORBIDDEN):
            wrong.append(f"etcd_extra_env: {name} is set by the role")
        elif name in NOT_SUPPORTED:
            wrong.append(f"etcd_extra_env: remove {name}, because {NOT_SUPPORTED[name]}")
    return wrong


def environment(inputs: EtcdInputs) -> dict[str, str]:
    """Return the environment variables, or raise an InputError that lists every problem."""
    found = problems(inputs)
    if found:
        raise InputError(
            "Invalid etcd settings",
            where=inputs.name,
            found="; ".join(found),
            next_step="Correct the variables of the etcd role",
        )
    extra = {str(name): _text(value) for name, value in inputs.extra_env.items()}
    return {**RECOMMENDED, **extra, **_managed_variables(inputs)}


def _text(value: Any) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


def _managed_variables(inputs: EtcdInputs) -> dict[str, str]:
    client, peer = client_url(inputs.address), peer_url(inputs.address)
    heartbeat, election = timing(inputs)
    values = {
        "ETCD_NAME": inputs.name,
        "ETCD_DATA_DIR": DATA_DIR,
        # This keeps a member that has lost its data from creating a new cluster.
        "ETCD_INITIAL_CLUSTER_STATE": "existing",
        "ETCD_INITIAL_ADVERTISE_PEER_URLS": peer,
        "ETCD_LISTEN_PEER_URLS": peer,
        "ETCD_ADVERTISE_CLIENT_URLS": client,
        "ETCD_LISTEN_CLIENT_URLS": f"{client},https://127.0.0.1:{CLIENT_PORT}",
        "ETCD_CERT_FILE": f"{PKI}/server.crt",
        "ETCD_KEY_FILE": f"{PKI}/server.key",
        "ETCD_TRUSTED_CA_FILE": f"{PKI}/ca.crt",
        "ETCD_CLIENT_CERT_AUTH": "true",
        "ETCD_PEER_CERT_FILE": f"{PKI}/peer.crt",
        "ETCD_PEER_KEY_FILE": f"{PKI}/peer.key",
        "ETCD_PEER_TRUSTED_CA_FILE": f"{PKI}/ca.crt",
        "ETCD_PEER_CLIENT_CERT_AUTH": "true",
        "ETCD_HEARTBEAT_INTERVAL": str(heartbeat),
        "ETCD_ELECTION_TIMEOUT": str(election),
        "ETCD_QUOTA_BACKEND_BYTES": str(inputs.quota_mib << 20),
        # Left out by default, because a new line in the file would restart every running member.
        REQUEST_VARIABLE: "" if inputs.max_request_kib == DEFAULT_REQUEST_KIB else str(inputs.max_request_kib << 10),
        "ETCD_AUTO_COMPACTION_MODE": inputs.compaction_mode,
        "ETCD_AUTO_COMPACTION_RETENTION": str(inputs.compaction_retention),
        METRICS_VARIABLE: ",".join(inputs.metrics_urls),
    }
    return {name: value for name, value in values.items() if value}


def env_file(values: Mapping[str, str]) -> str:
    """Render a systemd environment file. Double-quoted values need the same escapes as in a shell."""
    quoted = ((name, re.sub(r'([\\"$`])', r"\\\1", value)) for name, value in sorted(values.items()))
    return "# Kept by quorum.kubeadm.\n" + "".join(f'{name}="{value}"\n' for name, value in quoted)
