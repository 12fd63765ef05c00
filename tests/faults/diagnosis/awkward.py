# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""verify and rolling_restart raise no false alarm on a cluster that is awkward but healthy."""

from __future__ import annotations

from functools import partial

from tests.e2e.support import Run, Site
from tests.faults.diagnosis.awkward_cluster import CORDONED, DEAD_OUTSIDER, FULL, READY_OUTSIDER, AwkwardCluster
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.steps import Passed, problem_of

VERIFY = "playbooks/verify.yml"
RESTARTED = ("cp1", "w2")
WARNINGS = {("probe pods", FULL), ("nodes", CORDONED), ("nodes", READY_OUTSIDER), ("nodes", DEAD_OUTSIDER)}
SETUP = (
    "In steps 2 and 3, one node is full, one cordoned and two tainted. Two Node objects without a "
    "kubelet are outside the inventory, one of them Ready. There are finished pods, one with CoreDNS's label, and a "
    "webhook behind an ExternalName Service, which no request calls. Each new namespace gets a LimitRange and a "
    "default-deny NetworkPolicy. flannel does not enforce that policy."
)


def warnings(run: Run) -> set[tuple[str, str]]:
    return {(row["check"], row["subject"]) for row in run.verify["rows"] if row["status"] == "warn"}


def check_report(run: Run, expected: set[tuple[str, str]], pairs: int) -> str:
    """A run that passes without testing the network would prove nothing."""
    if problem := problem_of(run):
        return problem
    checks = {"probe pods", "nodes", "coredns", "system pods", "workload", "admission", "webhooks", "capacity"}
    if (found := {warning for warning in warnings(run) if warning[0] in checks}) != expected:
        return f"expected the warnings {sorted(expected)}, found {sorted(found)}"
    network = [row["found"] for row in run.verify["rows"] if row["check"] == "pod network"]
    if network != [f"{pairs} of {pairs} responded"]:
        return f"expected {pairs} pairs of nodes, found {network}"
    return Passed(f"{pairs} pairs of nodes tested")


def verify(site: Site) -> str:
    cluster = AwkwardCluster(site)
    with cluster.arranged():
        # Pods that all start at once could be admitted before the LimitRange exists.
        result = check_report(site.play(VERIFY, "-e", "verify_pods_at_once=2"), WARNINGS, 12)
    return result if result or cluster.fitted else "no probe pod met the LimitRange"


def processes(site: Site) -> set[tuple[str, str]]:
    kubelets = {(node, site.on(node, "systemctl", "show", "-p", "InvocationID", "kubelet")) for node in RESTARTED}
    return {*kubelets, ("kube-apiserver", site.on(RESTARTED[0], "pgrep", "-x", "kube-apiserver"))}


def restart(site: Site) -> str:
    before = processes(site)
    with AwkwardCluster(site).arranged():
        options = f"nodes={','.join(RESTARTED)} restart_kubelet=true restart_pods=kube-apiserver"
        result = check_report(site.play("rolling_restart", "-e", options), WARNINGS, 12)
    unchanged = sorted(name for name, _identity in before & processes(site))
    return result if result or not unchanged else f"not restarted: {unchanged}"


def steps(site: Site) -> Steps:
    """These need a cluster that has had no fault, because they expect no other warning."""
    return [
        ("`verify` passes, and warns only about the full, cordoned and extra nodes", partial(verify, site)),
        ("`rolling_restart` restarts an API server and the kubelets of cp1 and w2", partial(restart, site)),
        ("with everything undone, `verify` tests all nodes", lambda: check_report(site.play(VERIFY), set(), 20)),
    ]
