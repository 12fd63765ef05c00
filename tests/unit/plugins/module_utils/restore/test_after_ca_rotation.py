# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Joins, renewals, upgrades and restores on a cluster whose CA has been rotated, or is being rotated."""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates import chain
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.host_renewal_plan import (
    RenewalRequest,
    plan_host_renewal,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import (
    CA_CHAIN,
    CLUSTER_CA,
    FORMER_CAS,
    ROTATION_RECORD,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.x509 import has_several_cas
from ansible_collections.quorum.kubeadm.plugins.module_utils.drift.difference import EDITED, PENDING
from ansible_collections.quorum.kubeadm.plugins.module_utils.drift.manifests import compare_manifests
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubernetes import read_ca_rotation
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import read_unfinished
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.unfinished import find_unfinished, warning_rows
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.run import KubeadmSecrets, plan_kubeadm, run_plan
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.host_status import rotation_metric
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset import owned
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore import pki_archive
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.host import cluster_facts
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.restore_facts import (
    RestoreHost,
    RestoreRequest,
    foreign_reason,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.snapshot.cluster_ca import fingerprint
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.facts import parse_upgrade_facts
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.host import read_certificates
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.host_checks import manual_rotation
from ansible_collections.quorum.kubeadm.plugins.modules import component_files_info
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates.issue import KeyPair, cross_signed
from tests.integration.certificates import Authority
from tests.unit.fake_renewal_host import NOW, STACKED, FakeRenewalHost
from tests.unit.plugins.module_utils.fake_host import FakeHost
from tests.unit.plugins.module_utils.kubeadm.test_kubeadm_run import INIT, JOIN, JOIN_CONTROL_PLANE, FakeNode
from tests.unit.plugins.module_utils.restore.test_pki_restore import FILES as ARCHIVED
from tests.unit.plugins.module_utils.restore.test_pki_restore import archive


@dataclass(frozen=True)
class Pems:
    old: str
    new: str
    cross: str
    leaf: str


@pytest.fixture
def pems(tmp_path: Path) -> Pems:
    old, new = Authority(tmp_path / "old"), Authority(tmp_path / "new")
    cross = cross_signed(new.pair.cert_pem, KeyPair(old.pair.cert_pem, old.pair.key_pem))
    return Pems(old.pair.cert_pem, new.pair.cert_pem, cross, new.issue("apiserver", "kube-apiserver").cert_pem)


def host_with(root: Path, files: dict[str, str]) -> Host:
    host = FakeHost(root / "host")
    for path, text in files.items():
        host.write(path, text)
    return host


class IssuingNode(FakeNode):
    """Its kubeadm writes the API server's certificate without a chain, and notes what a starting server would read."""

    leaf = served = ""

    def kubeadm(self, argv: list[str], document: str, _timeout: float) -> tuple[int, str]:
        if "certs" in argv:
            self.files[chain.API_CERTIFICATE] = self.leaf
        if argv[1:] in (["init"], ["join"]):
            self.served = self.files.setdefault(chain.API_CERTIFICATE, self.leaf)
        return super().kubeadm(argv, document, _timeout)


def test_chain_is_appended_once(pems: Pems) -> None:
    node = FakeNode({CLUSTER_CA.path: pems.new + pems.old, CA_CHAIN: pems.cross, chain.API_CERTIFICATE: pems.leaf})
    chain.append_chain(node)
    node.modes.clear()
    chain.append_chain(node)
    assert (node.files[chain.API_CERTIFICATE], node.modes) == (pems.leaf + pems.cross, {})


def test_chain_of_a_ca_that_does_not_sign_is_ignored(pems: Pems) -> None:
    assert chain.read_chain(FakeNode({CLUSTER_CA.path: pems.old + pems.new, CA_CHAIN: pems.cross})) == ""


def test_damaged_chain_is_named(pems: Pems) -> None:
    damaged = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
    with pytest.raises(InputError, match=CA_CHAIN):
        chain.read_chain(FakeNode({CLUSTER_CA.path: pems.new, CA_CHAIN: damaged}))


@pytest.mark.parametrize(("action", "documents"), [("init", INIT), ("join", JOIN_CONTROL_PLANE)])
def test_api_server_starts_with_the_chain(pems: Pems, action: str, documents: list[dict[str, Any]]) -> None:
    node = IssuingNode({CLUSTER_CA.path: pems.new, CA_CHAIN: pems.cross})
    node.leaf = pems.leaf
    plan = chain.with_certificate_phases(node, plan_kubeadm(node, action, documents), documents)
    run_plan(node, plan, documents, KubeadmSecrets(), 1, before_command=lambda: chain.append_chain(node))
    assert node.served == pems.leaf + pems.cross


@pytest.mark.parametrize(("files", "documents"), [({}, JOIN_CONTROL_PLANE), ({CA_CHAIN: ""}, JOIN)])
def test_other_joins_run_one_command(files: dict[str, str], documents: list[dict[str, Any]]) -> None:
    node = FakeNode(files)
    assert len(chain.with_certificate_phases(node, plan_kubeadm(node, "join", documents), documents).commands) == 1


def test_joining_control_plane_gets_the_chain_and_the_former_cas(tmp_path: Path, pems: Pems) -> None:
    host = host_with(tmp_path, {CA_CHAIN: pems.cross, FORMER_CAS: pems.old})
    assert set(component_files_info.collect(host)) == {CA_CHAIN, FORMER_CAS}


def test_only_different_keys_make_a_bundle(pems: Pems) -> None:
    assert has_several_cas(pems.new + pems.old)
    assert not any(map(has_several_cas, ("", pems.new, pems.new + pems.cross)))


def test_renewal_refuses_a_bundle() -> None:
    facts = FakeRenewalHost().facts()
    facts = replace(facts, cas={**facts.cas, "ca": replace(facts.cas["ca"], is_bundle=True)})
    (refusal,) = plan_host_renewal(facts, RenewalRequest(NOW, timedelta(), renew_all=True), STACKED).refusals
    assert "the file of the CA ca holds CAs with different keys" in refusal


def test_upgrade_refuses_a_bundle_and_ignores_former_cas(tmp_path: Path, pems: Pems) -> None:
    files = {CLUSTER_CA.path: pems.new + pems.old, chain.API_CERTIFICATE: pems.leaf + pems.cross}
    found = read_certificates(host_with(tmp_path, {**files, CA_CHAIN: pems.cross, FORMER_CAS: pems.old}))
    assert found == files
    node = parse_upgrade_facts("cp1", {"upgrade": {"certificates": found}})
    assert node
    assert len(manual_rotation(node)) == 1
    assert manual_rotation(replace(node, certificates={**files, CLUSTER_CA.path: pems.new})) == []


def test_reset_removes_the_record() -> None:
    assert ROTATION_RECORD in owned.UNMARKED


@pytest.mark.parametrize("state", ["rotated", "rotating", "never rotated"])
def test_snapshot_from_before_a_rotation_is_not_foreign(tmp_path: Path, pems: Pems, state: str) -> None:
    files = {
        "rotated": {CLUSTER_CA.path: pems.new, FORMER_CAS: pems.cross + pems.old},
        "rotating": {CLUSTER_CA.path: pems.new + pems.old, ROTATION_RECORD: "{}"},
        "never rotated": {CLUSTER_CA.path: pems.new + pems.old},
    }[state]
    facts = cluster_facts(host_with(tmp_path, files))
    host = RestoreHost("cp1", reachable=True, ca=facts["ca"], other_cas=tuple(facts["other_cas"]))
    snapshot = {"path": "/snapshot.db", "authorities": [fingerprint(pems.old.encode())]}
    is_foreign = bool(foreign_reason([host], snapshot, RestoreRequest("/snapshot.db")))
    assert is_foreign == (state == "never rotated") != facts["rotated"]


def test_archive_of_a_rotation_restores_only_the_signing_keys(tmp_path: Path, pems: Pems) -> None:
    first, second = (f"-----BEGIN PUBLIC KEY-----\n{body}\n-----END PUBLIC KEY-----\n" for body in ("AAAA", "BBBB"))
    files = {
        **ARCHIVED,
        "pki/ca.crt": pems.new + pems.old,
        "pki/sa.pub": first + second,
        "pki/ca-chain.crt": pems.cross,
    }
    assert pki_archive.without_rotation(files) == files
    read = pki_archive.read_archive(archive(tmp_path / "archive", {**files, "pki/rotation.json": "{}"}))
    signing = {"pki/ca.crt": pems.new, "pki/sa.pub": first, "pki/ca-former.crt": pems.old}
    assert pki_archive.without_rotation(read) == files | signing


@pytest.mark.parametrize(
    ("text", "stage", "started"),
    [('{"started": 1700000000, "stage": "sign"}', "sign", 1700000000), ("[", "unknown", 0)],
)
def test_record_becomes_a_warning_and_a_metric(tmp_path: Path, text: str, stage: str, started: int) -> None:
    host = host_with(tmp_path, {ROTATION_RECORD: text})
    record, nodes = read_ca_rotation(host), {"cp1": {"kubernetes": {"unfinished": read_unfinished(host)}}, "down": None}
    (row,) = warning_rows("verify", find_unfinished(nodes))
    assert (row.subject, row.status, row.found) == ("cp1", "warn", f"a CA rotation is unfinished, in stage {stage}")
    assert float(rotation_metric(record).split()[-1]) == started


def test_nothing_is_reported_without_a_record(tmp_path: Path) -> None:
    host = host_with(tmp_path, {})
    assert (read_unfinished(host), rotation_metric(read_ca_rotation(host))) == ({}, "")


@pytest.mark.parametrize(("is_rotating", "origin"), [(True, PENDING), (False, EDITED)])
def test_signer_flag_is_no_manual_change_during_a_rotation(is_rotating: bool, origin: str) -> None:
    name = "kube-controller-manager"
    running, desired = (
        {name: f"spec:\n  containers:\n  - command:\n    - {name}\n    - --cluster-signing-cert-file={file}\n"}
        for file in ("ca-signer.crt", "ca.crt")
    )
    manifests = {"running": running, "stored": desired, "desired": desired, "is_rotating": is_rotating}
    (found,) = compare_manifests("cp1", manifests)
    assert (found.origin, "rotate_ca" in found.advice) == (origin, is_rotating)
