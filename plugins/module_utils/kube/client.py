# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A small Kubernetes API client with endpoint failover, bounded retries, server-side apply and dry run.

It uses only the standard library, so the same modules run on the controller or delegated to any node.
"""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime, timezone
from email.utils import parsedate_to_datetime
from typing import Any, Protocol
from urllib.parse import quote, urlencode, urlsplit

from ..common.next_steps import OR, NextStep, Playbook, Rerun, SetVariable
from ..errors import ApiError, InputError, UnreachableError
from . import admission, json_text
from .discovery import Discovery, Resource
from .https import HttpsTransport, Request, Response, SendError, tls_context
from .kubeconfig import KubeConfig, load

FIELD_MANAGER = "quorum.kubeadm"
JSON = "application/json"
MERGE = "application/merge-patch+json"
APPLY = "application/apply-patch+yaml"
# These mean that the API server is starting or overloaded, or that etcd has just changed leader.
TRANSIENT = frozenset({429, 500, 502, 503, 504})
# These mean that the credentials are invalid, or lack a permission.
REJECTED = frozenset({401, 403})
WITHOUT_ETCD = "it denies every request, because it has not been able to read its RBAC rules from etcd"
TOKEN_TYPE = "bootstrap.kubernetes.io/token"  # noqa: S105 - a type name, not a secret
PAGE_SIZE = "500"
UNAUTHORIZED, EXPIRED = 401, 410
FIRST_PAUSE, LONGEST_PAUSE = 0.2, 2.0
ARGUMENTS: dict[str, dict[str, Any]] = {
    "kubeconfig": {"type": "path", "required": True},
    "endpoints": {"type": "list", "elements": "str", "default": []},
    "timeout": {"type": "int", "default": 30},
}
Object = dict[str, Any]

_NEXT = {
    401: "The client certificate or token has expired or belongs to another cluster. Copy "
    "/etc/kubernetes/admin.conf from a control plane again",
    403: "This kubeconfig's user does not have the permission. Use the admin.conf of a control plane",
    409: NextStep("The object was changed at the same time by something else. ", Rerun().saying("Run this again")),
}
_NEXT_TRANSIENT = "Check the API server on that host (/readyz?verbose and its log), its etcd and its webhooks"


class Transport(Protocol):
    """Sends one request to one endpoint. Raises SendError if there is no response."""

    def send(self, endpoint: str, request: Request) -> Response: ...


def open_api(params: Mapping[str, Any], dry_run: bool, read_seconds: float = 0) -> KubeApi:
    """Create a client from a module's parameters (see ARGUMENTS). read_seconds: replaces the limit for a response."""
    config = load(params["kubeconfig"])
    transport = HttpsTransport(tls_context(config), config.tls_server_name, read_seconds)
    return api_for(config, params["endpoints"] or [], transport, timeout=params["timeout"], dry_run=dry_run)


def api_for(
    config: KubeConfig, endpoints: Sequence[str], transport: Transport, *, timeout: float, dry_run: bool
) -> KubeApi:
    """Create a client that uses the kubeconfig's token, if any. The transport handles client certificates."""
    headers = {"Authorization": f"Bearer {config.token}"} if config.token else {}
    return KubeApi(transport, endpoints or [config.server], headers=headers, timeout=timeout, dry_run=dry_run)


class KubeApi:
    """A client for one cluster. In a dry run, the server validates every change but does not persist it.

    A retried request may arrive twice. create() recognizes its own object, and everything else is idempotent.
    """

    def __init__(
        self,
        transport: Transport,
        endpoints: Sequence[str],
        *,
        headers: Mapping[str, str] | None = None,
        timeout: float = 30.0,
        dry_run: bool = False,
        clock: Callable[[], float] = time.monotonic,
        sleep: Callable[[float], None] = time.sleep,
    ) -> None:
        self._transport = transport
        self._endpoints = [_endpoint(url) for url in endpoints]
        self._headers = {"User-Agent": FIELD_MANAGER, **(headers or {})}
        self._timeout = timeout
        self.dry_run = dry_run
        self._clock = clock
        self._sleep = sleep
        self._failures: dict[str, SendError] = {}
        self.server_time: datetime | None = None
        self._discovery = Discovery(self.get)

    @property
    def endpoint(self) -> str:
        """The endpoint to try first, which is the last one that responded."""
        return self._endpoints[0]

    def raw(
        self,
        method: str,
        path: str,
        body: Object | None = None,
        *,
        query: Mapping[str, str] | None = None,
        content_type: str = JSON,
        accept: str = JSON,
        retry: bool = True,
    ) -> Response:
        """Send a request. Retries until the timeout if no endpoint responds or the error is transient."""
        parameters = dict(query or {})
        if self.dry_run and method != "GET":
            parameters["dryRun"] = "All"
            # If the body has options, the API server ignores dryRun in the query and really deletes the object.
            if method == "DELETE":
                body = {"kind": "DeleteOptions", "apiVersion": "v1", **(body or {}), "dryRun": ["All"]}
        target = f"{path}?{urlencode(parameters)}" if parameters else path
        payload = None if body is None else json_text.encode(body)
        headers = {**self._headers, "Accept": accept}
        headers |= {} if payload is None else {"Content-Type": content_type}
        until, pause = self._clock() + self._timeout, FIRST_PAUSE
        while True:
            answer = self._try_endpoints(Request(method, target, payload, headers))
            final = answer is not None and answer.status not in TRANSIENT
            timed_out = self._clock() + pause > until
            if answer is not None and (final or timed_out or not retry):
                return answer
            if answer is None and (timed_out or all(failure.certificate for failure in self._failures.values())):
                raise self._unreachable()
            self._sleep(pause)
            pause = min(pause * 2, LONGEST_PAUSE)

    def get(self, path: str, query: Mapping[str, str] | None = None) -> Object:
        return self.parsed(self.raw("GET", path, query=query), "GET", path)

    def find(self, path: str) -> Object | None:
        """Read one object; None when it does not exist."""
        response = self.raw("GET", path)
        return None if response.status == 404 else self.parsed(response, "GET", path)

    def list(self, path: str, query: Mapping[str, str] | None = None) -> list[Object]:
        """List a collection with a single request. Pods and events need a narrow selector, or `pages`."""
        items: list[Object] = self.get(path, query).get("items") or []
        return items

    def pages(self, path: str, query: Mapping[str, str] | None = None) -> Iterator[Object]:
        """List a collection that may be large, one page at a time."""
        for page in self.whole_pages(path, query):
            yield from page.get("items") or ()

    def whole_pages(
        self, path: str, query: Mapping[str, str] | None = None, *, accept: str = JSON, retry: bool = True
    ) -> Iterator[Object]:
        """The responses of a paged list. A list that outlives etcd's history continues at the current revision."""
        token = ""
        while True:
            parameters = {**(query or {}), "limit": PAGE_SIZE, **({"continue": token} if token else {})}
            response = self.raw("GET", path, query=parameters, accept=accept, retry=retry)
            if response.status == EXPIRED and (fresh := fresh_token(response)) not in ("", token):
                token = fresh
                continue
            page = self.parsed(response, "GET", path)
            yield page
            if not (token := str((page.get("metadata") or {}).get("continue") or "")):
                return

    def create(self, path: str, body: Object) -> Object:
        """Create an object. An identical existing object is taken to be the result of an earlier attempt."""
        response = self.raw("POST", path, body)
        if response.status == 409:
            existing = self.find(f"{path}/{quote(body['metadata']['name'], safe='')}")
            if existing is not None and _covers(existing, body):
                return existing
        return self.parsed(response, "POST", path)

    def patch(self, path: str, body: Object, content_type: str = MERGE) -> Object:
        """Patch an object. If the body has metadata.resourceVersion, the patch fails once the object has changed."""
        response = self.raw("PATCH", path, body, query={"fieldManager": FIELD_MANAGER}, content_type=content_type)
        return self.parsed(response, "PATCH", path)

    def resource(self, obj: Object) -> Resource:
        """The resource for this object's kind. Raises ApiError with status 404 when the API does not know the kind."""
        return self._discovery.resource(obj)

    def apply(self, obj: Object, dry_run: bool = False) -> Object:
        """Server-side apply as FIELD_MANAGER. Takes over fields of other managers."""
        path = self.resource(obj).path(obj)
        query = {"fieldManager": FIELD_MANAGER, "force": "true"}
        if dry_run:
            query["dryRun"] = "All"
        return self.parsed(self.raw("PATCH", path, obj, query=query, content_type=APPLY), "PATCH", path)

    def delete(self, path: str, uid: str = "") -> bool:
        """Delete an object, and with `uid` only that instance of it. Returns False if it does not exist."""
        body: Object = {"kind": "DeleteOptions", "apiVersion": "v1", "propagationPolicy": "Background"}
        if uid:
            body["preconditions"] = {"uid": uid}
        response = self.raw("DELETE", path, body)
        if response.status == 404:
            return False
        self.parsed(response, "DELETE", path)
        return True

    def now(self) -> datetime:
        """Return the API server's time. It checks expiry against its own clock, which may differ from ours."""
        if self.server_time is None:
            self.get("/version")
        return self.server_time or datetime.now(timezone.utc)

    def _try_endpoints(self, request: Request) -> Response | None:
        """Try the endpoints in order. A transient error or a 401 is returned only if no endpoint does better.

        A single API server rejects valid credentials if its clock or its CA file is wrong.
        """
        self._failures = {}
        transient = None
        rejections: list[tuple[str, Response]] = []
        endpoints = list(self._endpoints)
        for url in self._transport.in_order(endpoints) if isinstance(self._transport, HttpsTransport) else endpoints:
            try:
                answer = self._send(url, request)
            except SendError as exc:
                self._failures[url] = exc
                continue
            if answer.status == UNAUTHORIZED:
                rejections.append((url, answer))
            elif answer.status in TRANSIENT:
                transient = answer
            else:
                return self._stick_to(url, answer)
        return self._stick_to(*rejections[0]) if rejections and not transient else transient

    def _stick_to(self, url: str, answer: Response) -> Response:
        """Try this endpoint first from now on, so that a dead VIP costs one timeout per module, not one per request."""
        self._endpoints.remove(url)
        self._endpoints.insert(0, url)
        self.server_time = _date(answer.headers.get("date")) or self.server_time
        return answer

    def _send(self, url: str, request: Request) -> Response:
        """An API server that has started without etcd denies the administrator too. It counts as down."""
        base = urlsplit(url).path
        request = replace(request, target=base + request.target)
        answer = self._transport.send(url, request)
        if not _is_denied(answer):
            return answer
        # Kubernetes' built-in roles let every user read this path.
        if _is_denied(self._transport.send(url, Request("GET", f"{base}/version", None, request.headers))):
            raise SendError(WITHOUT_ETCD)
        # The server may have read its rules between the two requests.
        return self._transport.send(url, request)

    def _unreachable(self) -> UnreachableError:
        failed = [url for url in self._endpoints if url in self._failures]
        found = "; ".join(f"{url}: {self._failures[url].reason}" for url in failed)
        if any(failure.certificate for failure in self._failures.values()):
            advice = "Check the address: a certificate from another CA means another cluster, or not an API server"
        elif any(failure.reason == WITHOUT_ETCD for failure in self._failures.values()):
            advice = NextStep("The kubeconfig is not the cause. Find out why etcd is down: ", Playbook("verify"))
        else:
            advice = NextStep(
                "Check that an API server is running and can be reached from here",
                OR,
                ". If this machine cannot reach it, ",
                SetVariable("kube_api_via"),
                " to a host that can",
            )
        return UnreachableError("No API endpoint answered", where=", ".join(failed), found=found, next_step=advice)

    def parsed(self, response: Response, method: str, path: str) -> Object:
        """Return the object from a successful response. Raises ApiError for any other response."""
        try:
            value = json.loads(response.body)
        except ValueError:
            value = None
        if 200 <= response.status < 300 and isinstance(value, dict):
            return value
        message = value.get("message") if isinstance(value, dict) else None
        status = response.status
        next_step = _NEXT_TRANSIENT if status in TRANSIENT else _NEXT.get(status, "")
        raise ApiError(
            f"The Kubernetes API answered {status} {response.reason} to {method} {path}",
            status=status,
            where=self.endpoint,
            found=str(message or response.body[:200].decode("utf-8", "replace") or "an empty answer"),
            next_step=admission.NEXT_STEP if admission.is_denial(str(message)) else next_step,
        )


def secret_path(name: str = "") -> str:
    """The API path of a Secret in kube-system, or of the collection if no name is given."""
    base = "/api/v1/namespaces/kube-system/secrets"
    return f"{base}/{quote(name, safe='')}" if name else base


def node_path(name: str = "") -> str:
    """The API path of a node, or of the collection if no name is given."""
    return f"/api/v1/nodes/{quote(name, safe='')}" if name else "/api/v1/nodes"


def token_secrets(api: KubeApi) -> list[Object]:
    """The Secrets of all bootstrap tokens."""
    return api.list(secret_path(), {"fieldSelector": f"type={TOKEN_TYPE}"})


def fresh_token(response: Response) -> str:
    """The token for the rest of a list that has outlived etcd's history, which is about 5 minutes. "" if none."""
    try:
        return str(json.loads(response.body)["metadata"].get("continue") or "")
    except (ValueError, KeyError, TypeError, AttributeError):
        return ""


def _is_denied(response: Response) -> bool:
    """Whether authorization has denied a known user. Admission answers 403 too, with other words."""
    return response.status == 403 and b"forbidden: User" in response.body and b"system:anonymous" not in response.body


def _endpoint(url: str) -> str:
    try:
        parts = urlsplit(url)
        good = parts.scheme == "https" and parts.hostname and parts.port != 0 and not (parts.query or parts.username)
    except ValueError:
        good = False
    if not good:
        raise InputError(
            "An API endpoint is not an https URL", found=repr(url), next_step="Write it like https://192.0.2.10:6443"
        )
    return url.rstrip("/")


def _covers(current: Any, desired: Any) -> bool:
    if isinstance(desired, Mapping):
        return isinstance(current, Mapping) and all(_covers(current.get(key), value) for key, value in desired.items())
    return bool(current == desired)


def _date(text: str | None) -> datetime | None:
    try:
        return parsedate_to_datetime(text) if text else None
    except (TypeError, ValueError):
        return None
