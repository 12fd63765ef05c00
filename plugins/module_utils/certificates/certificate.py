# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The status of a certificate on a host, as certificate_info returns it, and its metrics for node_exporter. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import asdict, dataclass, fields
from datetime import datetime
from typing import Any

from ..common.prometheus import Sample, gauge
from ..common.times import parse_time
from .inventory import CA, MEMORY

PRESENT, ABSENT, UNREADABLE, DAMAGED = "present", "absent", "unreadable", "damaged"
SAME, OTHER, SILENT, NO_CERTIFICATE, FROM_MEMORY = "same", "other", "not listening", "no certificate", "memory"
YES, NO, UNKNOWN = "yes", "no", "unknown"
NOT_AFTER = "quorum_kubeadm_certificate_not_after_seconds"
SERVED_IS_FILE = "quorum_kubeadm_certificate_served_is_file"
SOUND = "quorum_kubeadm_certificate_sound"
HELP = {
    NOT_AFTER: "When the certificate expires, in seconds since the epoch.",
    SERVED_IS_FILE: "Whether the port serves the certificate that is in the file.",
    SOUND: "Whether the certificate exists, is undamaged and signed by its CA, and its key matches.",
}


@dataclass(frozen=True)
class CertificateStatus:
    """One certificate on one host. The certificate_info documentation describes each field."""

    host: str
    name: str
    kind: str
    path: str = ""
    uses: str = ""
    state: str = PRESENT
    found: str = ""
    subject: str = ""
    issuer: str = ""
    serial: str = ""
    not_before: str = ""
    not_after: str = ""
    seconds_left: int = 0
    sans: tuple[str, ...] = ()
    lacks: tuple[str, ...] = ()
    key_algorithm: str = ""
    key_size: int = 0
    sha256: str = ""
    bundle: tuple[str, ...] = ()
    signer: str = ""
    signed: str = ""
    signer_not_after: str = ""
    trusts: str = ""
    key_path: str = ""
    key_mode: str = ""
    key_state: str = ""
    key_found: str = ""
    key_mode_allowed: str = "0600"
    served: str = ""
    served_port: int = 0
    served_serial: str = ""
    served_found: str = ""
    renewed_by: str = ""
    restarts: tuple[str, ...] = ()
    rereads: bool = False

    @property
    def is_readable(self) -> bool:
        return bool(self.not_after)

    @property
    def expires(self) -> datetime:
        """The effective expiry time: a certificate is no longer accepted once its CA has expired."""
        own = parse_time(self.not_after)
        return min(own, parse_time(self.signer_not_after)) if self.signer_not_after else own

    @property
    def lifetime_seconds(self) -> float:
        return (parse_time(self.not_after) - parse_time(self.not_before)).total_seconds()

    @property
    def is_intact(self) -> bool:
        """Whether the certificate passes every check except for its validity dates."""
        key = self.key_state in ("own", "") or (self.kind == CA and self.key_state == ABSENT)
        exists = self.state in (PRESENT, MEMORY) and (self.is_readable or bool(self.uses))
        return exists and NO not in (self.signed, self.trusts) and key

    def result(self) -> dict[str, Any]:
        return {key: list(value) if isinstance(value, tuple) else value for key, value in asdict(self).items()}


def parse_certificate(result: Mapping[str, Any]) -> CertificateStatus:
    known = {field.name for field in fields(CertificateStatus)}
    values: dict[str, Any] = {key: tuple(v) if isinstance(v, list) else v for key, v in result.items() if key in known}
    return CertificateStatus(**values)


def metrics(certificates: Iterable[CertificateStatus]) -> str:
    """Render metrics for node_exporter's textfile collector. They omit the current time to keep the text stable."""
    samples: dict[str, list[Sample]] = {name: [] for name in HELP}
    for certificate in certificates:
        labels = {"name": certificate.name, "kind": certificate.kind, "path": certificate.path}
        if certificate.is_readable:
            samples[NOT_AFTER].append((labels, parse_time(certificate.not_after).timestamp()))
        if certificate.served in (SAME, OTHER):
            samples[SERVED_IS_FILE].append(({**labels, "port": certificate.served_port}, certificate.served == SAME))
        if certificate.kind != MEMORY:
            samples[SOUND].append((labels, certificate.is_intact))
    return "".join(gauge(name, HELP[name], values) for name, values in samples.items())
