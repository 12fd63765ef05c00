# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Put causes before symptoms. Pure.

LAYERS lists what can break, from the machine up, and which other layers stop working as a result. A failure that an
earlier one explains is blocked by it.

A suspect is an observation that may be harmless or already over, such as a daemon that did not respond once. It becomes
a failure only if a check that depends on it fails, so it never fails a cluster that works.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ..common.report_rows import Row

# A Row as results have it.
Result = Mapping[str, Any]
# A layer's name and a host, or "" for any subject.
Target = tuple[str, str]
# How much verify diagnoses: nothing, without affecting the outcome, or everything.
NONE, ADVISORY, FULL = "none", "advisory", "full"
DEPTHS = [NONE, ADVISORY, FULL]


@dataclass(frozen=True)
class Layer:
    name: str
    # The layers that a failure of this one breaks on the same host, and anywhere.
    on_host: tuple[str, ...] = ()
    anywhere: tuple[str, ...] = ()
    # Its rows have this check, by default the layer's name, and their "subject: found" matches the pattern.
    check: str = ""
    pattern: str = ""
    # Whether its next step matters even if the cause is known.
    is_never_blocked: bool = False

    def has(self, row: Result) -> bool:
        is_same_check = row["check"] == (self.check or self.name)
        return is_same_check and bool(re.search(self.pattern, f"{row['subject']}: {row['found']}"))


ADDONS = ("add-ons", "aggregated apis", "add-on proofs")
TRAFFIC = ("pod network", "large packets", "service", "dns", "upstream dns")
PODS = ("system pods", "nodes", "node conditions", "probe pods", *TRAFFIC)
CONTROL_PLANE_CHECKS = ("etcd process", "etcd", "kube-apiserver", "api", "kube-controller-manager", "kube-scheduler")
NODE = ("containerd", "kubelet", "kubelet api", "kube-proxy", "running pods", *CONTROL_PLANE_CHECKS, *PODS)
MACHINE = ("balancer services", "runtime service", "services", *NODE)
DAEMONS = (
    "containerd", "kubelet", "kube-proxy", "coredns", "api access", "etcd process", "kube-apiserver",
    "kube-controller-manager", "kube-scheduler",
)  # fmt: skip
LEADERS = ("controllers", "scheduling")
NEW_PODS = ("workload", "probe pods", *ADDONS)
WRITES = ("kube-controller-manager", "kube-scheduler", *LEADERS, "nodes", "system pods", "coredns", *NEW_PODS)
VIP = ("vip", "vip endpoint", "outside vip", "outside endpoint")
API = ("kube-apiserver", "api", "api endpoint", "api access", "endpoint name", "proxy upstream", *VIP, *WRITES)
PROXY_CLIENTS = ("api access", "kube-proxy", "proxy pods", *PODS)
# These authenticate with a service account's token.
TOKEN_CLIENTS = ("kube-proxy", "proxy pods", "system pods", "coredns", "service", "dns", *NEW_PODS)
ONLY_OUTSIDE, NO_API_SERVER = "only clients outside the cluster are affected", "no API server"
# One that only expires soon breaks nothing yet.
INVALID_CERTIFICATE = "expired|not valid before|etcd-\\w+: is not valid for|is absent|is damaged|not signed"

LAYERS = (
    Layer("hosts", (*MACHINE, "backups")),
    Layer("addresses", MACHINE),
    Layer("disks", ("certificates", *MACHINE), ("backups",)),
    Layer("files", ("certificates", "services", "static pods", *NODE), ("api endpoint",)),
    Layer("swap", ("services", "kubelet"), check="memory", pattern="swap is on"),
    Layer("memory", MACHINE),
    Layer("clocks", ("certificates", *MACHINE), LEADERS),
    Layer("outdated filter", (), ("kubelet api", *TRAFFIC), "packet filter", "has missed a change"),
    Layer("kernel", ("probe pods", *TRAFFIC)),
    Layer("agreement", ("certificates", *CONTROL_PLANE_CHECKS, "kubelet api"), ("token keys", *TOKEN_CLIENTS)),
    Layer("token keys", (), TOKEN_CLIENTS),
    Layer("certificates", ("services", *NODE), ("api endpoint",), pattern=INVALID_CERTIFICATE),
    Layer("balancer services", ("local proxy",), VIP, "services", "haproxy|keepalived"),
    Layer("suspended balancer", ("local proxy",), VIP, "daemons", "haproxy|keepalived"),
    Layer("runtime service", ("services", *NODE), check="services", pattern="containerd"),
    # Nothing starts a service that was stopped, so no other failure explains it.
    Layer("stopped services", NODE, check="services", pattern="is inactive|is not installed"),
    Layer("daemons", NODE),
    # A kubelet that starts without its runtime exits.
    Layer("containerd", ("services", *NODE)),
    Layer("services", NODE),
    Layer("kubelet", NODE),
    Layer("static pods", (*CONTROL_PLANE_CHECKS, "nodes"), ("etcd cluster", "api endpoint")),
    Layer("manifests", ("running pods", "api version", *CONTROL_PLANE_CHECKS)),
    Layer("running pods"),
    Layer("api version"),
    Layer("etcd data", CONTROL_PLANE_CHECKS),
    Layer("etcd alarm", (), API, "etcd", "alarm"),
    Layer("etcd process", CONTROL_PLANE_CHECKS, ("etcd cluster",)),
    Layer("etcd cluster", (), ("etcd", *API), "etcd", "^cluster: ", is_never_blocked=True),
    Layer("etcd", CONTROL_PLANE_CHECKS, pattern="unhealthy|not a member"),
    # A control plane's other components connect to its own API server.
    Layer("kube-apiserver", (*CONTROL_PLANE_CHECKS, "api access", "nodes"), ("api endpoint",)),
    Layer(
        "api",
        (*CONTROL_PLANE_CHECKS, "api access", "nodes"),
        ("api endpoint",),
        pattern=r"^(?!VIP: |cluster: )[^\s/]+: ",
    ),
    Layer("api endpoint", (), API, "api", "^(?!VIP: .*the VIP does not work)"),
    Layer("outside vip", (), ("outside endpoint",), "vip", ONLY_OUTSIDE),
    Layer("outside endpoint", check="api", pattern=ONLY_OUTSIDE),
    Layer("endpoint name"),
    Layer("vip", (), ("vip endpoint", "api access")),
    Layer("vip endpoint", (), ("api access", "nodes", "kube-proxy", "service"), "api"),
    Layer("backends", (), ("api access",)),
    Layer("proxy upstream", PROXY_CLIENTS, check="local proxy", pattern=NO_API_SERVER),
    Layer("local proxy", PROXY_CLIENTS),
    Layer("api access", PODS),
    Layer("api service"),
    Layer("kube-controller-manager", (), ("controllers", "workload")),
    Layer("kube-scheduler", (), ("scheduling", "workload")),
    Layer("controllers", (), ("coredns", "service", "dns", *NEW_PODS)),
    Layer("scheduling", (), ("coredns", "workload", *ADDONS)),
    Layer("kube-proxy", ("service", "dns")),
    Layer("node conditions", PODS),
    Layer("proxy daemon set", (), ("coredns", "service", "dns"), "system pods", "^kube-proxy: "),
    Layer("network daemon set", (), PODS[1:], "system pods", "^pod network: "),
    Layer("proxy pods", ("service", "dns"), check="system pods", pattern=": kube-proxy"),
    Layer("system pods", PODS),
    Layer("nodes", PODS, pattern="not Ready|not in the cluster"),
    Layer("unfinished", (), ("capacity",)),
    Layer("capacity", (), ("coredns", *ADDONS)),
    Layer("admission", (), ("coredns", *NEW_PODS)),
    Layer("workload", (), ADDONS),
    Layer("pod addresses", ("probe pods",), pattern="new pods"),
    Layer("probe pods"),
    Layer("pod network", (), ("coredns", *TRAFFIC, *ADDONS)),
    Layer("mtu", ("large packets",)),
    Layer("large packets", (), ADDONS),
    Layer("coredns", (), ("dns", "upstream dns")),
    Layer("service", ("dns",), ADDONS),
    Layer("dns", (), ("upstream dns", "add-on proofs")),
    Layer("search domains", (), ("upstream dns",)),
    Layer("upstream dns"),
    Layer("network policies"),
    Layer("proxy mode"),
    Layer("exposure"),
    Layer("packet filter"),
    Layer("kubelet api"),
    Layer("add-ons"),
    # No other failure deletes a Service.
    Layer("orphaned apis", check="aggregated apis", pattern="ServiceNotFound"),
    Layer("aggregated apis"),
    Layer("add-on proofs"),
    Layer("backups"),
)
OTHER = Layer("other")
# The checks that have no row if this one fails.
STOPPED_BY = {
    "api": ("nodes", "probe pods", "pod network", "service", "dns"),
    "probe pods": ("pod network", "service", "dns"),
}


def suspect(check: str, subject: str, found: str, step: str, evidence: Iterable[str] = ()) -> Row:
    """A warning that becomes a failure if it explains one."""
    return Row(check, subject, "warn", found, step, evidence=tuple(evidence), suspect=True)


def hint(check: str, subject: str, found: str, step: str) -> Row:
    """A suspect that is not reported unless it explains a failure."""
    return Row(check, subject, "ok", found, step, suspect=True)


def advisory(rows: Iterable[Row]) -> list[Row]:
    """For the end of another playbook: the rows can explain a failure, but not cause one. The past is left out."""
    return [
        replace(row, status="warn" if row.status == "fail" else "ok", patience=0.0, suspect=True)
        for row in rows
        if row.status == "fail" or row.suspect
    ]


def has_failed_instance(row: Result) -> bool:
    """A daemon that is down causes only a warning while other instances do its work."""
    return bool(row["status"] == "fail" or (row["status"] == "warn" and row["check"] in DAEMONS))


def layer_of(row: Result) -> Layer:
    return next((layer for layer in LAYERS if layer.has(row)), OTHER)


def hosts_of(row: Result) -> list[str]:
    """A subject can be a host, a list of hosts or a connection such as "w1 -> w2 (IPv6)"."""
    return re.findall(r"(?<!\S)\w[\w.-]*", row["subject"])


def _effects(layer: Layer, row: Result) -> list[Target]:
    return [
        *((name, host) for name in layer.on_host for host in hosts_of(row)),
        *((name, "") for name in layer.anywhere),
    ]


def _places(layer: Layer, row: Result) -> list[Target]:
    return [(layer.name, host) for host in (*hosts_of(row), "")]


def causes_first(rows: Sequence[Result]) -> list[dict[str, Any]]:
    """Decide about the suspects, and move the failures to the end: first the causes, then those with `blocked_by`."""
    ranks = {layer.name: rank for rank, layer in enumerate((*LAYERS, OTHER))}
    results = [dict(row) for row in rows]
    candidates = [(layer_of(row), row) for row in results if row["status"] == "fail" or row.get("suspect")]
    candidates.sort(key=lambda candidate: ranks[candidate[0].name])
    failures = _with_confirmed_suspects(candidates)
    _mark_blocked(failures)
    others = [row for row in results if row["status"] == "warn" or (row["status"] == "ok" and not row.get("suspect"))]
    ordered = others + sorted((row for _layer, row in failures), key=lambda row: "blocked_by" in row)
    return [{key: value for key, value in row.items() if key != "suspect"} for row in ordered]


def _with_confirmed_suspects(candidates: Sequence[tuple[Layer, dict[str, Any]]]) -> list[tuple[Layer, dict[str, Any]]]:
    """Work from the symptoms down, so that a suspect can be confirmed through another one."""
    broken: set[Target] = set()
    for layer, row in reversed(candidates):
        if any(target in broken and target[0] != layer.name for target in _effects(layer, row)):
            row["status"] = "fail"
        if row["status"] == "fail":
            broken.update(_places(layer, row))
    return [(layer, row) for layer, row in candidates if row["status"] == "fail"]


def _mark_blocked(failures: Sequence[tuple[Layer, dict[str, Any]]]) -> None:
    """Name the root cause, not the failure in between."""
    roots: dict[Target, str] = {}
    for layer, row in failures:
        root = next((roots[place] for place in _places(layer, row) if place in roots), "")
        if root and not layer.is_never_blocked:
            row["blocked_by"] = root
        for target in _effects(layer, row):
            if target[0] != layer.name:
                roots.setdefault(target, row.get("blocked_by") or f"{row['check']} ({row['subject']})")


def problems(rows: Sequence[Result]) -> list[Result]:
    """The failures that nothing else explains, then the warnings. rows: the result of causes_first."""
    causes = [row for row in rows if row["status"] == "fail" and "blocked_by" not in row]
    return causes + [row for row in rows if row["status"] == "warn"]


def untested(rows: Sequence[Result]) -> list[str]:
    """A note about the checks that could not even start. rows: the result of causes_first."""
    checks, failed = {row["check"] for row in rows}, {row["check"] for row in rows if row["status"] == "fail"}
    for check, dependents in STOPPED_BY.items():
        if check in failed and checks.isdisjoint(dependents):
            return [f"not checked, because the check {check} failed: {', '.join(dependents)}"]
    return []
