# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the renewal of one host's certificates and the restarts that it needs. Pure.

No state is kept between runs. The certificates show which ones are due, and process start times show which components
still use older files. After an interruption, the plan therefore contains only the remaining work.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any

from ..common.machine_roles import CONTROL_PLANE
from ..common.next_steps import OR, NextStep, Playbook, alternatives_of, step_entries
from ..common.times import format_minute
from ..common.x509 import comparable_name
from ..errors import InputError
from ..host.second_manifests import SecondManifest
from ..host.second_manifests import refusals as manifest_refusals
from ..kubeadm.lifetimes import parse_duration
from ..kubeadm.static_pods import API, COMPONENTS, ETCD
from .inventory import KUBEADM, ON_ETCD, CertificateLocation
from .unfinished_rotation import EXTEND

API_SERVER_CERTIFICATE = "apiserver"
# The renewal stages in order: write new files, restart static pods, renew the kubelet's certificate, and verify what is
# served.
FILES, PODS, KUBELET, PROOF = "files", "pods", "kubelet", "proof"
STAGES = (FILES, PODS, KUBELET, PROOF)
# Replaces PODS where etcd cannot spare a member. etcd reloads its certificates, so it can keep running.
CLIENTS = "clients"
# Recorded in the host's marker file while its static pods are restarted.
MARKER_ACTION = "renew"
# kubeadm's default.
VALIDITY = timedelta(hours=8760)
# A certificate is never due with more than a third of a new one's lifetime left, so a fresh one is never due.
DUE_FRACTION = 3
RENEW, FINALIZE, JOIN = "renew", "finalize", "join"


@dataclass(frozen=True)
class InstalledCertificate:
    location: CertificateLocation
    expires: datetime
    written: float = 0.0  # when its file was last changed
    serial: str = ""
    key_matches: bool = True
    names: frozenset[str] = frozenset()  # DNS names and addresses that it is valid for


@dataclass(frozen=True)
class CaStatus:
    expires: datetime
    has_key: bool
    is_bundle: bool = False  # the file also has a CA with another key


@dataclass(frozen=True)
class KubeletCredentials:
    """How the kubelet authenticates to the API server."""

    has_conf: bool = False  # kubelet.conf exists
    embedded: bool = False  # the certificate is inside kubelet.conf
    rotated: bool = False  # the kubelet has a certificate that it renews itself
    expires: datetime | None = None  # expiry of the certificate it would use after a restart
    moved: bool = False  # an interrupted run moved kubelet.conf aside


@dataclass(frozen=True)
class RenewalFacts:
    certificates: tuple[InstalledCertificate, ...] = ()
    cas: Mapping[str, CaStatus] = field(default_factory=dict)
    started: Mapping[str, float] = field(default_factory=dict)  # static pod to the start time of its process
    stopped_pods: tuple[str, ...] = ()  # pods whose manifests were moved out of the kubelet's directory
    marker: str = ""
    kubelet: KubeletCredentials | None = None
    backups: tuple[str, ...] = ()  # directories of replaced files left by an interrupted run
    is_rotating: bool = False  # rotate_ca has not finished
    is_fenced: bool = False  # another operation has stopped the pods, whatever the marker says
    second_manifests: tuple[SecondManifest, ...] = ()
    damaged_keys: tuple[str, ...] = ()

    @property
    def must_stay_stopped(self) -> bool:
        return self.is_fenced or bool(self.stopped_pods and self.marker != MARKER_ACTION)


@dataclass(frozen=True)
class RenewalRequest:
    now: datetime
    within: timedelta  # certificates that expire within this time are due
    validity: timedelta = VALIDITY  # lifetime of new certificates
    renew_all: bool = False
    api_names: frozenset[str] = frozenset()  # SANs that the API server certificate must have


@dataclass(frozen=True)
class DueCertificate:
    location: CertificateLocation
    reason: str
    names: tuple[str, ...] = ()  # SANs to add


@dataclass(frozen=True)
class HostRenewalPlan:
    renew: tuple[DueCertificate, ...] = ()  # by kubeadm on this host
    copied: tuple[DueCertificate, ...] = ()  # from an external etcd host
    restarts: tuple[str, ...] = ()  # static pods, or etcd's service
    stale: tuple[str, ...] = ()  # those already running with outdated certificates
    interrupted: bool = False  # an earlier run was interrupted during the restarts
    kubelet: str = ""  # RENEW, FINALIZE, JOIN, or empty
    backups: tuple[str, ...] = ()
    expired: tuple[str, ...] = ()  # names of all expired certificates
    refusals: tuple[str, ...] = ()
    is_fenced: bool = False  # another operation has stopped the pods, so only the files are renewed
    is_fresh: bool = False  # it is wiped, or has not finished its join

    def restarts_in(self, stages: Sequence[str]) -> tuple[str, ...]:
        return tuple(name for name in self.restarts if PODS in stages or (CLIENTS in stages and name != ETCD))

    def steps(self, stages: Sequence[str] = STAGES) -> list[str]:
        steps: list[str] = []
        if FILES in stages:
            steps += [f"renew {due.location.name} ({due.reason})" for due in self.renew]
            steps += [f"copy {due.location.name} from an etcd machine ({due.reason})" for due in self.copied]
        if self.kubelet and (KUBELET in stages or (FILES in stages and self.kubelet == RENEW)):
            steps.append(KUBELET_STEPS[self.kubelet])
        if {PODS, CLIENTS} & set(stages):
            steps += ["finish an interrupted restart"] if self.interrupted else []
            steps += [f"restart {name}{self._restart_reason(name)}" for name in self.restarts_in(stages)]
        if PROOF in stages:
            steps += [f"delete {path}, which an interrupted run left behind" for path in self.backups]
        return steps

    def _restart_reason(self, name: str) -> str:
        return " (it is running with older certificates)" if name in self.stale else ""

    def as_dict(self) -> dict[str, Any]:
        """The `plan` result of the certificate_renewal module."""
        return {
            "renew": [due.location.name for due in self.renew],
            "carried": [due.location.name for due in self.copied],
            "restarts": list(self.restarts),
            "interrupted": self.interrupted,
            "kubelet": self.kubelet,
            "fenced": self.is_fenced,
            "fresh": self.is_fresh,
            "kept": list(self.backups),
            "expired": list(self.expired),
            "refusals": list(self.refusals),
            "refusal_steps": [step_entries(refusal) for refusal in self.refusals if alternatives_of(refusal)],
        }


KUBELET_STEPS = {
    RENEW: "generate a new kubelet.conf and restart the kubelet (its certificate has expired)",
    FINALIZE: "restart the kubelet, and point kubelet.conf at its rotating certificate again",
    JOIN: "rejoin the kubelet with a new token (its certificate has expired)",
}


def certificate_validity(documents: Sequence[Mapping[str, Any]]) -> timedelta:
    """The lifetime of certificates that kubeadm issues with these documents."""
    cluster = next((one for one in documents if one.get("kind") == "ClusterConfiguration"), {})
    period = str(cluster.get("certificateValidityPeriod") or "")
    validity = parse_duration(period) if period else VALIDITY
    if validity is None:
        raise InputError(
            "This is not a valid duration",
            where="certificateValidityPeriod",
            found=period,
            next_step="Use kubeadm's format, for example 8760h0m0s",
        )
    return validity


def wanted_api_names(documents: Sequence[Mapping[str, Any]]) -> frozenset[str]:
    """The API server SANs that the inventory requests. kubeadm adds its default names."""
    cluster = next((one for one in documents if one.get("kind") == "ClusterConfiguration"), {})
    return frozenset(comparable_name(str(name)) for name in (cluster.get("apiServer") or {}).get("certSANs") or ())


def missing_names(certificate: InstalledCertificate, request: RenewalRequest) -> tuple[str, ...]:
    """Only the API server's certificate gets names from the inventory."""
    if certificate.location.name != API_SERVER_CERTIFICATE or not certificate.names:
        return ()
    return tuple(sorted(request.api_names - set(map(comparable_name, certificate.names))))


def due_reason(certificate: InstalledCertificate, request: RenewalRequest) -> str:
    """Explain why a certificate is due for renewal, or return an empty string if it is not."""
    left = certificate.expires - request.now
    if not certificate.key_matches:
        return "its key does not match"
    if left <= timedelta():
        return f"expired on {format_minute(certificate.expires)}"
    if left <= min(request.within, request.validity / DUE_FRACTION):
        return f"expires on {format_minute(certificate.expires)}, in {_format_duration(left)}"
    missing = missing_names(certificate, request)
    return f"not valid for {', '.join(missing)}" if missing else "requested" if request.renew_all else ""


def _format_duration(duration: timedelta) -> str:
    if duration >= timedelta(days=2):
        return f"{duration.days} days"
    return f"{duration.total_seconds() / 3600:.1f} hours"


def _restart_refusals(facts: RenewalFacts) -> Iterator[str]:
    """The renewal timer has no controller that could check these."""
    yield from manifest_refusals(facts.second_manifests)
    for path in facts.damaged_keys:
        yield NextStep(f"{path} is damaged, so a restart would fail. For its repair, run ", Playbook("verify"))


def plan_host_renewal(facts: RenewalFacts, request: RenewalRequest, roles: Sequence[str]) -> HostRenewalPlan:
    is_control_plane = CONTROL_PLANE in roles
    due = []
    for certificate in facts.certificates:
        if reason := due_reason(certificate, request):
            due.append(DueCertificate(certificate.location, reason, missing_names(certificate, request)))
    renew = tuple(certificate for certificate in due if certificate.location.renewed_by == KUBEADM)
    copied = tuple(certificate for certificate in due if certificate.location.renewed_by == ON_ETCD)
    expired = [certificate for certificate in facts.certificates if certificate.expires <= request.now]

    stale = _stale_pods(facts)
    restarts = {*stale, *facts.stopped_pods}
    for replaced in (*renew, *copied):
        restarts.update(replaced.location.restarts)
    if ETCD in restarts and is_control_plane:
        # While its etcd member restarts, an API server hangs for half a minute and holds up the kubelet too.
        restarts.add(API)
    is_fenced = facts.must_stay_stopped
    if is_fenced:
        restarts.clear()

    kubelet = _kubelet_action(facts, request, is_control_plane)
    obstacles = _restart_refusals(facts) if restarts else ()
    refusals = [*_refusals(facts, request, renew, kubelet), *obstacles]
    is_joining = facts.marker == JOIN and is_control_plane
    return HostRenewalPlan(
        renew=renew,
        copied=copied,
        restarts=tuple(name for name in COMPONENTS if name in restarts),
        stale=stale,
        interrupted=facts.marker == MARKER_ACTION and not is_fenced,
        kubelet=kubelet,
        backups=facts.backups,
        expired=tuple(certificate.location.name for certificate in expired),
        refusals=tuple(dict.fromkeys(refusals)),
        is_fenced=is_fenced,
        is_fresh=not facts.certificates or is_joining,
    )


def _stale_pods(facts: RenewalFacts) -> tuple[str, ...]:
    """Static pods that were started before one of their certificate files was changed."""
    written: dict[str, float] = {}
    for certificate in facts.certificates:
        for name in certificate.location.restarts:
            written[name] = max(written.get(name, 0.0), certificate.written)
    return tuple(name for name in COMPONENTS if name in facts.started and facts.started[name] < written.get(name, 0.0))


def _kubelet_action(facts: RenewalFacts, request: RenewalRequest, control_plane: bool) -> str:
    """Decide what the kubelet needs. It renews a valid certificate itself, so only an expired one needs action."""
    kubelet = facts.kubelet
    if kubelet is None:
        return ""
    # A host without kubelet.conf is not a node, unless an interrupted run moved the file aside.
    expired = kubelet.has_conf and kubelet.expires is not None and kubelet.expires <= request.now
    interrupted = kubelet.moved and not kubelet.has_conf
    if not control_plane:
        return JOIN if expired or interrupted or (kubelet.moved and facts.marker == JOIN) else ""
    if expired or interrupted:
        return RENEW
    return FINALIZE if kubelet.moved and kubelet.embedded else ""


def _refusals(
    facts: RenewalFacts, request: RenewalRequest, renew: Sequence[DueCertificate], kubelet: str
) -> Iterator[str]:
    # The operation that has stopped the pods cannot start them with expired certificates.
    if facts.must_stay_stopped and all(one.expires > request.now for one in facts.certificates):
        operation = "recovery" if facts.marker in ("", MARKER_ACTION) else facts.marker
        yield (
            f"{', '.join(facts.stopped_pods)} were stopped by an interrupted {operation}: run the "
            "playbook for that operation again to finish it"
        )
    signers = {one.location.signer for one in renew} | ({"ca"} if kubelet == RENEW else set())
    for name in sorted(signers):
        yield from _ca_problems(name, facts.cas.get(name), request)
    cluster_ca = facts.cas.get("ca")
    if kubelet == JOIN and cluster_ca is not None and cluster_ca.expires <= request.now:
        yield _expired_ca("ca", cluster_ca)


def _expired_ca(name: str, ca: CaStatus) -> str:
    return NextStep(
        f"the CA {name} expired on {format_minute(ca.expires)}, so the certificates that it signs are no longer "
        f"accepted, and renewing them does not help. Extend the CA: ",
        EXTEND,
    )


def _ca_problems(name: str, ca: CaStatus | None, request: RenewalRequest) -> Iterator[str]:
    """Why a CA cannot sign new certificates."""
    if ca is None:
        yield f"the CA {name} is not on this host, so its certificates cannot be renewed here"
        return
    if ca.expires <= request.now:
        yield _expired_ca(name, ca)
    # Certificates that last as long as their CA always outlive it. The expiry checks report the CA a year ahead.
    elif ca.expires < request.now + min(request.validity, VALIDITY):
        left = ca.expires - request.now
        command = Playbook("renew_certificates", renew_valid_days=left.days)
        yield NextStep(
            f"the CA {name} expires on {format_minute(ca.expires)}, in {_format_duration(left)}, before a new "
            f"certificate would ({_format_duration(request.validity)}). Extend the CA with ",
            EXTEND,
            *((OR, ", or renew for the remaining time: ", command) if left.days else ()),
        )
    if ca.is_bundle:
        yield (
            f"the file of the CA {name} holds CAs with different keys, and kubeadm would keep only the first one in "
            "the kubeconfigs: finish the CA rotation first"
        )
    if not ca.has_key:
        yield f"the key of the CA {name} is not on this host: renew its certificates on the host that has the key"
