# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What happens when an admission policy denies the cluster's test pods."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.workload_admission import check_workload
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.probe_manifests import ProbeSpec
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.probe_pods import ProbePods
from tests.unit.doubles.api import FakeApi, reply

POLICY = "pods \"web\" is forbidden: ValidatingAdmissionPolicy 'team' with binding 'team' denied request: no label"
WEBHOOK = 'admission webhook "validate.example.com" denied the request: no label'
BUILT_IN = (
    "minimum cpu usage per Container is 50m, but request is 10m",
    "memory max limit to request ratio per Pod is 2, but provided ratio is 4.000000",
    "image policy webhook backend denied one or more images: unsigned",
    "pod tolerations (possibly merged with namespace default tolerations) conflict with its cluster whitelist",
)
BROKEN = 'Internal error occurred: failed calling webhook "validate.example.com": connection refused'


def denying(denied: str, message: str) -> FakeApi:
    """Refuses to create anything under a path that ends with `denied`."""
    return FakeApi().on("POST *", lambda request: request.body).on(f"POST *{denied}", reply(422, {"message": message}))


@pytest.mark.parametrize(
    ("message", "status"),
    [(POLICY, "warn"), (WEBHOOK, "warn"), (BROKEN, "fail"), *((message, "warn") for message in BUILT_IN)],
)
def test_verify_warns_about_a_policy_and_fails_for_a_broken_webhook(message: str, status: str) -> None:
    probes = ProbePods(lambda: denying("/pods", message), ProbeSpec("quorum-verify-1", "agnhost"))
    (row,) = probes.rows(lambda _excluded: ["w1"], ["w1"], late=False)
    assert (row.status, "were not tested" in row.found) == (status, status == "warn")
    assert message in row.found


@pytest.mark.parametrize(
    ("denied", "kind"), [("/pods", "Pod"), ("/deployments", "Deployment"), ("/namespaces", "Namespace")]
)
def test_a_change_of_the_pod_network_is_refused_without_its_test_pods(denied: str, kind: str) -> None:
    with pytest.raises(RefusedError) as refusal:
        check_workload(denying(denied, POLICY), "agnhost")
    assert (refusal.value.where.split()[0], refusal.value.found) == (kind, POLICY)


@pytest.mark.parametrize(("denied", "message"), [("/default/pods", POLICY), ("/services", '"web" already exists')])
def test_what_is_specific_to_a_stand_in_namespace_is_no_refusal(denied: str, message: str) -> None:
    check_workload(denying(denied, message), "agnhost")
