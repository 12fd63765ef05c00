# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the certificates registered by all hosts, print one report, and fail if any check fails.

Checks the `certificate_info` results registered by all hosts in the play. A certificate fails if it has expired or
expires within `fail_days`, or if it is missing, damaged, not signed by its CA, missing a required name, or different
from the one served on its port. It also fails if its key does not match or is readable by other users, or if renewal
would not help because its CA is expiring too. A certificate counts as expired once its CA has expired. For certificates
that the kubelet renews, the thresholds are lowered if a tenth of their lifetime is shorter. Self-signed certificates
cause only warnings, because no client can verify them. A CA fails if it differs between hosts. Runs on the controller
without a connection to any host. Use it with `run_once`.

Options:
    hosts: All hosts in the cluster. The report lists those that are not in the play as not checked.
    warn_days: Warn about certificates that expire within this many days.
    fail_days: Fail if a certificate expires within this many days.
    register: Variable in which each host registered the `certificate_info` result.
    metrics_register: Variable in which each host registered the result of writing its metrics.
    output: `table` prints a table for the user. `json` prints one line with a JSON document that begins with
        `{"certificates":`.
    output_file: File on the controller for the same JSON document. If empty, none is written.

Results:
    counts: Number of rows with each status.
    msg: Summary, including any failed checks.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import datetime, timezone
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.checks import ExpiryLimits, check_certificates
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, SetVariable
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row, names
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import CERTIFICATE_METRICS, CERTIFICATES
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates import table as certificate_table
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.collection_version import (
    with_version,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify import table as verify_table
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.report_file import (
    certificates_of,
    failure_reason,
    write_document,
)

SPEC: dict[str, Any] = {
    "hosts": {"type": "list", "elements": "str", "default": []},
    "warn_days": {"type": "float", "default": 30.0},
    "fail_days": {"type": "float", "default": 7.0},
    "register": {"type": "str", "default": CERTIFICATES},
    "metrics_register": {"type": "str", "default": CERTIFICATE_METRICS},
    "output": {"type": "str", "choices": ["table", "json"], "default": "table"},
    "output_file": {"type": "path", "default": ""},
}

# These result keys identify a failed task whose failure was suppressed to keep the play running.
FAILURE_KEYS = ("error", "exception", "module_stderr", "unreachable")


def unwritten(hosts: Sequence[str], hostvars: Mapping[str, Any], register: str) -> list[Row]:
    """Hosts whose metrics could not be written, and are therefore out of date."""
    results = {name: hostvars[name].get(register) or {} for name in hosts}
    step = NextStep(
        SetVariable("kube_certificates_metrics_dir"),
        " to the directory of node_exporter's textfile collector on this host",
    )
    failed = [name for name, result in results.items() if any(result.get(key) for key in FAILURE_KEYS)]
    return [Row("metrics", name, "fail", failure_reason(results[name]), step) for name in failed]


class Step(PlanAction):
    SIDE_EFFECTS = True
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        hosts = [str(name) for name in task_vars["ansible_play_hosts_all"]]
        now = datetime.now(timezone.utc)
        found, rows = certificates_of(hosts, task_vars["hostvars"], options["register"])
        rows += check_certificates(found, ExpiryLimits(now, options["warn_days"], options["fail_days"]))
        rows += unwritten(hosts, task_vars["hostvars"], options["metrics_register"])
        shown = certificate_table.merge_rows(rows)
        document = with_version(certificate_table.document(found, rows, shown, now))
        verdict = certificate_table.verdict(shown, len(found), len(hosts))
        if options["output"] == "json":
            self.messages.display(verify_table.one_line(document))
        else:
            missing = [name for name in options["hosts"] if name not in hosts]
            notes = [f"not checked, because this run was limited: {names(missing)}"] if missing else []
            self.messages.display(certificate_table.table(found, rows, now))
            self.messages.display(verify_table.table(shown, notes, verdict) if shown or notes else verdict)
        if options["output_file"]:
            write_document(options["output_file"], self.messages.complete(document), "The certificate report")
        # The report is printed above, so the result does not repeat it.
        result = {"counts": document["certificates"]["counts"], "msg": verdict}
        if not document["certificates"]["ok"]:
            result.update(failed=True, msg=f"{verdict}: {verify_table.failing(shown)}")
        return result
