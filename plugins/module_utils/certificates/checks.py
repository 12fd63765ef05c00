# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the certificates of all hosts, and report each problem as a warning or failure row. Pure.

kubeadm renews a certificate for its full lifetime even if the CA expires earlier. A certificate therefore counts as
expired once its CA has expired, and renewing it does not help.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from ..common.next_steps import OR, Manual, NextStep, Playbook, Shell
from ..common.report_rows import Row, names
from ..common.times import parse_time
from . import advice
from .certificate import ABSENT, NO, NO_CERTIFICATE, OTHER, PRESENT, SILENT, CertificateStatus
from .inventory import CA, KUBEADM, KUBECONFIG, KUBELET, LEAF, MEMORY
from .unfinished_rotation import EXTEND

WARN, FAIL = "warn", "fail"
DAY = 86400.0
# Every client needs the new CA certificate, so its expiry is reported earlier.
CA_NOTICE = timedelta(days=365)
# These are copies of the cluster CA under other names.
SAME_CA = {"haproxy-ca": "ca", "monitor-ca": "ca"}
EXTEND_CA = NextStep("extend the CA first, because its certificates expire with it: ", EXTEND)
# A problem is a tuple of status, finding and next step.
Problem = tuple[str, str, str]


@dataclass(frozen=True)
class ExpiryLimits:
    now: datetime  # with a time zone
    warn_days: float = 30
    fail_days: float = 7

    def days(self, certificate: CertificateStatus) -> tuple[float, float]:
        """The warning and failure thresholds in days.

        The kubelet renews its certificates before the last tenth of their lifetime, and that lifetime can be short.
        """
        if certificate.renewed_by != KUBELET:
            return self.warn_days, self.fail_days
        tenth = certificate.lifetime_seconds / DAY / 10
        return min(self.warn_days, tenth), min(self.fail_days, tenth / 2)

    def days_left(self, end: datetime) -> float:
        return (end - self.now).total_seconds() / DAY


def check_certificates(certificates: Sequence[CertificateStatus], limits: ExpiryLimits) -> list[Row]:
    rows: list[Row] = []
    hosts: dict[str, list[CertificateStatus]] = {}
    for one in certificates:
        hosts.setdefault(one.host, []).append(one)
    for host, own in hosts.items():
        rows += (
            [_no_certificates_row(host)]
            if _has_no_certificates(own)
            else [row for one in own for row in _check_one(one, own, limits)]
        )
    return [*rows, *_check_cas(certificates)]


def _has_no_certificates(host_certificates: Sequence[CertificateStatus]) -> bool:
    return all(one.state == ABSENT for one in host_certificates if one.kind != MEMORY)


def _no_certificates_row(host: str) -> Row:
    step = NextStep("join it to the cluster: ", Playbook("site"))
    return Row("certificates", host, WARN, "it has no certificates: it is not part of a cluster", step)


def _check_one(
    certificate: CertificateStatus, host_certificates: Sequence[CertificateStatus], limits: ExpiryLimits
) -> list[Row]:
    checks = (
        _file(certificate, host_certificates),
        _dates(certificate, host_certificates, limits),
        _signer(certificate),
        _names(certificate),
        _served(certificate),
        _key(certificate),
    )
    return [Row(certificate.name, certificate.host, *problem) for check in checks for problem in check]


def _file(certificate: CertificateStatus, host_certificates: Sequence[CertificateStatus]) -> Iterator[Problem]:
    path, host = certificate.path, certificate.host
    is_worker = not any(one.renewed_by == KUBEADM for one in host_certificates)
    if certificate.state == ABSENT:
        yield FAIL, f"{path} is absent", advice.restore(certificate, is_worker=is_worker)
    elif certificate.state not in (PRESENT, MEMORY):
        yield (
            FAIL,
            f"{path} is {certificate.state}: {certificate.found}",
            NextStep(f"check {path} on {host}. ", advice.restore(certificate, is_worker=is_worker)),
        )
    elif certificate.kind == KUBECONFIG and not (certificate.is_readable or certificate.uses):
        yield WARN, f"{path} has no client certificate", "nothing, if it uses another kind of authentication"


def _dates(
    certificate: CertificateStatus, host_certificates: Sequence[CertificateStatus], limits: ExpiryLimits
) -> Iterator[Problem]:
    if not certificate.is_readable:
        return
    if parse_time(certificate.not_before) > limits.now:
        yield (
            FAIL,
            f"is not valid before {certificate.not_before}",
            "correct the clocks of this machine and the Ansible host",
        )
    if certificate.kind == CA:
        yield from _ca_dates(certificate, host_certificates, limits)
    else:
        yield from _leaf_dates(certificate, limits)


def _leaf_dates(certificate: CertificateStatus, limits: ExpiryLimits) -> Iterator[Problem]:
    left = limits.days_left(certificate.expires)
    warn, fail = limits.days(certificate)
    if left > warn:
        return
    ca_expiry, leaf_expiry = certificate.signer_not_after, parse_time(certificate.not_after)
    if ca_expiry and parse_time(ca_expiry) <= leaf_expiry + timedelta(days=1):
        text = f"{_format_expiry(left)} with its CA {certificate.signer} on {ca_expiry}: renewing it does not help"
        yield FAIL, text, EXTEND_CA
    elif certificate.kind == MEMORY or not certificate.signer:
        # Clients cannot verify a self-signed certificate anyway, so its expiry breaks nothing.
        text = f"{_format_expiry(left)} on {certificate.not_after}, and is self-signed"
        yield WARN, text, advice.renew(certificate)
    else:
        text = f"{_format_expiry(left)} on {certificate.not_after}"
        # The kubelet needs a valid client certificate in order to request a new one.
        is_stuck = left <= 0 and certificate.name == "kubelet-client"
        yield FAIL if left <= fail else WARN, text, advice.RENEW if is_stuck else advice.renew(certificate)


def _ca_dates(
    ca: CertificateStatus, host_certificates: Sequence[CertificateStatus], limits: ExpiryLimits
) -> Iterator[Problem]:
    left = limits.days_left(ca.expires)
    signed = [leaf for leaf in host_certificates if leaf.signer == ca.name and leaf.is_readable]
    longest = max((leaf.lifetime_seconds for leaf in signed), default=0.0)
    too_short = left * DAY < min(longest, CA_NOTICE.total_seconds())
    text = f"the CA {_format_expiry(left)} on {ca.not_after}"
    if left <= limits.fail_days:
        yield FAIL, text, EXTEND_CA
    elif left <= limits.warn_days or too_short:
        reason = f", before the certificates that it signs now ({longest / DAY:.0f} days)" if too_short else ""
        yield WARN, text + reason, EXTEND_CA


def _format_expiry(left: float) -> str:
    """For example "expired 3 days ago" or "expires in 5 hours"."""
    size, unit = (abs(left), "days") if abs(left) >= 2 else (abs(left) * 24, "hours")
    return f"expired {size:.0f} {unit} ago" if left <= 0 else f"expires in {size:.0f} {unit}"


def _signer(certificate: CertificateStatus) -> Iterator[Problem]:
    path = certificate.path
    if certificate.signed == NO:
        signer = f"the CA {certificate.signer} of this host" if certificate.signer else "itself"
        step: str = NextStep(
            Manual("find out which cluster it belongs to"),
            ". If it belongs to this one, ",
            advice.replace(certificate),
        )
        yield FAIL, f"is not signed by {signer}; its issuer is {certificate.issuer}", step
    if certificate.trusts == NO:
        yield FAIL, f"{path} trusts a different CA than {certificate.signer}", advice.replace(certificate)


def _names(certificate: CertificateStatus) -> Iterator[Problem]:
    if certificate.lacks:
        yield FAIL, f"is not valid for {names(certificate.lacks)}", advice.add_names(certificate)


def _served(certificate: CertificateStatus) -> Iterator[Problem]:
    port, services = f"port {certificate.served_port}", names(certificate.restarts)
    if certificate.served == OTHER:
        hint = ", if it does not read the new file within a minute" if certificate.rereads else ""
        text = f"{port} serves a different certificate (serial {certificate.served_serial}) than the file"
        yield FAIL, text, f"restart {services}{hint}"
    elif certificate.served in (SILENT, NO_CERTIFICATE) and certificate.state in (PRESENT, MEMORY):
        found = "nothing is listening" if certificate.served == SILENT else "no certificate is served"
        step = f"check {services} on {certificate.host}: the served certificate could not be compared"
        yield WARN, f"{port}: {found} ({certificate.served_found})", step


def _key(certificate: CertificateStatus) -> Iterator[Problem]:
    """Check the private key. A CA key may be absent, because it can be stored elsewhere."""
    path, mode, allowed = certificate.key_path, certificate.key_mode, certificate.key_mode_allowed
    if mode and int(mode, 8) & ~int(allowed, 8):
        yield (
            FAIL,
            f"{path} has mode {mode}",
            NextStep(Shell(f"chmod {allowed} {path}", certificate.host), ", and find out who may have read it"),
        )
    if certificate.state != PRESENT:
        return
    step = advice.renew(certificate)
    if certificate.key_state == ABSENT and certificate.kind == LEAF:
        yield FAIL, f"{path} is absent", step
    elif certificate.key_state == OTHER:
        yield FAIL, f"{path} does not match the certificate", step
    elif certificate.key_state == "unusable":
        yield FAIL, f"{path} cannot be used: {certificate.key_found}", step


def _check_cas(certificates: Sequence[CertificateStatus]) -> list[Row]:
    """All hosts must have the same CA. During a rotation, their bundles must have one CA in common."""
    copies: dict[str, list[CertificateStatus]] = {}
    for certificate in certificates:
        if certificate.kind == CA and certificate.bundle:
            copies.setdefault(SAME_CA.get(certificate.name, certificate.name), []).append(certificate)
    return [row for group in copies.values() for row in _differing_cas(group)]


def _differing_cas(copies: Sequence[CertificateStatus]) -> Iterator[Row]:
    """Report bundles that lack the CA that most hosts have."""
    counts: Mapping[str, int] = Counter(fingerprint for one in copies for fingerprint in one.bundle)
    common = max(counts, key=lambda fingerprint: counts[fingerprint])
    hosts = list(dict.fromkeys(one.host for one in copies if common in one.bundle))
    for one in copies:
        if common not in one.bundle:
            found = f"{one.path} is a different CA than on {names(hosts)}"
            step = NextStep(
                Manual(f"find out which cluster {one.host} belongs to"),
                ": with different keys, these hosts do not trust each other's certificates",
                OR,
                ". If the CA was only reissued, as restore_cluster does with an expired one, run ",
                EXTEND,
            )
            yield Row(one.name, one.host, FAIL, found, step)
