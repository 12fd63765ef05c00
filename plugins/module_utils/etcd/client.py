# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A mutual TLS client for etcd's JSON gateway, using only the standard library.

The gateway encodes 64-bit numbers as strings and omits zero, false and empty values. This client returns integers, and
formats member IDs in hexadecimal like etcdctl.
"""

from __future__ import annotations

import base64
import http.client
import json
import ssl
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any
from urllib.parse import urlsplit

from ..common.http_client import Connection, answered, client_context, present
from ..common.next_steps import NextStep, Shell
from ..errors import ApiError, InputError, UnreachableError

# URL, body, timeout in seconds -> HTTP status, body. Raises OSError when there is no response.
Transport = Callable[[str, bytes, float], "tuple[int, bytes]"]
JsonResponse = Mapping[str, Any]


def to_int(value: object) -> int:
    """Parse a number from the gateway, which omits zero values."""
    return int(str(value or 0))


def member_id(value: object) -> str:
    """The ID of a member or a cluster, in hexadecimal."""
    return format(to_int(value), "x")


def to_base64(value: str) -> str:
    """Encode a key or a value for the gateway."""
    return base64.b64encode(value.encode()).decode()


def revision(response: JsonResponse) -> int:
    """The revision of the key-value store at the time of the response."""
    return to_int((response.get("header") or {}).get("revision"))


def tls_context(ca: str, cert: str, key: str) -> ssl.SSLContext:
    """Authenticate with this client certificate, and trust only this CA."""
    try:
        context = client_context(ca_file=ca)
        present(context, cert, key)
    except (OSError, ValueError) as exc:
        raise InputError(
            "Cannot read the etcd client certificates",
            where=f"{ca}, {cert}, {key}",
            found=str(exc),
            next_step="Run this as root on a host with an etcd member, or specify other files with ca, cert and key",
        ) from exc
    return context


@contextmanager
def open_post(context: ssl.SSLContext, url: str, body: bytes, timeout: float) -> Iterator[http.client.HTTPResponse]:
    """Send a POST and yield the response for streaming. Raises OSError if there is no response."""
    parts = urlsplit(url)
    if parts.scheme != "https" or not parts.hostname:
        raise OSError(f"not an https URL: {url}")
    connection = Connection((parts.hostname, parts.port or 2379), timeout, context)
    with answered(connection, "POST", parts.path, body, {"Content-Type": "application/json"}) as response:
        yield response


def tls_transport(ca: str, cert: str, key: str) -> Transport:
    """A transport that authenticates with this client certificate and trusts only this CA."""
    context = tls_context(ca, cert, key)

    def post(url: str, body: bytes, timeout: float) -> tuple[int, bytes]:
        with open_post(context, url, body, timeout) as response:
            return response.status, response.read()

    return post


class EtcdApi:
    """One etcd endpoint."""

    def __init__(self, endpoint: str, transport: Transport, timeout: float = 2.0) -> None:
        self.endpoint = endpoint.rstrip("/")
        self._transport = transport
        self._timeout = timeout

    def call(self, path: str, body: Mapping[str, object] | None = None, timeout: float = 0) -> JsonResponse:
        """POST to a path under /v3/ and parse the response. `timeout` is in seconds; 0 uses the client's default."""
        try:
            status, raw = self._transport(
                f"{self.endpoint}/v3/{path}", json.dumps(dict(body or {})).encode(), timeout or self._timeout
            )
        except OSError as exc:
            raise UnreachableError(
                "etcd does not answer",
                where=self.endpoint,
                found=str(exc) or type(exc).__name__,
                next_step=NextStep(
                    "Check etcd on that host: ",
                    Shell("journalctl -u kubelet"),
                    ", /var/log/pods, and its static pod manifest",
                ),
            ) from exc
        response = _parse(raw)
        if status != 200 or response is None:
            error = response or {}
            text = str(error.get("message") or error.get("error") or raw[:200].decode("utf-8", "replace"))
            raise ApiError(f"etcd refused {path}", status=status, where=self.endpoint, found=text)
        return response

    def members(self, linearizable: bool = True) -> JsonResponse:
        """Return the cluster ID and members. A non-linearizable call returns the local view and needs no quorum."""
        return self.call("cluster/member/list", {"linearizable": linearizable})

    def status(self) -> JsonResponse:
        """This member's version, database and raft state."""
        return self.call("maintenance/status")

    def alarms(self) -> list[tuple[str, str]]:
        """Return (member ID, alarm) for every active alarm in the cluster."""
        found = self.call("maintenance/alarm", {"action": "GET"}).get("alarms") or []
        return [(member_id(alarm.get("memberID")), str(alarm.get("alarm", "NONE"))) for alarm in found]

    def read(self, linearizable: bool = True) -> int:
        """Read a key, which need not exist, and return the latest revision. A linearizable read requires quorum."""
        request = {"key": to_base64("health"), "limit": "1", "keys_only": True, "serializable": not linearizable}
        return revision(self.call("kv/range", request))

    def empty(self, prefix: str) -> bool:
        """Whether a linearizable read finds no keys under this prefix, which must end with a slash."""
        request = {"key": to_base64(prefix), "range_end": to_base64(prefix[:-1] + "0"), "limit": "1", "keys_only": True}
        return not self.call("kv/range", request).get("kvs")

    def hash_kv(self, at: int, timeout: float = 0) -> tuple[int, int]:
        """Return this member's compaction revision and the hash of its key-value store at revision `at`."""
        response = self.call("maintenance/hashkv", {"revision": str(at)}, timeout)
        return to_int(response.get("compact_revision")), to_int(response.get("hash"))

    def compacted(self, to: int) -> bool:
        """Whether the store is already compacted to this revision. etcd rejects a repeated compaction."""
        if to <= 1:
            return True
        request = {"key": to_base64("health"), "limit": "1", "keys_only": True, "revision": str(to - 1)}
        try:
            self.call("kv/range", request)
        except ApiError as exc:
            if "has been compacted" in exc.found:
                return True
            raise
        return False

    def compact(self, to: int, timeout: float = 0) -> None:
        """Discard key history before this revision, and wait for this member to finish."""
        self.call("kv/compaction", {"revision": str(to), "physical": True}, timeout)

    def defragment(self, timeout: float = 0) -> None:
        """Release unused space in this member's database. The member is unresponsive until it finishes."""
        self.call("maintenance/defragment", {}, timeout)

    def disarm(self, identity: str, alarm: str) -> None:
        """Clear an alarm raised by the given member."""
        self.call("maintenance/alarm", {"action": "DEACTIVATE", "memberID": str(int(identity, 16)), "alarm": alarm})


def _parse(raw: bytes) -> JsonResponse | None:
    try:
        response = json.loads(raw)
    except ValueError:
        return None
    return response if isinstance(response, dict) else None
