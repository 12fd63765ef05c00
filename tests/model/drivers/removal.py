"""remove_node, replace_node and reset."""

from __future__ import annotations

from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.scope import removal_scope
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import read_step
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.membership_plan import LeaveRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.membership_run import plan_from_sample, refused_error
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import API
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import registers
from tests.model import kubeconfig, modules
from tests.model.drivers import service, site
from tests.model.drivers.maintenance import Maintenance
from tests.model.drivers.verify import verify
from tests.model.inventory import VIP_VARIABLE
from tests.model.run import Run


def _plan(run: Run, names: list[str], replacement: str) -> dict[str, Any]:
    run.take_lock()
    run.inspect(removal_scope(run.groups, names, replacement), leaving=names)
    run.register(registers.BALANCER_STATE, run.balancer_states())
    removal = run.step(
        "removal_plan",
        names=",".join(names),
        replacement=replacement,
        groups=run.layout.members,
        local_proxies=run.layout.local_proxies,
        vip=run.variables[VIP_VARIABLE],
        vip_url=run.layout.vip_url,
        local_proxy_url=run.layout.local_proxy_url,
        cluster=run.cluster_info(),
        confirm_even=run.option("remove_confirm_even", False),
        confirm_no_tolerance=run.option("remove_confirm_no_tolerance", False),
        replace_working=run.option("replace_anew", False),
    )
    run.schedule(removal["members"])
    if hosts := run.hosts("kube_removal_proxy_nodes"):
        run.read_hosts(hosts)
        planned = run.step("removal_proxies", proxies=removal["proxies"])
        run.check_proxies(planned["plan"]["stopping"], permanently=True, exempt=planned["plan"]["exempt"])
        run.schedule(planned["members"])
        run.printed += (read_step(finding, "next_step") for finding in planned["findings"])
    return removal


def _remove_members(run: Run, plan: dict[str, Any]) -> None:
    for member in plan["members"]:
        run.world.call("etcd_member absent", member["name"])
        sample = modules.etcd_sample(run.world, run.layout.etcd_hosts)
        change = plan_from_sample(sample, LeaveRequest(member["member_id"], plan["confirmed"]))
        if not change.allowed:
            raise refused_error(change)
        assert run.world.log
        members = [other for other in run.world.log.members if other.id != member["member_id"]]
        run.world.set_members(members, f"remove the etcd member {member['name']}")


def _take_out_of_service(run: Run, schedule: dict[str, Any], prefix: str) -> None:
    for machine in run.reachable(run.hosts(f"{prefix}_proxies")):
        site.update_proxy(run, machine)
    for name in run.hosts(f"{prefix}_drain"):
        Maintenance(run, name, ["pods", "api_server"], balancers=schedule["balancers_to_drain"][name]).leave()
    for machine in run.play(f"{prefix}_api_server"):
        kubeconfig.update_contexts(run, [machine.name])
        service.stop_pods(machine, [API], temporary=True)


def _remove(run: Run, removal: dict[str, Any], turn: str) -> None:
    """phases/removal.yml."""
    plan, schedule, prefix = removal["plan"], removal["schedule"], f"kube_removal_{turn}"
    run.derive_layout(schedule["names"])
    _take_out_of_service(run, schedule, prefix)
    if run.play(f"{prefix}_through"):
        _remove_members(run, plan)
    for machine in run.play(f"{prefix}_balancer"):
        Maintenance(run, machine.name, ["vip"]).leave()
        machine.balancer = None
        machine.changed("stop HAProxy")
    for machine in run.play(f"{prefix}_rewrite"):
        site.configure_balancer(run, machine, plan["ca_pem"], removal["second_endpoint"])
    for machine in run.play(f"{prefix}_reset"):
        machine.reset()
    for node in plan["forget"] if run.play(f"{prefix}_through") else ():
        run.world.delete_node(node["name"])


def _follow_control_planes(run: Run) -> None:
    if run.scheduled.get("kube_removal_proxy_nodes"):
        kubeconfig.update_contexts(run)


def remove_node(run: Run) -> None:
    removal = _plan(run, run.option("nodes").split(","), "")
    _remove(run, removal, "first")
    _follow_control_planes(run)
    verify(run, run.scheduled.get("kube_removal_report", []), due=removal["schedule"]["due"])


def replace_node(run: Run) -> None:
    name = run.option("nodes")
    new = run.option("replacement") or name
    removal, retired = _plan(run, [name], new), [] if new == name else [name]
    first, early = removal["schedule"]["removed_before_join"], removal["schedule"]["removed_before_prepare"]
    due = removal["schedule"]["due"]
    run.derive_layout(retired)
    if hosts := run.hosts("kube_replace_check"):
        site.plan(run, hosts, [new], removed_first=first, replaced=early, due=due)
    _remove(run, removal, "first")
    run.derive_layout(retired)
    site.prepare(run, run.hosts("kube_replace_hosts"), [new], removed_first=first, due=due)
    _remove(run, removal, "middle")
    run.derive_layout(retired)
    site.apply(run)
    _remove(run, removal, "last")
    run.derive_layout(retired)
    _follow_control_planes(run)
    verify(run, run.scheduled.get("kube_removal_report", []), due=due)


def reset(run: Run) -> None:
    """Without its checks: the model's operator resets a machine only after all of etcd's data is lost."""
    run.take_lock()
    for name in run.option("nodes").split(","):
        run.machine(name).reset()
