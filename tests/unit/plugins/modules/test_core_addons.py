# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""CoreDNS and kube-proxy settings, against an API that keeps objects in memory and completes or stalls rollouts."""

from __future__ import annotations

import copy
import json
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.core_addons import corefile
from ansible_collections.quorum.kubeadm.plugins.module_utils.core_addons.plan import CONFIG_MAPS, WORKLOADS
from ansible_collections.quorum.kubeadm.plugins.module_utils.core_addons.rollout import CoreAddonsRunner
from ansible_collections.quorum.kubeadm.plugins.module_utils.core_addons.settings import parse_core_addons
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import Response
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import coredns_deployment as stock
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.cluster import addons
from ansible_collections.quorum.kubeadm.plugins.modules import core_addons
from tests.unit.doubles.api import ApiRequest, FakeApi
from tests.unit.doubles.killed import Killed
from tests.unit.upgrade_world import inspection, planned

COREFILE = ".:53 {\n    health {\n       lameduck 5s\n    }\n    forward . /etc/resolv.conf\n    reload\n}\n"
PROXY = (
    'conntrack:\n  maxPerCore: null\n  min: 0\niptables:\n  syncPeriod: 1m0s\nkind: KubeProxyConfiguration\nmode: ""\n'
)
DNS, DAEMONS = WORKLOADS["coredns"], WORKLOADS["kube-proxy"]
DEFAULTS = {name: option.get("default") for name, option in core_addons.SPEC.items()}


class Cluster(FakeApi):
    def __init__(self) -> None:
        super().__init__()
        pod = {**stock.SCHEDULING, "containers": [{"name": "coredns", "resources": stock.RESOURCES}]}
        self.objects |= {
            DNS: {"spec": {"replicas": 2, "template": {"spec": copy.deepcopy(pod)}}},
            DAEMONS: {"spec": {"template": {}}},
            f"{CONFIG_MAPS}/coredns": {"metadata": {"resourceVersion": "1"}, "data": {"Corefile": COREFILE}},
            f"{CONFIG_MAPS}/kube-proxy": {"metadata": {"resourceVersion": "1"}, "data": {"config.conf": PROXY}},
        }
        self.ready, self.kernel = "True", "6.1.0-40-amd64"
        self.stalls = self.crashes = False
        self.on(f"GET {DNS}", self._workload).on(f"GET {DAEMONS}", self._workload)
        self.on("GET */nodes", self._nodes).on("GET */pods", self._pods)
        self.on("GET */log", Response(200, "OK", b"invalid configuration\n"))

    def _workload(self, request: ApiRequest) -> dict[str, Any]:
        workload = self.objects[request.path]
        wanted = workload["spec"].get("replicas", 3)
        updated = 1 if self.stalls and stock.RESTART_ANNOTATION in str(workload) else wanted
        return {
            **workload,
            "status": {"desiredNumberScheduled": 3, "updatedReplicas": updated, "availableReplicas": wanted},
        }

    def _nodes(self, _request: ApiRequest) -> list[dict[str, Any]]:
        status = {"conditions": [{"type": "Ready", "status": self.ready}], "nodeInfo": {"kernelVersion": self.kernel}}
        return [{"metadata": {"name": "w1"}, "status": status}]

    def _pods(self, _request: ApiRequest) -> list[dict[str, Any]]:
        crashing = self.crashes and stock.RESTART_ANNOTATION in str(self.objects[DAEMONS])
        return [{"metadata": {"name": "new"}, "status": {"containerStatuses": [{"restartCount": 2}]}}] * crashing

    def site(self, **options: Any) -> dict[str, Any]:
        return CoreAddonsRunner(self, 10, self.clock.sleep).run(parse_core_addons(DEFAULTS | options))

    @property
    def resources(self) -> Any:
        return stock.coredns_container(self.objects[DNS])["resources"]

    def config(self, name: str) -> str:
        return str(*self.objects[f"{CONFIG_MAPS}/{name}"]["data"].values())


EVERYTHING: dict[str, Any] = {
    "replicas": "3",
    "resources": {"limits": {"memory": "512Mi"}, "requests": {"cpu": None}},
    "forward_zones": {"Corp.Example.": ["192.0.2.53", "[2001:db8::53]:5353"]},
    "kube_proxy": {"mode": "nftables", "conntrack": {"min": 0}},
}


def test_settings_are_applied_once_and_return_to_their_defaults_when_removed() -> None:
    cluster = Cluster()
    assert [step.partition(". Interruption:")[0] for step in cluster.site(**EVERYTHING)["steps"]] == [
        "kube-proxy: mode default -> nftables",
        "coredns: forward corp.example to 192.0.2.53, [2001:db8::53]:5353",
        "coredns: requests.cpu 100m -> none",
        "coredns: limits.memory 170Mi -> 512Mi",
        "coredns: replicas 2 -> 3",
    ]
    assert cluster.resources == {"limits": {"memory": "512Mi"}, "requests": {"memory": "70Mi"}}
    assert cluster.config("coredns").startswith(f"{COREFILE}corp.example:53 {{\n")
    assert cluster.objects[DAEMONS]["spec"]["minReadySeconds"] == 10
    assert not cluster.site(**EVERYTHING)["changed"]

    assert "kube-proxy: mode nftables -> default. Interruption:" in str(cluster.site()["steps"])
    assert (cluster.resources, cluster.objects[DNS]["spec"]["replicas"]) == (stock.RESOURCES, 2)
    assert cluster.config("coredns") == COREFILE
    proxy = json.loads(cluster.config("kube-proxy"))
    assert ("mode" in proxy, proxy["conntrack"], proxy["iptables"]) == (
        False,
        {"maxPerCore": None},
        {"syncPeriod": "1m0s"},
    )
    assert not cluster.site()["changed"]


def test_manual_changes_that_the_inventory_does_not_mention_are_kept() -> None:
    cluster = Cluster()
    cluster.resources["limits"]["memory"] = "1Gi"
    cluster.objects[DNS]["spec"]["replicas"] = 5
    assert (cluster.site()["changed"], cluster.writes) == (False, [])
    assert cluster.site(resources={"requests": {"cpu": 0.2}})["steps"] == ["coredns: requests.cpu 100m -> 0.2"]
    assert (cluster.resources["limits"], cluster.objects[DNS]["spec"]["replicas"]) == ({"memory": "1Gi"}, 5)


def test_another_spelling_restarts_nothing() -> None:
    same = {"resources": {"requests": {"cpu": "0.1"}}, "kube_proxy": {"iptables": {"syncPeriod": "60s"}}}
    cluster = Cluster()
    before = copy.deepcopy(cluster.objects)
    assert cluster.site(**same)["steps"] == []
    assert {path: cluster.objects[path] for path in before} == before


@pytest.mark.parametrize("option", ["kube_proxy", "forward_zones"])
def test_a_stalled_rollout_is_rolled_back(option: str) -> None:
    cluster = Cluster()
    cluster.stalls = True
    with pytest.raises(KubeadmError, match=r"previous ones were restored.*1 of \d pods were updated"):
        cluster.site(**{option: EVERYTHING[option]})
    assert (cluster.config("coredns"), cluster.config("kube-proxy")) == (COREFILE, PROXY)
    assert stock.RESTART_ANNOTATION not in str([cluster.objects[DNS], cluster.objects[DAEMONS]])
    assert not cluster.site()["changed"]


def test_a_crashing_pod_stops_the_rollout_before_the_timeout() -> None:
    cluster = Cluster()
    cluster.stalls = cluster.crashes = True
    settings = parse_core_addons(DEFAULTS | {"kube_proxy": {"mode": "nftables"}})
    with pytest.raises(KubeadmError, match="new: invalid configuration"):
        CoreAddonsRunner(cluster, 180, cluster.clock.sleep).run(settings)
    assert (len(cluster.clock.slept), cluster.config("kube-proxy")) == (1, PROXY)


@pytest.mark.parametrize("write", range(8))
def test_the_next_run_finishes_a_killed_one(write: int) -> None:
    cluster = Cluster()
    cluster.on("P*", *[None] * write, Killed(), None)
    with pytest.raises(Killed):
        cluster.site(**EVERYTHING)
    cluster.site(**EVERYTHING)
    assert all(stock.RESTART_ANNOTATION in str(cluster.objects[path]) for path in (DNS, DAEMONS))
    assert cluster.resources["limits"] == {"memory": "512Mi"}
    assert not cluster.site(**EVERYTHING)["changed"]


@pytest.mark.parametrize(
    ("ready", "config", "words"),
    [
        ("False", {"mode": "nftables"}, "not Ready: w1"),
        ("True", {"mode": "ipvs"}, "rules behind"),
        ("True", {"mdoe": 1}, "no field mdoe"),
    ],
)
def test_kube_proxy_is_left_alone_with_a_reason(ready: str, config: dict[str, Any], words: str) -> None:
    cluster = Cluster()
    cluster.ready = ready
    (note,) = cluster.site(kube_proxy=config)["notes"]
    assert (words in note, cluster.writes) == (True, [])


@pytest.mark.parametrize(
    ("old", "config", "words"),
    [
        ("ipvs", {"mode": "nftables"}, {"Interruption:", "break", "primary address"}),
        ("ipvs", {"mode": "nftables", "nodePortAddresses": ["0.0.0.0/0"]}, {"Interruption:", "break"}),
        ("", {"mode": "nftables"}, {"Interruption:", "primary address", "localhost"}),
        ("", {"mode": "iptables"}, set()),
    ],
)
def test_a_change_of_mode_states_its_effects(old: str, config: dict[str, Any], words: set[str]) -> None:
    cluster = Cluster()
    cluster.objects[f"{CONFIG_MAPS}/kube-proxy"]["data"]["config.conf"] = f"mode: '{old}'\n"
    text = str(cluster.site(kube_proxy=config)["steps"])
    assert {word for word in ("Interruption:", "break", "primary address", "localhost") if word in text} == words


def test_an_old_kernel_prevents_only_the_switch_to_nftables() -> None:
    cluster = Cluster()
    cluster.kernel = "5.4.0-216-generic"
    (note,) = cluster.site(kube_proxy={"mode": "nftables"})["notes"]
    assert ("kernel 5.13 or newer. Next: Upgrade the kernel of w1" in note, cluster.writes) == (True, [])
    assert cluster.site(kube_proxy={"conntrack": {"min": 1}})["changed"]


def test_a_dns_server_that_kubeadm_does_not_manage_is_left_alone() -> None:
    cluster = Cluster()
    cluster.objects[f"{CONFIG_MAPS}/kubeadm-config"] = {"data": {"ClusterConfiguration": "dns:\n  disabled: true\n"}}
    (note,) = cluster.site(replicas=3)["notes"]
    assert ("do not apply" in note, cluster.writes) == (True, [])


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ({"replicas": 0}, "1 or more"),
        ({"replicas": True}, "1 or more"),
        ({"replicas": 2, "coredns": False}, "that you manage"),
        ({"resources": {"limit": {"memory": "1Gi"}}}, "limit"),
        ({"resources": {"limits": {"memory": "512MB"}}}, "512MB"),
        ({"resources": {"limits": {"memory": "512m"}}}, "less than 1Mi"),
        ({"resources": {"requests": {"memory": "1Gi"}}}, "more memory than its limit"),
        ({"forward_zones": {".": "192.0.2.1"}}, "resolvConf"),
        ({"forward_zones": {"a {": "192.0.2.1"}}, "domain name"),
        ({"forward_zones": {"svc.cluster.local": "192.0.2.1"}}, "own records"),
        ({"forward_zones": {"corp": "ns.example.com"}}, "IP addresses"),
        ({"forward_zones": {"corp": "127.0.0.53"}}, "IP addresses"),
        ({"forward_zones": {"corp": []}}, "IP addresses"),
        ({"forward_zones": {"corp": "192.0.2.1", "CORP.": "192.0.2.2"}}, "twice"),
    ],
)
def test_invalid_settings_are_refused_without_a_cluster(options: dict[str, Any], words: str) -> None:
    with pytest.raises(InputError, match=words):
        core_addons.call(DEFAULTS | options | {"state": "checked"}, check_mode=False)


def test_only_the_block_of_the_zone_is_replaced() -> None:
    others = "import custom/*.server\n# corp:53 {\nother.corp:53 {\n  forward . {$SERVER}\n}\n"
    text, changes = corefile.with_zones(
        f"{others}corp {{\n  forward . 10.0.0.1\n}}\n{COREFILE}", {"corp": ["10.0.0.2"]}, ()
    )
    assert text == f"{others}{corefile.forward_block('corp', ['10.0.0.2'])}\n{COREFILE}"
    assert changes == ["forward corp to 10.0.0.2, replacing its manually added server block"]
    for unusable in ("corp:53 lab:53 {\n}\n", ".:53 {\n"):
        with pytest.raises(RefusedError):
            corefile.with_zones(unusable, {"corp": ["10.0.0.2"]}, ())


def test_an_upgrade_keeps_resources_and_scheduling_and_names_what_it_discards() -> None:
    cluster = Cluster()
    assert (stock.kept_fields(cluster.objects[DNS]), stock.discarded_fields(cluster.objects[DNS])) == ([], [])
    cluster.resources["limits"]["memory"] = "512Mi"
    cluster.objects[DNS]["spec"]["template"]["spec"] |= {"tolerations": [], "volumes": [{"name": "zones"}]}
    given = inspection()
    found = addons(cluster.find)["coredns"] or {}
    given.api["cluster"]["addons"]["coredns"] |= {key: found[key] for key in ("kept", "discarded")}
    plan = planned(given)
    assert [change["value"] for change in plan.values["coredns_patch"]] == [cluster.resources, []]
    assert "CoreDNS keeps its resources, tolerations." in plan.text()
    assert [finding.found.rpartition(": ")[2] for finding in plan.findings] == ["volume zones"]

    for host in given.hosts.values():
        host["node"]["desired"] = {"documents": [{"kind": "ClusterConfiguration", "dns": {"disabled": True}}]}
    plan = planned(given)
    assert (plan.values["addons"], plan.values["coredns_patch"], plan.findings) == (["kube-proxy"], [], [])


def test_an_upgrade_warns_once_about_a_running_kube_proxy_in_ipvs_mode() -> None:
    given = inspection()
    for host in given.hosts.values():
        host["node"] |= {"desired": {"documents": []}, "running": {"stored": {"kube_proxy": {"mode": "ipvs"}}}}
    (finding,) = planned(given).findings
    assert (finding.level, "IPVS" in finding.found) == ("warning", True)
    given.api["cluster"]["addons"]["kube-proxy"] = None
    assert not planned(given).findings
