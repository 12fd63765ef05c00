# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Helpers for reports that cover several hosts: registered results, failure reasons and the JSON file."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from typing import Any

from ansible.errors import AnsibleActionFail

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.certificate import (
    CertificateStatus,
    parse_certificate,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.host_keys import describe_rejected_key
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.atomic_write import write_file
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.checks import unreachable_row
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain


def failure_reason(result: Mapping[str, Any]) -> str:
    """Why the task failed or did not run, from its registered result."""
    error = result.get("error") or {}
    if error.get("what"):
        return f"{error['what']}: {error.get('found') or 'no reason given'} ({error.get('where')})"
    message = " ".join(str(result.get("msg") or "").split()).removeprefix("Task failed: ")
    if result.get("unreachable"):
        return f"unreachable: {describe_rejected_key(message) or message}" if message else "unreachable"
    return message or "was not checked: none of the hosts that could be used is reachable"


def certificates_of(
    hosts: Sequence[str], hostvars: Mapping[str, Any], register: str
) -> tuple[list[CertificateStatus], list[Row]]:
    """The certificates of all hosts, and a row for each host without a result."""
    found: list[CertificateStatus] = []
    rows: list[Row] = []
    for name in hosts:
        result = result_of(untemplated(hostvars, name), [register])
        if "certificates" in result:
            found += [parse_certificate(certificate) for certificate in plain(result["certificates"])]
        else:
            rows.append(unreachable_row(name, failure_reason(result)))
    return found, rows


def write_document(path: str, document: Mapping[str, Any], what: str) -> None:
    """Replace the file atomically, so that a reader never sees a partial report."""
    try:
        write_file(path, json.dumps(document, indent=2) + "\n", None)
    except OSError as exc:
        raise AnsibleActionFail(f"{what} cannot be written to {path}: {exc.strerror}") from exc
