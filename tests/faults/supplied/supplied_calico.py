# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Calico in VXLAN mode: installation, NetworkPolicies, node operations and a Kubernetes upgrade."""

from __future__ import annotations

from collections.abc import Collection
from typing import NamedTuple

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from lab.errors import LabError
from lab.podman import exec_argv
from lab.shell import parallel, run
from tests.e2e.observer import ADMIN_CONF
from tests.faults.addons.addons import SECONDS
from tests.faults.install.reset import ResetCampaign
from tests.faults.nodes.losses import ADD, REPLACE, LossCampaign
from tests.faults.supplied.supplied_cluster import CALICO, SuppliedCluster
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.objects import Object, api_object, pod_controller
from tests.faults.support.steps import Passed, problem_of
from tests.faults.upgrade.upgrades import UPGRADE
from tests.lanes import KUBE_VERSION

NAMESPACE = "network-policy"
SERVER, FRIEND, STRANGER = "server", "friend", "stranger"
CLIENTS = (FRIEND, STRANGER)
PORT = 8080
WORKER = "w2"
# The time that Calico gets to apply a policy, or to program the routes to a new node.
SETTLE_SECONDS = 90.0
# What agnhost prints when its packets are dropped.
DROPPED = "TIMEOUT"


class Pod(NamedTuple):
    name: str
    app: str
    node: str
    address: str


def daemon_set(name: str, image: str, *args: str) -> Object:
    """One pod on each worker."""
    pod = {"containers": [{"name": name, "image": image, "args": args}], "terminationGracePeriodSeconds": 1}
    return pod_controller(
        "DaemonSet", name, pod, NAMESPACE, updateStrategy={"rollingUpdate": {"maxUnavailable": "100%"}}
    )


def policy(allowed: Collection[str]) -> Object:
    """Only these clients may connect to the servers."""
    rules = [{"from": [{"podSelector": {"matchLabels": {"app": name}}}], "ports": [{"port": PORT}]} for name in allowed]
    spec = {"podSelector": {"matchLabels": {"app": SERVER}}, "policyTypes": ["Ingress"], "ingress": rules}
    return api_object("networking.k8s.io/v1", "NetworkPolicy", SERVER, NAMESPACE, spec=spec)


class CalicoSteps:
    def __init__(self, cluster: SuppliedCluster) -> None:
        self.cluster, self.site = cluster, cluster.site

    def deploy(self) -> None:
        """Run the servers and clients, with a policy that allows only the friends."""
        image, service = self.cluster.image, {"selector": {"app": SERVER}, "ports": [{"port": PORT}]}
        self.site.apply(
            api_object("v1", "Namespace", NAMESPACE),
            api_object("v1", "Service", SERVER, NAMESPACE, spec=service),
            policy([FRIEND]),
            daemon_set(SERVER, image, "netexec", f"--http-port={PORT}"),
            *(daemon_set(name, image, "pause") for name in CLIENTS),
        )
        self.site.kubectl("-n", NAMESPACE, "rollout", "status", "daemonsets", f"--timeout={SECONDS:.0f}s")

    def pods(self) -> list[Pod]:
        items = self.site.get("-n", NAMESPACE, "pods")["items"]
        return [
            Pod(pod["metadata"]["name"], pod["metadata"]["labels"]["app"], pod["spec"]["nodeName"], address)
            for pod in items
            if (address := pod["status"].get("podIP")) and not pod["metadata"].get("deletionTimestamp")
        ]

    def connect(self, client: Pod, target: str) -> str:
        """Open a connection from a pod. Returns the error, or ""."""
        kubectl = ["kubectl", "--kubeconfig", ADMIN_CONF, "-n", NAMESPACE, "exec", client.name, "--"]
        command = ["/agnhost", "connect", f"{target}:{PORT}", "--timeout=3s"]
        done = run(exec_argv(self.site.settings, self.site.admin, [*kubectl, *command]), check=False)
        return (done.stderr.partition("\n")[0] or f"status {done.returncode}") if done.returncode else ""

    def violations(self, allowed: Collection[str]) -> list[str]:
        """Connect from each client to the Service's name and to the server on the other worker."""
        pods = self.pods()
        workers = [name for name in self.site.cluster.names if name.startswith("w")]
        expected = sorted((app, node) for app in (SERVER, *CLIENTS) for node in workers)
        if sorted((pod.app, pod.node) for pod in pods) != expected:
            return [f"these pods have an address: {[pod.name for pod in pods]}"]
        probes = [
            (client, target)
            for client in pods
            if client.app in CLIENTS
            for target in (SERVER, *(pod.address for pod in pods if pod.app == SERVER and pod.node != client.node))
        ]
        errors = parallel(lambda probe: self.connect(*probe), probes)
        return [
            f"{client.app} on {client.node} to {target}: {error or 'connected'}"
            for (client, target), error in zip(probes, errors, strict=True)
            if error != ("" if client.app in allowed else DROPPED)
        ]

    def admits(self, *allowed: str) -> str:
        """Wait until exactly these clients reach the servers. Returns the problem, or ""."""
        return "; ".join(polling.wait(lambda: self.violations(allowed), SETTLE_SECONDS, 2.0))

    def install(self) -> str:
        if self.cluster.network != CALICO:
            raise LabError("This step needs Calico.", "Supply images/calico.tar in ADDON_FILES, and use a new lab")
        return self.cluster.install(())

    def enforce(self) -> str:
        self.deploy()
        self.site.kubectl("-n", NAMESPACE, "delete", "networkpolicy", SERVER)
        if problem := self.admits(*CLIENTS):
            return f"without a policy: {problem}"
        for allowed in ((), (FRIEND,)):
            self.site.apply(policy(allowed))
            if problem := self.admits(*allowed):
                return f"with a policy for {list(allowed)}: {problem}"
        remote = next(pod.address for pod in self.pods() if pod.node != WORKER)
        route = self.site.on(WORKER, "ip", "route", "get", remote)
        return "" if "dev vxlan.calico" in route else f"the traffic is not encapsulated: {route}"

    def replace(self) -> str:
        self.deploy()
        LossCampaign(self.site).cut_off(WORKER, blank=[WORKER])()
        return problem_of(self.site.play(REPLACE, "-e", f"nodes={WORKER}")) or self.admits(FRIEND)

    def upgrade(self) -> str:
        kubelets = self.cluster.field(NAMESPACE, "nodes", ".items[*].status.nodeInfo.kubeletVersion")
        before = min(kubelets.split()).lstrip("v")
        if before == KUBE_VERSION:
            return f"the cluster already runs {KUBE_VERSION}"
        self.deploy()
        self.site.version = KUBE_VERSION
        # This builds the new version's bundle.
        self.cluster.add(())
        upgraded = self.site.play(UPGRADE, "-e", "allow_downtime=true")
        if problem := problem_of(upgraded) or self.admits(FRIEND):
            return problem
        self.site.kubectl("-n", NAMESPACE, "delete", "daemonsets", "--all")
        self.deploy()
        return self.admits(FRIEND) or Passed(f"from {before}")

    def remove(self) -> str:
        search, node = ResetCampaign(self.site), ("-e", f"nodes={WORKER}")
        if "vxlan.calico" not in search.left("w1"):
            return "the search for leftovers does not find Calico on a running node"
        self.deploy()
        if problem := problem_of(self.site.play("remove_node", *node)):
            return problem
        left = search.left(WORKER)
        return problem_of(self.site.play(ADD, *node)) or left or self.admits(FRIEND)


def steps(cluster: SuppliedCluster) -> Steps:
    calico = CalicoSteps(cluster)
    return [
        ("`site` builds a cluster with Calico, and `verify` passes", calico.install),
        ("a NetworkPolicy denies all clients, then allows one, across nodes and through a Service", calico.enforce),
        ("`site` again: nothing changes", cluster.unchanged),
        ("`replace_node` of a dead worker: the policy is enforced on the new one", calico.replace),
        ("`upgrade` to the next minor version: the policy is enforced for old and new pods", calico.upgrade),
        ("`remove_node` leaves none of Calico's network state, and `add_nodes` takes the machine back", calico.remove),
    ]
