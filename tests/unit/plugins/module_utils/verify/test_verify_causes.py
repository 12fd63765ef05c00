# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which failure is reported as the cause, which are blocked by it, and when a suspect counts."""

from __future__ import annotations

from collections.abc import Sequence

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify import causes as subject


def fail(check: str, about: str, found: str = "broken") -> Row:
    return Row(check, about, "fail", found)


def suspect(check: str, about: str, found: str = "odd") -> Row:
    return subject.suspect(check, about, found, "")


def outcome(rows: Sequence[Row]) -> list[str]:
    return [
        f"{row['status']} {row['check']} {row['subject']}" + (f" < {row['blocked_by']}" if "blocked_by" in row else "")
        for row in subject.causes_first([row.result() for row in rows])
    ]


NOT_READY = fail("nodes", "w1", "not Ready: PLEG is not healthy")
NO_QUORUM = fail("etcd", "cluster", "quorum is lost")
NO_API = fail("api", "https://192.0.2.11:6443, https://192.0.2.12:6443", "No API endpoint answered")
CASES = {
    "a hung runtime": (
        [fail("probe pods", "w1"), NOT_READY, suspect("containerd", "w1")],
        ["fail containerd w1", "fail nodes w1 < containerd (w1)", "fail probe pods w1 < containerd (w1)"],
    ),
    "a kubelet that exits without its runtime": (
        [fail("services", "w1", "kubelet is activating"), suspect("containerd", "w1")],
        ["fail containerd w1", "fail services w1 < containerd (w1)"],
    ),
    "an APIService without a Service": (
        [fail("aggregated apis", "v1.a", "is unavailable (ServiceNotFound)"), fail("scheduling", "kube-scheduler")],
        ["fail scheduling kube-scheduler", "fail aggregated apis v1.a"],
    ),
    "a suspect alone": ([suspect("kube-scheduler", "cp1")], ["warn kube-scheduler cp1"]),
    "two suspects": (
        [suspect("disks", "w1"), suspect("kubelet", "w1")],
        ["warn disks w1", "warn kubelet w1"],
    ),
    "a suspect on another host": ([suspect("kubelet", "w10"), NOT_READY], ["warn kubelet w10", "fail nodes w1"]),
    "a suspect behind another": (
        [suspect("memory", "cp1"), suspect("kube-scheduler", "cp1"), fail("scheduling", "kube-scheduler")],
        ["fail memory cp1", "fail kube-scheduler cp1 < memory (cp1)", "fail scheduling kube-scheduler < memory (cp1)"],
    ),
    "the other component": (
        [suspect("kube-controller-manager", "cp1"), fail("scheduling", "kube-scheduler")],
        ["warn kube-controller-manager cp1", "fail scheduling kube-scheduler"],
    ),
    "an unused hint": ([subject.hint("mtu", "w2", "1400", ""), NOT_READY], ["fail nodes w1"]),
    "a hint at one end of a connection": (
        [fail("large packets", "w1 -> w2 (IPv6)"), subject.hint("mtu", "w2", "1400", "")],
        ["fail mtu w2", "fail large packets w1 -> w2 (IPv6) < mtu (w2)"],
    ),
    "independent causes come before all symptoms": (
        [fail("add-on proofs", "traefik"), fail("large packets", "w1 -> w2"), fail("scheduling", "kube-scheduler")],
        [
            "fail scheduling kube-scheduler",
            "fail large packets w1 -> w2",
            "fail add-on proofs traefik < scheduling (kube-scheduler)",
        ],
    ),
    "a full etcd": (
        [fail("probe pods", "quorum-verify-1"), fail("etcd", "cp1", "raises the alarm NOSPACE")],
        ["fail etcd cp1", "fail probe pods quorum-verify-1 < etcd (cp1)"],
    ),
    "a lost quorum keeps its next step": (
        [NO_API, fail("etcd", "cp1", "unhealthy: timed out"), NO_QUORUM, suspect("etcd process", "cp2")],
        [
            "fail etcd process cp2",
            "fail etcd cluster",
            "fail etcd cp1 < etcd (cluster)",
            f"fail api {NO_API.subject} < etcd (cluster)",
        ],
    ),
    "one API server does not explain the VIP": (
        [fail("api", "VIP", "https://vip the VIP does not work, but the API servers do"), fail("api", "cp1")],
        ["fail api cp1", "fail api VIP"],
    ),
    "the load balancers": (
        [
            fail("api", "VIP", "https://vip the VIP does not work, but the API servers do"),
            suspect("api access", "w1"),
            NOT_READY,
            fail("services", "lb1", "haproxy is failed"),
        ],
        [
            "fail services lb1",
            "fail api VIP < services (lb1)",
            "fail api access w1 < services (lb1)",
            "fail nodes w1 < services (lb1)",
        ],
    ),
    "an expired certificate": (
        [fail("services", "w1", "kubelet is activating"), fail("certificates", "w1, w2", "kubelet-client: expired")],
        ["fail certificates w1, w2", "fail services w1 < certificates (w1, w2)"],
    ),
    "a certificate that is still valid": (
        [fail("certificates", "w1", "kubelet-client: expires in 2 days"), NOT_READY],
        ["fail nodes w1", "fail certificates w1"],
    ),
    "each stopped service needs its own start": (
        [fail("services", "w1", "kubelet is inactive"), fail("services", "w1", "containerd is inactive"), NOT_READY],
        ["fail services w1", "fail services w1", "fail nodes w1 < services (w1)"],
    ),
    "an unfinished operation has cordoned the workers": (
        [fail("capacity", "w1"), suspect("unfinished", "cp1, w1")],
        ["fail unfinished cp1, w1", "fail capacity w1 < unfinished (cp1, w1)"],
    ),
    "a wrong version is not a symptom": (
        [fail("nodes", "w1", "runs v1.35.4, expected v1.36.3"), suspect("kubelet", "w1")],
        ["warn kubelet w1", "fail nodes w1"],
    ),
    "failures of one check do not block each other": (
        [fail("pod network", "w1 -> w2"), fail("pod network", "w2 -> cp1")],
        ["fail pod network w1 -> w2", "fail pod network w2 -> cp1"],
    ),
}


@pytest.mark.parametrize(("rows", "expected"), CASES.values(), ids=CASES)
def test_causes_come_before_symptoms(rows: list[Row], expected: list[str]) -> None:
    assert outcome(rows) == expected


def test_layers_name_only_layers() -> None:
    known = [layer.name for layer in subject.LAYERS]
    assert len(set(known)) == len(known)
    assert {name for layer in subject.LAYERS for name in (*layer.on_host, *layer.anywhere)} <= set(known)


def test_no_suspect_fails_a_cluster_that_works() -> None:
    rows = [suspect(layer.check or layer.name, "w1", "not Ready expired alarm") for layer in subject.LAYERS]
    assert {row["status"] for row in subject.causes_first([row.result() for row in rows])} == {"warn"}


def test_an_advisory_diagnosis_explains_a_failure_but_causes_none() -> None:
    past = Row("restarts", "cp1", "warn", "3 times")
    rows = subject.advisory([fail("disks", "w1"), suspect("kube-scheduler", "cp1"), past])
    assert outcome(rows) == ["warn disks w1"]
    assert outcome([*rows, NOT_READY]) == ["fail disks w1", "fail nodes w1 < disks (w1)"]


def test_current_problems_leave_out_symptoms() -> None:
    rows = [Row("vip", "vip", "ok", ""), Row("zones", "cp1", "warn", ""), NOT_READY, fail("hosts", "w1")]
    problems = subject.problems(subject.causes_first([row.result() for row in rows]))
    assert [row["check"] for row in problems] == ["hosts", "zones"]


@pytest.mark.parametrize(
    ("rows", "notes"),
    [
        ([NO_API], ["not checked, because the check api failed: nodes, probe pods, pod network, service, dns"]),
        ([fail("api", "cp1"), NOT_READY], []),
        ([fail("probe pods", "w1")], ["not checked, because the check probe pods failed: pod network, service, dns"]),
    ],
)
def test_checks_that_could_not_start_are_named(rows: list[Row], notes: list[str]) -> None:
    assert subject.untested([row.result() for row in rows]) == notes
