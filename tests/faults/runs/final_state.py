# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pure functions that compare a cluster's state with the expected state, after a run and right after a kill.

Each machine's state comes from machine_status.py; `api` holds what the Kubernetes API returned.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

from cryptography import x509
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives import hashes

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.etcd_manifest import without_guard

MachineStatuses = Mapping[str, Mapping[str, Any]]
PKI = "/etc/kubernetes/pki"
CA, ETCD_CA, FRONT_CA = f"{PKI}/ca.crt", f"{PKI}/etcd/ca.crt", f"{PKI}/front-proxy-ca.crt"
LB_CA = "/etc/haproxy/kube-ca.crt"
AUTHORITIES = (CA, ETCD_CA, FRONT_CA, LB_CA)
ISSUERS = {f"{PKI}/apiserver-etcd-client.crt": ETCD_CA, f"{PKI}/front-proxy-client.crt": FRONT_CA}
API_SERVER = "/etc/kubernetes/manifests/kube-apiserver.yaml"
ETCD_MANIFEST = "/etc/kubernetes/manifests/etcd.yaml"
CORDONED = "quorum.kubeadm/cordoned"
# These taints are transient: they depend on the current load and are updated with a delay.
PASSING_TAINTS = ("node.kubernetes.io/",)


@dataclass
class Tolerance:
    """How many etcd members and API servers are serving."""

    voters: int = 0
    healthy: int = 0
    learners: int = 0
    servers: int = 0

    def __str__(self) -> str:
        learner = f", {self.learners} learner" if self.learners else ""
        return f"etcd {self.healthy} of {self.voters}{learner}, {self.servers} API servers"


@dataclass
class FinalState:
    """The state after a run. `same` must match across runs; `kept` holds per-machine identities such as member IDs."""

    same: dict[str, Any] = field(default_factory=dict)
    kept: dict[str, dict[str, str]] = field(default_factory=dict)
    wrong: list[str] = field(default_factory=list)


def member_list(statuses: MachineStatuses) -> list[Mapping[str, Any]]:
    """The etcd member list, from any machine that has it."""
    told = [status["members"]["members"] for status in statuses.values() if status["members"]]
    return max(told, key=len) if told else []


def tolerance(statuses: MachineStatuses) -> Tolerance:
    """Count voters, voters that answer a linearizable read, learners and API servers."""
    members = member_list(statuses)
    voters = [str(member.get("name", "")) for member in members if not member.get("isLearner")]
    healthy = [name for name in voters if name in statuses and statuses[name]["healthy"]]
    servers = [name for name, status in statuses.items() if API_SERVER in status["configs"] and status["serves"]]
    return Tolerance(len(voters), len(healthy), len(members) - len(voters), len(servers))


def unsafe(statuses: MachineStatuses, servers: int, begun: bool) -> list[str]:
    """Violations of the invariants that must hold even right after a kill.

    begun: whether a cluster must already exist.
    servers: how many API servers must be serving.
    """
    now = tolerance(statuses)
    found = list(duplicates(statuses))
    if (begun or now.voters) and now.healthy < now.voters // 2 + 1:
        found.append(f"etcd has {now.healthy} healthy of {now.voters} voters")
    if now.learners > 1:
        found.append(f"etcd has {now.learners} learners")
    if now.servers < servers:
        found.append(f"{now.servers} API servers serve, {servers} should")
    return found


def duplicates(statuses: MachineStatuses) -> Iterable[str]:
    """Detect more than one cluster or CA where there must be exactly one."""
    clusters = {status["members"]["header"]["cluster_id"] for status in statuses.values() if status["members"]}
    if len(clusters) > 1:
        yield f"{len(clusters)} clusters of etcd"
    prints = [
        {fingerprint(pem) for path, pem in all_certificates(statuses) if path in same}
        for same in ((CA, LB_CA), (ETCD_CA,), (FRONT_CA,))
    ]
    for name, found in zip(("", " of etcd", " of the front proxy"), prints, strict=True):
        if len(found) > 1:
            yield f"{len(found)} CAs{name}"


def all_certificates(statuses: MachineStatuses) -> Iterable[tuple[str, str]]:
    """The path and text of every certificate on every machine."""
    return [item for status in statuses.values() for item in status["certificates"].items()]


def fingerprint(pem: str) -> str:
    return x509.load_pem_x509_certificate(pem.encode()).fingerprint(hashes.SHA256()).hex()


def identity(pem: str) -> str:
    """A certificate's subject, issuer and names, without the fields that change each time it is issued."""
    certificate = x509.load_pem_x509_certificate(pem.encode())
    try:
        value = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
        names = sorted(str(name.value) for name in value)
    except x509.ExtensionNotFound:
        names = []
    return f"{certificate.subject.rfc4514_string()} by {certificate.issuer.rfc4514_string()}: {', '.join(names)}"


def issuer_of(path: str) -> str:
    """The CA that must have signed the certificate in this file."""
    return ISSUERS.get(path, ETCD_CA if path.startswith(f"{PKI}/etcd/") else CA)


def wrongly_signed(statuses: MachineStatuses) -> list[str]:
    """Certificates not signed by their CA. If a machine has no CA file, another machine's copy is used."""
    authorities = {path: pem for path, pem in all_certificates(statuses) if path in AUTHORITIES}
    found = []
    for name, status in statuses.items():
        for path, pem in status["certificates"].items():
            if path not in AUTHORITIES and not is_signed_by(pem, authorities.get(issuer_of(path), "")):
                found.append(f"{name}: {path} is not signed by {issuer_of(path)}")
    return found


def is_signed_by(pem: str, authority: str) -> bool:
    if not authority:
        return False
    try:
        x509.load_pem_x509_certificate(pem.encode()).verify_directly_issued_by(
            x509.load_pem_x509_certificate(authority.encode())
        )
    except (InvalidSignature, ValueError):
        return False
    return True


def machine_state(status: Mapping[str, Any]) -> dict[str, Any]:
    """The parts of a machine's state that must be identical after every such run."""
    configs = {path: without_guard(text) if path == ETCD_MANIFEST else text for path, text in status["configs"].items()}
    return {
        "certificates": {
            path: identity(pem) for path, pem in status["certificates"].items() if path not in AUTHORITIES
        },
        "configs": {path: hashlib.sha256(text.encode()).hexdigest() for path, text in configs.items()},
        **{part: status[part] for part in ("files", "left", "busy", "services", "data", "backends")},
        "API server": status["serves"],
    }  # fmt: skip


def node_state(found: Mapping[str, Any]) -> dict[str, Any]:
    """The parts of a Node that must be identical after every such run."""
    spec, status, metadata = found["spec"], found["status"], found["metadata"]
    taints = [f"{one['key']}:{one['effect']}" for one in spec.get("taints", [])]
    return {
        "ready": any(one["type"] == "Ready" and one["status"] == "True" for one in status["conditions"]),
        "version": status["nodeInfo"]["kubeletVersion"],
        "cordoned": bool(spec.get("unschedulable")) or CORDONED in metadata.get("annotations", {}),
        "taints": sorted(taint for taint in taints if not taint.startswith(PASSING_TAINTS)),
        "labels": metadata.get("labels", {}),
        "addresses": sorted(one["address"] for one in status["addresses"]),
    }


def final_state(statuses: MachineStatuses, api: Mapping[str, Any]) -> FinalState:
    """The state of the cluster. api: items (Nodes and Leases) and secrets (names of the Secrets in kube-system)."""
    members = member_list(statuses)
    leases = [one for one in api["items"] if one["kind"] == "Lease"]
    held = [one["spec"].get("holderIdentity") for one in leases if one["metadata"]["name"] == "quorum-kubeadm"]
    same = {
        "members": sorted(
            f"{one.get('name') or 'never started'} {'learner' if one.get('isLearner') else 'voter'}" for one in members
        ),
        "nodes": {one["metadata"]["name"]: node_state(one) for one in api["items"] if one["kind"] == "Node"},
        "leases": sorted(
            one["metadata"]["name"] for one in leases if one["metadata"]["namespace"] == "kube-node-lease"
        ),
        "run lock": [who for who in held if who],
        "secrets": sorted(name for name in api["secrets"] if name.startswith(("bootstrap-token", "kubeadm-certs"))),
        "etcd's claims": sorted({key for status in statuses.values() for key in status["claims"]}),
        "VIP": sum(status["vip"] for status in statuses.values()),
        "machines": {name: machine_state(status) for name, status in statuses.items()},
    }
    kept = {
        name: {path: fingerprint(pem) for path, pem in status["certificates"].items()}
        for name, status in statuses.items()
    }
    for one in members:
        kept.get(one.get("name", ""), {})["etcd member"] = one["ID"]
    return FinalState(same, kept, [*duplicates(statuses), *wrongly_signed(statuses)])


def unsettled(same: Mapping[str, Any]) -> list[str]:
    """Why the state is not final yet: transient conditions, which take longer to clear on a busy machine."""
    found = [f"{name} is not Ready" for name, one in same["nodes"].items() if not one["ready"]]
    for name, one in same["machines"].items():
        found += [f"{name}: {backend}" for backend in one["backends"] if not backend.endswith(" UP")]
        found += [f"{name} is busy"] if one["busy"] else []
    return found


def differences(want: object, got: object, where: str = "") -> list[str]:
    """Where two states differ, with the expected and actual values."""
    if isinstance(want, Mapping) and isinstance(got, Mapping):
        keys = sorted({*want, *got})
        return [found for key in keys for found in differences(want.get(key), got.get(key), f"{where} {key}".strip())]
    if isinstance(want, list) and isinstance(got, list):
        less, more = [one for one in want if one not in got], [one for one in got if one not in want]
        return [f"{where}: lacks {less}, has {more}"] if less or more or len(want) != len(got) else []
    return [] if want == got else [f"{where}: {got!r} instead of {want!r}"]


def changed_identities(
    before: Mapping[str, Mapping[str, str]], now: Mapping[str, Mapping[str, str]], touched: str
) -> list[str]:
    """Identities that changed on machines that the run must not touch."""
    return [
        f"{name}: another {thing}" if now.get(name, {}).get(thing) else f"{name}: no {thing} any more"
        for name, things in before.items() if name != touched
        for thing, value in things.items() if now.get(name, {}).get(thing) != value
    ]  # fmt: skip
