# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which of a host's certificates are due for renewal, what is restarted, and what is refused."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.host_renewal_plan import (
    CaStatus,
    InstalledCertificate,
    KubeletCredentials,
    RenewalRequest,
    certificate_validity,
    due_reason,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import certificate_locations
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from tests.unit.fake_renewal_host import NOW, PODS, FakeRenewalHost

API = next(place for place in certificate_locations(["control_plane"]) if place.name == "apiserver")
RENEWED = [
    "apiserver", "apiserver-kubelet-client", "front-proxy-client", "admin.conf", "super-admin.conf",
    "controller-manager.conf", "scheduler.conf", "apiserver-etcd-client", "etcd-server", "etcd-peer",
    "etcd-healthcheck-client",
]  # fmt: skip


def test_everything_that_kubeadm_renews() -> None:
    plan = FakeRenewalHost().plan()
    assert sorted(due.location.name for due in plan.renew) == sorted(RENEWED)
    assert plan.restarts == PODS
    assert plan.refusals == ()


def test_nothing_is_due_early() -> None:
    assert FakeRenewalHost(left=timedelta(days=200)).plan().steps() == []


def test_only_users_of_renewed_certificates_restart() -> None:
    fake = FakeRenewalHost(left=timedelta(days=200))
    soon = fake.certificates["scheduler.conf"]
    fake.certificates["scheduler.conf"] = replace(soon, expires=NOW + timedelta(days=5))
    assert fake.plan().steps() == [
        "renew scheduler.conf (expires on 2026-12-03 12:00 UTC, in 5 days)",
        "restart kube-scheduler",
    ]


def test_api_server_restarts_with_its_etcd_member() -> None:
    """Otherwise the API server hangs, and so does the kubelet."""
    fake = FakeRenewalHost(left=timedelta(days=200))
    fake.certificates["etcd-peer"] = replace(fake.certificates["etcd-peer"], expires=NOW)
    assert fake.plan().restarts == ("etcd", "kube-apiserver")


def test_administrators_kubeconfig_restarts_nothing() -> None:
    fake = FakeRenewalHost(left=timedelta(days=200))
    fake.certificates["admin.conf"] = replace(fake.certificates["admin.conf"], expires=NOW)
    assert fake.plan().steps() == ["renew admin.conf (expired on 2026-11-28 12:00 UTC)"]


def test_client_certificate_of_an_external_etcd_is_copied() -> None:
    plan = FakeRenewalHost(roles=("control_plane",)).plan()
    assert [due.location.name for due in plan.copied] == ["apiserver-etcd-client"]
    assert "apiserver-etcd-client" not in [due.location.name for due in plan.renew]
    machine = FakeRenewalHost(roles=("etcd",)).plan()
    assert sorted(due.location.name for due in machine.renew) == [
        "apiserver-etcd-client", "etcd-healthcheck-client", "etcd-peer", "etcd-server",
    ]  # fmt: skip
    assert machine.restarts == ("etcd",)


@given(
    validity=st.timedeltas(min_value=timedelta(minutes=1), max_value=timedelta(days=20000)),
    within=st.integers(min_value=0, max_value=100000),
)
def test_new_certificate_is_never_due(validity: timedelta, within: int) -> None:
    """Otherwise a second run would renew it again."""
    wish = RenewalRequest(NOW, timedelta(days=within), validity)
    assert due_reason(InstalledCertificate(API, NOW + validity), wish) == ""


@given(late=st.timedeltas(min_value=timedelta(), max_value=timedelta(days=10000)))
def test_expired_is_always_due(late: timedelta) -> None:
    assert due_reason(InstalledCertificate(API, NOW - late), RenewalRequest(NOW, timedelta())).startswith("expired")


def test_process_older_than_its_files_is_restarted() -> None:
    """A run can be interrupted between renewal and restart."""
    fake = FakeRenewalHost(left=timedelta(days=200))
    fake.certificates["controller-manager.conf"] = replace(fake.certificates["controller-manager.conf"], written=11.0)
    assert fake.plan().steps() == ["restart kube-controller-manager (it is running with older certificates)"]


def test_mismatched_key_is_renewed() -> None:
    fake = FakeRenewalHost(left=timedelta(days=200))
    fake.certificates["apiserver"] = replace(fake.certificates["apiserver"], key_matches=False)
    assert fake.plan().steps() == ["renew apiserver (its key does not match)", "restart kube-apiserver"]


@pytest.mark.parametrize(
    ("authority", "words"),
    [
        (CaStatus(NOW - timedelta(days=1), True), "the CA ca expired on 2026-11-27 12:00 UTC, so"),
        (
            CaStatus(NOW + timedelta(days=30), True),
            "in 30 days, before a new certificate would (365 days)",
        ),
        (CaStatus(NOW + timedelta(days=3000), False), "the key of the CA ca is not on this host"),
    ],
)  # fmt: skip
def test_unusable_ca_is_refused(authority: CaStatus, words: str) -> None:
    fake = FakeRenewalHost()
    fake.cas["ca"] = authority
    (refusal,) = fake.plan().refusals
    assert words in refusal


def test_refusal_for_an_expiring_ca_suggests_a_shorter_lifetime() -> None:
    fake = FakeRenewalHost()
    fake.cas["etcd-ca"] = CaStatus(NOW + timedelta(days=30), True)
    (refusal,) = fake.plan().refusals
    assert "-e renew_valid_days=30" in refusal


def test_unusable_ca_does_not_matter_if_nothing_needs_it() -> None:
    fake = FakeRenewalHost(left=timedelta(days=200))
    fake.cas["ca"] = CaStatus(NOW - timedelta(days=1), True)
    assert fake.plan().refusals == ()


def test_missing_ca_is_refused() -> None:
    fake = FakeRenewalHost()
    del fake.cas["front-proxy-ca"]
    assert fake.plan().refusals == (
        "the CA front-proxy-ca is not on this host, so its certificates cannot be renewed here",
    )


def test_pods_stopped_by_another_action_are_not_touched() -> None:
    fake = FakeRenewalHost()
    fake.stopped_pods = ("etcd",)
    assert "by an interrupted recovery: run the playbook for that operation again" in fake.plan().refusals[0]
    fake.marker = "upgrade"
    assert "by an interrupted upgrade: run the playbook for that operation again" in fake.plan().refusals[0]
    fake.marker = "renew"
    assert fake.plan().refusals == ()
    assert "finish an interrupted restart" in fake.plan().steps()


def test_kubelet_renews_its_own_certificate() -> None:
    soon = KubeletCredentials(has_conf=True, rotated=True, expires=NOW + timedelta(hours=1))
    assert FakeRenewalHost(left=timedelta(days=200), kubelet=soon).plan().kubelet == ""


@pytest.mark.parametrize(("roles", "what"), [(("control_plane", "etcd"), "renew"), (("worker",), "join")])
def test_expired_kubelet_certificate(roles: tuple[str, ...], what: str) -> None:
    ended = KubeletCredentials(has_conf=True, rotated=True, expires=NOW - timedelta(hours=1))
    assert FakeRenewalHost(roles=roles, left=timedelta(days=200), kubelet=ended).plan().kubelet == what


@pytest.mark.parametrize(
    ("roles", "kubelet", "marker", "what"),
    [
        (("control_plane",), KubeletCredentials(moved=True), "", "renew"),
        (
            ("control_plane",),
            KubeletCredentials(True, embedded=True, expires=NOW + timedelta(days=9), moved=True),
            "",
            "finalize",
        ),
        (("control_plane",), KubeletCredentials(True, embedded=True, expires=NOW + timedelta(days=9)), "", ""),
        (("control_plane",), KubeletCredentials(), "", ""),
        (("worker",), KubeletCredentials(moved=True), "join", "join"),
        (
            ("worker",),
            KubeletCredentials(True, rotated=True, expires=NOW + timedelta(days=9), moved=True),
            "join",
            "join",
        ),
        (("worker",), KubeletCredentials(True, rotated=True, expires=NOW + timedelta(days=9), moved=True), "", ""),
        (("worker",), KubeletCredentials(), "join", ""),
    ],
)
def test_interrupted_renewal_of_a_kubelet_certificate(
    roles: tuple[str, ...], kubelet: KubeletCredentials, marker: str, what: str
) -> None:
    fake = FakeRenewalHost(roles=roles, left=timedelta(days=200), kubelet=kubelet)
    fake.marker = marker
    fake.folders = {"/kept": {"/etc/kubernetes/kubelet.conf": "moved"}} if kubelet.moved else {}
    assert fake.plan().kubelet == what


def test_worker_with_an_expired_ca_does_not_join_again() -> None:
    ended = KubeletCredentials(has_conf=True, rotated=True, expires=NOW - timedelta(hours=1))
    fake = FakeRenewalHost(roles=("worker",), kubelet=ended)
    fake.cas["ca"] = CaStatus(NOW, False)
    assert "renewing them does not help" in fake.plan().refusals[0]


def test_validity_is_parsed_as_kubeadm_writes_it() -> None:
    cluster = {"kind": "ClusterConfiguration"}
    assert certificate_validity([{"kind": "InitConfiguration"}, cluster]) == timedelta(days=365)
    assert certificate_validity([{**cluster, "certificateValidityPeriod": "720h30m0s"}]) == timedelta(
        hours=720, minutes=30
    )
    with pytest.raises(InputError):
        certificate_validity([{**cluster, "certificateValidityPeriod": "a year"}])
