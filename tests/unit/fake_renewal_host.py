"""A simulated host with certificates, for the renewal tests."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta, timezone

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.host_renewal_plan import (
    VALIDITY,
    CaStatus,
    HostRenewalPlan,
    InstalledCertificate,
    KubeletCredentials,
    RenewalFacts,
    RenewalRequest,
    plan_host_renewal,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.host_renewal_run import (
    KUBELET_CONF,
    RenewalRunner,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import (
    CA,
    KUBEADM,
    ON_ETCD,
    CertificateLocation,
    certificate_locations,
    key_path,
)
from tests.unit.doubles.clock import FakeClock
from tests.unit.doubles.killed import Killed

NOW = datetime(2026, 11, 28, 12, 0, tzinfo=timezone.utc)
STACKED = ("control_plane", "etcd")
PODS = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")


@dataclass
class FakeRenewalHost:
    """kill_at: the first change (1-based) that is not applied. broken: the certificate that kubeadm fails on."""

    roles: Sequence[str] = STACKED
    left: timedelta = timedelta(days=10)
    kubelet: KubeletCredentials | None = None
    broken: str = ""
    silent: str = ""
    kill_at: int = 0
    changes: list[str] = field(default_factory=list)
    certificates: dict[str, InstalledCertificate] = field(default_factory=dict)
    cas: dict[str, CaStatus] = field(default_factory=dict)
    started: dict[str, float] = field(default_factory=dict)
    in_use: dict[int, str] = field(default_factory=dict)
    stopped_pods: tuple[str, ...] = ()
    marker: str = ""
    folders: dict[str, dict[str, str]] = field(default_factory=dict)
    tick: float = 1000.0
    made: int = 0
    settled: bool = False
    # The names that the inventory requests for the API server certificate.
    api_names: frozenset[str] = frozenset()

    def __post_init__(self) -> None:
        for place in certificate_locations(self.roles):
            if place.kind == CA:
                self.cas[place.name] = CaStatus(NOW + timedelta(days=3000), has_key=True)
            elif place.renewed_by in (KUBEADM, ON_ETCD):
                found = InstalledCertificate(place, NOW + self.left, 1.0, f"old-{place.name}")
                self.certificates[place.name] = found
                if place.port:
                    self.in_use[place.port] = found.serial
        if "control_plane" in self.roles:
            self.started = dict.fromkeys(PODS if "etcd" in self.roles else PODS[1:], 10.0)

    def _changes(self, what: str) -> None:
        if self.kill_at and len(self.changes) + 1 >= self.kill_at:
            raise Killed
        self.changes.append(what)
        self.tick += 1.0

    def facts(self) -> RenewalFacts:
        return RenewalFacts(
            certificates=tuple(self.certificates.values()),
            cas=self.cas,
            started=self.started,
            stopped_pods=self.stopped_pods,
            marker=self.marker,
            kubelet=self.kubelet and replace(self.kubelet, moved=KUBELET_CONF in self.folders.get("/kept", {})),
            backups=tuple(sorted(self.folders)),
        )

    def plan(self, *, renew_all: bool = False, within: int = 90) -> HostRenewalPlan:
        return plan_host_renewal(
            self.facts(),
            RenewalRequest(NOW, timedelta(days=within), renew_all=renew_all, api_names=self.api_names),
            self.roles,
        )

    def run(self, stages: Sequence[str], *, renew_all: bool = False) -> HostRenewalPlan:
        plan = self.plan(renew_all=renew_all)
        clock = FakeClock()
        RenewalRunner(self, 60.0, clock=clock.now, sleep=clock.sleep).run(plan, stages)
        return plan

    def _named(self, path: str) -> InstalledCertificate | None:
        return next(
            (one for one in self.certificates.values() if path in (one.location.path, key_path(one.location.path))),
            None,
        )

    def back_up(self, paths: Iterable[str]) -> str:
        self._changes("keep")
        folder = self.folders.setdefault("/kept", {})
        for path in paths:
            found = self._named(path)
            if found is not None:
                folder.setdefault(path, found.serial if found.key_matches else "half")
        return "/kept"

    def restore_files(self, paths: Iterable[str]) -> None:
        self._changes("put back")
        for path in paths:
            found, serial = self._named(path), self.folders.get("/kept", {}).get(path)
            if found is not None and serial is not None:
                self.certificates[found.location.name] = replace(found, serial=serial, key_matches=True)

    def move_away(self, pattern: str) -> None:
        self._changes(f"move {pattern.rpartition('/')[2]}")
        self.folders.setdefault("/kept", {})[pattern] = "moved"
        kubelet = self.kubelet or KubeletCredentials()
        conf = pattern == KUBELET_CONF
        self.kubelet = (
            replace(kubelet, has_conf=False, embedded=False) if conf else replace(kubelet, rotated=False, expires=None)
        )

    def backups(self) -> list[str]:
        return sorted(self.folders)

    def delete_backups(self) -> None:
        if self.folders:
            self._changes("forget")
        self.folders = {}

    def kubeadm(self, words: Sequence[str]) -> tuple[int, str]:
        name = words[-1]
        if words[:2] != ("certs", "renew"):
            self._changes(" ".join(words[2:]))
            fresh = KubeletCredentials(
                has_conf=True, embedded=name == "kubelet", rotated=name != "kubelet", expires=NOW + VALIDITY
            )
            self.kubelet = fresh
            return 0, ""
        found = self.certificates[name]
        # kubeadm writes the key before the certificate.
        self._changes(f"write half of {name}")
        self.certificates[name] = replace(found, key_matches=False, written=self.tick)
        if name == self.broken:
            return 1, "no space left on device"
        self._changes(f"renew {name}")
        self.made += 1
        self.certificates[name] = InstalledCertificate(
            found.location, NOW + VALIDITY, self.tick, f"new-{self.made}-{name}"
        )
        return 0, ""

    def make_api_certificate(self) -> tuple[int, str]:
        code, printed = self.kubeadm(("certs", "renew", "apiserver"))
        made = self.certificates["apiserver"]
        self.certificates["apiserver"] = replace(made, names=frozenset() if code else self.api_names)
        return code, printed

    def set_key_group(self, place: CertificateLocation) -> None:
        pass

    def restart(self, names: Sequence[str]) -> None:
        self._changes(f"stop {' '.join(names)}")
        self.marker, self.stopped_pods = "renew", tuple(names)
        self._changes(f"start {' '.join(names)}")
        for name in names:
            self.started[name] = self.tick
            for one in self.certificates.values():
                if one.location.port and name in one.location.restarts and one.location.name != self.silent:
                    self.in_use[one.location.port] = one.serial
        self.stopped_pods = ()
        self._changes("settled")
        self.marker = ""

    def wait_until_healthy(self) -> None:
        self.settled = True

    def restart_kubelet(self) -> None:
        self._changes("restart kubelet")
        if self.kubelet is not None:
            self.kubelet = replace(self.kubelet, rotated=True, expires=NOW + VALIDITY)

    def stop_kubelet(self) -> None:
        self._changes("stop kubelet")

    def served_serial(self, port: int) -> str:
        return self.in_use.get(port, "")

    def kubelet_certificate_expires(self) -> datetime | None:
        return self.kubelet.expires if self.kubelet and self.kubelet.rotated else None

    def now(self) -> datetime:
        return NOW

    def mark_join(self) -> None:
        self._changes("mark join")
        self.marker = "join"
