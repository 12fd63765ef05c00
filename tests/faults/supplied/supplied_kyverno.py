# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Kyverno with a fail-closed policy against privileged pods: enforcement, a rolling restart, a restore and removal."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from functools import partial

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi
from tests.faults.addons import addons_availability as availability
from tests.faults.addons.addons import DENIAL
from tests.faults.supplied.supplied_cluster import SuppliedCluster
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.objects import Object, api_object
from tests.faults.support.steps import Failed, Passed, problem_of, refused

NAME, POLICY, EXEMPT = "kyverno", "no-privileged-pods", "kyverno-exempt"
UNPRIVILEGED = "object.spec.containers.all(c, !c.?securityContext.?privileged.orValue(false))"
RESOURCE_WEBHOOK = "validatingwebhookconfiguration/kyverno-resource-validating-webhook-cfg"
PROBE_PAUSE = 0.2


def pod_policy(expression: str) -> Object:
    """It does not set failurePolicy, so it fails closed."""
    pods = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE", "UPDATE"], "resources": ["pods"]}
    spec = {
        "validationActions": ["Deny"],
        "matchConstraints": {"resourceRules": [pods]},
        "validations": [{"expression": expression, "message": f"containers {DENIAL}"}],
    }
    return api_object("policies.kyverno.io/v1", "ValidatingPolicy", POLICY, spec=spec)


def submit_privileged_pod(api: KubeApi, image: str) -> str:
    """The outcome of a dry run: denied by the policy, admitted, or rejected for another reason."""
    container = {"name": "policy", "image": image, "securityContext": {"privileged": True}}
    pod = api_object("v1", "Pod", "policy", spec={"containers": [container]})
    response = api.raw("POST", "/api/v1/namespaces/default/pods", pod, query={"dryRun": "All"}, retry=False)
    if response.status == 201:
        return "admitted"
    return "denied" if DENIAL.encode() in response.body else "rejected"


class KyvernoSteps:
    def __init__(self, cluster: SuppliedCluster) -> None:
        self.cluster, self.site = cluster, cluster.site

    def install(self) -> str:
        return self.cluster.install([NAME], {NAME: {"exempt_namespaces": [EXEMPT]}})

    def with_policy(self, step: Callable[[], str]) -> str:
        """Install Kyverno if it is missing, enforce the policy, and run the step."""
        if self.cluster.records().get(NAME) != "applied" and (problem := self.install()):
            return problem
        self.site.apply(pod_policy(UNPRIVILEGED))
        self.cluster.wait("The policy", lambda: not self.cluster.policy())
        return step()

    def exempt(self) -> str:
        failure_policy = self.cluster.field(NAME, RESOURCE_WEBHOOK, ".webhooks[*].failurePolicy").split()
        if "Fail" not in failure_policy:
            return f"no webhook fails closed: {failure_policy}"
        self.site.apply(api_object("v1", "Namespace", EXEMPT))
        self.cluster.wait("Its ServiceAccount", partial(self.cluster.field, EXEMPT, "sa/default", ".metadata.name"))
        problem = self.cluster.denial(EXEMPT, "--privileged") or self.cluster.denial(NAME, "--privileged")
        self.site.kubectl("delete", "namespace", EXEMPT, "--wait=false")
        return problem

    def rolling_restart(self) -> str:
        api, outcomes = availability.connect(self.site), Counter[str]()
        with availability.polling(
            lambda: outcomes.update([submit_privileged_pod(api, self.cluster.image)]), PROBE_PAUSE
        ):
            run = availability.play(self.site, "rolling_restart", "-e", "restart_kubelet=true")
        note = (
            f"of {outcomes.total()} privileged pods, {outcomes['denied']} were denied by the policy, "
            f"{outcomes['rejected']} were rejected with another error, and {outcomes['admitted']} were admitted"
        )
        problem = problem_of(run) or self.cluster.policy()
        if not problem and (outcomes["admitted"] or not outcomes["denied"]):
            problem = "the policy was not enforced throughout the run"
        return Failed(problem, note) if problem else Passed(note)

    def weaken_policy(self) -> None:
        """The webhook stays, so the restore both starts and ends under it."""
        self.site.apply(pod_policy("true"))
        self.cluster.wait("The weakened policy", lambda: not self.cluster.denial("default", "--privileged"))

    def remove(self) -> str:
        reports = partial(self.site.kubectl, "get", "policyreports", "--all-namespaces", "-o", "name")
        self.cluster.wait("A policy report", reports)
        refusal = self.cluster.remove(NAME)
        if problem := refused(refusal, f"ValidatingPolicy {POLICY}"):
            return problem
        if "PolicyReport" in refusal.text:
            return "the refusal asks to delete reports that Kyverno generates"
        self.site.kubectl("delete", "validatingpolicy", POLICY)
        return self.cluster.uninstall(NAME) or self.cluster.denial("default", "--privileged")


def steps(cluster: SuppliedCluster) -> Steps:
    kyverno = KyvernoSteps(cluster)
    restore = partial(cluster.restore_under_policy, kyverno.weaken_policy)
    under_policy: Steps = [
        ("Kyverno denies a privileged pod, except in system namespaces and `exempt_namespaces`", kyverno.exempt),
        ("`rolling_restart` under Kyverno's fail-closed policy, which is enforced throughout", kyverno.rolling_restart),
        ("`restore_etcd` under Kyverno's fail-closed policy undoes a change to that policy", restore),
        ("`remove_addon` refuses Kyverno while a policy exists, then removes it and its webhooks", kyverno.remove),
    ]
    return [
        ("`site` installs Kyverno, and `verify` runs its proof", kyverno.install),
        *((name, partial(kyverno.with_policy, step)) for name, step in under_policy),
    ]
