# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""change_endpoint with doubles: the order of its steps, and what the load balancers are given."""

from __future__ import annotations

from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint.balancer import HAPROXY, KEEPALIVED, read_served
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.endpoint_change import (
    Endpoint,
    EndpointChange,
)
from tests.unit.endpoint_world import NEW_VIP, OLD, ROLES, host_state, places
from tests.unit.plays.rehearsal import Rehearsal, serving
from tests.unit.preflight_world import VIP


def moving(folder: Path) -> Rehearsal:
    plays = serving(folder)
    plays.variables |= {"kube_vip": NEW_VIP, "kube_api_port": 8443}
    plays.answers["endpoint_info"] = {name: {"endpoint": host_state(name)} for name in ROLES}
    plays.answers["endpoint_cluster"] = {"*": {"places": places()}}
    return plays


def test_no_kubelet_switches_before_both_endpoints_are_served_and_reached(tmp_path: Path) -> None:
    plays = moving(tmp_path)
    previous = Endpoint(VIP, 6443, OLD, 100, {"lb1": "eth7"})
    record = EndpointChange(Endpoint(NEW_VIP, 8443, f"{NEW_VIP}:8443", 101), previous).as_dict()
    plays.answers["node_info"]["cp1"]["node"]["kubernetes"]["endpoint_change"] = record
    # The last kubelet fails, which must leave kube-proxy and the pod network alone.
    plays.answers["endpoint_step"] = {"w2": [{}, {}, {"failed": True, "msg": "no Lease"}]}
    assert plays.play("change_endpoint") != 0, plays.output
    configured = [call for call in plays.of("host_config", "lb1") if "haproxy.cfg" in str(call.arguments)]
    steps = [
        "balance" if call in configured else call.arguments.get("step") or call.arguments["state"]
        for call in plays.calls
        if (call.module in ("endpoint_step", "endpoint_cluster") and not call.check) or call in configured
    ]
    expected = ["queried", "record", "certificate", "balance", "reach", "stored", "admins", "kubelet"]
    assert list(dict.fromkeys(steps)) == expected, plays.output[-3000:]
    assert steps == sorted(steps, key=expected.index)
    assert plays.output.count("Preflight of ") == 1

    files = {one["path"]: one["content"] for one in configured[0].arguments["files"]}
    assert "    bind *:8443\n    bind *:6443\n" in files[HAPROXY]
    second = files[KEEPALIVED].partition("vrrp_instance kube_api_previous")[2]
    assert all(line in second for line in ("interface eth7\n", "virtual_router_id 100\n", f"{VIP}/32\n"))
    for path in (HAPROXY, KEEPALIVED):
        (tmp_path / path[1:]).parent.mkdir(parents=True)
        (tmp_path / path[1:]).write_text(files[path])
    assert read_served(Host(str(tmp_path))) == {"vip": NEW_VIP, "port": 8443, "vrid": 101, "interface": "eth0"}
