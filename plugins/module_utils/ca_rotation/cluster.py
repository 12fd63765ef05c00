# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and change the objects in the Kubernetes API that hold a CA, or something that one of the keys has signed."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ..certificates.inventory import ROTATION_CONFIG_MAP
from ..common import pem, x509
from ..common.polling import wait
from ..common.times import format_time
from ..common.unchecked import base64_text, mapping, rows
from ..errors import CommandError, KubeadmError
from ..host import kubeconfig_text
from ..kube.client import KubeApi, Object, node_path
from ..kube.node import read_node
from .record import RUN_AGAIN, HostRecord
from .tokens import token_part

CLUSTER_INFO = "/api/v1/namespaces/kube-public/configmaps/cluster-info"
EXTENSION = "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication"
ADMISSION = "/apis/admissionregistration.k8s.io/v1"
CA_BUNDLES = {
    "ValidatingWebhookConfiguration": f"{ADMISSION}/validatingwebhookconfigurations",
    "MutatingWebhookConfiguration": f"{ADMISSION}/mutatingwebhookconfigurations",
    "APIService": "/apis/apiregistration.k8s.io/v1/apiservices",
    "CustomResourceDefinition": "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
}
REQUESTS = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
ISSUED_ACCOUNTS = "/api/v1/namespaces/quorum-kubeadm-users/serviceaccounts"
TOKEN_SECRET, TLS_SECRET = "kubernetes.io/service-account-token", "kubernetes.io/tls"


def name_of(obj: Mapping[str, Any]) -> str:
    metadata = obj["metadata"]
    return "/".join(filter(None, (metadata.get("namespace"), metadata["name"])))


def _secrets(api: KubeApi, kind: str) -> Iterator[Object]:
    return api.pages("/api/v1/secrets", {"fieldSelector": f"type={kind}"})


def _data(obj: Object, key: str) -> str:
    return str(mapping(obj.get("data")).get(key) or "")


def _signer_of(secret: Object) -> str:
    return str(token_part(base64_text(_data(secret, "token")), 0).get("kid") or "")


def _bundled(obj: Object) -> list[str]:
    spec = mapping(obj.get("spec"))
    clients = [*rows(obj.get("webhooks")), mapping(mapping(spec.get("conversion")).get("webhook"))]
    holders = [spec, *(mapping(one.get("clientConfig")) for one in clients)]
    return [found for one in holders for found in _tolerant(pem.fingerprints, base64_text(one.get("caBundle"))) or ()]


def _authority_of(secret: Object) -> str:
    chain = _tolerant(x509.certificates, base64_text(_data(secret, "tls.crt")))
    identifiers = _tolerant(x509.key_identifiers, chain[0]) if chain else None
    return identifiers[1].hex() if identifiers else ""


def _tolerant(parse: Any, value: Any) -> Any:
    """A damaged certificate in a user's object cannot depend on a CA."""
    try:
        return parse(value)
    except KubeadmError:
        return None


def read_cluster(api: KubeApi) -> dict[str, Any]:
    """Only names, key IDs and fingerprints. The fields are those of ClusterObjects."""
    bundles = {}
    for kind, path in CA_BUNDLES.items():
        for holder in api.pages(path):
            if bundled := _bundled(holder):
                bundles[f"{kind} {name_of(holder)}"] = bundled
    nodes = [read_node(node) for node in api.pages(node_path())]
    token_secrets = {name_of(secret): _signer_of(secret) for secret in _secrets(api, TOKEN_SECRET)}
    tls_secrets = {name_of(secret): _authority_of(secret) for secret in _secrets(api, TLS_SECRET)}
    signed: list[str] = []
    for request in api.pages(REQUESTS):
        chain = base64_text(mapping(request.get("status")).get("certificate"))
        signed += pem.blocks(chain)[:1]
    return {
        "nodes": {node.name: node.ready for node in nodes},
        "token_secrets": token_secrets,
        "tls_secrets": tls_secrets,
        "bundles": bundles,
        "signed": signed,
        "credentials": [_credential(account["metadata"]) for account in api.pages(ISSUED_ACCOUNTS)],
    }


def _credential(metadata: Mapping[str, Any]) -> dict[str, str]:
    notes = mapping(metadata.get("annotations"))
    found = {key: str(notes.get(f"quorum.kubeadm/{key}") or "") for key in ("user", "expires")}
    return {**found, "created": metadata["creationTimestamp"]}


def _update(api: KubeApi, path: str, current: Object, data: Mapping[str, str]) -> bool:
    if data:
        api.patch(path, {"metadata": {"resourceVersion": current["metadata"]["resourceVersion"]}, "data": dict(data)})
    return bool(data)


def publish_cas(api: KubeApi, cluster_ca: str, front_proxy_ca: str, former: str) -> bool:
    """Update the CA for joining nodes, and remove former CAs from the list that API servers only ever add to."""
    info, extension = api.get(CLUSTER_INFO), api.get(EXTENSION)
    text = _data(info, "kubeconfig")
    is_current = pem.fingerprints(kubeconfig_text.only_field(text, "trust", CLUSTER_INFO)) == pem.fingerprints(
        cluster_ca
    )
    edited = {} if is_current else {"kubeconfig": kubeconfig_text.with_field(text, "trust", cluster_ca)}
    # Keys are compared, because a CA that was ever reissued by hand is in the list more than once.
    bundles, dropped = {}, set(map(x509.ca_hash, pem.blocks(former)))
    for key, own in (("client-ca-file", cluster_ca), ("requestheader-client-ca-file", front_proxy_ca)):
        current = _data(extension, key)
        wanted = pem.joined([*(one for one in pem.blocks(current) if x509.ca_hash(one) not in dropped), own])
        if set(pem.fingerprints(wanted)) != set(pem.fingerprints(current)):
            bundles[key] = wanted
    return any([_update(api, CLUSTER_INFO, info, edited), _update(api, EXTENSION, extension, bundles)])


def publish_progress(api: KubeApi, record: HostRecord | None) -> bool:
    """While this ConfigMap exists, the playbooks that would disturb a rotation are refused."""
    if record is None:
        return api.delete(ROTATION_CONFIG_MAP)
    data = {"started": format_time(record.rotation.started), "stage": record.stage}
    if current := api.find(ROTATION_CONFIG_MAP):
        return _update(api, ROTATION_CONFIG_MAP, current, {} if current.get("data") == data else data)
    collection, _slash, name = ROTATION_CONFIG_MAP.rpartition("/")
    api.create(collection, {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": data})
    return True


def _require(problem: str, what: str) -> None:
    if problem:
        raise CommandError(what, found=problem, next_step=RUN_AGAIN)


def wait_for_root_cas(api: KubeApi, cluster_ca: str, seconds: float) -> None:
    """kube-controller-manager copies the bundle into every namespace, where pods mount it."""

    def outdated() -> str:
        active = {name_of(one) for one in api.pages("/api/v1/namespaces") if one["status"]["phase"] == "Active"}
        copies = api.pages("/api/v1/configmaps", {"fieldSelector": "metadata.name=kube-root-ca.crt"})
        wanted = set(pem.fingerprints(cluster_ca))
        current = {
            one["metadata"]["namespace"] for one in copies if wanted == set(pem.fingerprints(_data(one, "ca.crt")))
        }
        return ", ".join(sorted(active - current)[:20])

    _require(wait(outdated, seconds), "kube-controller-manager has not updated kube-root-ca.crt in these namespaces")


def foreign_token_secrets(api: KubeApi, key_ids: Collection[str]) -> list[str]:
    """The Secrets whose token none of these keys has signed."""
    return [name_of(secret) for secret in _secrets(api, TOKEN_SECRET) if _signer_of(secret) not in ("", *key_ids)]


def reissue_token_secrets(api: KubeApi, key_ids: Collection[str], seconds: float) -> list[str]:
    """kube-controller-manager fills in a new token when the old one is removed."""
    names = [name_of(one) for one in _secrets(api, TOKEN_SECRET) if _signer_of(one) in key_ids]
    for name in names:
        api.patch("/api/v1/namespaces/{}/secrets/{}".format(*name.split("/")), {"data": {"token": None}})

    def pending() -> str:
        signers = {name_of(one): _signer_of(one) for one in _secrets(api, TOKEN_SECRET)}
        return ", ".join(name for name in names if signers.get(name) in ("", *key_ids))

    _require(wait(pending, seconds), "kube-controller-manager has not issued new tokens for these Secrets")
    return names
