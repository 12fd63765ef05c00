"""site and add_nodes."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import CA_CHAIN, FORMER_CAS
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.scope import join_scope, unknown_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import pem
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.config import new_configuration
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.kubeadm_edits import (
    encrypting_cluster_configuration,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.cluster_status import peer_url
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.orphans import (
    JoinEvidence,
    assess_member,
    orphan_candidates,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.cluster_info import KUBEADM_CONFIG
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import config
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.member_flags import guard_member
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer import local_proxy
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.schedule import SiteRequest, SiteSchedule
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import registers
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import desired_settings
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.later_stages import StageContext, etcd_members
from tests.model import kubeconfig, modules, objects
from tests.model.drivers import service
from tests.model.drivers.verify import verify
from tests.model.inventory import ADDRESSES, CNI, ENCRYPTION, PROXIES, VERSION, VIP_VARIABLE, node_endpoint
from tests.model.kubeadm import CA, HAPROXY_CA
from tests.model.machine import Balancer, Machine
from tests.model.run import Run, task_failure
from tests.unit import preflight_world


def _preflight_world(run: Run, hosts: Sequence[str], rules: Mapping[str, Any]) -> preflight_world.World:
    """The inputs that the site_plan step collects."""
    preflight, now = preflight_world.World(), run.world.now.timestamp()
    preflight.cluster |= {name: run.variables[name] for name in (VERSION, VIP_VARIABLE, CNI, PROXIES)}
    preflight.cluster["kube_local_proxy_port"] = local_proxy.PORT
    preflight.rules |= rules
    preflight.nodes = run.read_hosts(hosts, probes=True, replaced=rules.get("replaced", ""))
    preflight.hosts = {
        name: {
            "groups": [group],
            "ansible_host": ADDRESSES[name],
            "in_play": name in hosts,
            "sent": now,
            "received": now,
        }
        for group, names in run.layout.members.items()
        for name in names
    }
    preflight.unreachable(*(name for name in hosts if name not in preflight.nodes))
    if run.world.ready_apis and preflight.nodes.keys().isdisjoint(run.layout.control_planes):
        server = run.world.machines[run.world.ready_apis[0]]
        stored = {"cluster": modules.stored_settings(run.world.store)["cluster"]}
        preflight.ca_pem, preflight.api_version = server.files[CA], server.version
        preflight.settings = {
            "running": {"stored": stored},
            "desired": desired_settings.from_cluster(preflight.cluster),
        }
    return preflight


def require(findings: Sequence[Finding]) -> None:
    if (plan := OperationPlan(findings)).is_refused:
        raise task_failure(plan.verdict(), is_refusal=True)


def plan(
    run: Run, hosts: Sequence[str], new: Sequence[str] | None = None, *, removed_first: str = "", **rules: Any
) -> list[dict[str, Any]]:
    """The first play of phases/site_prepare.yml. Returns the members to schedule."""
    run.take_lock()
    preflight = _preflight_world(run, hosts, rules)
    run.check_unfinished(leaving=[rules["replaced"]] if rules.get("replaced") else [])
    result = preflight.ask()
    require(result.findings)
    values = result.plan.as_dict()
    run.registered[registers.SITE_PLAN] = {"plan": values}
    request = SiteRequest(new=new, restores=bool(rules.get("restores")))
    schedule = SiteSchedule(values, run.layout.as_dict(), preflight.nodes, request)
    context = StageContext(run.hostvars, run.groups, plan=values, replaced=removed_first)
    require(list(etcd_members(schedule.stages()["etcd_members"], context)))
    return [
        {"name": name, "groups": groups, "inputs": schedule.inputs(name)} for name, groups in schedule.groups().items()
    ]


def prepare(run: Run, hosts: Sequence[str], new: Sequence[str] | None = None, **more: Any) -> None:
    run.schedule(plan(run, hosts, new, **more))
    for machine in run.play("kube_site_prepare"):
        if machine.name in run.layout.nodes and run.inputs[machine.name]["restarts"] and machine.version != run.version:
            machine.version = run.version
            # Software on a machine that has not joined yet does not change the cluster.
            with run.before_the_plan():
                machine.changed("install the software")


def configure_balancer(run: Run, machine: Machine, ca_pem: str, second_endpoint: Mapping[str, Any]) -> None:
    """The kube_lb role. HAProxy forgets a drain only when it reloads."""
    vips = (run.variables[VIP_VARIABLE], *([second_endpoint["vip"]] if "vip" in second_endpoint else []))
    desired, current = Balancer(tuple(run.layout.control_planes), vips), machine.balancer
    has_ca = pem.blocks(machine.files.get(HAPROXY_CA, "")) == pem.blocks(ca_pem)
    if not (current and has_ca and Balancer(current.backends, current.vips) == desired):
        machine.balancer, machine.files[HAPROXY_CA] = desired, ca_pem
        machine.changed("configure HAProxy")
    elif current.has_released_vip:
        machine.balancer = replace(current, has_released_vip=False)
        machine.changed("start keepalived")


def update_proxy(run: Run, machine: Machine) -> None:
    """A node that has a proxy keeps its CAs."""
    if machine.proxy_backends:
        machine.configure_proxy(run.layout.control_plane_addresses, machine.files[HAPROXY_CA])


def _remove_orphans(run: Run, machine: Machine) -> None:
    world = run.world
    cluster = modules.etcd_sample(world, [machine.name]).cluster
    for member in orphan_candidates(cluster):
        evidence = JoinEvidence(record_member=member.id)
        if assess_member(cluster, member, evidence, run.inputs[machine.name]["etcd"]["joining"]).orphan and world.log:
            world.set_members([other for other in world.log.members if other.id != member.id], "remove the orphan")


def _init(run: Run, machine: Machine) -> None:
    files = {config.AUDIT_POLICY: "policy"}
    if run.variables[ENCRYPTION] and config.ENCRYPTION_CONFIG not in machine.files:
        files[config.ENCRYPTION_CONFIG] = new_configuration(os.urandom)
    machine.put(files, "write the components' files")
    service.kubeadm(machine, "init", run.documents(machine.name))
    guard_member(machine, machine, check_mode=False)
    if not run.world.store.nodes.keys() - {machine.name} and (keys := machine.encryption_keys()) and keys.encrypts:
        run.world.update("write the first Secret", secrets_key=keys.keys[0].name)


def store_encryption_settings(run: Run) -> None:
    """encryption_enable with `state: stored`."""
    text = run.world.store.objects[KUBEADM_CONFIG]["data"]["ClusterConfiguration"]
    stored = objects.named(KUBEADM_CONFIG, data={"ClusterConfiguration": encrypting_cluster_configuration(text)})
    run.world.apply(stored, "store the encryption settings")


def _join(run: Run, machine: Machine, *, control_plane: bool) -> None:
    node = config.node_inputs({"name": machine.name, "address": machine.address})
    documents = config.join_documents(node_endpoint(run.variables), "sha256:", node, control_plane=control_plane)
    service.kubeadm(machine, "join", documents)
    guard_member(machine, machine, check_mode=False)


def _join_control_plane(run: Run, machine: Machine) -> None:
    inputs = run.inputs[machine.name]
    seed = run.machine(inputs["seed"])
    if inputs["ca_pem"]:
        service.undo_drain(run, [machine.name, seed.name])
    if run.variables[ENCRYPTION]:
        store_encryption_settings(run)
    service.etcd_gate(
        run, "add_learner", machine.name, peer_url=peer_url(machine.address), resumes=inputs["resumes_join"]
    )
    copied = [CA_CHAIN, FORMER_CAS, *([config.ENCRYPTION_CONFIG] if run.variables[ENCRYPTION] else [])]
    files = {path: seed.files[path] for path in copied if path in seed.files}
    machine.put({**files, config.AUDIT_POLICY: "policy"}, "write the components' files")
    _join(run, machine, control_plane=True)


def _configure_proxies(run: Run) -> None:
    for machine in run.play("kube_site_local_proxy"):
        inputs = run.inputs[machine.name]
        ca_pem = inputs["ca_pem"] or run.machine(inputs["seed"]).files[CA]
        machine.configure_proxy(run.layout.control_plane_addresses, ca_pem)
    for machine in run.reachable(run.hosts("kube_site_other_proxies")):
        update_proxy(run, machine)


def _equip_cluster(run: Run, seed: str) -> None:
    if run.world.kubeconfig:
        kubeconfig.update_contexts(run)
    else:
        kubeconfig.copy_from(run, run.machine(seed))
    if objects.AGENTS[run.variables[CNI]] not in run.world.store.objects:
        run.world.apply(objects.pod_network(run.variables[CNI]), "apply the pod network")


def _start_cluster(run: Run, restore: Callable[[Machine], None] | None) -> None:
    """phases/site_first_control_plane.yml."""
    for machine in run.play("kube_site_init"):
        service.kubeadm(machine, "ca", run.documents(machine.name))
    for machine in run.play("kube_site_load_balancer"):
        inputs = run.inputs[machine.name]
        configure_balancer(
            run, machine, inputs["ca_pem"] or run.machine(inputs["seed"]).files[CA], inputs["second_endpoint"]
        )
    _configure_proxies(run)
    for machine in run.play("kube_site_restore"):
        service.undo_drain(run, run.layout.control_planes)
        if restore and run.inputs[machine.name]["restores_snapshot"]:
            restore(machine)
    for machine in run.play("kube_site_start"):
        if run.inputs[machine.name]["starts_cluster"]:
            _init(run, machine)
    if hosts := run.hosts("kube_site_present"):
        _equip_cluster(run, run.inputs[hosts[0]]["seed"])


def apply(
    run: Run, restore: Callable[[Machine], None] | None = None, before_joins: Callable[[Run], None] | None = None
) -> None:
    """The phases of site.yml after the preparation. restore_cluster adds the two steps."""
    for machine in run.play("kube_site_etcd_guard"):
        guard_member(machine, machine, check_mode=False)
    for machine in run.play("kube_site_etcd_sweep"):
        _remove_orphans(run, machine)
    _start_cluster(run, restore)
    if before_joins:
        before_joins(run)
    for machine in run.play("kube_site_join_control_plane"):
        _join_control_plane(run, machine)
    for machine in run.play("kube_site_join_worker"):
        _join(run, machine, control_plane=False)


def site(run: Run) -> None:
    prepare(run, run.world.inventory.hosts)
    apply(run)
    verify(run)


def add_nodes(run: Run) -> None:
    names = run.option("nodes").split(",")
    if unknown := unknown_names(run.groups, names):
        raise InputError(f"No host is named exactly {', '.join(unknown)}")
    hosts = join_scope(run.groups, names)
    prepare(run, hosts, names)
    apply(run)
    verify(run, hosts)
