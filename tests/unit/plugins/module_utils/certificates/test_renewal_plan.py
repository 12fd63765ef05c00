# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster's certificate renewal plan: order, safety checks and refusals."""

from __future__ import annotations

import json
from datetime import timedelta
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.host_renewal_plan import (
    CaStatus,
    KubeletCredentials,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.renewal_plan import (
    EXPIRED,
    NOTHING,
    ROLLING,
    HostRenewal,
    host_roles,
    plan_renewal,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Playbook, alternatives_of
from tests.unit.fake_renewal_host import NOW, STACKED, FakeRenewalHost

PLANES = ("cp1", "cp2", "cp3")
DEAD = "no API server answers"


def host(name: str, days: float = 10, roles: tuple[str, ...] = STACKED, **more: Any) -> HostRenewal:
    """A host whose certificates expire in this many days."""
    fake = FakeRenewalHost(roles=roles, left=timedelta(days=days), kubelet=more.pop("kubelet", None))
    plan = fake.plan()
    return HostRenewal(name, roles, plan.as_dict(), tuple(plan.steps()), **{"api_ready": True, **more})


def away(name: str) -> HostRenewal:
    return HostRenewal(name, STACKED, error="no route to host")


def test_nothing_due() -> None:
    plan = plan_renewal([host(name, 200) for name in PLANES])
    assert (plan.mode, plan.can_start, dict(plan.groups)) == (NOTHING, False, {})
    assert plan.report == ("no certificate is due",)


def test_leader_is_last_and_drained_control_planes_first() -> None:
    plan = plan_renewal([host("cp1"), host("cp2"), host("cp3", drained_on=("lb1",))], leader="cp1")
    assert plan.mode == ROLLING
    assert plan.groups["kube_renew_control_plane"] == ("cp3", "cp2", "cp1")
    assert plan.groups["kube_renew_files"] == ()
    assert "cp3: put back into service on lb1" in plan.report


def test_drained_control_plane_is_put_back_into_service() -> None:
    plan = plan_renewal([host("cp1", 200), host("cp2", 200, drained_on=("lb2",)), host("cp3", 200)])
    assert plan.can_start
    assert plan.groups["kube_renew_control_plane"] == ("cp2",)


def test_with_expired_certificates_files_come_before_restarts() -> None:
    plan = plan_renewal([host("cp1", -1), host("cp2"), host("cp3", 200)])
    assert (plan.mode, plan.api_down) == (EXPIRED, False)
    assert plan.groups["kube_renew_files"] == ("cp1", "cp2")


def test_working_api_keeps_its_safety_checks() -> None:
    """Only the admin certificate has expired, so the API is up but rejects this client."""
    assert not plan_renewal(
        [host("cp1", -1), host("cp2", 200), host("cp3", 200)], api_error="401 Unauthorized"
    ).api_down


def test_api_server_with_an_expired_certificate_does_not_work() -> None:
    plan = plan_renewal([host(name, -1) for name in PLANES], api_error=DEAD)
    assert (plan.mode, plan.api_down, plan.refusals) == (EXPIRED, True, ())
    assert plan.groups["kube_renew_files"] == PLANES


def test_dead_api_with_valid_certificates_is_refused() -> None:
    plan = plan_renewal([host(name, api_ready=False) for name in PLANES], api_error=DEAD)
    assert not plan.can_start
    assert "no certificate has expired" in plan.refusals[0]


@pytest.mark.parametrize(("gone", "stage"), [(0, "pods"), (1, "clients"), (2, "")])
def test_dead_cluster_restarts_only_what_its_quorum_allows(gone: int, stage: str) -> None:
    hosts = [host(name, -1) for name in PLANES[gone:]] + [away(name) for name in PLANES[:gone]]
    plan = plan_renewal(hosts, api_error=DEAD)
    assert plan.can_start
    assert plan.groups.get("kube_renew_files", ()) == PLANES[gone:]
    assert (plan.stages[0] if plan.groups.get("kube_renew_control_plane") else "") == stage


@pytest.mark.parametrize(("allow_downtime", "stage"), [(False, "clients"), (True, "pods")])
def test_the_only_member_restarts_only_with_consent(allow_downtime: bool, stage: str) -> None:
    assert plan_renewal([host("cp1", -1)], api_error=DEAD, allow_downtime=allow_downtime).stages == [stage, "proof"]


def test_refusal_of_one_host_stops_all() -> None:
    bad = host("cp2")
    assert bad.plan is not None
    refusing = HostRenewal("cp2", STACKED, {**bad.plan, "refusals": ["the CA ca expired"]}, bad.steps, api_ready=True)
    plan = plan_renewal([host("cp1"), refusing, host("cp3")])
    assert plan.refusals == ("cp2: the CA ca expired",)
    assert not plan.can_start


def test_kubelets_are_last() -> None:
    ended = KubeletCredentials(has_conf=True, rotated=True, expires=NOW - timedelta(days=1))
    workers = [host("w1", 200, ("worker",), kubelet=ended), host("w2", 200, ("worker",))]
    plan = plan_renewal([host("cp1", 200, kubelet=ended), host("cp2", 200), host("cp3", 200), *workers])
    assert plan.groups["kube_renew_kubelet"] == ("cp1",)
    assert plan.groups["kube_renew_worker"] == ("w1",)
    assert plan.groups["kube_renew_control_plane"] == ()
    assert plan.mode == ROLLING, "a kubelet harms nobody else"


def test_external_etcd_is_renewed_first() -> None:
    hosts = [host(name, roles=("control_plane",)) for name in PLANES] + [
        host(n, roles=("etcd",)) for n in ("e1", "e2", "e3")
    ]
    plan = plan_renewal(hosts, leader="e1")
    assert plan.groups["kube_renew_etcd"] == ("e2", "e3", "e1")
    assert list(plan.groups).index("kube_renew_etcd") < list(plan.groups).index("kube_renew_control_plane")


def test_unreachable_host_is_reported() -> None:
    plan = plan_renewal([host("cp1"), host("cp2"), away("cp3")])
    assert "cp3: could not be checked: no route to host" in plan.report
    assert "cp3" not in plan.groups["kube_renew_control_plane"]


def test_each_changed_host_is_in_one_group() -> None:
    plan = plan_renewal([host("cp1", -1), host("cp2"), host("cp3", 200)])
    assert set(plan.groups["kube_renew"]) == {"cp1", "cp2"}
    assert "kube_renew_dead" not in plan.groups
    dead = plan_renewal([host(name, -1) for name in PLANES], api_error=DEAD)
    assert dead.groups["kube_renew_dead"] == dead.groups["kube_renew"] == PLANES


def test_waits_longer_while_expired_certificates_fail_the_check() -> None:
    rolling, expired = plan_renewal([host("cp1")]), plan_renewal([host("cp1", -1)])
    dead = plan_renewal([host("cp1", -1)], api_error=DEAD)
    assert [plan.gate_seconds for plan in (rolling, expired, dead)] == [60, 300, 30]
    assert (rolling.stages, expired.stages) == (["files", "pods", "proof"], ["pods", "proof"])


def test_etcd_client_certificate_comes_from_a_reachable_machine() -> None:
    machines = [HostRenewal("e1", ("etcd",), error="no route to host"), host("e2", roles=("etcd",))]
    assert plan_renewal([host("cp1", roles=("control_plane",)), *machines]).etcd_source == "e2"
    assert plan_renewal([host("cp1")]).etcd_source == ""


def test_roles_of_a_host() -> None:
    assert host_roles(["cp1"], ["cp1"], ["w1"]) == {"cp1": ["control_plane", "etcd"], "w1": ["worker"]}
    assert host_roles(["cp1"], ["e1"], []) == {"cp1": ["control_plane"], "e1": ["etcd"]}


def test_the_refusal_of_a_host_keeps_its_action() -> None:
    fake = FakeRenewalHost()
    fake.cas["ca"] = CaStatus(NOW, False)
    plan = plan_renewal([HostRenewal("cp1", STACKED, json.loads(json.dumps(fake.plan().as_dict())), api_ready=True)])
    assert alternatives_of(plan.refusals[0]) == ((Playbook("rotate_ca", rotate_mode="extend"),),)
