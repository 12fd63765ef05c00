# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Renew a host's certificates. Replaced files are kept until the new ones are being served."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from typing import Protocol

from ..common import polling
from ..common.host_timeouts import scaled
from ..common.next_steps import THEN_RERUN, NextStep
from ..common.paths import KUBELET_CONF
from ..errors import CommandError, RefusedError
from .host_renewal_plan import (
    CLIENTS,
    FILES,
    JOIN,
    KUBELET,
    PODS,
    PROOF,
    RENEW,
    HostRenewalPlan,
    InstalledCertificate,
    RenewalFacts,
)
from .inventory import KUBEADM, CertificateLocation, key_path

SERVED_SECONDS = scaled(30.0)
POLL_SECONDS = 0.5
KUBELET_PEMS = "/var/lib/kubelet/pki/kubelet-client-*.pem"
RUN_AGAIN = NextStep("Fix this problem, ", THEN_RERUN, " to continue")


class RenewalIo(Protocol):
    def facts(self) -> RenewalFacts: ...

    def back_up(self, paths: Iterable[str]) -> str:
        """Copy these files to a root-only directory and return its path. Existing copies are not overwritten."""

    def restore_files(self, paths: Iterable[str]) -> None:
        """Restore the oldest copies, provided that one directory has all of these files."""

    def move_away(self, pattern: str) -> None:
        """Back up the files that match the pattern, and delete them."""

    def backups(self) -> list[str]:
        """List the backup directories."""

    def delete_backups(self) -> None: ...

    def kubeadm(self, arguments: Sequence[str]) -> tuple[int, str]:
        """Run kubeadm, and install its files if it succeeds. Returns its exit status and redacted output."""

    def make_api_certificate(self) -> tuple[int, str]:
        """Reissue the API server certificate with its chain and any new SANs. Returns the same as `kubeadm`."""

    def set_key_group(self, location: CertificateLocation) -> None:
        """Let etcd's group read the new key."""

    def restart(self, names: Sequence[str]) -> None:
        """Restart these static pods, and wait until they are healthy."""

    def wait_until_healthy(self) -> None:
        """Wait until all static pods of the host are healthy."""

    def restart_kubelet(self) -> None: ...

    def stop_kubelet(self) -> None:
        """Stop the kubelet. Its pods keep running."""

    def served_serial(self, port: int) -> str:
        """The serial number of the certificate served on this port; empty if there is none."""

    def kubelet_certificate_expires(self) -> datetime | None:
        """The expiry of the kubelet's rotating certificate, or None if it has none."""

    def now(self) -> datetime:
        """The time on the host."""

    def mark_join(self) -> None:
        """Write the join marker, so that the next playbook run finishes the join."""


@dataclass
class RenewalRunner:
    io: RenewalIo
    timeout: float
    clock: Callable[[], float] = time.monotonic
    sleep: Callable[[float], None] = time.sleep

    def run(self, plan: HostRenewalPlan, stages: Sequence[str]) -> None:
        """Run the given stages. If a certificate cannot be renewed, this raises before anything is stopped."""
        if plan.refusals:
            raise RefusedError(
                "The certificates of this host cannot be renewed now; nothing was changed",
                where="/etc/kubernetes",
                found="; ".join(plan.refusals),
                next_step=NextStep("Fix these problems, ", THEN_RERUN, ". See docs/certificates.md"),
            )
        if FILES in stages:
            for due in plan.renew:
                self._renew(due.location, due.names)
        # With an expired kubelet.conf the kubelet exits immediately, so no static pod would start.
        if plan.kubelet == RENEW and {FILES, KUBELET} & set(stages):
            self._new_kubelet_conf()
        if {PODS, CLIENTS} & set(stages):
            self._restart_pods(plan, plan.restarts_in(stages))
        if KUBELET in stages and plan.kubelet:
            self._renew_kubelet(plan.kubelet)
        if PROOF in stages:
            self.check_served()

    def _renew_kubelet(self, action: str) -> None:
        if action == JOIN:
            self._prepare_join()
        else:
            self._enable_kubelet_rotation()

    def _restart_pods(self, plan: HostRenewalPlan, names: Sequence[str]) -> None:
        if names or plan.interrupted:
            self.io.restart(names)
        else:
            # Nothing needs a restart, but a kubelet with a new certificate may only now be starting its pods.
            self.io.wait_until_healthy()

    def _renew(self, location: CertificateLocation, more_names: Sequence[str]) -> None:
        files = tuple(dict.fromkeys((location.path, key_path(location.path))))
        current = _certificate_at(self.io.facts(), location)
        if current and not current.key_matches:
            # An earlier release was interrupted between the two files, and kubeadm needs a readable certificate.
            self.io.restore_files(files)
        backup = self.io.back_up(files)
        arguments = ("certs", "renew", location.name)
        # `kubeadm certs renew` keeps the existing SANs, so adding names requires a new certificate.
        code, printed = self.io.make_api_certificate() if more_names else self.io.kubeadm(arguments)
        renewed = _certificate_at(self.io.facts(), location)
        # kubeadm also succeeds when there is nothing to renew, or when the CA's key is missing.
        if code or renewed is None or not renewed.key_matches or (current and renewed.serial == current.serial):
            self.io.restore_files(files)
            raise CommandError(
                f"kubeadm did not renew {location.name}; the previous files were restored",
                where=f"kubeadm {' '.join(arguments)} (exit {code}); copies are in {backup}",
                found=printed[-1000:],
                next_step=RUN_AGAIN,
            )
        self.io.set_key_group(location)

    def _new_kubelet_conf(self) -> None:
        """Generate a new kubelet.conf. The local CA signs its certificate, so no API server is needed."""
        self.io.move_away(KUBELET_CONF)
        self.io.move_away(KUBELET_PEMS)
        self._run_kubeadm("init", "phase", "kubeconfig", "kubelet")
        self.io.restart_kubelet()

    def _enable_kubelet_rotation(self) -> None:
        """Once the API is back, the kubelet gets a certificate that it renews itself."""
        self.io.restart_kubelet()
        message, where = "The kubelet did not obtain its rotating client certificate", "journalctl -u kubelet"
        self._wait_until(self._certificate_problem, message, where, self.timeout)
        self._run_kubeadm("init", "phase", "kubelet-finalize", "enable-client-cert-rotation")
        # kubeadm's own restart comes before its kubelet.conf is installed.
        self.io.restart_kubelet()

    def _prepare_join(self) -> None:
        # Write the marker first, so that after an interruption the next run knows to rejoin the node.
        self.io.mark_join()
        # kubeadm refuses to join a Ready node, and the node stays Ready while the kubelet holds an old connection.
        self.io.stop_kubelet()
        self.io.move_away(KUBELET_CONF)
        self.io.move_away(KUBELET_PEMS)

    def _certificate_problem(self) -> str:
        expires = self.io.kubelet_certificate_expires()
        return "" if expires is not None and expires > self.io.now() else "no valid certificate"

    def _run_kubeadm(self, *arguments: str) -> None:
        code, printed = self.io.kubeadm(arguments)
        if code:
            raise CommandError(
                f"kubeadm failed with exit status {code}",
                where=f"kubeadm {' '.join(arguments)}",
                found=printed[-1000:],
                next_step=RUN_AGAIN,
            )

    def check_served(self) -> None:
        """Compare the served certificates with the files, and delete the backups if they all match."""
        for certificate in self.io.facts().certificates:
            if certificate.location.port and certificate.location.renewed_by == KUBEADM:
                self._wait_until(
                    partial(self._served_difference, certificate),
                    f"The renewed certificate {certificate.location.name} is not served",
                    f"port {certificate.location.port}; previous files: {', '.join(self.io.backups()) or 'none'}",
                )
        kubelet = self.io.facts().kubelet
        if kubelet and kubelet.moved and (kubelet.embedded or not kubelet.has_conf):
            return  # the backups tell the next stage or run that the kubelet still needs work
        self.io.delete_backups()

    def _served_difference(self, certificate: InstalledCertificate) -> str:
        served_serial = self.io.served_serial(certificate.location.port)
        if served_serial == certificate.serial:
            return ""
        return f"served: {served_serial or 'nothing'}, in the file: {certificate.serial}"

    def _wait_until(
        self, find_problem: Callable[[], str], message: str, where: str, seconds: float = SERVED_SECONDS
    ) -> None:
        if problem := polling.wait(find_problem, seconds, POLL_SECONDS, polling.Clock(self.clock, self.sleep)):
            raise CommandError(message, where=where, found=problem, next_step=RUN_AGAIN)


def _certificate_at(facts: RenewalFacts, location: CertificateLocation) -> InstalledCertificate | None:
    return next((certificate for certificate in facts.certificates if certificate.location.name == location.name), None)
