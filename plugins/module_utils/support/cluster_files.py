# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect the API's part of a support bundle. Only what these tables list is collected."""

from __future__ import annotations

import heapq
import re
from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from itertools import islice
from typing import Any, Callable
from urllib.parse import quote

from ..common.secret_names import is_secret
from ..common.secret_text import hide_directives
from ..common.text_tables import aligned
from ..common.times import format_time, try_parse_time
from ..common.unchecked import base64_text, mapping, rows
from ..errors import ApiError, UnreachableError
from ..kube.client import KubeApi
from .contents import PARTIAL, TABLE_HEADER, BundlePart, TimeSpan
from .redaction import credentials_in

# These are requested as the columns of `kubectl get -o wide`, which have no environment, arguments or annotations.
TABLES = (
    "/api/v1/namespaces",
    "/api/v1/nodes",
    "/api/v1/persistentvolumeclaims",
    "/api/v1/persistentvolumes",
    "/api/v1/pods",
    "/api/v1/services",
    "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations",
    "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations",
    "/apis/apiregistration.k8s.io/v1/apiservices",
    "/apis/apps/v1/daemonsets",
    "/apis/apps/v1/deployments",
    "/apis/certificates.k8s.io/v1/certificatesigningrequests",
    "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases",
    "/apis/policy/v1/poddisruptionbudgets",
)
AS_TABLE = "application/json;as=Table;v=v1;g=meta.k8s.io"
# The key to collect of each ConfigMap in kube-system.
CONFIG_MAPS = {
    "coredns": "Corefile",
    "kube-proxy": "config.conf",
    "kubeadm-config": "ClusterConfiguration",
    "kubelet-config": "kubelet",
}
MOST_OBJECTS = 20000
# The API cannot select events by time, so all are read, up to this number.
MOST_EVENTS_READ = 200000
# These keys of a Secret hold ordinary words or public data, which must stay readable in the logs.
PUBLIC_KEYS = (
    "auth-extra-groups",
    "ca.crt",
    "description",
    "expiration",
    "namespace",
    "tls.crt",
    "token-id",
    "username",
)
# A longer value is an archive, such as a Helm release. Its encoded form is recognized by its shape.
LONGEST_SECRET = 16384
# kubeadm's list of a component's flags, and one entry of it.
EXTRA_ARGS = re.compile(r"(?m)^( *)extraArgs:\n(?:\1[ -].*\n?)*")
FLAG = re.compile(r"(?m)^(?P<dash> *- )name: (?P<name>.*)\n *value: (?P<value>.*)")


def _table(api: KubeApi, path: str) -> str:
    lines: list[list[str]] = []
    for page in api.whole_pages(path, accept=AS_TABLE):
        if not lines:
            lines.append(
                [TABLE_HEADER, *(str(column["name"]).upper() for column in rows(page.get("columnDefinitions")))]
            )
        for row in rows(page.get("rows")):
            if len(lines) > MOST_OBJECTS:
                return "\n".join([*aligned(lines), f"{PARTIAL}first {MOST_OBJECTS} are listed]", ""])
            namespace = mapping(mapping(row.get("object")).get("metadata")).get("namespace", "-")
            lines.append([namespace, *map(str, row["cells"])])
    return "\n".join([*aligned(lines), ""])


def _event_line(event: Mapping[str, Any], span: TimeSpan) -> str:
    """An event that repeats is included if its repetitions overlap the time span."""
    first = try_parse_time(event.get("firstTimestamp") or event.get("eventTime"))
    last = try_parse_time(mapping(event.get("series")).get("lastObservedTime") or event.get("lastTimestamp")) or first
    if last is None or last.timestamp() < span.since or (first or last).timestamp() > span.until:
        return ""
    subject = mapping(event.get("involvedObject"))
    name = "/".join(filter(None, (subject.get("namespace"), subject.get("name"))))
    head = f"{format_time(last)} {event.get('type')} {event.get('reason')} {subject.get('kind')} {name}"
    return f"{head} (x{event.get('count') or 1}): {' '.join(str(event.get('message', '')).split())}\n"


def _events(api: KubeApi, path: str, span: TimeSpan) -> str:
    """The newest events of the time span, in order. Each line starts with its time."""
    events = api.pages(path)
    lines = (_event_line(event, span) for event in islice(events, MOST_EVENTS_READ))
    newest = heapq.nlargest(MOST_OBJECTS + 1, filter(None, lines))
    text = "".join(reversed(newest[:MOST_OBJECTS]))
    if len(newest) > MOST_OBJECTS:
        text += f"{PARTIAL}newest {MOST_OBJECTS} are listed]\n"
    if next(events, None):
        text += f"{PARTIAL}first {MOST_EVENTS_READ} were read, by namespace and name]\n"
    return text


def _by_namespace(resource: str, namespaces: Sequence[str]) -> dict[str, str]:
    """The API path for each file. In separate files, these objects cannot be displaced by a busy namespace."""
    return {
        f"namespaces/{namespace}/{resource}.txt": f"/api/v1/namespaces/{quote(namespace, safe='')}/{resource}"
        for namespace in namespaces
    }


def _readable_flag(flag: re.Match[str]) -> str:
    """Every `value:` is hidden later, so a harmless flag moves its value next to its name."""
    is_harmless = not is_secret(flag["name"], flag["value"].strip("\"'"))
    return f"{flag['dash']}{flag['name']}: {flag['value']}" if is_harmless else flag[0]


def _config_map(api: KubeApi, name: str) -> str:
    config_map = api.find(f"/api/v1/namespaces/kube-system/configmaps/{name}") or {}
    text = str(mapping(config_map.get("data")).get(CONFIG_MAPS[name], ""))
    if name == "coredns":
        return hide_directives(text)
    return EXTRA_ARGS.sub(lambda flags: FLAG.sub(_readable_flag, flags[0]), text)


def _secret_values(api: KubeApi, namespace: str) -> Iterator[str]:
    for secret in api.pages(f"/api/v1/namespaces/{quote(namespace, safe='')}/secrets"):
        for key, value in mapping(secret.get("data")).items():
            if key not in PUBLIC_KEYS and len(value) <= LONGEST_SECRET:
                text = base64_text(value)
                yield from (text.strip(), *credentials_in(text))


def collect_cluster(api: KubeApi, span: TimeSpan, namespaces: Sequence[str]) -> tuple[BundlePart, list[str]]:
    """Also returns the values of the Secrets that the pods of these namespaces can log, so that they can be removed."""
    part = BundlePart()
    secrets: list[str] = []
    tables = {f"{path.rpartition('/')[2]}.txt": path for path in TABLES} | _by_namespace("pods", namespaces)
    # The events of nodes are stored in the namespace default.
    events = _by_namespace("events", [*namespaces, "default"]) | {"events.txt": "/api/v1/events"}
    readers: dict[str, Callable[[], str]] = {name: partial(_table, api, path) for name, path in tables.items()}
    try:
        # This comes first, because an API server without etcd answers nothing else.
        readiness = api.raw("GET", "/readyz", query={"verbose": "true"}, retry=False)
        part.files["readyz.txt"] = readiness.body.decode("utf-8", "replace")
        try:
            for namespace in namespaces:
                secrets += _secret_values(api, namespace)
        except ApiError as exc:
            if readiness.status != 200:
                raise
            part.gaps.append(f"events and ConfigMaps are left out, because the Secrets cannot be read: {exc.found}")
        else:
            readers |= {f"configmaps/{name}.txt": partial(_config_map, api, name) for name in CONFIG_MAPS}
            readers |= {name: partial(_events, api, path, span) for name, path in events.items()}
        for name, read in readers.items():
            try:
                part.files[name] = read()
            except ApiError as exc:
                part.gaps.append(f"{name}: {exc.found}")
    except (ApiError, UnreachableError) as exc:
        part.gaps.append(f"{exc.what}: {exc.found}")
    return part, secrets
