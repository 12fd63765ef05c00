# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render the certificate report as a table and as a JSON document. Pure."""

from __future__ import annotations

import textwrap
from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.certificate import (
    CertificateStatus,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import CA, MEMORY
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row, names
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import aligned, natural
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import parse_time
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify import table as verify_table

HEADER = ("STATUS", "CERTIFICATE", "HOST", "EXPIRES (UTC)", "LEFT", "SIGNED BY", "SERVED")
# With this many healthy hosts or more, their rows are folded into one that shows the earliest expiry.
FOLD_FROM = 6
NAMES_WIDTH = 100
DAY = 86400


def merge_rows(rows: Sequence[Row]) -> list[dict[str, str]]:
    """Merge identical problems on several hosts into one row."""
    hosts: dict[tuple[str, ...], list[str]] = {}
    for row in rows:
        hosts.setdefault((row.check, row.status, row.found, row.next_step), []).append(row.subject)
    return [
        Row(check, names(subjects), status, found, step).result()
        for (check, status, found, step), subjects in hosts.items()
    ]


def worst_status(rows: Sequence[Row]) -> dict[tuple[str, str], str]:
    """The worst status of each (host, certificate) that has a problem."""
    found: dict[tuple[str, str], str] = {}
    for row in rows:
        key = (row.subject, row.check)
        found[key] = max(found.get(key, "ok"), row.status, key=verify_table.STATUSES.index)
    return found


def table(certificates: Sequence[CertificateStatus], rows: Sequence[Row], now: datetime) -> str:
    """Render the table, sorted by certificate and host. Served certificates also list their SANs."""
    status = worst_status(rows)
    cells: list[tuple[str, ...]] = [HEADER]
    notes: dict[int, str] = {}
    for group in _groups(certificates, status):
        if group[0].served_port and group[0].sans and len(group) < FOLD_FROM:
            notes[len(cells)] = f"valid for {names(group[0].sans)}"
        cells.append(_line(group, status, now))
    indent = " " * (max(len(line[0]) for line in cells) + 4)
    lines: list[str] = []
    for number, line in enumerate(aligned(cells)):
        lines.append(line)
        lines += textwrap.wrap(notes.get(number, ""), NAMES_WIDTH, initial_indent=indent, subsequent_indent=indent)
    return "\n".join(lines)


def _groups(
    certificates: Sequence[CertificateStatus], status: Mapping[tuple[str, str], str]
) -> list[list[CertificateStatus]]:
    by_name: dict[str, list[CertificateStatus]] = {}
    for one in sorted(certificates, key=lambda one: natural(one.host)):
        by_name.setdefault(one.name, []).append(one)
    groups: list[list[CertificateStatus]] = []
    for alike in by_name.values():
        healthy = [one for one in alike if (one.host, one.name) not in status]
        if len(healthy) < FOLD_FROM:
            groups += [[one] for one in alike]
            continue
        groups.append(sorted(healthy, key=lambda one: (not one.is_readable, one.not_after)))
        groups += [[one] for one in alike if (one.host, one.name) in status]
    return groups


def _line(group: Sequence[CertificateStatus], status: Mapping[tuple[str, str], str], now: datetime) -> tuple[str, ...]:
    first = group[0]
    mark = verify_table.MARKS[status.get((first.host, first.name), "ok")]
    host = first.host if len(group) == 1 else f"{first.host} and {len(group) - 1} more"
    expires, left = "-", first.state
    if first.is_readable:
        expires = parse_time(first.not_after).strftime("%Y-%m-%d %H:%M")
        left = _left((parse_time(first.not_after) - now).total_seconds())
    elif first.uses:
        left = "see the referenced file"
    return (mark, first.name, host, expires, left, _signer(first), _served(first))


def _left(seconds: float) -> str:
    days = seconds / DAY
    return f"{days:.0f} d" if abs(days) >= 2 else f"{days * 24:.0f} h"


def _signer(one: CertificateStatus) -> str:
    if one.kind == MEMORY or not one.signer:
        return "itself" if one.is_readable and one.signed != "no" else "-"
    return one.signer if one.signed == "yes" else f"{one.signer}: {one.signed}" if one.signed else "-"


def _served(one: CertificateStatus) -> str:
    return f"{one.served_port} {one.served}" if one.served_port else "-"


def verdict(rows: Sequence[Mapping[str, str]], certificates: int, hosts: int) -> str:
    number = verify_table.counts(rows)
    state = "failed" if number["fail"] else "passed"
    tally = f"{number['warn']} warnings, {number['fail']} failed"
    return f"certificates: {state} ({certificates} certificates on {hosts} hosts, {tally})"


def for_verify(rows: Sequence[Row]) -> list[dict[str, str]]:
    """Report all certificates as a single check for verify."""
    return merge_rows([replace(row, check="certificates", found=f"{row.check}: {row.found}") for row in rows])


def first_end(certificates: Sequence[CertificateStatus], now: datetime) -> str:
    """Summarize a healthy result by naming the certificate that expires first."""
    signed = [one for one in certificates if one.is_readable and (one.signer or one.kind == CA)]
    if not signed:
        return f"none of {len(certificates)} certificates exists"
    first = min(signed, key=lambda one: one.expires)
    left = _left((first.expires - now).total_seconds())
    return f"{len(certificates)} checked, {first.name} on {first.host} expires first, in {left}"


def document(
    certificates: Sequence[CertificateStatus], rows: Sequence[Row], shown: Sequence[Mapping[str, str]], now: datetime
) -> dict[str, Any]:
    """Every certificate on every host, with its status."""
    status = worst_status(rows)
    number = verify_table.counts(shown)
    listed = [
        {
            **one.result(),
            "seconds_left": int((parse_time(one.not_after) - now).total_seconds()) if one.is_readable else 0,
            "status": status.get((one.host, one.name), "ok"),
        }
        for one in certificates
    ]
    body = {"ok": number["fail"] == 0, "counts": number, "rows": list(shown), "certificates": listed}
    return {"certificates": body}
