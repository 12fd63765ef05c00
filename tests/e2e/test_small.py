# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Three machines with every role and a VIP, from an INI inventory with a host range. They must run ordinary workloads.

Run it by hand with `python3 -m tests.run --only e2e:small`.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab import nodes, sshkey
from lab.releases import release
from lab.settings import CHECKOUT
from tests.e2e.support import Site, own_lab
from tests.e2e.upgrading import ALL_UP, NO_PROBE_PODS, backends
from tests.e2e.workload import NAME, Workload, manifests
from tests.lanes import KUBE_VERSION, KUBE_VERSION_BEFORE, SMALL_LAB

MACHINES = ("cp1", "cp2", "cp3")
# Every node already has the test image of the previous version.
IMAGE = release(KUBE_VERSION_BEFORE).test_image
HOSTS = """
[kube_control_plane]
cp[1:3]

[kube_node:children]
kube_control_plane

[kube_lb:children]
kube_control_plane

[all:vars]
ansible_host={subnet}.2{{{{ inventory_hostname | last }}}}
ansible_user=root
ansible_ssh_private_key_file={key}
kube_vip={vip}
kube_api_port=8443
"""


@pytest.fixture(scope="module")
def small(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    """Three fresh machines."""
    settings = own_lab(SMALL_LAB)
    made = Site(settings, MACHINES, Path(tmp_path_factory.mktemp("small")), KUBE_VERSION_BEFORE)
    made.cluster.recreate()
    yield made
    nodes.down(settings)


@pytest.fixture(scope="module")
def hosts(small: Site) -> Path:
    """The inventory. The settings that containers need come from the lab's group_vars."""
    settings = small.settings
    (small.work / "group_vars").symlink_to(CHECKOUT / "inventories" / "lab" / "group_vars")
    path = small.work / "hosts.ini"
    path.write_text(HOSTS.format(subnet=settings.subnet, vip=settings.vip, key=sshkey.ensure(settings)))
    return path


def test_three_fresh_machines_become_a_verified_cluster(small: Site, hosts: Path) -> None:
    run = small.play("site.yml", inventory=hosts)
    assert run.status == 0, run.end()
    assert run.verify["ok"] is True
    assert [row["status"] for row in run.verify["rows"] if row["check"] == "vip"] == ["ok"]
    assert (small.work / ".kube" / "config").exists()


def test_an_ordinary_deployment_runs_on_each_of_them(small: Site) -> None:
    """The Deployment has one replica per machine and no tolerations, although every node is a control plane."""
    workload = Workload(small)
    deployment, service, _budget = manifests(IMAGE)
    deployment["spec"]["replicas"] = len(MACHINES)
    pod = deployment["spec"]["template"]["spec"]
    pod["topologySpreadConstraints"][0]["whenUnsatisfiable"] = "DoNotSchedule"
    assert "tolerations" not in pod
    workload.apply(deployment)
    workload.apply(service)
    with small.api() as api:
        api.wait_for_deployment("default", NAME, 60)
        pods = api.core.list_namespaced_pod("default", label_selector=f"app={NAME}").items
        # kubeadm sets this label on control planes, and Service load balancers skip nodes that have it.
        excluded = api.core.list_node(label_selector="node.kubernetes.io/exclude-from-external-load-balancers").items
    assert sorted(pod.spec.node_name for pod in pods) == list(MACHINES)
    assert workload.reach()
    assert excluded == []


def test_the_second_run_of_the_small_cluster_changes_nothing(small: Site, hosts: Path) -> None:
    before = small.cluster.processes()
    run = small.play("site.yml", inventory=hosts)
    assert run.status == 0, run.end()
    assert run.changed() == {}
    assert run.verify["ok"] is True
    assert small.cluster.processes() == before


def test_the_small_cluster_is_upgraded(small: Site, hosts: Path) -> None:
    """Each machine is a load balancer, an etcd member and a worker. The Deployment must survive the upgrade."""
    run = small.play("playbooks/upgrade.yml", "-e", f"kube_version={KUBE_VERSION}", inventory=hosts)
    assert run.status == 0, run.end()
    small.version = KUBE_VERSION
    assert run.verify["ok"] is True
    with small.api() as api:
        found = api.nodes().values()
        api.wait_for_deployment("default", NAME, 60)
    assert [node.status.node_info.kubelet_version for node in found] == [f"v{KUBE_VERSION}"] * len(MACHINES)
    assert not any(node.spec.unschedulable for node in found)
    assert Workload(small).reach()
    (record,) = (small.work / ".upgrades").glob("*.json")
    steps = json.loads(record.read_text(encoding="utf-8"))["steps"]
    assert {step["node"] for step in steps if step["step"] == "out of HAProxy"} == set(MACHINES)
    assert [backends(small, name) for name in MACHINES] == [ALL_UP] * len(MACHINES)
    assert small.play("site.yml", inventory=hosts).changed() == {}, "the upgrade was incomplete"


def test_an_api_server_that_a_killed_run_left_out_of_haproxy_is_brought_back(small: Site, hosts: Path) -> None:
    cordon = {"metadata": {"annotations": {"quorum.kubeadm/cordoned": "upgrade"}}, "spec": {"unschedulable": True}}
    with small.api() as api:
        api.core.patch_node("cp3", cordon)
    drain = "echo 'set server kube_api/cp3 state drain' | socat - UNIX-CONNECT:/run/haproxy/admin.sock"
    for name in MACHINES:
        small.on(name, "sh", "-c", drain)
        assert backends(small, name) != ALL_UP
    before = small.cluster.processes()
    run = small.play("playbooks/upgrade.yml", *NO_PROBE_PODS, inventory=hosts)
    assert run.status == 0, run.end()
    assert [backends(small, name) for name in MACHINES] == [ALL_UP] * len(MACHINES)
    assert small.cluster.processes() == before
