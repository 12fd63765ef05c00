# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rewrite objects without changing them, so that the API server encrypts them with its current key.

An empty patch is enough: the API server writes an object whenever its stored value would change, which is the case if
it was encrypted with another key. Only metadata is requested, so Secret contents never leave the API server.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any, Protocol
from urllib.parse import quote

from ..common.next_steps import RUN_THIS_AGAIN, NextStep, Rerun
from ..errors import ApiError, InputError
from ..kube.client import EXPIRED, fresh_token
from ..kube.https import Response

PAGE_SIZE = 500
MAX_ATTEMPTS = 5
MERGE = "application/merge-patch+json"
_META = "application/json;as=PartialObjectMetadata{};g=meta.k8s.io;v=v1"
ACCEPT_ONE, ACCEPT_LIST = _META.format(""), _META.format("List")
NOT_FOUND, CONFLICT = 404, 409
Object = dict[str, Any]


class RewriteApi(Protocol):
    """The part of the Kubernetes client that is needed here."""

    def get(self, path: str) -> Object: ...

    def raw(
        self,
        method: str,
        path: str,
        body: Object | None = None,
        *,
        query: Mapping[str, str] | None = None,
        content_type: str = ...,
        accept: str = ...,
    ) -> Response: ...

    def parsed(self, response: Response, method: str, path: str) -> Object:
        """The object in a response. Raises ApiError for any other response."""


@dataclass
class RewriteCounts:
    """Object counts for one resource."""

    seen: int = 0
    rewritten: int = 0
    current: int = 0  # already encrypted with the current key
    gone: int = 0


@dataclass(frozen=True)
class ResourceKind:
    """The API path of a resource."""

    base: str
    plural: str
    namespaced: bool

    def path(self, metadata: Mapping[str, Any]) -> str:
        name = quote(metadata["name"], safe="")
        if not self.namespaced:
            return f"{self.base}/{self.plural}/{name}"
        return f"{self.base}/namespaces/{quote(metadata['namespace'], safe='')}/{self.plural}/{name}"


def find_resource(api: RewriteApi, resource: str) -> ResourceKind:
    """Look up a resource named as in the encryption configuration, such as secrets or deployments.apps."""
    plural, _dot, group = resource.partition(".")
    base = "/api/v1"
    if group:
        try:
            base = f"/apis/{api.get(f'/apis/{group}')['preferredVersion']['groupVersion']}"
        except ApiError as exc:
            if exc.status != NOT_FOUND:
                raise
            raise _unknown_resource(resource) from None
    for entry in api.get(base).get("resources") or []:
        if entry["name"] == plural:
            return ResourceKind(base, plural, bool(entry["namespaced"]))
    raise _unknown_resource(resource)


def _unknown_resource(resource: str) -> InputError:
    return InputError(
        f"The API has no resource named {resource}",
        where="the encryption configuration",
        found="an unknown resource",
        next_step=NextStep(
            "If no such objects are stored, remove it from the encryption configuration. Then ", RUN_THIS_AGAIN
        ),
    )


def list_metadata(api: RewriteApi, kind: ResourceKind) -> Iterator[Object]:
    """The metadata of all objects, page by page."""
    path, continuation = f"{kind.base}/{kind.plural}", ""
    while True:
        query = {"limit": str(PAGE_SIZE), **({"continue": continuation} if continuation else {})}
        response = api.raw("GET", path, query=query, accept=ACCEPT_LIST)
        if response.status == EXPIRED and continuation:
            # Objects created in between already use the current key. Without a token, the list restarts.
            continuation = fresh_token(response)
            continue
        page = api.parsed(response, "GET", path)
        yield from (item["metadata"] for item in page.get("items") or [])
        continuation = (page.get("metadata") or {}).get("continue") or ""
        if not continuation:
            return


def rewrite_objects(api: RewriteApi, kind: ResourceKind) -> RewriteCounts:
    """Rewrite all objects of a resource. Safe to rerun, because finished objects are not written again."""
    counts = RewriteCounts()
    for metadata in list_metadata(api, kind):
        counts.seen += 1
        _rewrite_object(api, kind.path(metadata), str(metadata["resourceVersion"]), counts)
    return counts


def check_rewrite(api: RewriteApi, kind: ResourceKind) -> RewriteCounts:
    """Count the objects using a dry-run client, and raise if the API would reject any update."""
    return RewriteCounts(seen=rewrite_objects(api, kind).seen)


def _rewrite_object(api: RewriteApi, path: str, version: str, counts: RewriteCounts) -> None:
    """Patch exactly the version that was read. If the object changed since, its new version is patched."""
    for _attempt in range(MAX_ATTEMPTS):
        body: Object = {"metadata": {"resourceVersion": version}}
        response = api.raw("PATCH", path, body, content_type=MERGE, accept=ACCEPT_ONE)
        if response.status == NOT_FOUND:
            counts.gone += 1
            return
        if response.status != CONFLICT:
            after = str(api.parsed(response, "PATCH", path)["metadata"]["resourceVersion"])
            counts.rewritten += after != version
            counts.current += after == version
            return
        response = api.raw("GET", path, accept=ACCEPT_ONE)
        if response.status == NOT_FOUND:
            counts.gone += 1
            return
        version = str(api.parsed(response, "GET", path)["metadata"]["resourceVersion"])
    raise ApiError(
        "An object changes too often to be rewritten",
        status=CONFLICT,
        where=path,
        found=f"{MAX_ATTEMPTS} conflicts",
        next_step=NextStep(Rerun(), ". Finished objects are not written again"),
    )
