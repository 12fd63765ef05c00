# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""With admission policies or bad input, a playbook either works or is refused before its first change.

The tests run on the cluster of test_site.py and leave it healthy.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import contextmanager

from kubernetes.client import ApiException

from tests.e2e.observer import Manifest, Observer
from tests.e2e.support import Site
from tests.e2e.upgrading import ALL_UP, members, state

RESTART = ("playbooks/rolling_restart.yml", "-e", "nodes=cp1")
API = "admissionregistration.k8s.io/v1"
DENIED = "denied request"
# Dry runs of these objects show whether a policy is in effect.
POD_SPEC = {"restartPolicy": "Never", "containers": [{"name": "probe", "image": "none"}]}
JOB = {
    "apiVersion": "batch/v1",
    "kind": "Job",
    "metadata": {"name": "probe", "namespace": "kube-system"},
    "spec": {"template": {"spec": POD_SPEC}},
}
POD = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "probe", "namespace": "kube-public"}, "spec": POD_SPEC}
CONFIG_MAP = {
    "apiVersion": "v1",
    "kind": "ConfigMap",
    "metadata": {"name": "kubeadm-config", "namespace": "kube-system", "annotations": {"probe": "1"}},
}


def is_denied(api: Observer, probe: Manifest) -> bool:
    try:
        api.apply(probe, dry_run=True)
    except ApiException as exc:
        if DENIED not in str(exc):
            raise
        return True
    return False


def wait_until(site: Site, probe: Manifest, *, denied: bool) -> None:
    """Each API server loads a policy independently, so all of them are probed."""
    deadline = time.monotonic() + 120
    for node in (name for name in site.cluster.names if name.startswith("cp")):
        with site.api(server=f"https://{site.settings.node(node).address}:6443") as api:
            while is_denied(api, probe) != denied:
                assert time.monotonic() < deadline, f"{node} has not loaded the policy change"
                time.sleep(1)


@contextmanager
def team_label_required(site: Site, group: str, resource: str, operation: str, probe: Manifest) -> Iterator[None]:
    """A policy that denies this operation on objects without the label `team`."""
    rule = {"apiGroups": [group], "apiVersions": ["v1"], "operations": [operation], "resources": [resource]}
    expression = "has(object.metadata.labels) && 'team' in object.metadata.labels"
    specs = {
        "ValidatingAdmissionPolicy": {
            "matchConstraints": {"resourceRules": [rule]},
            "validations": [{"expression": expression}],
        },
        "ValidatingAdmissionPolicyBinding": {"policyName": "team", "validationActions": ["Deny"]},
    }
    items = [{"apiVersion": API, "kind": kind, "metadata": {"name": "team"}, "spec": specs[kind]} for kind in specs]
    with site.api() as api:
        for item in items:
            api.apply(item)
    try:
        wait_until(site, probe, denied=True)
        yield
    finally:
        with site.api() as api:
            for item in items:
                api.delete(item)
        wait_until(site, probe, denied=False)


def assert_refused(site: Site, says: str, *command: str) -> None:
    before = state(site), members(site), site.cluster.processes()
    for mode in (("--check",), ()):
        run = site.play(*command, *mode)
        assert run.status != 0, run.end()
        assert says in " ".join(run.text.split()), run.end()
    assert (state(site), members(site), site.cluster.processes()) == before


def test_rolling_restart_works_under_a_policy_that_denies_jobs(site: Site) -> None:
    """kubeadm's upgrade preflight creates a Job, and would run when cp1 is already cordoned and drained."""
    with team_label_required(site, "batch", "jobs", "CREATE", JOB):
        for mode in (("--check",), ()):
            run = site.play(*RESTART, "-e", "verify_probe_pods=false", *mode)
            assert run.status == 0, run.end()
    assert "Run kubeadm upgrade apply" in run.text
    assert run.verify["ok"] is True
    found = state(site)
    assert not any(cordoned or marked for _version, cordoned, marked in found["nodes"].values())
    assert found["backends"] == dict.fromkeys(site.cluster.names, ALL_UP)


def test_rolling_restart_is_refused_if_kubeadm_could_not_store_its_configuration(site: Site) -> None:
    with team_label_required(site, "", "configmaps", "UPDATE", CONFIG_MAP):
        assert_refused(site, "An admission policy denies this request", *RESTART)


def test_denied_test_pods_are_a_warning_for_verify_and_stop_a_change_of_the_pod_network(site: Site) -> None:
    with team_label_required(site, "", "pods", "CREATE", POD):
        run = site.play("playbooks/verify.yml")
        checked = site.play("playbooks/upgrade_cni.yml", "--check")
    assert run.status == 0, run.end()
    assert [row["status"] for row in run.verify["rows"] if row["check"] == "probe pods"] == ["warn"]
    assert checked.status != 0
    assert "denies the test workload" in checked.text, checked.end()


def test_a_working_control_plane_is_not_wiped_if_it_could_not_join_again(site: Site) -> None:
    """Too little memory stops only a machine that is about to join."""
    options = "nodes=cp3 replace_anew=true kube_preflight_min_memory_mib_control_plane=99999999"
    assert_refused(site, "FATAL cp3:", "playbooks/replace_node.yml", "-e", options)
