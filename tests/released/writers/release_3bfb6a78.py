# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# The imports resolve only in a checkout of that release.
# mypy: ignore-errors
"""Lets release 3bfb6a78 (0.5.0) write the formats that it introduced or extended."""

from __future__ import annotations

from contextlib import nullcontext, suppress
from datetime import UTC, datetime
from pathlib import Path
from unittest import mock

import pytest
from sample_file import write_missing

from ansible_collections.quorum.kubeadm.plugins.action import kubeconfig
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import proxy_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.package_transactions import PackageTransactions
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import lease_extension
from ansible_collections.quorum.kubeadm.plugins.modules import machine_step
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init import files, text
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.proposal import propose
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.roll_options import digest
from tests.consistency.test_baseline import role_template
from tests.unit.doubles.api import FakeApi
from tests.unit.plugins.action import test_kubeconfig_contexts
from tests.unit.plugins.module_utils.adoption import test_adopt_balancer as balancers
from tests.unit.plugins.module_utils.adoption import test_adopt_proxies as proxies
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok
from tests.unit.plugins.module_utils.os_release import test_debian_upgrade as debian
from tests.unit.plugins.module_utils.power import test_maintain_plan
from tests.unit.plugins.modules.test_machine_info_machine_step_machine_wait import machine
from tests.unit.plugins.plugin_utils.test_init_proposal import three


def maintain(folder: Path) -> None:
    """cp2 is done, the tasks have started on cp3, and the others are queued."""
    controller = FakeHost(folder / "controller")
    controller.write("/firmware.yml", "- ansible.builtin.command: fwupdmgr update\n")
    tasks = digest([controller.real("/firmware.yml")])
    run = {"selection": test_maintain_plan.request(tasks, reboots=False).selection, "tasks": tasks, "kind": "maintain"}
    for name, stage in {"cp1": "queued", "cp2": "done", "cp3": "started", "w1": "queued"}.items():
        machine_step.store(machine(folder / name), {"stage": stage, **run}, True)


def debian_upgrade(folder: Path) -> None:
    """apt has just been started."""
    with pytest.MonkeyPatch.context() as patches:
        debian.advance(debian.host.__wrapped__(folder / "w1", patches))


def vip_takeover(folder: Path) -> None:
    """The load balancer that runs both VRRP instances."""
    balancers.Machine(folder / "cp1").reach(balancers.BRIDGED)


def adopted_proxy(folder: Path) -> None:
    """HAProxy has replaced kubespray's proxy, and admin.conf points at it."""
    host = FakeHost(folder / "cp1", {"systemctl": ok()})
    host.write(proxies.HAPROXY_POD, "kind: Pod\n")
    host.write(proxies.HAPROXY, proxies.THEIRS)
    host.write("/etc/kubernetes/admin.conf", f"    server: https://{proxies.FIRST}\n")
    proxy_host.save_proxy(host)
    host.write(proxies.HAPROXY, proxies.OURS)
    with mock.patch.object(proxy_host.EndpointHost, "require_reachable"):
        proxy_host.switch_proxy(host, proxies.LOCAL, lambda _server: "")
    proxy_host.switch_admins(host, proxies.LOCAL)


def package_transaction(folder: Path) -> None:
    """apt was killed after it had registered HAProxy, and had released the user's hold."""
    host = FakeHost(folder / "w1")
    kubelet = "Package: kubelet\nStatus: install ok installed\nVersion: 1.36.3-1.1\n\n"
    host.write("/var/lib/dpkg/status", kubelet)
    transaction = PackageTransactions(host, "apt").recorded(["haproxy"], {"kubelet": "1.37.3"}, ["kubelet"])
    with suppress(KeyboardInterrupt), transaction:
        host.write("/var/lib/dpkg/status", f"{kubelet}Package: haproxy\nStatus: install ok installed\nVersion: 3.0\n")
        raise KeyboardInterrupt


def extended_lease(_folder: Path) -> dict:
    """The eviction guard has extended a worker's Lease 20 s after its last heartbeat."""
    lease = {"metadata": {"name": "w1", "resourceVersion": "1"}, "spec": {"renewTime": "2027-01-01T12:00:00.000000Z"}}
    api = FakeApi().add(lease_extension.LEASES, lease)
    with mock.patch.object(api, "now", return_value=datetime(2027, 1, 1, 12, 0, 20, tzinfo=UTC)):
        lease_extension.extend_leases(lambda: nullcontext(api), lease_extension.read_leases(api).values())
    return api.objects


def admin_kubeconfig(folder: Path) -> None:
    """Three control planes with local proxies. The usual context points at cp1."""
    controller = test_kubeconfig_contexts.Controller(folder / "controller" / "config")
    with mock.patch.object(kubeconfig, "is_ready", return_value=True):
        controller.store(test_kubeconfig_contexts.ADMIN, test_kubeconfig_contexts.servers())


def init_inventory(folder: Path) -> None:
    """Three machines, as in the quick start."""
    files.write_inventory(str(folder / "controller" / "cluster"), text.inventory_files(propose(three())))


def load_balancer(folder: Path) -> None:
    """A control plane that serves the VIP, and also has a local proxy."""
    host = FakeHost(folder / "cp1")
    backends = {f"cp{number}": f"192.0.2.2{number}" for number in (1, 2, 3)}
    given = {"kube_api_port": 8443, "kube_local_proxy": True, "kube_lb_local_port": 7445, "kube_lb_backends": backends}
    host.write("/etc/haproxy/haproxy.cfg", role_template("kube_lb", "haproxy.cfg.j2", **given))
    host.write("/etc/keepalived/keepalived.conf", role_template("kube_lb", "keepalived.conf.j2", **given))


if __name__ == "__main__":
    writers = maintain, debian_upgrade, vip_takeover, adopted_proxy, package_transaction, extended_lease
    write_missing("3bfb6a78", *writers, admin_kubeconfig, init_inventory, load_balancer)
