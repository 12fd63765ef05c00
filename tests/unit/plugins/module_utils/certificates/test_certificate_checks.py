"""Certificate checks: expiry, issuers, served certificates, keys and CAs that expire first."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.certificate import CertificateStatus
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.checks import ExpiryLimits, check_certificates
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row
from tests.unit.healthy_certificates import NOW, at, changed, cluster, host

LIMITS = ExpiryLimits(NOW)


def rows(certificates: list[CertificateStatus], **limits: Any) -> list[Row]:
    return check_certificates(certificates, replace(LIMITS, **limits))


def the_row(on: str, name: str, **changes: Any) -> Row:
    """Apply this change to one certificate of a healthy cluster and return the only resulting row."""
    (row,) = rows(changed(cluster(), on, name, **changes))
    assert (row.check, row.subject) == (name, on)
    assert row.next_step
    return row


def test_healthy_cluster_has_no_rows() -> None:
    assert rows(cluster()) == []


@pytest.mark.parametrize(
    ("days", "status", "found"),
    [
        (30.1, "", ""),
        (29.9, "warn", "expires in 30 days"),
        (7.1, "warn", "expires in 7 days"),
        (6.9, "fail", "expires in 7 days"),
        (1.5, "fail", "expires in 36 hours"),
        (0.04, "fail", "expires in 1 hours"),
        (-0.5, "fail", "expired 12 hours ago"),
        (-400, "fail", "expired 400 days ago"),
    ],
)
@pytest.mark.parametrize("name", ["apiserver", "etcd-peer", "admin.conf", "kubelet-client"])
def test_expiry_by_limits(name: str, days: float, status: str, found: str) -> None:
    certificates = changed(cluster(), "cp1", name, not_after=at(days), not_before=at(days - 365))
    assert [(row.check, row.subject, row.status) for row in rows(certificates)] == (
        [(name, "cp1", status)] if status else []
    )
    assert all(row.found == f"{found} on {at(days)}" for row in rows(certificates))


def test_limits_are_configurable() -> None:
    certificates = changed(cluster(), "cp1", "apiserver", not_after=at(50))
    assert [row.status for row in rows(certificates, warn_days=60)] == ["warn"]
    assert [row.status for row in rows(certificates, warn_days=60, fail_days=55)] == ["fail"]
    assert rows(certificates) == []


def test_short_lived_kubelet_certificate() -> None:
    """A one-day certificate passes as long as more than a tenth of its lifetime remains."""
    day = {"not_before": at(-0.8), "not_after": at(0.2)}
    assert rows(changed(cluster(), "w1", "kubelet-client", **day)) == []
    late = the_row("w1", "kubelet-client", not_before=at(-0.92), not_after=at(0.08))
    assert late.status == "warn"
    over = the_row("w1", "kubelet-client", not_before=at(-0.96), not_after=at(0.04))
    assert over.status == "fail"
    assert "restart the kubelet" in over.next_step
    assert "If it has expired, run ansible-playbook quorum.kubeadm.renew_certificates" in over.next_step
    expired = the_row("w1", "kubelet-client", not_before=at(-2), not_after=at(-1))
    assert expired.next_step == "run ansible-playbook quorum.kubeadm.renew_certificates -i INVENTORY"


@pytest.mark.parametrize(
    ("name", "words"),
    [
        ("apiserver", "renew_certificates"),
        ("kubelet-client", "restart the kubelet"),
        ("kubelet.conf", "config set-credentials"),
    ],
)
def test_next_step_names_who_renews_it(name: str, words: str) -> None:
    assert words in the_row("cp1", name, not_after=at(3)).next_step


def test_etcd_client_certificate_is_renewed_on_the_etcd_machine() -> None:
    certificates = changed(host("cp1", "control_plane"), "cp1", "apiserver-etcd-client", not_after=at(3))
    (row,) = rows(certificates)
    assert "which issues it on an etcd machine" in row.next_step


def test_not_valid_yet() -> None:
    row = the_row("cp1", "apiserver", not_before=at(0.5))
    assert (row.status, row.found) == ("fail", f"is not valid before {at(0.5)}")
    assert "clocks" in row.next_step


def test_ca_that_expires_first_makes_renewal_useless() -> None:
    """kubeadm would still issue a one-year certificate."""
    ends = {"not_after": at(20), "not_before": at(-3630)}
    certificates = changed(changed(cluster(), "cp1", "etcd-ca", **ends), "cp1", "etcd-server", signer_not_after=at(20))
    found = {(row.check, row.status): row for row in rows(certificates)}
    assert set(found) == {("etcd-ca", "warn"), ("etcd-server", "fail")}
    row = found["etcd-server", "fail"]
    assert row.found == f"expires in 20 days with its CA etcd-ca on {at(20)}: renewing it does not help"
    assert "-e rotate_mode=extend" in row.next_step


def test_certificate_of_an_expired_ca_has_expired() -> None:
    row = the_row("cp1", "apiserver", signer_not_after=at(-1.5))
    assert row.status == "fail"
    assert row.found.startswith("expired 36 hours ago with its CA ca")


def test_certificate_that_expires_long_before_its_ca_is_renewed() -> None:
    row = the_row("cp1", "apiserver", not_after=at(20), signer_not_after=at(200))
    assert (row.status, row.next_step) == (
        "warn",
        "run ansible-playbook quorum.kubeadm.renew_certificates -i INVENTORY",
    )


@pytest.mark.parametrize(
    ("days", "status", "found"),
    [
        (400, "", ""),
        (300, "warn", "the CA expires in 300 days"),
        (6, "fail", "the CA expires in 6 days"),
        (-3, "fail", "the CA expired 3 days ago"),
    ],
)
def test_ca_is_reported_one_certificate_lifetime_ahead(days: float, status: str, found: str) -> None:
    certificates = changed(cluster(), "cp1", "front-proxy-ca", not_after=at(days))
    shown = rows(certificates)
    assert [row.status for row in shown] == ([status] if status else [])
    assert all(row.found.startswith(found) for row in shown)


def test_ca_with_certificates_of_its_own_lifetime_is_not_always_reported() -> None:
    """With ten-year certificates under a ten-year CA, only the CA's last year counts."""
    long = {"not_before": at(-100), "not_after": at(3550)}
    assert rows(changed(cluster(), "cp1", "front-proxy-client", **long)) == []


def test_signed_by_another_ca_with_the_same_name() -> None:
    row = the_row("cp2", "etcd-peer", signed="no", issuer="CN=etcd-ca")
    assert row.status == "fail"
    assert row.found == "is not signed by the CA etcd-ca of this host; its issuer is CN=etcd-ca"
    assert "renew_all=true" in row.next_step


def test_kubeconfig_that_trusts_another_ca() -> None:
    row = the_row("cp1", "scheduler.conf", trusts="no")
    assert (row.status, row.found) == ("fail", "/etc/kubernetes/scheduler.conf trusts a different CA than ca")
    assert row.next_step.endswith("renew_certificates -i INVENTORY -e renew_all=true"), "it is not due"
    assert "config set-cluster" in the_row("w1", "kubelet.conf", trusts="no").next_step


@pytest.mark.parametrize(
    ("name", "words"),
    [
        ("apiserver", "restart kube-apiserver, if it does not read the new file within a minute"),
        ("kubelet-serving-self-signed", "restart kubelet"),
    ],
)
def test_served_certificate_differs_from_the_file(name: str, words: str) -> None:
    row = the_row("cp1", name, served="other", served_serial="beef")
    assert row.status == "fail"
    assert "serves a different certificate (serial beef) than the file" in row.found
    assert row.next_step == words


@pytest.mark.parametrize("served", ["not listening", "no certificate"])
@pytest.mark.parametrize("name", ["apiserver", "scheduler-serving"])
def test_silent_port_is_no_failure(name: str, served: str) -> None:
    row = the_row("cp1", name, served=served, served_found="Connection refused")
    assert row.status == "warn"
    assert "(Connection refused)" in row.found


@pytest.mark.parametrize("mode", ["0644", "0640", "0604", "0700"])
def test_key_readable_by_others_fails(mode: str) -> None:
    row = the_row("cp1", "apiserver", key_mode=mode)
    assert (row.status, row.found) == ("fail", f"/etc/kubernetes/pki/apiserver.key has mode {mode}")
    assert row.next_step.startswith("chmod 0600 /etc/kubernetes/pki/apiserver.key")


def test_stricter_modes_are_fine_and_etcd_keys_are_group_readable() -> None:
    assert rows(changed(cluster(), "cp1", "admin.conf", key_mode="0400")) == []
    external = host("etcd1", "etcd")
    assert rows(changed(external, "etcd1", "etcd-server", key_mode="0640")) == []
    (row,) = rows(changed(external, "etcd1", "etcd-server", key_mode="0644"))
    assert row.next_step.startswith("chmod 0640 ")
    (row,) = rows(changed(external, "etcd1", "etcd-ca", key_mode="0640"))
    assert row.status == "fail"


@pytest.mark.parametrize(
    ("state", "found"),
    [
        ("absent", "is absent"),
        ("other", "does not match the certificate"),
        ("unusable", "cannot be used: NO_START_LINE"),
    ],
)
def test_unusable_keys(state: str, found: str) -> None:
    row = the_row("cp1", "apiserver", key_state=state, key_found="NO_START_LINE")
    assert (row.status, row.found) == ("fail", f"/etc/kubernetes/pki/apiserver.key {found}")


def test_only_a_ca_key_may_be_elsewhere() -> None:
    assert rows(changed(cluster(), "cp1", "ca", key_state="absent", key_mode="")) == []
    row = the_row("cp1", "ca", key_state="other")
    assert row.status == "fail"
    assert row.next_step.startswith("Copy /etc/kubernetes/pki/ca.crt, /etc/kubernetes/pki/ca.key to cp1 from another")


def undated(**changes: Any) -> dict[str, Any]:
    return {"not_after": "", "not_before": "", "signed": "", "signer_not_after": "", "bundle": (), **changes}


@pytest.mark.parametrize("state", ["absent", "unreadable", "damaged"])
@pytest.mark.parametrize("name", ["apiserver", "etcd-ca", "admin.conf", "kubelet-client"])
def test_unreadable_certificates(name: str, state: str) -> None:
    row = the_row("cp1", name, **undated(state=state, found="Input/output error", served=""))
    assert row.status == "fail"
    assert f"is {state}" in row.found
    assert ("Input/output error" in row.found) == (state != "absent")


@pytest.mark.parametrize(
    ("on", "name", "words"),
    [
        ("cp1", "apiserver", "Copy apiserver.crt from a PKI archive of cp1"),
        ("cp1", "scheduler.conf", "kubeadm init phase kubeconfig scheduler --kubernetes-version"),
        ("cp1", "kubelet-client", "quorum.kubeadm.renew_certificates"),
        ("w1", "kubelet-client", "Join it again"),
    ],
)
def test_a_missing_file_gets_a_step_that_creates_it(on: str, name: str, words: str) -> None:
    assert words in the_row(on, name, **undated(state="absent", served="")).next_step


def test_an_etcd_certificate_without_the_host_name_keeps_its_address() -> None:
    row = the_row("cp1", "etcd-peer", lacks=("cp1",), sans=("localhost", "127.0.0.1", "10.0.0.21"))
    assert '"advertiseAddress": "10.0.0.21"' in row.next_step


def test_kubeconfig_without_a_certificate_is_reported() -> None:
    assert the_row("cp1", "admin.conf", **undated()).status == "warn"
    # The kubelet's kubeconfig refers to the kubelet's client certificate file.
    path = "/var/lib/kubelet/pki/kubelet-client-current.pem"
    assert rows(changed(cluster(), "w1", "kubelet.conf", **undated(uses=path))) == []


@pytest.mark.parametrize("name", ["kubelet-serving-self-signed", "controller-manager-serving"])
def test_self_signed_certificates_only_warn(name: str) -> None:
    row = the_row("cp1", name, not_after=at(-10))
    assert row.status == "warn"
    assert "restart" in row.next_step


def test_missing_names() -> None:
    row = the_row("cp1", "apiserver", lacks=("192.0.2.10",))
    assert (row.status, row.found) == ("fail", "is not valid for 192.0.2.10")
    assert "quorum.kubeadm.renew_certificates" in row.next_step
    assert "kubeadm init" not in row.next_step


def test_blank_host_is_one_row() -> None:
    blank = [
        replace(one, **undated(state="memory" if one.kind == "memory" else "absent", served="not listening"))
        for one in host("cp3")
    ]
    (row,) = rows([*cluster(), *blank])
    assert (row.check, row.subject, row.status) == ("certificates", "cp3", "warn")


@pytest.mark.parametrize(("on", "name"), [("w1", "ca"), ("lb1", "haproxy-ca"), ("cp2", "etcd-ca")])
def test_host_of_another_cluster(on: str, name: str) -> None:
    certificates = [*cluster(), *host("cp3")]
    found = rows(changed(certificates, on, name, bundle=("foreign",)))
    assert [(row.check, row.subject, row.status) for row in found] == [(name, on, "fail")]
    assert "is a different CA than on cp1" in found[0].found


def test_ca_bundles_share_one_ca_during_a_rotation() -> None:
    assert rows(changed(cluster(), "cp1", "ca", bundle=("ca-print", "next"))) == []


@given(
    st.floats(-4000, 4000), st.floats(-4000, 4000), st.floats(1, 100), st.floats(0, 1),
    st.sampled_from(["apiserver", "etcd-server", "admin.conf", "front-proxy-client"]),
)  # fmt: skip
def test_nothing_that_expires_within_the_limits_is_missed(
    own: float, ca: float, warn: float, part: float, name: str
) -> None:
    """Whichever expires first counts: the certificate or its CA."""
    fail = warn * part
    certificates = changed(
        host("cp1"), "cp1", name, not_after=at(own), not_before=at(own - 365 * 20), signer_not_after=at(ca)
    )
    shown = [row for row in rows(certificates, warn_days=warn, fail_days=fail) if row.found.startswith("expire")]
    end = min(own, ca)
    # Timestamps are truncated to whole seconds.
    if end < fail - 0.001:
        assert [row.status for row in shown] == ["fail"]
    if fail + 0.001 < end < warn - 0.001:
        assert len(shown) == 1
    if end > warn + 0.001:
        assert shown == []
