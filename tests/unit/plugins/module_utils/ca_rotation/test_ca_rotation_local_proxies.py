# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's proxy verifies the API servers, so it must trust their CA at every moment of a rotation."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.slots import API_CERTIFICATE
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import (
    HAPROXY_CA,
    certificate_locations,
    roles_on_host,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.read import read_certificates
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import pem
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import HAPROXY_CONFIG
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates.issue import is_issued_by
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates.parse import parse_files
from tests.unit.rotation_world import World

pytestmark = [pytest.mark.usefixtures("no_syncs"), pytest.mark.slow]


@pytest.mark.parametrize(
    "runs",
    [[{}, {"drop": True}], [{}, {"rollback": True}], [{"mode": "leak"}], [{"mode": "extend"}]],
    ids=["drop", "rollback", "leak", "extend"],
)
def test_every_proxy_trusts_every_api_server_after_each_step(tmp_path, runs):
    world = World(tmp_path).with_local_proxies()

    def check():
        served = [world.machines[name].read_text(API_CERTIFICATE) for name in ("cp1", "cp2")]
        for name, machine in world.machines.items():
            bundle = pem.blocks(machine.read_text(HAPROXY_CA.path))
            assert all(any(is_issued_by(one, ca) for ca in bundle) for one in served), name

    stages = sum(len(world.run(check, **request).values["stages"]) for request in runs)
    (current,) = world.bundles("ca")
    for machine in world.machines.values():
        assert tuple(pem.blocks(machine.read_text(HAPROXY_CA.path))) == current
    assert 0 < world.machines["w1"].started.count("haproxy.service") <= stages


def test_proxies_reload_in_their_own_play_and_are_never_drained(tmp_path):
    plan = World(tmp_path).with_local_proxies().plan()
    assert plan.groups["kube_rotate_trust_local_proxy"] == ["w1", "cp1"]
    assert set(plan.groups["kube_rotate_trust_load_balancer"]) == set(plan.values["balancers"]) == {"cp2", "lb1"}


def test_a_ca_that_an_earlier_proxy_has_left_is_ignored(tmp_path):
    world = World(tmp_path)
    world.machines["w1"].put(HAPROXY_CA.path, world.cas["etcd"].cert)
    world.run()
    assert "haproxy.service" not in world.machines["w1"].started


@pytest.mark.parametrize(("config", "is_listed"), [("global\nfrontend kube_api_local\n", True), ("global\n", False)])
def test_the_report_lists_the_ca_of_a_proxy(tmp_path, config, is_listed):
    host = World(tmp_path).with_local_proxies().machines["w1"]
    host.put(HAPROXY_CONFIG, config)
    locations = certificate_locations(roles_on_host(host.roles, host.read_text))
    files = read_certificates(host, locations, "", 0, lambda *_arguments: "")
    options = {"name": "w1", "address": "", "api_names": [], "roles": host.roles, "api_port": 6443}
    names = [one["name"] for one in parse_files(options, files, datetime.now(UTC))["certificates"]]
    assert (HAPROXY_CA.name in names) == is_listed
