"""The CAs that a user supplies: what is installed, which spellings are accepted, and what is refused."""

from __future__ import annotations

import ipaddress
import subprocess
from collections.abc import Callable
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from cryptography.x509.oid import ExtendedKeyUsageOID

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.x509 import same_ca
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates import issue
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates.own_ca import OwnCa, own_cas
from tests.company_ca import CA_EXTENSIONS, CA_USAGE, Company, Issued, administrator, issued

COMPANY = Company()
HOST = {
    "inventory_hostname": "cp1",
    "kube_node_ip": "192.0.2.11",
    "kube_service_cidr": "10.96.0.0/12",
    "kube_control_plane_endpoint": "api.example.com:6443",
}
CA_ONLY = CA_EXTENSIONS[0]


def read(**variables: Any) -> dict[str, OwnCa]:
    return own_cas({**HOST, **variables}, datetime.now(timezone.utc))


def as_cluster_ca(ca: Issued) -> dict[str, str]:
    return {"kube_ca_cert": ca.cert, "kube_ca_key": ca.key}


def intermediate(**options: Any) -> dict[str, str]:
    return as_cluster_ca(issued("Kubernetes", COMPANY.root, **options))


def constrained(
    permitted: list[x509.GeneralName] | None, excluded: list[x509.GeneralName] | None = None
) -> dict[str, str]:
    return intermediate(extensions=[*CA_EXTENSIONS, x509.NameConstraints(permitted, excluded)])


def test_no_variables_are_no_cas() -> None:
    assert read(kube_ca_cert="", kube_ca_key=None) == {}


def test_an_intermediate_becomes_its_twin_and_the_root_is_left_out() -> None:
    cas = read(**COMPANY.variables())
    assert list(cas) == ["ca", "front-proxy", "etcd"]
    twin = cas["ca"].pair.cert
    assert issue.is_issued_by(twin, twin)
    assert same_ca(twin, COMPANY.cluster.cert)
    assert issue.is_issued_by(administrator(COMPANY.cluster).cert, twin)
    assert not issue.is_issued_by(administrator(COMPANY.sibling).cert, twin)
    assert cas["ca"].chain == COMPANY.cluster.cert + COMPANY.department.cert
    assert "PRIVATE" not in repr(cas)


def test_a_self_signed_ca_is_used_as_it_is() -> None:
    ca = read(**as_cluster_ca(COMPANY.root), kube_ca_chain=COMPANY.root.cert)["ca"]
    assert (ca.pair.cert, ca.chain) == (COMPANY.root.cert, "")


@pytest.mark.parametrize(
    "spell",
    [
        lambda text: text.replace("\n", "\r\n"),
        lambda text: "\ufeff" + text,
        lambda text: text.strip(),
        lambda text: "Bag Attributes\n    friendlyName: Zürich\n" + text,
        lambda text: "".join(f"  {line} \n\n" for line in text.splitlines()),
        lambda text: text.encode("utf-16").decode("utf-8", "surrogateescape"),
    ],
)
def test_ordinary_spellings_are_accepted(spell: Callable[[str], str]) -> None:
    plain = read(**COMPANY.variables())["ca"]
    ca = read(**{name: spell(text) for name, text in COMPANY.variables().items()})["ca"]
    assert (ca.pair.key, ca.chain) == (plain.pair.key, plain.chain)


@pytest.mark.parametrize("order", [(0, 1, 2), (2, 1, 0), (1, 0, 2, 1), (1, 0)])
def test_the_chain_may_be_in_the_certificate_variable_in_any_order(order: tuple[int, ...]) -> None:
    parts = (COMPANY.cluster.cert, COMPANY.department.cert, COMPANY.root.cert)
    ca = read(kube_ca_cert="".join(parts[index] for index in order), kube_ca_key=COMPANY.cluster.key)["ca"]
    assert ca.chain == parts[0] + parts[1]


def test_constraints_that_permit_the_cluster_are_accepted() -> None:
    names = ("kubernetes", "default", "svc", ".cluster.local", "EXAMPLE.com", "cp1")
    assert read(
        **constrained([x509.DNSName(name) for name in names], [x509.IPAddress(ipaddress.ip_network("fd00::/8"))])
    )


def test_constraints_on_dns_names_exclude_a_node_that_is_named_after_its_address() -> None:
    names = [x509.DNSName(name) for name in ("kubernetes", "default", "svc", ".cluster.local", "example.com")]
    with pytest.raises(InputError, match=r"exclude 192\.0\.2\.21 as a DNS name"):
        read(**constrained(names, None), inventory_hostname="192.0.2.21")


def test_with_local_proxies_the_constraints_must_permit_the_loopback_address() -> None:
    variables = constrained(None, [x509.IPAddress(ipaddress.ip_network("127.0.0.0/8"))])
    with pytest.raises(InputError, match=r"127\.0\.0\.1"):
        read(**variables, kube_local_proxy="true")


WITH_PASSPHRASE = COMPANY.cluster.private.private_bytes(
    serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.BestAvailableEncryption(b"secret")
).decode()
GOOD = as_cluster_ca(COMPANY.cluster)
NO_SIGNING = x509.KeyUsage(True, False, False, False, False, False, False, False, False)
SERVERS_ONLY = x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH])
REFUSED: dict[str, dict[str, Any]] = {
    "is not a CA certificate": intermediate(extensions=[CA_USAGE]),
    "lacks the key usage keyCertSign": intermediate(extensions=[CA_ONLY, NO_SIGNING]),
    "lacks the key usage": intermediate(extensions=[CA_ONLY]),
    "kube_ca_key is empty": {"kube_ca_cert": COMPANY.cluster.cert},
    "kube_ca_cert is empty": {"kube_ca_chain": COMPANY.root.cert},
    "has a passphrase": {**GOOD, "kube_ca_key": WITH_PASSPHRASE},
    "does not belong": {**GOOD, "kube_ca_key": COMPANY.sibling.key},
    "no BEGIN line": {**GOOD, "kube_ca_key": "files/ca.key"},
    "!vault": {**GOOD, "kube_ca_key": "$ANSIBLE_VAULT;1.1;AES256\n3132"},
    "damaged PEM": {**GOOD, "kube_ca_key": COMPANY.cluster.key[:100]},
    "not a certificate in PEM": {**GOOD, "kube_ca_cert": COMPANY.cluster.cert[:200]},
    "must be text": {**GOOD, "kube_ca_key": [COMPANY.cluster.key]},
    "only certificates": {**GOOD, "kube_ca_cert": COMPANY.cluster.cert + COMPANY.cluster.key},
    "Ed25519": intermediate(key=ed25519.Ed25519PrivateKey.generate()),
    "secp256k1": intermediate(key=ec.generate_private_key(ec.SECP256K1())),
    "RSA with 1024 bits": intermediate(key=rsa.generate_private_key(65537, 1024)),
    "is not valid before": intermediate(days=(2, 900)),
    "in less than a year": intermediate(days=(-900, 364)),
    "expired on": intermediate(days=(-900, -1)),
    "without clientAuth": intermediate(extensions=[*CA_EXTENSIONS, SERVERS_ONLY]),
    "exclude kubernetes, kubernetes.default,": constrained([x509.DNSName("example.com")]),
    "exclude 10.96.0.1": constrained([x509.IPAddress(ipaddress.ip_network("192.0.2.0/24"))]),
    "exclude api.example.com": constrained(None, [x509.DNSName("example.com")]),
    "DirectoryName": constrained([x509.DirectoryName(COMPANY.root.certificate.subject)]),
    "chain does not lead": {**GOOD, "kube_ca_chain": COMPANY.root.cert},
    "not signed by": {**GOOD, "kube_ca_chain": issued("Example Platform", COMPANY.root).cert},
    "allows only 0 CAs": {**as_cluster_ca(issued("Below", COMPANY.sibling)), "kube_ca_chain": COMPANY.sibling.cert},
    "two purposes": {**GOOD, "etcd_ca_cert": COMPANY.cluster.cert, "etcd_ca_key": COMPANY.cluster.key},
}


@pytest.mark.parametrize("words", REFUSED)
def test_an_unsuitable_ca_is_refused_without_quoting_it(words: str) -> None:
    with pytest.raises(InputError) as raised:
        read(**REFUSED[words])
    error = raised.value
    assert words in str(error)
    assert all((error.where, error.found, error.next_step))
    lines = [line for value in REFUSED[words].values() for line in str(value).splitlines()]
    assert not [line for line in lines if len(line) > 30 and line in str(error)]


def test_a_ca_that_was_reissued_with_its_key_is_the_same_ca() -> None:
    assert same_ca(COMPANY.root.cert, issued("Renamed", key=COMPANY.root.private).cert)


NAMED_CURVE = "EC -pkeyopt ec_paramgen_curve:P-256"


@pytest.mark.filterwarnings("ignore:Parsed a serial number")
@pytest.mark.parametrize(
    ("algorithm", "signing", "words"),
    [
        (NAMED_CURVE, "", ""),
        ("RSA-PSS", "", "RSA-PSS key"),
        (f"{NAMED_CURVE} -pkeyopt ec_param_enc:explicit", "", "explicit curve"),
        (NAMED_CURVE, "-set_serial -5", "negative serial"),
        (NAMED_CURVE, "-sha1", "SHA-1"),
    ],
)
def test_an_encoding_that_go_rejects_is_refused(tmp_path: Path, algorithm: str, signing: str, words: str) -> None:
    def openssl(arguments: str) -> str:
        return subprocess.check_output(["openssl", *arguments.split()], cwd=tmp_path, text=True, timeout=60)

    key = openssl(f"genpkey -algorithm {algorithm}")
    for name, text in {"ca.key": key, "root.crt": COMPANY.root.cert, "root.key": COMPANY.root.key}.items():
        (tmp_path / name).write_text(text)
    request = "req -x509 -key ca.key -subj /CN=ca -days 900 -CA root.crt -CAkey root.key -addext keyUsage=keyCertSign"
    variables = {"kube_ca_cert": openssl(f"{request} {signing}"), "kube_ca_key": key}
    if words:
        with pytest.raises(InputError, match=words):
            read(**variables)
    else:
        assert list(read(**variables)) == ["ca"]
