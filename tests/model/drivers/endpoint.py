"""change_endpoint."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.cluster import CLUSTER_INFO
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.slots import (
    ADMIN_CONF,
    API_CERTIFICATE,
    KUBELET_CONF,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.x509 import names_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import kubeconfig_text
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubernetes import read_endpoint_change
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.served_endpoints import HAPROXY
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import API
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer import local_proxy
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.endpoint_record import RECORD
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import registers
from tests.model import kubeadm, kubeconfig, modules, objects
from tests.model.drivers import site
from tests.model.drivers.verify import verify
from tests.model.inventory import CNI, PROXIES, VIP_VARIABLE
from tests.model.machine import Machine
from tests.model.run import Run, fail

Plan = Mapping[str, Any]


def _endpoint_info(machine: Machine) -> dict[str, Any]:
    if not machine.is_on:
        return modules.UNREACHABLE
    files = [path for path in (ADMIN_CONF, KUBELET_CONF) if path in machine.files]
    state: dict[str, Any] = {
        "change": read_endpoint_change(machine),
        "kubeconfigs": {path.rpartition("/")[2]: kubeconfig_text.server_of(machine.files[path]) for path in files},
        "has_ca_key": API_CERTIFICATE in machine.files,
        "certificate_names": sorted(names_of(machine.files[API_CERTIFICATE])) if machine.is_running(API) else [],
        "proxy_ports": [local_proxy.PORT] if machine.proxy_backends else [],
    }
    if machine.balancer:
        vip = machine.balancer.vips[0]
        state["balancer"] = {"vip": vip, "port": 6443, "vrid": int(vip.rpartition(".")[2]), "interface": "eth0"}
    return {"endpoint": state}


def _places(run: Run) -> dict[str, Any]:
    world = run.world
    stored, cluster = world.store.objects, kubeadm.stored_configuration(world)
    return {
        "stored": cluster["controlPlaneEndpoint"],
        "stored_names": cluster["apiServer"]["certSANs"],
        "cluster_info": kubeconfig_text.server_of(stored[CLUSTER_INFO]["data"]["kubeconfig"]),
        "kube_proxy": kubeconfig_text.server_of(stored[objects.KUBE_PROXY]["data"]["kubeconfig.conf"]),
        "nodes": {name: name in world.working_kubelets for name in world.store.nodes},
    }


def _plan(run: Run) -> Plan:
    hosts, vip = run.world.inventory.hosts, run.variables[VIP_VARIABLE]
    run.take_lock()
    run.inspect(hosts, balancers=False)
    run.register(registers.ENDPOINT_STATE, {name: _endpoint_info(run.world.machines[name]) for name in hosts})
    result = run.step(
        "endpoint_plan",
        roles=run.layout.host_roles,
        endpoint=vip,
        vip=vip,
        port=6443,
        proxy_port=local_proxy.PORT if run.variables[PROXIES] else 0,
        local_proxies=run.layout.local_proxies,
        places=_places(run),
        provider=run.variables[CNI],
        retire=run.option("endpoint_retire", False),
    )
    run.schedule(result["members"])
    return dict(result["plan"])


def _record(run: Run, plan: Plan, key: str) -> None:
    for machine in run.play("kube_endpoint_all"):
        machine.put(
            {RECORD: json.dumps(plan[key]) if plan[key] else None}, f"record {plan[key].get('stage', 'the end')}"
        )


def _point_kubeconfig(machine: Machine, path: str, plan: Plan) -> None:
    machine.write(path, kubeconfig_text.with_server(machine.files[path], plan["node_server"], path))


def _point_config_map(run: Run, path: str, key: str, plan: Plan) -> None:
    text = kubeconfig_text.with_server(run.world.store.objects[path]["data"][key], plan["node_server"], path)
    run.world.apply(objects.named(path, data={key: text}), f"update {path.rpartition('/')[2]}")


def _store(run: Run, plan: Plan) -> None:
    cluster = kubeadm.stored_configuration(run.world)
    names = sorted({*cluster["apiServer"]["certSANs"], *plan["stored_names"]} - set(plan["dropped_names"]))
    changes = {
        "controlPlaneEndpoint": plan["node_server"],
        "apiServer": {**cluster["apiServer"], "certSANs": names},
    }
    kubeadm.store_configuration(run.world, cluster | changes)
    _point_config_map(run, CLUSTER_INFO, "kubeconfig", plan)


def _serve(run: Run, plan: Plan) -> None:
    for machine in run.play("kube_endpoint_certificate"):
        names = {*names_of(machine.files[API_CERTIFICATE]), *plan["names"]} - set(plan["dropped_names"])
        machine.put(kubeadm.issue_certificate(machine, "apiserver", "", tuple(names)), "reissue the certificate")
    for machine in run.play("kube_endpoint_stop_haproxy"):
        machine.put({HAPROXY: None, kubeadm.HAPROXY_CA: None}, "stop the proxy")
    inputs = run.inputs[run.layout.control_planes[0]]
    for machine in run.play("kube_endpoint_balancer"):
        if machine.name in run.layout.load_balancers:
            site.configure_balancer(run, machine, inputs["ca_pem"], inputs["second_endpoint"])
        else:
            machine.configure_proxy(run.layout.control_plane_addresses, inputs["ca_pem"])
    address = plan["node_server"].rpartition(":")[0]
    if not all(run.world.api_at(address, machine) for machine in run.play("kube_endpoint_node")):
        raise fail("the new endpoint does not respond")


def change_endpoint(run: Run) -> None:
    plan, hosts = _plan(run), run.world.inventory.hosts
    if "kube_endpoint_all" not in run.scheduled:
        return
    site.plan(run, hosts, plan["prepared"], changes_endpoint=True)
    _record(run, plan, "first_record")
    site.prepare(run, hosts, plan["prepared"], changes_endpoint=True)
    _serve(run, plan)
    _store(run, plan)
    control_planes = run.play("kube_endpoint_api")
    for machine in control_planes:
        _point_kubeconfig(machine, ADMIN_CONF, plan)
    for machine in control_planes[:1]:
        kubeconfig.copy_from(run, machine, new_endpoint=True)
    for machine in run.play("kube_endpoint_kubelet"):
        _point_kubeconfig(machine, KUBELET_CONF, plan)
    if run.play("kube_endpoint_switched"):
        _point_config_map(run, objects.KUBE_PROXY, "kubeconfig.conf", plan)
    _record(run, plan, "last_record")
    site.apply(run)
    verify(run)
