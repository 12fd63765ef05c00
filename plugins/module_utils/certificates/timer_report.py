# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report a renewal timer run as journal lines and node_exporter metrics. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass, field

from ..common.prometheus import gauge
from ..common.times import format_minute
from .certificate import NOT_AFTER, SERVED_IS_FILE
from .host_renewal_plan import InstalledCertificate
from .timer_kubelets import ApprovalReport
from .timer_plan import MANUAL_COMMAND

NOTHING, RENEWED, LATER, FAILED = "nothing", "renewed", "later", "failed"
ROTATING = "rotating"
# The timer writes its own metrics file, and updates the expiry times in the certificate report's file.
METRICS, REPORT_METRICS = "quorum_kubeadm_certificate_renewal.prom", "quorum_kubeadm_certificates.prom"
PREFIX = "quorum_kubeadm_certificate_renewal"


@dataclass(frozen=True)
class TimerReport:
    result: str
    steps: tuple[str, ...] = ()  # completed or postponed
    reason: str = ""  # the run that is in progress, or the error
    manual_steps: tuple[str, ...] = ()  # what the user has to do
    kubelets: ApprovalReport = field(default_factory=ApprovalReport)

    @property
    def failed(self) -> bool:
        """Whether the user has to do something."""
        return self.result == FAILED or bool(self.manual_steps) or self.kubelets.failed


def journal_lines(report: TimerReport, certificates: Iterable[InstalledCertificate]) -> list[str]:
    first = min(certificates, key=lambda one: one.expires, default=None)
    next_expiry = f"; {first.location.name} expires first, on {format_minute(first.expires)}" if first else ""
    steps = ", ".join(report.steps)
    text = {
        NOTHING: f"No certificate is due{next_expiry}",
        RENEWED: f"Done: {steps}; the new certificates are served{next_expiry}",
        LATER: f"Postponed, because another run is changing this cluster: {report.reason}; to do next time: {steps}"
        f"{next_expiry}",
        ROTATING: f"Postponed until the CA rotation is finished or rolled back{next_expiry}",
        FAILED: report.reason,
    }[report.result]
    if not report.manual_steps:
        return [text, *report.kubelets.lines]
    manual = f"Manual action needed: {'; '.join(report.manual_steps)}. Next: {MANUAL_COMMAND}"
    return [text, manual, *report.kubelets.lines]


def metrics(report: TimerReport, certificates: Iterable[InstalledCertificate], now: float) -> str:
    """Export timestamps rather than ages, because an age would freeze if the timer stopped running."""
    expiry_times = [one.expires.timestamp() for one in certificates]
    values = {
        "last_run_timestamp_seconds": ("When the timer last ran, successfully or not.", now),
        "last_run_failed": ("Whether manual action is needed. The journal has the details.", report.failed),
        "first_end_timestamp_seconds": ("When the host's first certificate expires.", min(expiry_times, default=0.0)),
    }
    return "".join(gauge(f"{PREFIX}_{name}", text, [({}, value)]) for name, (text, value) in values.items())


def update_report_metrics(text: str, certificates: Iterable[InstalledCertificate], *, served: bool) -> str:
    """Update the expiry times in the report's metrics, which would otherwise trigger false alerts.

    `served` means that the new certificates are confirmed to be served.
    """
    for one in certificates:
        labels = rf'\{{name="{re.escape(one.location.name)}",[^}}]*\}}'
        for metric, value in ((NOT_AFTER, int(one.expires.timestamp())), *([(SERVED_IS_FILE, 1)] if served else [])):
            text = re.sub(rf"^({metric}{labels}) \d+$", rf"\g<1> {value}", text, flags=re.MULTILINE)
    return text
