# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state that a host reports about a rotation, and the source of the new keys."""

from __future__ import annotations

import gzip
import json
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.x509.name import _ASN1Type

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation import slots, usage
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import CA_CHAIN, PKI
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import pem
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.x509 import same_ca
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.modules.ca_rotation_info import read
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.ca_rotation.keyring import check_targets
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates import issue
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates.own_ca import OwnCa
from tests import company_ca
from tests.unit.rotation_world import World, certificate, encoded, token

pytestmark = pytest.mark.usefixtures("no_syncs")


def test_only_the_keys_scope_returns_a_private_key(tmp_path):
    world = World(tmp_path)
    world.run()
    for machine in world.machines.values():
        public = json.dumps([read(machine.steps, scope) for scope in ("files", "host")])
        assert "PRIVATE" not in public
        assert encoded("-----BEGIN EC PRIVATE KEY")[:28] not in public
    assert "PRIVATE" in json.dumps(read(world.machines["cp1"].steps, "keys"))


def test_a_flag_that_names_another_file_is_reported_but_a_link_is_not(tmp_path):
    machine = World(tmp_path).machines["cp1"]
    Path(machine.real("/etc/kubernetes/ssl")).symlink_to("pki")
    manifest = machine.running["kube-apiserver"].replace("pki/sa.pub", "ssl/sa.pub")
    machine.running["kube-apiserver"] = manifest.replace("pki/ca.crt", "mine/ca.crt")
    assert read(machine.steps, "host")["custom_flags"] == [
        "kube-apiserver --client-ca-file=/etc/kubernetes/mine/ca.crt"
    ]


def event(user, credential, day, **more):
    user = {"username": user, "extra": {usage.CREDENTIAL: [credential]}}
    return (
        json.dumps(
            {
                "user": user,
                "sourceIPs": ["192.0.2.7"],
                "requestReceivedTimestamp": f"2020-01-0{day}T00:00:00.1Z",
                **more,
            }
        )
        + "\n"
    )


def test_the_audit_log_gives_each_clients_last_request(tmp_path):
    machine = World(tmp_path).machines["cp1"]
    lines = [event("early", "X509SHA256=aa", 1), event("bob", "X509SHA256=bb", 4), event("pod", "JTI=1", 4)]
    lines += [event("stale", "JTI=2", 4, annotations={usage.STALE_TOKEN: "x"}), event("cut", "X509SHA256=cc", 5)[:-9]]
    machine.put("/log/audit.log", "".join(lines))
    rotated = event("bob", "X509SHA256=bb", 3) + event("carol", "X509SHA256=dd", 3)
    Path(machine.real("/log/audit-2020-01-03T00-00-00.000.log.gz")).write_bytes(gzip.compress(rotated.encode()))
    found = usage.audited_clients(machine, "/log/audit.log", datetime(2020, 1, 2, tzinfo=UTC).timestamp())
    seen = {one["user"]: (one["certificate"], one["time"][9]) for one in found}
    assert seen == {"bob": ("bb", "4"), "carol": ("dd", "3"), "stale": ("", "4")}


def test_a_stale_token_is_dated_by_its_annotation(tmp_path):
    machine = World(tmp_path).machines["cp1"]
    note = {usage.STALE_TOKEN: "subject: system:serviceaccount:web:app, seconds after warning threshold: 53"}
    stale = json.loads(event("system:serviceaccount:web:app", "JTI=1", 4, annotations=note))
    stale["user"]["extra"][usage.POD_NAME] = ["app-0"]
    machine.put("/log/audit.log", json.dumps(stale))
    (client,) = usage.audited_clients(machine, "/log/audit.log", 0)
    assert (client["pod"], client["issued"]) == ("web/app-0", "2020-01-03T22:59:00Z")


def test_tokens_and_certificates_that_were_obtained_during_a_leak_are_reported(tmp_path):
    def request(user, day, code=201, verb="create", **target):
        return event(user, "", day, verb=verb, objectRef=target, responseStatus={"code": code})

    account = {"resource": "serviceaccounts", "namespace": "ci", "name": "deployer"}
    lines = [request(user, day, subresource="token", **account) for user, day in (("early", 1), ("eve", 3), ("eve", 4))]
    lines += [request("denied", 3, 403, subresource="token", **account), request("no token", 3, **account)]
    lines += [request("system:node:w1", 3, resource="certificatesigningrequests", name="csr-a")]
    machine = World(tmp_path).machines["cp1"]
    machine.put("/log/audit.log", "".join(lines))
    assert usage.requested_credentials(machine, "/log/audit.log", datetime(2020, 1, 2, tzinfo=UTC).timestamp()) == [
        "eve (from 192.0.2.7) requested tokens (2): ci/deployer",
        "system:node:w1 (from 192.0.2.7) requested certificates (1): csr-a",
    ]


def test_pod_tokens_are_named_by_their_claims(tmp_path):
    machine, folder = World(tmp_path).machines["w1"], "/var/lib/kubelet/pods/1/volumes/kubernetes.io~projected/api"
    machine.put(f"{folder}/token", token("key", **{"kubernetes.io": {"namespace": "web", "pod": {"name": "a"}}}))
    machine.put(f"{folder}/notes", "an.ordinary.file")
    assert usage.pod_tokens(machine) == {"web/a": "key"}


def test_a_key_that_does_not_match_stops_the_run_before_any_change(tmp_path):
    world = World(tmp_path)
    world.machines["cp1"].put(f"{PKI}/sa.key", world.cas["ca"].key)
    before = world.texts()
    with pytest.raises(RefusedError, match=r"sa\.key"):
        world.run()
    assert world.texts() == before


@pytest.mark.slow
def test_an_intermediate_from_the_inventory_is_the_target_and_its_root_is_trusted_nowhere(tmp_path):
    root, own = certificate("company", days=3000), certificate("cluster", days=2000, path_length=0)
    signed = issue.cross_signed(own.cert, root)
    world = World(tmp_path, variables={"kube_ca_cert": signed, "kube_ca_key": own.key, "kube_ca_chain": root.cert})
    world.run(world.assert_works)
    world.run(world.assert_works, drop=True)
    ((anchor,),) = world.bundles("ca")
    assert same_ca(anchor, own.cert)
    assert issue.is_issued_by(anchor, anchor)
    machine = world.machines["cp1"]
    assert pem.blocks(machine.read_text(slots.API_CERTIFICATE))[1:] == pem.blocks(machine.read_text(CA_CHAIN))
    assert signed in pem.blocks(machine.read_text(CA_CHAIN))
    assert not [path for path, text in world.texts().items() if root.cert in text]


@pytest.mark.parametrize(
    ("mode", "target", "words"),
    [
        ("rotate", "same", "already in use"),
        ("rotate", "other", ""),
        ("extend", "same", "not a renewal"),
        ("extend", "other", "not a renewal"),
        ("extend", "renewed", ""),
    ],
)
def test_the_inventorys_ca_must_suit_the_mode(mode, target, words):
    ca = certificate("ca", days=500)
    pair = {"same": ca, "other": certificate("ca", days=900), "renewed": issue.self_signed(ca, datetime.now(UTC))}[
        target
    ]
    found = [one.found for one in check_targets(mode, {"ca": ca.cert}, {"ca": OwnCa(pair, "")})]
    assert [words in one for one in found] == ([True] if words else [])


def renewed(ca, name=None, identifier=None):
    old, key = issue.load(ca.cert), serialization.load_pem_private_key(ca.key.encode(), None)
    name = name or old.subject
    builder = x509.CertificateBuilder(
        name, name, key.public_key(), 1, old.not_valid_before_utc, old.not_valid_after_utc + timedelta(days=900)
    )
    identifier = identifier or x509.SubjectKeyIdentifier.from_public_key(key.public_key()).digest
    signed = builder.add_extension(x509.SubjectKeyIdentifier(identifier), critical=False).sign(key, hashes.SHA256())
    return OwnCa(issue.KeyPair(signed.public_bytes(issue.PEM).decode(), ca.key), "")


@pytest.mark.parametrize(
    ("change", "words"),
    [
        ({}, ""),
        ({"name": x509.Name.from_rfc4514_string("O=Corp,CN=ca")}, "the subject O=Corp,CN=ca instead of CN=ca"),
        ({"name": x509.Name([x509.NameAttribute(x509.OID_COMMON_NAME, "ca", _ASN1Type.PrintableString)])}, "encoding"),
        ({"identifier": b"\x01\x02"}, "the subject key identifier 01:02 instead of"),
    ],
)
def test_a_renewed_ca_must_keep_the_identity_that_certificates_name(change, words):
    ca = certificate("ca", days=500)
    findings = list(check_targets("extend", {"ca": ca.cert}, {"ca": renewed(ca, **change)}))
    assert [(finding.level, words in finding.found) for finding in findings] == ([("fatal", True)] if words else [])


def test_a_ca_that_cannot_cross_sign_is_announced_and_an_extension_lifts_that():
    ca = certificate("ca", path_length=0)
    assert [one.level for one in check_targets("rotate", {"ca": ca.cert}, {})] == ["warning"]
    assert not list(check_targets("rotate", {"ca": issue.self_signed(ca, datetime.now(UTC)).cert}, {}))


def test_name_constraints_must_permit_the_names_in_every_hosts_certificates(tmp_path):
    constraints = x509.NameConstraints(None, [x509.DNSName("cp2")])
    own = company_ca.issued("Kubernetes", extensions=[*company_ca.CA_EXTENSIONS, constraints])
    world = World(tmp_path, variables={"kube_ca_cert": own.cert, "kube_ca_key": own.key})
    issuer = company_ca.Issued.from_pem(world.cas["ca"].cert, world.cas["ca"].key)
    served = company_ca.issued("api", issuer, extensions=[x509.SubjectAlternativeName([x509.DNSName("cp2")])])
    world.machines["cp2"].put(slots.API_CERTIFICATE, served.cert)
    with pytest.raises(InputError, match="exclude cp2"):
        world.run()
