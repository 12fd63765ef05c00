# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An adoption that an earlier release has started can be finished or rolled back, with the inventory that it wrote."""

from __future__ import annotations

import shutil
from dataclasses import replace
from pathlib import Path

import pytest
from ansible.inventory.helpers import get_group_vars
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import balancer_files, proxy_host, record
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.plan import plan_adoption
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import paths
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.patches import DIRECTORY, Patches
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from tests.unit import hand_built
from tests.unit.plugins.module_utils.adoption import test_adopt_balancer as balancers
from tests.unit.plugins.module_utils.adoption import test_adopt_proxies as proxies
from tests.unit.plugins.module_utils.adoption.test_adopt_services import GuideWorker
from tests.unit.plugins.module_utils.fake_host import FakeHost
from tests.unit.released.samples import load

KUBELET_UNIT = "/etc/systemd/system/kubelet.service"


@pytest.fixture(params=["b1871e9f/adoption", "b23d1f26/adoption"])
def node(request: pytest.FixtureRequest, tmp_path: Path) -> GuideWorker:
    worker = GuideWorker(tmp_path)
    for folder in ("etc", "usr", "var"):
        shutil.rmtree(tmp_path / folder)
    load(request.param).copy_to(worker.host, "w1")
    return worker


def test_a_started_adoption_is_surveyed_from_its_record_and_finished(node: GuideWorker) -> None:
    node.host.write(KUBELET_UNIT, "# Kept by quorum.kubeadm.\n[Service]\nExecStart=/usr/bin/kubelet --v=9\n")
    assert node.survey().state == "started"
    assert "kubelet_extra_args" not in node.survey().host_variables
    node.reach("started", "joined", "taken", "finished")
    assert record.read_state(node.host) == "adopted"
    assert not node.host.exists(paths.UNFINISHED_ADOPTION)


def test_a_rollback_restores_the_files_that_the_earlier_release_has_saved(node: GuideWorker) -> None:
    saved = record.read_record(node.host)["saved"]
    originals = {path: node.host.read_text(record.COPIES + path) for path in saved}
    assert originals[KUBELET_UNIT] == "[Service]\n"
    node.reach("started", "joined", "taken", "finished")
    for path in (KUBELET_UNIT, "/usr/bin/etcdutl"):
        node.host.write(path, "# Kept by quorum.kubeadm.\n")
    node.reach("reverting", "restored", "absent")
    assert {path: node.host.read_text(path) for path in saved} == originals
    assert not node.host.exists("/usr/bin/etcdutl")
    assert record.read_state(node.host) == "foreign"


@pytest.mark.parametrize(
    ("sample", "flags", "kubelet"),
    [("b1871e9f/adopted_inventory", [], {}), ("b23d1f26/adopted_inventory", ["--event-ttl=2h"], {"maxPods": 90})],
)
def test_adopt_continues_from_the_inventory_that_an_earlier_release_has_written(
    tmp_path: Path, sample: str, flags: list[str], kubelet: dict[str, int]
) -> None:
    inventory = InventoryManager(DataLoader(), [load(sample).host(tmp_path, "controller").real("/adopted.yml")])
    given = {name: plain(get_group_vars(host.get_groups()) | host.vars) for name, host in inventory.hosts.items()}
    plane, worker = hand_built.HandBuiltNode("cp1"), hand_built.HandBuiltNode("w1")
    plane.add_flags(hand_built.API, *flags)
    worker.kubelet_config |= kubelet
    request = replace(hand_built.request(plane, worker), groups=plain(inventory.get_groups_dict()), given=given)
    plan = plan_adoption(request)
    assert (plan.refusals, plan.missing, plan.pending) == ([], [], ["w1", "cp1"])


def test_a_kept_value_fills_a_patch_although_no_manifest_has_it(tmp_path: Path) -> None:
    name = "kube-apiserver000+strategic.json"
    documents = [{"patches": {"files": {name: '{"token": "${kept:kms:--token}"}'}}}]
    host = load("b23d1f26/kept_values").host(tmp_path, "cp1")
    assert not Patches(host, documents, {}).store()
    assert host.read_text(f"{DIRECTORY}/{name}") == '{"token": "example"}'
    with pytest.raises(InputError, match="kms:--token"):
        Patches(FakeHost(tmp_path / "fresh"), documents, {})


@pytest.mark.parametrize("state", [balancer_files.MANAGED, balancer_files.ORIGINAL])
def test_a_vip_takeover_is_finished_or_rolled_back(tmp_path: Path, state: str) -> None:
    machine = balancers.Machine(tmp_path)
    load("3bfb6a78/vip_takeover").copy_to(machine, "cp1")
    assert balancer_files.read_state(machine) == balancer_files.BRIDGED
    machine.reach(state)
    assert (balancer_files.read_state(machine), machine.is_original()) == (state, state == balancer_files.ORIGINAL)


def test_a_replaced_proxy_and_its_kubeconfig_are_restored(tmp_path: Path) -> None:
    host = load("3bfb6a78/adopted_proxy").host(tmp_path, "cp1")
    assert (proxy_host.adopted_endpoint(host), host.exists(proxies.HAPROXY_POD)) == (proxies.LOCAL, False)
    proxy_host.restore_proxy(host)
    proxy_host.restore_admins(host)
    assert (host.read_text(proxies.HAPROXY), host.exists(proxies.HAPROXY_POD)) == (proxies.THEIRS, True)
    assert proxies.FIRST in str(host.read_text("/etc/kubernetes/admin.conf"))
