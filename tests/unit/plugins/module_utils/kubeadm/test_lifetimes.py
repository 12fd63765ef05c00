# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lifetimes of certificates and CAs, and the other fields of kubeadm's configuration that adopt carries."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates import host_renewal_plan as renewal
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import config
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.etcd_config import etcd_documents
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.lifetimes import CA, LEAF
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.ca_rotation import keyring
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.ca_rotation.changes import HostStage
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates import issue
from tests.unit.fake_renewal_host import NOW, FakeRenewalHost
from tests.unit.hand_built import HandBuiltNode
from tests.unit.plugins.module_utils.self_signed import self_signed

CLUSTER = {"version": "1.37.3", "vip": "10.0.0.1", "api_port": 1, "pod_cidr": "", "service_cidr": "10.96.0.0/12"}


def document(**inputs: object) -> dict[str, object]:
    return config.cluster_configuration(config.cluster_inputs({**CLUSTER, "cert_sans": [], **inputs}))


def test_only_other_lifetimes_than_kubeadms_are_written() -> None:
    assert not {LEAF.field, CA.field} & set(document())
    etcd = etcd_documents(config.NodeInputs("e1", "10.0.0.31"), "1.37.3", [], certificate_days=3650, ca_days=7300)[1]
    for written in (document(certificate_days="3650", ca_days=7300), etcd):
        assert (written[LEAF.field], written[CA.field]) == ("87600h0m0s", "175200h0m0s")


@pytest.mark.parametrize("days", [89, "10y", 100001, True, ""])
def test_an_invalid_lifetime_is_refused(days: object) -> None:
    with pytest.raises(InputError, match=LEAF.variable):
        document(certificate_days=days)


def test_adopt_carries_the_harmless_fields() -> None:
    node = HandBuiltNode("cp1")
    node.cluster |= {
        LEAF.field: "87600h0m0s",
        CA.field: "100000h0m0s",
        "dns": {"imageRepository": "a", "imageTag": "v1"},
    }
    node.cluster["featureGates"] = {"EtcdLearnerMode": True, "PublicKeysECDSA": True, "RootlessControlPlane": False}
    node.cluster.setdefault("etcd", {}).setdefault("local", {}).update(serverCertSANs=["db"], peerCertSANs=["peer"])
    survey = node.survey()
    assert survey.refusals == []
    assert survey.cluster_variables.items() >= {
        LEAF.variable: 3650,
        CA.variable: 4167,
        "kube_control_plane_coredns_repository": "a",
        "kube_control_plane_etcd_cert_sans": ["db", "peer"],
        "kube_control_plane_encryption_algorithm": "ECDSA-P256",
    }.items()  # fmt: skip
    written = document(coredns_repository="a", etcd_cert_sans=["db"])
    assert written["dns"] == {"imageRepository": "a"}
    assert "'peerCertSANs': ['db']" in str(written["etcd"])
    node.cluster |= {LEAF.field: "24h0m0s", "featureGates": {"RootlessControlPlane": True}}
    assert len(node.survey().refusals) == 2


@pytest.mark.parametrize(("ca_days", "is_refused"), [(3000, False), (300, True)])
def test_ten_year_certificates_are_renewed_until_the_last_year_of_their_ca(ca_days: int, is_refused: bool) -> None:
    fake = FakeRenewalHost()
    fake.cas["ca"] = renewal.CaStatus(NOW + timedelta(days=ca_days), True)
    request = renewal.RenewalRequest(NOW, timedelta(days=90), timedelta(days=3650))
    plan = renewal.plan_host_renewal(fake.facts(), request, ["control_plane"])
    assert plan.renew
    assert bool(plan.refusals) is is_refused


def test_a_rotation_uses_both_lifetimes_except_for_the_kubelet(tmp_path: Path) -> None:
    now, text = datetime.now(UTC).replace(microsecond=0), self_signed(tmp_path / "old.pem").read_text()
    old = issue.new_ca(text, now)
    rotation, keys = keyring.new_rotation("rotate", {"ca": old}, "", {}, now, lifetime=timedelta(days=7300))
    assert issue.load(rotation.certificates["ca"]["new"]).not_valid_after_utc == now + timedelta(days=7300)
    days = {"/etc/kubernetes/admin.conf": 3650, "/var/lib/kubelet/pki/kubelet-client-current.pem": 365}
    stage = HostStage(
        rotation, "sign", ["control_plane"], {path: {"cert": text} for path in days}, now, keys, timedelta(days=3650)
    )
    changes = {path: change for part in ("control_plane", "kubelet") for path, change in stage.changes(part).items()}
    assert {path: (issue.load(changes[path]["cert"]).not_valid_after_utc - now).days for path in days} == days
