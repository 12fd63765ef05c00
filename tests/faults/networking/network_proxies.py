# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Local proxies with the layouts that the campaigns `local-proxies` and `quick-start` do not have."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from urllib.parse import urlsplit

from bench import gaps
from bench.cluster import BenchCluster
from bench.faults import MACHINE_LOST_SECONDS, loses_power
from bench.goals import Goal
from bench.operations import PLANNED_SECONDS
from tests.faults.networking.local_proxies_gaps import CLIENT, problems_of
from tests.faults.networking.network_cluster import RATE, NetworkCluster
from tests.faults.networking.proxy_lab import context_servers, read_through
from tests.faults.support.cases import slug
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.steps import problem_of, require
from tests.lanes import KUBE_VERSION

API_SERVERS = "restart_pods=kube-apiserver"


class LocalProxies(NetworkCluster):
    """Each playbook but `status` ends with verify, which tests the pod network and the proxies."""

    machines: tuple[str, ...] = ("cp1", "cp2", "cp3", CLIENT)

    @property
    def title(self) -> str:
        return self.name or f"Local proxies with {super().title}"

    def steps(self) -> Steps:
        return (
            ("`site`", self.install),
            ("`rolling_restart` of the API servers", self.restart),
            ("a control plane node loses power, and `status` moves the kubeconfig", self.lose),
        )

    def prepare(self) -> None:
        self.use(KUBE_VERSION)
        self.site.variables |= {"kube_vip": "", "kube_local_proxy": True}
        self.site.cluster.proxy_node = CLIENT

    def install(self) -> str:
        return problem_of(self.play("site.yml")) or self.unwanted_kube_proxy()

    def measure(self, name: str, limit: float, prepare: Callable[[BenchCluster], gaps.Action]) -> None:
        scenario = gaps.Scenario(slug(f"{self.title} {name}"), Goal(name, limit, "s"), prepare)
        figure = gaps.measure(self.site.cluster, scenario, scenario.name, RATE)
        self.gap, self.suffered = figure["gap"], "; ".join(problems_of(scenario, figure))

    def restart(self) -> str:
        planes = ",".join(self.site.cluster.groups["control_plane"])

        def action() -> None:
            run = self.play("rolling_restart", "-e", API_SERVERS, "-e", f"nodes={planes}")
            require(not problem_of(run), problem_of(run))

        self.measure("restart", PLANNED_SECONDS, lambda _cluster: action)
        return ""

    def lose(self) -> str:
        """The machine that the kubeconfig points to is lost, so `status` must move it."""
        cluster, settings = self.site.cluster, self.site.settings
        server = urlsplit(next(iter(context_servers(cluster.kubeconfig).values()))).hostname
        addresses = {name: settings.node(name).address for name in cluster.groups["control_plane"]}
        (lost,) = (name for name, address in addresses.items() if server in {address, settings.ipv6(address)})
        self.measure("loss", MACHINE_LOST_SECONDS, partial(loses_power, lambda _cluster: lost))
        if problem := self.play("status").problem():
            return problem
        read_through(cluster.kubeconfig, next(iter(context_servers(cluster.kubeconfig))))
        return ""


class LocalProxiesWithExternalEtcd(LocalProxies):
    name = "Local proxies with external etcd"
    machines = ("cp1", "cp2", CLIENT, "etcd1", "etcd2", "etcd3")
