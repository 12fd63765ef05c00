# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Kubernetes API for unit tests: the real client, connected to a server in memory."""

from __future__ import annotations

import copy
import json
import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone
from email.utils import format_datetime
from fnmatch import fnmatchcase
from http import HTTPStatus
from typing import TYPE_CHECKING, Any, Union
from urllib.parse import parse_qsl, urlsplit

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import MERGE, KubeApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import Request, Response, SendError
from tests.unit.doubles.api_objects import Object, is_collection, is_listed, is_selected, merged, namespace_of
from tests.unit.doubles.clock import FakeClock

# The lane `pythons` also runs this file on Python 3.9.
if TYPE_CHECKING:
    from typing import Self

ENDPOINT = "https://192.0.2.1:6443"
# The server's time when its clock reads 0.
START = datetime(2026, 1, 1, tzinfo=timezone.utc)
# These lists grow with the cluster, unless they select one workload, node or object.
LONG_LIST = re.compile(r"/(api|apis/events\.k8s\.io)/v1(/namespaces/kube-system)?/(pods|events)")
NARROW_FIELD = re.compile(r"(spec\.nodeName|\.name|\.uid)=[^,]")


@dataclass(frozen=True)
class ApiRequest:
    endpoint: str
    method: str
    # The path with its query.
    target: str
    body: Object
    # As the client has sent it.
    raw: Request

    @property
    def headers(self) -> Mapping[str, str]:
        return self.raw.headers

    @property
    def path(self) -> str:
        return urlsplit(self.target).path

    @property
    def query(self) -> dict[str, str]:
        return dict(parse_qsl(urlsplit(self.target).query))

    @property
    def dry_run(self) -> bool:
        """If a deletion has options in its body, the API server ignores its query."""
        return "dryRun" in (self.body if self.method == "DELETE" and self.body else self.query)

    @property
    def lists_without_bound(self) -> bool:
        """With resourceVersion=0, the API server ignores the limit."""
        query = self.query
        is_paged = "limit" in query and query.get("resourceVersion") != "0"
        is_narrow = query.get("labelSelector") or NARROW_FIELD.search(query.get("fieldSelector", ""))
        return self.method == "GET" and bool(LONG_LIST.fullmatch(self.path)) and not (is_paged or is_narrow)

    def __str__(self) -> str:
        return f"{self.method} {self.path}"


# An object, the items of a list, a whole response, or an error to raise. None passes the request on.
Answer = Union[Object, list[Object], Response, BaseException, None]
Handler = Union[Answer, Callable[[ApiRequest], Answer]]


def reply(status: int, body: Object | None = None, **headers: str) -> Response:
    return Response(status, HTTPStatus(status).phrase, json.dumps(body or {}).encode(), headers)


class FakeApi(KubeApi):
    """Stores `objects` by path. It has no defaults, validation, admission or controllers: script those with `on`.

    It is also a Transport, for code that builds its own client. Without a timeout, the client does not retry.
    """

    def __init__(
        self,
        objects: Mapping[str, Object] | None = None,
        *,
        endpoints: Sequence[str] = (ENDPOINT,),
        timeout: float = 0,
        dry_run: bool = False,
    ) -> None:
        self.clock = FakeClock()
        super().__init__(
            self, endpoints, timeout=timeout, dry_run=dry_run, clock=self.clock.now, sleep=self.clock.sleep
        )
        self.objects: dict[str, Any] = dict(objects or {})
        self.requests: list[ApiRequest] = []
        self.down = False
        self.start_time = START
        # The most items that a paged list returns at once.
        self.page_size = 500
        self._scripts: list[tuple[str, str, list[Handler]]] = []

    def on(self, pattern: str, *handlers: Handler, endpoint: str = "*") -> Self:
        """Answer the requests that match, such as "POST */eviction", with each handler in turn. The last repeats.

        A later call takes precedence over an earlier one, and over the stored objects.
        """
        self._scripts.insert(0, (pattern, endpoint, list(handlers)))
        return self

    def add(self, collection: str, *objects: Object) -> Self:
        """Store objects under their names."""
        self.objects |= {f"{collection}/{obj['metadata']['name']}": obj for obj in objects}
        return self

    def read_only(self) -> Self:
        """Fail the test on any request that is not a GET."""
        return self.on("[!G]*", lambda request: AssertionError(f"{request} is not a read"))

    def sent(self, pattern: str) -> list[ApiRequest]:
        return [request for request in self.requests if fnmatchcase(str(request), pattern)]

    @property
    def writes(self) -> list[ApiRequest]:
        return [request for request in self.requests if request.method != "GET"]

    @property
    def time(self) -> datetime:
        return self.start_time + timedelta(seconds=self.clock.time)

    def send(self, endpoint: str, request: Request) -> Response:
        body = json.loads(request.body or "{}")
        received = ApiRequest(endpoint, request.method, request.target, body, request)
        self.requests.append(received)
        assert not received.lists_without_bound, f"{received.target} lists all pods or events at once: use pages()"
        if self.down:
            raise SendError("connection refused")
        answer = self._scripted(received)
        answer = self.serve(received) if answer is None else answer
        if isinstance(answer, BaseException):
            raise answer
        if not isinstance(answer, Response):
            answer = reply(200, {"items": answer} if isinstance(answer, list) else answer)
        headers = {"date": format_datetime(self.time, usegmt=True), **answer.headers}
        return Response(answer.status, answer.reason, answer.body, headers)

    def _scripted(self, request: ApiRequest) -> Answer:
        for pattern, endpoint, handlers in self._scripts:
            if fnmatchcase(str(request), pattern) and fnmatchcase(request.endpoint, endpoint):
                handler = handlers.pop(0) if len(handlers) > 1 else handlers[0]
                answer = handler(request) if callable(handler) else handler
                if answer is not None:
                    return answer
        return None

    def serve(self, request: ApiRequest) -> Object | Response:
        """Carry out a request on the stored objects. A handler can call this, and then react."""
        current: Object | None = self.objects.get(request.path)
        if request.method == "POST":
            return self._create(request)
        if current is None:
            if request.method == "GET" and is_collection(request.path):
                return self._list(request)
            return {} if request.path == "/version" else reply(404, {"message": "not found"})
        if request.method == "GET":
            return copy.deepcopy(current)
        return {"PATCH": self._patch, "DELETE": self._delete}[request.method](request, current)

    def _list(self, request: ApiRequest) -> Object:
        query = request.query
        items = [obj for path, obj in self.objects.items() if is_listed(path, request.path) and is_selected(obj, query)]
        start = int(query.get("continue", 0))
        end = start + min(int(query["limit"]), self.page_size) if "limit" in query else len(items)
        return {"items": items[start:end], "metadata": {"continue": str(end) if items[end:] else ""}}

    def _create(self, request: ApiRequest) -> Object | Response:
        path = f"{request.path}/{request.body['metadata']['name']}"
        if path in self.objects:
            return reply(409, {"message": "already exists"})
        metadata = {"resourceVersion": "1", **({"namespace": namespace_of(path)} if namespace_of(path) else {})}
        created: Object = merged(request.body, {"metadata": metadata})
        if not request.dry_run:
            self.objects[path] = created
        return created

    def _patch(self, request: ApiRequest, current: Object) -> Object | Response:
        version = current.get("metadata", {}).get("resourceVersion")
        if request.body.get("metadata", {}).get("resourceVersion", version) != version:
            return reply(409, {"message": "the object has been modified"})
        patched: Object = merged(current, request.body, by_name=request.headers["Content-Type"] != MERGE)
        if version and patched != current:
            patched["metadata"]["resourceVersion"] = str(int(version) + 1)
        if not request.dry_run:
            self.objects[request.path] = patched
        return patched

    def _delete(self, request: ApiRequest, current: Object) -> Object | Response:
        uid = request.body.get("preconditions", {}).get("uid")
        if uid and uid != current["metadata"].get("uid"):
            return reply(409, {"message": "the UID in the precondition does not match"})
        if not request.dry_run:
            del self.objects[request.path]
        return current
