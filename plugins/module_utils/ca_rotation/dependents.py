# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find what would stop working, or stay exposed, if the outgoing keys were dropped now. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ..common import pem, x509
from ..common.findings import Finding, warning
from ..common.machine_roles import CONTROL_PLANE
from ..common.next_steps import Manual, NextStep, Playbook
from ..common.times import format_time
from .checks import CHECK
from .facts import RotationFacts, RotationRequest
from .record import CLUSTER_CA, SERVICE_ACCOUNT
from .tokens import key_id

MAX_NAMES = 20
Dependent = tuple[str, str]  # what was found, and the next step


def _names(names: Sequence[str]) -> str:
    more = f" and {len(names) - MAX_NAMES} more" if len(names) > MAX_NAMES else ""
    return ", ".join(sorted(names)[:MAX_NAMES]) + more


def _authority(certificate: str) -> bytes:
    return x509.key_identifiers(pem.der(certificate))[1]


def in_objects(facts: RotationFacts, outgoing: Mapping[str, str]) -> Iterator[Dependent]:
    """outgoing: by subject, the certificate or public key that is about to be dropped."""
    cas = [text for subject, text in outgoing.items() if subject != SERVICE_ACCOUNT]
    fingerprints = {fingerprint for text in cas for fingerprint in pem.fingerprints(text)}
    if names := [name for name, bundle in facts.cluster.bundles.items() if fingerprints.intersection(bundle)]:
        yield (
            f"the caBundle of {_names(names)} has an outgoing CA",
            "Reissue its serving certificate and update caBundle",
        )
    keys = {x509.key_identifiers(pem.der(text))[0].hex() for text in cas} - {""}
    if names := [name for name, authority in facts.cluster.tls_secrets.items() if authority in keys]:
        yield f"an outgoing CA signed the certificate in the Secrets {_names(names)}", "Reissue these certificates"


def issued_kubeconfigs(facts: RotationFacts, start: float, end: float) -> Iterator[Dependent]:
    """The unexpired credentials that the kubeconfig playbook issued between two times."""
    users = set()
    for credential in facts.cluster.credentials:
        is_valid = credential["expires"] > format_time(facts.now)
        if is_valid and format_time(start) <= credential["created"] <= format_time(end):
            users.add(credential["user"])
    if users:
        revoke = Playbook("kubeconfig", kubeconfig_action="revoke", kubeconfig_user="USER")
        found = f"the kubeconfigs of {_names(list(users))} have a token of the outgoing service account key"
        yield found, NextStep("Revoke each one, and issue a new one: ", revoke)


def signed_at(facts: RotationFacts) -> float:
    """When the last API server began to sign with the new key."""
    records = [machine.record for machine in facts.machines if machine.record]
    return max((record.done.get(CONTROL_PLANE, 0) for record in records), default=0)


def _tokens(facts: RotationFacts, request: RotationRequest, key_id: str) -> Iterator[Dependent]:
    secrets = [name for name, signer in facts.cluster.token_secrets.items() if signer == key_id]
    if secrets and not request.token_secrets:
        step = NextStep("Reissue them, then update every copy: ", facts.command(rotate_token_secrets=True))
        yield f"the old service account key signed the token Secrets {_names(secrets)}", step
    if pods := [pod for host in facts.machines for pod, signer in host.pod_tokens.items() if signer == key_id]:
        yield f"the pods {_names(pods)} still have a token of the old key", "Restart these pods"
    if stale := _stale_tokens(facts):
        step = NextStep(Manual("Restart these pods. To ignore their earlier requests, lower rotate_watch_minutes"))
        yield f"the pods of {_names(stale)} do not reload their token", step
    yield from issued_kubeconfigs(facts, 0, signed_at(facts))


def _requests(facts: RotationFacts) -> list[Mapping[str, Any]]:
    """The entries of all audit logs, oldest first."""
    requests = [request for machine in facts.machines for request in machine.clients]
    return sorted(requests, key=lambda request: request["time"])


def _stale_tokens(facts: RotationFacts) -> list[str]:
    """The accounts of existing pods whose last request had a token from before the new key began to sign."""
    last_requests = {}
    for request in _requests(facts):
        if not request["certificate"]:
            last_requests[request["user"], request.get("pod") or request["address"]] = request
    pods = {pod for machine in facts.machines for pod in machine.pod_tokens}
    signed = format_time(signed_at(facts))
    accounts = set()
    for request in last_requests.values():
        is_gone = request.get("pod") and request["pod"] not in pods
        if not is_gone and request.get("issued", "") <= signed:
            accounts.add(request["user"])
    return list(accounts)


def _known_certificates(facts: RotationFacts, outgoing: str) -> set[str]:
    """The fingerprints of the certificates on the hosts and in the cluster that the outgoing CA has not signed."""
    on_hosts = [content.get("cert", "") for machine in facts.machines for content in machine.files.values()]
    outgoing_key = x509.key_identifiers(pem.der(outgoing))[0]
    known = set()
    for certificate in (*on_hosts, *facts.cluster.signed):
        if certificate and _authority(certificate) != outgoing_key:
            known.add(pem.fingerprints(certificate)[0])
    return known


def _clients(facts: RotationFacts, outgoing: str) -> Iterator[Dependent]:
    """The audit log has a certificate's fingerprint but not its issuer, so only known certificates pass."""
    known = _known_certificates(facts, outgoing)
    # All copies of admin.conf have one user name, so a request with a new certificate says nothing about the others.
    clients = {}
    for request in _requests(facts):
        fingerprint = request["certificate"]
        if fingerprint and fingerprint.lower() not in known:
            clients[fingerprint] = f"{request['user']} (from {request['address']} at {request['time'][:19]}Z)"
    if names := list(clients.values()):
        yield (
            f"the audit log shows clients whose certificate the rotation has not issued: {_names(names)}",
            "Give them new credentials. To ignore their earlier requests, lower rotate_watch_minutes",
        )


def before_drop(facts: RotationFacts, request: RotationRequest, outgoing: Mapping[str, str]) -> Iterator[Dependent]:
    for machine in facts.machines:
        if machine.outdated:
            found = f"{machine.name} has outdated files: {_names(list(machine.outdated))}"
            yield found, NextStep("Replace them: ", facts.command())
    yield from in_objects(facts, outgoing)
    if SERVICE_ACCOUNT in outgoing:
        yield from _tokens(facts, request, key_id(outgoing[SERVICE_ACCOUNT]))
    if CLUSTER_CA in outgoing:
        yield from _clients(facts, outgoing[CLUSTER_CA])


def blind_spots(facts: RotationFacts) -> Iterator[Finding]:
    if hosts := [host.name for host in facts.machines if CONTROL_PLANE in host.roles and not host.has_audit_log]:
        found = f"clients with old credentials cannot be found, because there is no audit log on {_names(hosts)}"
        yield warning("", CHECK, found, "Make sure that every user and pipeline has new credentials")
