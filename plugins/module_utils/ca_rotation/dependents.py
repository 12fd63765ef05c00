# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find what would stop working, or stay exposed, if the outgoing keys were dropped now. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from ..certificates.inventory import CONTROL_PLANE
from ..common import pem, x509
from ..common.findings import Finding, warning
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
    prints = {found for text in cas for found in pem.fingerprints(text)}
    if names := [name for name, bundle in facts.cluster.bundles.items() if prints.intersection(bundle)]:
        yield (
            f"the caBundle of {_names(names)} has an outgoing CA",
            "Reissue its serving certificate and update caBundle",
        )
    keys = {x509.key_identifiers(pem.der(text))[0].hex() for text in cas} - {""}
    if names := [name for name, authority in facts.cluster.tls_secrets.items() if authority in keys]:
        yield f"an outgoing CA signed the certificate in the Secrets {_names(names)}", "Reissue these certificates"


def issued_kubeconfigs(facts: RotationFacts, start: float, end: float) -> Iterator[Dependent]:
    """The unexpired credentials that the kubeconfig playbook issued between two times."""
    found = [one for one in facts.cluster.credentials if one["expires"] > format_time(facts.now)]
    if users := sorted({one["user"] for one in found if format_time(start) <= one["created"] <= format_time(end)}):
        revoke = Playbook("kubeconfig", kubeconfig_action="revoke", kubeconfig_user="USER")
        found_text = f"the kubeconfigs of {_names(users)} have a token of the outgoing service account key"
        yield found_text, NextStep("Revoke each one, and issue a new one: ", revoke)


def signed_at(facts: RotationFacts) -> float:
    """When the last API server began to sign with the new key."""
    return max((one.record.done.get(CONTROL_PLANE, 0) for one in facts.machines if one.record), default=0)


def _tokens(facts: RotationFacts, request: RotationRequest, key_id: str) -> Iterator[Dependent]:
    secrets = [name for name, signer in facts.cluster.token_secrets.items() if signer == key_id]
    if secrets and not request.token_secrets:
        step = NextStep("Reissue them, then update every copy: ", facts.command(rotate_token_secrets=True))
        yield f"the old service account key signed the token Secrets {_names(secrets)}", step
    if pods := [pod for one in facts.machines for pod, signer in one.pod_tokens.items() if signer == key_id]:
        yield f"the pods {_names(pods)} still have a token of the old key", "Restart these pods"
    if stale := _stale_tokens(facts):
        step = NextStep(Manual("Restart these pods. To ignore their earlier requests, lower rotate_watch_minutes"))
        yield f"the pods of {_names(stale)} do not reload their token", step
    yield from issued_kubeconfigs(facts, 0, signed_at(facts))


def _stale_tokens(facts: RotationFacts) -> list[str]:
    """The accounts of existing pods whose last request had a token from before the new key began to sign."""
    clients = [client for machine in facts.machines for client in machine.clients if not client["certificate"]]
    clients.sort(key=lambda client: client["time"])
    latest = {(client["user"], client.get("pod") or client["address"]): client for client in clients}
    pods, signed = {"", *(pod for host in facts.machines for pod in host.pod_tokens)}, format_time(signed_at(facts))
    stale = [client for client in latest.values() if client.get("pod", "") in pods]
    return list({client["user"] for client in stale if client.get("issued", "") <= signed})


def _clients(facts: RotationFacts, outgoing: str) -> Iterator[Dependent]:
    """The audit log has a certificate's fingerprint but not its issuer, so only known certificates pass."""
    on_hosts = [content.get("cert", "") for one in facts.machines for content in one.files.values()]
    old = x509.key_identifiers(pem.der(outgoing))[0]
    known = {
        pem.fingerprints(text)[0] for text in (*on_hosts, *facts.cluster.signed) if text and _authority(text) != old
    }
    seen = sorted((client for one in facts.machines for client in one.clients), key=lambda client: client["time"])
    # All copies of admin.conf have one user name, so a request with a new certificate says nothing about the others.
    latest = {one["certificate"]: one for one in seen if one["certificate"] and one["certificate"].lower() not in known}
    if names := [f"{one['user']} (from {one['address']} at {one['time'][:19]}Z)" for one in latest.values()]:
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
    if hosts := [one.name for one in facts.machines if CONTROL_PLANE in one.roles and not one.has_audit_log]:
        found = f"clients with old credentials cannot be found, because there is no audit log on {_names(hosts)}"
        yield warning("", CHECK, found, "Make sure that every user and pipeline has new credentials")
