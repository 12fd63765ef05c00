# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""change_endpoint with doubles: the order of its steps, and what the load balancers are given."""

from __future__ import annotations

from itertools import groupby
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import paths
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.served_endpoints import (
    HAPROXY,
    KEEPALIVED,
    read_proxy_ports,
    read_served,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.endpoint_change import (
    Endpoint,
    EndpointChange,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.endpoint_record import SWITCHED
from tests.unit.endpoint_world import NEW_VIP, OLD, ROLES, host_state, places
from tests.unit.plays.rehearsal import Call, Rehearsal, serving
from tests.unit.preflight_world import PLANES, VIP, WORKERS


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


def haproxy_config(plays: Rehearsal, host: str) -> str:
    files = (file for call in plays.of("host_config", host) for file in call.arguments.get("files", ()))
    return next(str(file["content"]) for file in files if file["path"] == HAPROXY)


def step_of(call: Call) -> str:
    if call.module != "host_config":
        return str(call.arguments.get("step", "")) if call.module == "endpoint_step" else ""
    return {"kube_lb": "haproxy", "eviction_guard": "guard"}.get(call.arguments.get("receipt", {}).get("name"), "")


def test_the_guard_stays_until_every_node_uses_its_proxy(tmp_path: Path) -> None:
    plays = moving(tmp_path)
    plays.variables |= {"kube_vip": VIP, "kube_api_port": 6443, "kube_local_proxy": True}
    # The run ends at the last record, before site.
    plays.answers["endpoint_step"] = {"lb1": [{}, {"failed": True, "msg": "stop"}]}
    assert plays.play("change_endpoint") != 0
    steps = [step for step, _calls in groupby(filter(None, map(step_of, plays.calls)))]
    expected = ["record", "certificate", "haproxy", "reach", "admins", "kubelet", "guard", "record"]
    assert steps == expected, plays.output[-3000:]
    assert {call.arguments.get("server") for call in plays.of("endpoint_step", "w1")} == {None, "127.0.0.1:7445"}
    assert ["haproxy"] in [call.arguments["names"] for call in plays.of("host_packages", "w1")]
    assert "frontend kube_api_local\n    bind 127.0.0.1:7445\n    use_backend" in haproxy_config(plays, "w1")
    assert "kube_api_local" not in haproxy_config(plays, "lb1")


def test_the_retirement_stops_a_load_balancer_that_has_left_its_group(tmp_path: Path) -> None:
    plays, names = serving(tmp_path, local_proxies=True, vip=False), (VIP, "127.0.0.1")
    record = EndpointChange(Endpoint("", 0, "", proxy_port=7445), Endpoint(VIP, 6443, OLD), SWITCHED).as_dict()
    states = {
        name: {**host_state(name, "127.0.0.1", 7445, names), "change": record, "proxy_ports": [7445]}
        for name in (*PLANES, *WORKERS)
    }
    plays.answers["endpoint_info"] = {name: {"endpoint": states.get(name) or host_state(name)} for name in ROLES}
    plays.answers["endpoint_cluster"] = {"*": {"places": places("127.0.0.1:7445", names)}}
    plays.answers["endpoint_step"] = {"w1": [{}, {"failed": True, "msg": "stop"}]}
    assert plays.play("change_endpoint", "-e", "endpoint_retire=true endpoint_balancers=lb1,lb2") != 0
    done = [
        call.arguments.get("absent") or call.arguments["units"][0]["name"] for call in plays.of("host_config", "lb2")
    ]
    files = [paths.HAPROXY_DROP_IN, paths.HAPROXY_SCRIPT, paths.HAPROXY_CA_FILE, HAPROXY]
    assert done == ["keepalived.service", "haproxy.service", files], plays.output[-3000:]
    assert plays.of("endpoint_step", "w1")[-1].arguments == {"step": "record", "change": {}}


def test_haproxy_keeps_the_previous_port_and_the_vip_of_a_former_load_balancer(tmp_path: Path) -> None:
    plays = serving(tmp_path, local_proxies=True, vip=False)
    previous = Endpoint(VIP, 8443, f"{VIP}:8443", 100, {"cp1": "eth0"}, proxy_port=6443)
    record = EndpointChange(Endpoint("", 0, "", proxy_port=7445), previous, SWITCHED).as_dict()
    plays.answers["node_info"]["cp1"]["node"]["kubernetes"]["endpoint_change"] = record
    plays.answers["kubeconfig"] = {"*": {"failed": True, "msg": "stop"}}
    assert plays.play("site") != 0
    assert "frontend kube_api_vip\n    bind *:8443\n" in haproxy_config(plays, "cp1")
    assert "frontend kube_api_vip\n" not in haproxy_config(plays, "cp2")
    (tmp_path / HAPROXY[1:]).parent.mkdir(parents=True)
    for name, ports in (("cp1", [7445]), ("w1", [7445, 6443])):
        (tmp_path / HAPROXY[1:]).write_text(haproxy_config(plays, name))
        assert read_proxy_ports(Host(str(tmp_path))) == ports
