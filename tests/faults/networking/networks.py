# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests flannel and Cilium with every IP family, from installation to reset.

Then one running cluster migrates from flannel to Cilium, another upgrades to the next Cilium release, and a third is
restored. The last three have local proxies instead of a VIP.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import replace
from functools import cache, partial

from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.running import is_inside, own_address
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.settings import CILIUM, FLANNEL
from lab import cilium
from lab.nodes import favour
from lab.releases import release
from lab.settings import DUAL, IPV6
from tests.e2e.support import Site
from tests.faults.install.reset import CONFIRM, RESET, ResetCampaign
from tests.faults.networking.network_cluster import NetworkCluster, kernel_config, missing_features
from tests.faults.networking.network_proxies import LocalProxies, LocalProxiesWithExternalEtcd
from tests.faults.networking.network_recovery import Recovery
from tests.faults.nodes.losses import ADD, REPLACE, LossCampaign
from tests.faults.support import numbered_steps
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import Passed, StepAction, problem_of
from tests.faults.upgrade.upgrades import IMAGE, UPGRADE
from tests.lanes import KUBE_VERSION, KUBE_VERSION_BEFORE

ADDED, REPLACED = "w2", "cp3"
MACHINES = NetworkCluster.machines
# Changing only the pod network stops no control plane, and every extra node has to compile Cilium's BPF programs.
FEWER = ("lb1", "cp1", "w1", "w2")
# A per-machine limit, so that a starting control plane does not slow down the ones that are serving.
CPUS = 1.0
MIGRATE, UPGRADE_NETWORK = "playbooks/migrate_cni.yml", "playbooks/upgrade_cni.yml"
# The latest patch of the previous minor version, from which upstream supports upgrading.
CILIUM_BEFORE = "1.19.7"
NEWEST_IMAGE = release(KUBE_VERSION).test_image
HUBBLE = ("hubble", "observe", "--server", "unix:///var/run/cilium/hubble.sock", "--last", "1")
SETUP = (
    "Each group of ten steps has its own cluster, most with 1 load balancer, 3 control planes and 1 worker. The "
    "prober sends three requests a second. After every step, each node calls a workload at all addresses of its "
    "Service and its pods. Cilium's Envoy is not built in the lab, so `kube_cni_cilium_l7` is not tested."
)


class WholeLife(NetworkCluster):
    """A cluster's whole lifecycle from installation to reset, including every node operation."""

    def steps(self) -> Steps:
        return (
            ("site", self.install),
            ("second run", lambda: problem_of(self.play("site.yml"), unchanged=True)),
            ("worker added", self.grow),
            ("control plane replaced", self.replace),
            ("upgrade", self.upgrade),
            ("reset", self.reset),
        )

    def prepare(self) -> None:
        self.use(KUBE_VERSION)
        self.use(KUBE_VERSION_BEFORE)

    def install(self) -> str:
        return problem_of(self.play("site.yml")) or self.serve(IMAGE)

    def grow(self) -> str:
        machines = LossCampaign(self.site)
        machines.blank(ADDED)
        run = self.play(ADD, "-e", f"nodes={ADDED}")
        return problem_of(run) or self.spread() or machines.unfinished()

    def replace(self) -> str:
        machines = LossCampaign(self.site)
        machines.cut_off(REPLACED, blank=[REPLACED])()
        run = self.play(REPLACE, "-e", f"nodes={REPLACED}")
        return problem_of(run) or self.unreached() or machines.unfinished()

    def upgrade(self) -> str:
        self.use(KUBE_VERSION)
        return self.watch("upgrade", lambda: problem_of(self.play(UPGRADE))) or self.unreached()

    def reset(self) -> str:
        names, search = self.site.cluster.names, ResetCampaign(self.site)
        if not search.left("w1"):
            return "the search for leftovers finds nothing on a running node"
        return self.play(RESET, "-e", "nodes=all", *CONFIRM).problem() or search.left(*names)


class Migration(NetworkCluster):
    """Migrates a running cluster from flannel to Cilium, including a rollback of the first node."""

    name, machines = "From flannel to Cilium", FEWER

    def steps(self) -> Steps:
        one = ("-e", "roll_until=w1")
        return (
            ("`site` with flannel", self.install),
            ("`migrate_cni --check` prints the plan", self.plan),
            ("`migrate_cni` of one node", lambda: self.migrate("one node", CILIUM, *one)),
            ("the way back", lambda: self.migrate("back", FLANNEL) or self.remaining(FLANNEL)),
            ("`migrate_cni` of all nodes", lambda: self.migrate("all nodes", CILIUM) or self.remaining(CILIUM)),
            ("`migrate_cni` again: nothing changes", lambda: problem_of(self.play(MIGRATE), unchanged=True)),
            ("`site` again: nothing changes", lambda: problem_of(self.play("site.yml"), unchanged=True)),
        )

    def prepare(self) -> None:
        self.use(KUBE_VERSION)
        self.site.variables |= {"kube_proxy": True, "kube_cni_cilium_pod_cidr": cilium.POOL}

    def install(self) -> str:
        self.site.variables["kube_cni"] = FLANNEL
        return problem_of(self.play("site.yml")) or self.serve(NEWEST_IMAGE)

    def plan(self) -> str:
        self.site.variables["kube_cni"] = CILIUM
        run = self.play(MIGRATE, "--check")
        missing = [name for name in FEWER[1:] if f"{name}: drain, Cilium serves its pods" not in run.text]
        return run.problem() or (f"not in the plan: {', '.join(missing)}" if missing else self.remaining(FLANNEL))

    def migrate(self, name: str, provider: str, *arguments: str) -> str:
        self.site.variables["kube_cni"] = provider
        return self.watch(name, lambda: problem_of(self.play(MIGRATE, *arguments))) or self.unreached()

    def remaining(self, provider: str) -> str:
        """Only this pod network may remain, and all pods must have addresses from it."""
        found = self.site.kubectl("get", "daemonsets", "-A", "-o", "jsonpath={.items[*].metadata.name}").split()
        pods = self.site.get("pods", "-A")["items"]
        addresses = {pod["metadata"]["name"]: own_address(pod) for pod in pods}
        others = [
            f"{name} has {address}"
            for name, address in addresses.items()
            if address and is_inside(address, cilium.POOL) != (provider == CILIUM)
        ]
        wrong = [f"of the other network: {', '.join(others)}"] if others else []
        wrong += [] if provider in found and len({FLANNEL, CILIUM} & set(found)) == 1 else [f"DaemonSets: {found}"]
        return "; ".join(wrong)


class NextRelease(NetworkCluster):
    """Upgrades to Cilium's next minor version, then changes a setting that restarts every agent."""

    name, machines = "Cilium's next release", FEWER

    def steps(self) -> Steps:
        return (
            (f"`site` with Cilium {CILIUM_BEFORE}", self.install),
            ("`site` of this collection leaves it", self.leave),
            (f"`upgrade_cni` to {cilium.VERSION}", lambda: self.renew("release")),
            ("`upgrade_cni` turns Hubble on", self.observe),
            ("`upgrade_cni` again: nothing changes", self.again),
        )

    def prepare(self) -> None:
        self.use(KUBE_VERSION)
        self.use(KUBE_VERSION, CILIUM_BEFORE)

    def version(self, expected: str) -> str:
        path = "jsonpath={.spec.template.spec.containers[0].image}"
        image = self.site.kubectl("-n", "kube-system", "get", "daemonset", CILIUM, "-o", path)
        return "" if image.endswith(f":v{expected}") else f"it runs {image}"

    def install(self) -> str:
        run = self.play("site.yml")
        return problem_of(run) or self.version(CILIUM_BEFORE) or self.serve(NEWEST_IMAGE)

    def leave(self) -> str:
        self.use(KUBE_VERSION)
        return problem_of(self.play("site.yml")) or self.version(CILIUM_BEFORE)

    def renew(self, name: str) -> str:
        problem = self.watch(name, lambda: problem_of(self.play(UPGRADE_NETWORK)))
        return problem or self.version(cilium.VERSION) or self.unreached()

    def observe(self) -> str:
        self.site.variables["kube_cni_cilium_hubble"] = True
        problem = self.renew("hubble")
        if problem:
            return problem
        seen = self.site.kubectl(
            "-n", "kube-system", "exec", f"daemonset/{CILIUM}", "-c", "cilium-agent", "--", *HUBBLE
        )
        return "" if seen else "Hubble has recorded nothing"

    def again(self) -> str:
        return problem_of(self.play(UPGRADE_NETWORK), unchanged=True)


LIVES = tuple((provider, family) for provider in (FLANNEL, CILIUM) for family in ("", IPV6, DUAL))
CHANGES = (Migration, NextRelease)
PROXIED = ((FLANNEL, "", LocalProxiesWithExternalEtcd), (FLANNEL, IPV6, LocalProxies), (CILIUM, "", LocalProxies))
Course = WholeLife | Migration | NextRelease | Recovery | LocalProxies
COURSES: tuple[tuple[str, str, type[Course]], ...] = (
    *((provider, family, WholeLife) for provider, family in LIVES),
    *((CILIUM, "", change) for change in CHANGES),
    (CILIUM, IPV6, Recovery),
    *PROXIED,
)


def steps_of(cluster: Course) -> Steps:
    """The first step creates the machines. Whichever step runs first builds the software."""
    site, prepare = cluster.site, cache(cluster.prepare)
    (first_name, install), *others = cluster.steps()

    def create() -> str:
        site.cluster.recreate()
        if isinstance(cluster, CHANGES):
            # All nodes compile Cilium's BPF programs at once, and there is no second API server to fail over to.
            favour(site.settings, site.admin)
        lacks = ", ".join(missing_features(kernel_config()))
        return cluster.step(install) or Passed(f"untested, because the kernel lacks it: {lacks}" if lacks else "")

    def run(action: StepAction) -> str:
        prepare()
        return action()

    actions: Steps = [(first_name, create), *((name, partial(cluster.step, action)) for name, action in others)]
    return [(f"{cluster.title}: {name}", partial(run, action)) for name, action in actions]


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    """A failure ends only the steps of its own cluster."""
    for position, (provider, family, course) in enumerate(COURSES):
        cpus = 0.0 if course in CHANGES else site.settings.cpus
        own = Site(replace(site.settings, family=family, cpus=cpus), course.machines, site.work)
        own.admin = "cp1"
        yield from numbered_steps.run(own, {10 * position + 1: steps_of(course(own, provider))}, only)
