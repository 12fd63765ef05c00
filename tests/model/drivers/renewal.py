"""renew_certificates."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.slots import (
    ADMIN_CONF,
    API_CERTIFICATE,
    KUBELET_CONF,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates import host_renewal_plan as renewal
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import (
    CA,
    KUBEADM,
    KUBECONFIG,
    ON_ETCD,
    certificate_locations,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import pem, x509
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import CA_ROTATION
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import kubeconfig_text
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubernetes import read_marker
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.node_name import KUBELET_CERTIFICATE
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.stopped_pods import is_fenced
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.run import remove_marker, write_marker
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import (
    COMPONENTS,
    ETCD,
    StaticPodRunner,
    plan_static_pods,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods_hold import read_status
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import registers
from tests.model import kubeadm, kubeconfig, modules
from tests.model.drivers import service
from tests.model.drivers.maintenance import Maintenance, check
from tests.model.drivers.verify import verify
from tests.model.machine import Machine
from tests.model.run import Run, fail

# The times at which a stale pod has started, the files were written, and any other pod has started.
BEFORE, WRITTEN, AFTER = 1.0, 2.0, 3.0


def _expiry(text: str) -> datetime:
    return datetime.fromtimestamp(x509.expiry_of(pem.certificates(text)[0]), UTC)


def _facts(machine: Machine, roles: list[str]) -> renewal.RenewalFacts:
    certificates, cas = [], {}
    for location in certificate_locations(roles):
        text = machine.files.get(location.path, "")
        if text and location.kind == CA:
            cas[location.name] = renewal.CaStatus(
                _expiry(text), location.key in machine.files, x509.has_several_cas(text)
            )
        elif text and location.renewed_by in (KUBEADM, ON_ETCD):
            text = kubeconfig_text.first_field(text, "cert") if location.kind == KUBECONFIG else text
            certificates.append(renewal.InstalledCertificate(location, _expiry(text), WRITTEN))
    kubelet = machine.files.get(KUBELET_CERTIFICATE)
    return renewal.RenewalFacts(
        tuple(certificates),
        cas,
        started={
            name: BEFORE if name in machine.stale_pods else AFTER for name in COMPONENTS if machine.is_running(name)
        },
        stopped_pods=tuple(read_status(machine).stopped),
        marker=(read_marker(machine) or {}).get("action", ""),
        kubelet=renewal.KubeletCredentials(
            KUBELET_CONF in machine.files, expires=_expiry(kubelet) if kubelet else None
        ),
        is_rotating=CA_ROTATION in machine.files,
        is_fenced=is_fenced(machine),
    )


def _plan_host(run: Run, machine: Machine) -> renewal.HostRenewalPlan:
    roles = run.layout.host_roles[machine.name]
    request = renewal.RenewalRequest(run.world.now, timedelta(days=90), renew_all=run.option("renew_all", False))
    return renewal.plan_host_renewal(_facts(machine, roles), request, roles)


def _plan(run: Run) -> dict[str, Any]:
    layout = run.layout
    run.take_lock()
    with run.before_the_plan():
        for machine in run.reachable(layout.control_planes):
            if read_status(machine).stopped:
                machine.recover_pods()
    plans = {machine.name: _plan_host(run, machine) for machine in run.reachable(layout.nodes)}
    run.register(registers.RENEWAL_CHECKS[0], dict.fromkeys(layout.nodes, modules.UNREACHABLE))
    for name, plan in plans.items():
        run.register(registers.RENEWAL_CHECKS[0], {name: {"plan": plan.as_dict(), "steps": plan.steps()}})
        components = vars(service.control_plane_info(run.world.machines[name]))
        run.register(registers.RENEWAL_CONTROL_PLANE, {name: {"control_plane": components}})
    run.register(registers.BALANCER_STATE, run.balancer_states())
    run.register_once(registers.RENEWAL_ETCD, run.etcd_info())
    run.register_once(registers.RENEWAL_CLUSTER, run.cluster_info())
    hosts = {"control_planes": layout.control_planes, "etcd_hosts": layout.etcd_hosts, "workers": layout.workers}
    result = run.step("renewal_plan", **hosts, balancers=layout.load_balancers)
    run.schedule(result["members"])
    return dict(result["plan"])


def _renew_files(run: Run, machine: Machine) -> None:
    plan = _plan_host(run, machine)
    files: dict[str, str] = {}
    for due in plan.renew:
        endpoint, names = (
            kubeconfig_text.server_of(machine.files[ADMIN_CONF]),
            x509.names_of(machine.files[API_CERTIFICATE]),
        )
        files |= kubeadm.issue_certificate(machine, due.location.name, endpoint, tuple(names))
    if plan.kubelet:
        files |= kubeadm.kubelet_certificate(machine, kubeadm.signer(machine, kubeadm.CA))
    machine.stale_pods |= {name for due in plan.renew for name in due.location.restarts}
    machine.put(files, "renew the certificates")


def _restart(run: Run, machine: Machine, stages: list[str], *, api_down: bool) -> None:
    name, plan = machine.name, _plan_host(run, machine)
    is_drained = bool(plan.restarts) and not api_down
    if is_drained:
        Maintenance(run, name, ["api_server"]).leave()
    if ETCD in plan.restarts and not api_down:
        service.prepare_etcd_restart(run, name)
    machine.call("certificate_renewal")
    if renewal.FILES in stages:
        _renew_files(run, machine)
    if plan.restarts or plan.interrupted:
        current = machine.manifests()
        write_marker(machine, renewal.MARKER_ACTION, 0)
        StaticPodRunner(machine, 0).run(
            plan_static_pods(current, {**machine.saved_manifests(), **current}, plan.restarts_in(stages))
        )
        remove_marker(machine)
    Maintenance(run, name, ["api_server", "kubelet"] if is_drained else ["api_server"]).give_back()
    kubeconfig.copy_from(run, machine)


def renew_certificates(run: Run) -> None:
    plan, world = _plan(run), run.world
    run.check_proxies(plan["restarting"], has_facts=False)
    for name in plan["checked_first"]:
        check(run, name, ["api_server", "etcd"])
    for machine in run.play("kube_renew_files"):
        _renew_files(run, machine)
        kubeconfig.copy_from(run, machine)
    for machine in run.play("kube_renew_control_plane"):
        _restart(run, machine, plan["stages"], api_down=plan["api_down"])
    for machine in (*run.play("kube_renew_kubelet"), *run.play("kube_renew_worker")):
        if not world.ready_apis:
            raise fail("no API server responds")
        ca = kubeadm.signer(world.machines[world.ready_apis[0]], kubeadm.CA)
        machine.start_kubelet()
        machine.put(kubeadm.kubelet_certificate(machine, ca), "renew the kubelet's certificate")
    if "kube_renew" in run.scheduled:
        verify(run, running_version=True)
