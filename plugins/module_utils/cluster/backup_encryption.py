# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Backup destinations outside the cluster that would receive the PKI unencrypted. Pure."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping
from typing import Any

from ..common.input_types import as_bool, as_list

CONFIG_PATH = "/etc/quorum-kubeadm/etcd-backup.json"
ALLOW = "etcd_backup_allow_unencrypted_pki"
VARIABLES = ("etcd_backup_destinations", "etcd_backup_recipient", "etcd_backup_pki_paths", ALLOW)
LOCATION = ("type", "host", "endpoint", "bucket", "path")


def _truth(value: Any, default: bool) -> bool:
    """Invalid values are reported by the validation of all variables."""
    try:
        return as_bool(value)
    except ValueError:
        return default


def _list(value: Any) -> list[Any]:
    return [] if isinstance(value, Mapping) else as_list(value)


def is_off_cluster(destination: Mapping[str, Any]) -> bool:
    """A directory with `mounted: false` is on the host's own disk, which has the keys anyway."""
    return destination.get("type") != "directory" or _truth(destination.get("mounted", True), True)


def _location(destination: Mapping[str, Any]) -> str:
    """Stays the same when a destination is renamed or gets new credentials. Hashed: a URL may contain a password."""
    parts = [str(destination.get(key) or "").strip().rstrip("/") for key in LOCATION]
    return hashlib.sha256(json.dumps(parts).encode()).hexdigest()[:16]


def _unencrypted(destinations: Any, recipient: Any, paths: Any) -> dict[str, str]:
    if str(recipient or "").strip() or not _list(paths):
        return {}
    entries = [entry for entry in _list(destinations) if isinstance(entry, Mapping)]
    return {_location(entry): str(entry.get("name"))[:80] for entry in entries if is_off_cluster(entry)}


def wanted(values: Mapping[str, Any]) -> dict[str, str]:
    """Names by location of the destinations that a host's variables expose the PKI to, unless the user opts out."""
    if _truth(values.get(ALLOW, False), False):
        return {}
    destinations, recipient = values.get("etcd_backup_destinations"), values.get("etcd_backup_recipient")
    return _unencrypted(destinations, recipient, values.get("etcd_backup_pki_paths", ["the role's default"]))


def wanted_by_site(values: Mapping[str, Any]) -> dict[str, str]:
    """site configures backups wherever etcd_backup_enabled is set, even to false."""
    return wanted(values) if "etcd_backup_enabled" in values else {}


def configured(text: str | None) -> dict[str, Any] | None:
    """`backups` of node_info, from the text of CONFIG_PATH. None on a host without backups. Contains no secret."""
    try:
        raw = dict(json.loads(text or ""))
    except (ValueError, TypeError):
        return None
    return {"unencrypted": _unencrypted(raw.get("destinations"), raw.get("recipient"), raw.get("pki"))}
