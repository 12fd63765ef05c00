# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Calls that modify an etcd cluster: membership, leadership, keys and leases."""

from __future__ import annotations

import base64
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from ..errors import ApiError, KubeadmError
from .client import EtcdApi, JsonResponse, to_int

# Errors that may clear on retry. etcd allows a membership change only after the members have been connected for 5 s.
_TRANSIENT = (
    "unhealthy cluster",
    "request timed out",
    "leader changed",
    "no leader",
    "not leader",
    "too many requests",
    "stopped",
)
_STILL_BEHIND = "learner member which is in sync with leader"
_ALREADY_VOTER = "can only promote a learner member"
_NOT_FOUND = ("member not found",)
# etcd derives a member ID from the peer URLs and the current second, so a retry can return either message.
_ALREADY_EXISTS = ("peer urls already exists", "member id already exist")
_ADD = "cluster/member/add"


@dataclass(frozen=True)
class StoredValue:
    """The value of a key."""

    text: str
    lease: int  # 0 if the key has no lease
    revision: int


def is_transient(error: KubeadmError) -> bool:
    """Whether the same call may succeed a moment later, or has succeeded but its response was lost."""
    return not isinstance(error, ApiError) or _contains(error, _TRANSIENT) or _is_id_taken(error)


def _is_id_taken(error: KubeadmError) -> bool:
    """Whether a member with these peer URLs was removed within the same second.

    The new member would get the same ID, and etcd never reuses IDs. A retry one second later gets a different one.
    """
    return _ADD in error.what and _contains(error, _NOT_FOUND)


def is_still_behind(error: KubeadmError) -> bool:
    return _STILL_BEHIND in error.found.lower()


def add_learner(api: EtcdApi, peer_urls: Sequence[str]) -> None:
    """Add a learner. Succeeds if it already exists."""
    _call_ignoring(api, _ADD, {"peerURLs": list(peer_urls), "isLearner": True}, _ALREADY_EXISTS)


def promote(api: EtcdApi, member: str) -> None:
    """Promote a learner to voter. Succeeds if it is already a voter."""
    try:
        api.call("cluster/member/promote", {"ID": _decimal(member)})
    except ApiError as exc:
        if is_still_behind(exc) or _ALREADY_VOTER not in exc.found.lower():
            raise


def remove(api: EtcdApi, member: str) -> None:
    """Remove a member. Succeeds if it is already gone."""
    _call_ignoring(api, "cluster/member/remove", {"ID": _decimal(member)}, _NOT_FOUND)


def update_peer_urls(api: EtcdApi, member: str, peer_urls: Sequence[str]) -> None:
    """Change the URLs at which the other members reach this one. It keeps its ID."""
    api.call("cluster/member/update", {"ID": _decimal(member), "peerURLs": list(peer_urls)})


def move_leader(api: EtcdApi, to: str) -> None:
    """Transfer leadership. `api` must be the current leader's endpoint."""
    api.call("maintenance/transfer-leadership", {"targetID": _decimal(to)})


def grant_lease(api: EtcdApi, seconds: int) -> int:
    """Returns the ID of a new lease."""
    return to_int(api.call("lease/grant", {"TTL": str(seconds)}).get("ID"))


def renew_lease(api: EtcdApi, lease: int) -> int:
    """Renew a lease and return its remaining TTL in seconds, or 0 if it has expired."""
    response = api.call("lease/keepalive", {"ID": str(lease)})
    result = response.get("result")
    return to_int(result.get("TTL")) if isinstance(result, dict) else 0


def lease_seconds(api: EtcdApi, lease: int) -> tuple[int, int, int]:
    """Return a lease's remaining TTL, its granted TTL, and the raft term of the leader that reported them."""
    response = api.call("lease/timetolive", {"ID": str(lease)})
    term = to_int((response.get("header") or {}).get("raft_term"))
    return to_int(response.get("TTL")), to_int(response.get("grantedTTL")), term


def revoke_lease(api: EtcdApi, lease: int) -> None:
    """Revoke a lease, which deletes the keys attached to it."""
    _call_ignoring(api, "lease/revoke", {"ID": str(lease)}, ("requested lease not found",))


def put(api: EtcdApi, key: str, value: str, lease: int = 0) -> None:
    api.call("kv/put", {"key": _to_base64(key), "value": _to_base64(value), "lease": str(lease)})


def compare_and_put(api: EtcdApi, key: str, value: str, lease: int, revision: int) -> bool:
    """Write a key if it still has this revision, or if it does not exist (0). Returns whether it was written."""
    condition = {"target": "MOD", "key": _to_base64(key), "result": "EQUAL", "modRevision": str(revision)}
    write = {"requestPut": {"key": _to_base64(key), "value": _to_base64(value), "lease": str(lease)}}
    return bool(api.call("kv/txn", {"compare": [condition], "success": [write]}).get("succeeded"))


def delete_keys(api: EtcdApi, keys: Iterable[str]) -> None:
    """Delete all of these keys in one transaction."""
    api.call("kv/txn", {"success": [{"requestDeleteRange": {"key": _to_base64(key)}} for key in keys]})


def read_prefix(api: EtcdApi, prefix: str) -> dict[str, StoredValue]:
    """All keys with this prefix."""
    end = prefix[:-1] + chr(ord(prefix[-1]) + 1)
    response = api.call("kv/range", {"key": _to_base64(prefix), "range_end": _to_base64(end)})
    return dict(_value(raw) for raw in response.get("kvs") or [])


def _value(raw: JsonResponse) -> tuple[str, StoredValue]:
    text = base64.b64decode(raw.get("value", "")).decode("utf-8", "replace")
    return base64.b64decode(raw["key"]).decode(), StoredValue(
        text, to_int(raw.get("lease")), to_int(raw.get("mod_revision"))
    )


def _call_ignoring(api: EtcdApi, path: str, body: dict[str, object], texts: Sequence[str]) -> None:
    try:
        api.call(path, body)
    except ApiError as exc:
        if not _contains(exc, texts):
            raise


def _contains(error: KubeadmError, texts: Sequence[str]) -> bool:
    return any(text in error.found.lower() for text in texts)


def _to_base64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def _decimal(member: str) -> str:
    return str(int(member, 16))
