"""rotate_ca. The hosts' certificates are real, and the collection's own steps replace them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.action.ca_rotation_host import issued_for
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation import leak, slots
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.record import HostRecord, parse_record
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.steps import RotationHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.machine_roles import CONTROL_PLANE, LOAD_BALANCER
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import registers
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.ca_rotation.changes import HostStage
from tests.model import kubeconfig
from tests.model.drivers import service
from tests.model.drivers.backup import take_backup
from tests.model.drivers.maintenance import Maintenance, check
from tests.model.drivers.verify import verify
from tests.model.inventory import VIP_VARIABLE
from tests.model.machine import Machine, ModelCertificateFiles
from tests.model.run import Run, fail

Plan = Mapping[str, Any]


class ModelRotationHost(RotationHost):
    def __init__(self, run: Run, machine: Machine) -> None:
        self.machine, self.roles = machine, run.layout.host_roles[machine.name]
        super().__init__(machine, machine, self.roles, 0)
        self.files = ModelCertificateFiles(machine, self.roles)

    def api(self, *, local_only: bool = False, timeout: float = 30) -> KubeApi:
        return self.machine.world.api()

    def _older_pods(self, api: KubeApi, record: HostRecord) -> list[str]:
        return []

    def issued(self, keyring: Plan, step: str, **more: str) -> dict[str, Any]:
        """What the action plugin adds on the controller."""
        options = {"step": step, "roles": self.roles, "stage": "", **more}
        return issued_for(options, keyring, self.files.read())

    def enter(self, keyring: Plan, stage: str, part: str, *, wait: bool = True) -> None:
        changes = self.issued(keyring, "apply", stage=stage, part=part)["changes"]
        if wait:
            # With api_down, the step does not wait for the kubelet's Lease. The proof checks the kubelet instead.
            self.apply(stage, part, changes, api_down=True)
        else:
            self.replace_files(stage, part, changes)


def _play(run: Run, group: str) -> list[ModelRotationHost]:
    return [ModelRotationHost(run, machine) for machine in run.play(f"kube_rotate_{group}")]


def _make_plan(run: Run, **more: Any) -> dict[str, Any]:
    return run.step(
        "ca_rotation_plan",
        roles=run.layout.host_roles,
        subjects=run.option("rotate", []),
        drop=run.option("rotate_drop", False),
        rollback=run.option("rotate_rollback", False),
        force=run.option("rotate_force", False),
        kubeconfig="admin.conf",
        endpoints=[run.variables[VIP_VARIABLE]],
        **({"mode": run.option("rotate_mode")} if run.option("rotate_mode") else {}),
        **more,
    )


def _shut_out(run: Run) -> Plan:
    """Returns the plan of this first step."""
    result = _make_plan(run, shut_out=True)
    run.schedule(result["members"])
    hosts, group = _play(run, "shut_out"), str(result.get("plan", {}).get("group", ""))
    with run.before_the_plan():
        for host in hosts:
            keys = {"rotation": {"current": host.files.current_keys()}}
            host.switch_admin(group, host.issued(keys, "admit", group=group)["changes"])
        if hosts:
            leak.shut_out(hosts[0].api())
    return dict(result["plan"])


def _plan(run: Run) -> tuple[Plan, Plan]:
    """The plan, and the keys."""
    layout = run.layout
    run.take_lock()
    hosts = {machine.name: ModelRotationHost(run, machine) for machine in run.reachable(layout.host_roles)}
    states = {name: {"rotation": host.read(with_cluster=name in layout.control_planes)} for name, host in hosts.items()}
    run.register(registers.CA_ROTATION_STATE, states)
    first = _shut_out(run)
    if first["waits_for_others"]:
        run.read_hosts(layout.host_roles)
        run.check_unfinished()
    result = _make_plan(run)
    plan, group = result["plan"], first.get("group", "")
    service.undo_drain(run, plan["undrained"])
    for name in plan["checked_planes"]:
        check(run, name, ["api_server", "etcd"])
    run.check_proxies(plan["restarting"])
    for name in plan["holders"]:
        keys = {"current": hosts[name].files.current_keys(), "stored": hosts[name].files.stored_keys()}
        run.register(registers.CA_ROTATION_HOST_KEYS, {name: {"rotation": keys}})
    keyring = (
        run.step("ca_rotation_keys", roles=layout.host_roles, plan=plan, admin_group=group) if plan["holders"] else {}
    )
    run.schedule(result["members"])
    return plan, keyring


def _restart_control_planes(run: Run, plan: Plan, keyring: Plan, name: str) -> None:
    hosts = _play(run, f"{name}_control_plane")
    run.world.starts_in_parallel = plan["outage"]
    for host in hosts:
        is_serving = host.machine.name not in plan["down"][name]
        stops = ["api_server", "etcd"] if is_serving and plan["restarts_etcd"] else ["api_server"]
        turn = Maintenance(run, host.machine.name, stops, balancers=plan["balancers"])
        if is_serving:
            turn.leave()
        elif not plan["outage"]:
            turn.release_kubeconfig()
        host.enter(keyring, plan["stages"][name], CONTROL_PLANE)
        turn.give_back()
    run.world.starts_in_parallel = False


def _prove(run: Run, host: ModelRotationHost, stage: str) -> None:
    name = host.machine.name
    outdated = HostStage(host.record().rotation, stage, host.roles, host.files.read(), run.world.now).outdated()
    if outdated or (name in run.layout.nodes and name not in run.world.working_kubelets):
        raise fail(f"the stage {stage} is not in effect on {name}", name)
    host.note_proof(stage)


def _pass(run: Run, plan: Plan, keyring: Plan, name: str) -> None:
    """phases/rotate_ca_stage.yml."""
    stage = plan["stages"].get(name)
    for host in (*_play(run, f"{name}_load_balancer"), *_play(run, f"{name}_local_proxy")):
        host.enter(keyring, stage, LOAD_BALANCER)
    _restart_control_planes(run, plan, keyring, name)
    for host in _play(run, f"{name}_kubelet"):
        host.enter(keyring, stage, slots.KUBELET)
    for host in _play(run, f"{name}_api"):
        kubeconfig.copy_from(run, host.machine)
        host.update_cluster(token_secrets=plan["token_secrets"], after_outage=plan["outage"])
    for host in _play(run, f"{name}_all"):
        _prove(run, host, stage)


def _readmit(run: Run, keyring: Plan) -> None:
    hosts = _play(run, "leak")
    for host in hosts:
        host.switch_admin(leak.ADMINS, host.issued(keyring, "readmit")["changes"])
    if hosts:
        leak.set_admin_group(hosts[0].api(), hosts[0].record().rotation.admin_group, bound=False)


def _prepare(run: Run, plan: Plan, keyring: Plan) -> None:
    hosts = _play(run, "prepare")
    for host in hosts:
        issued = host.issued(keyring, "prepare")
        host.files.prepare(parse_record(issued["record"]), issued["keys"])
    if hosts and plan["starts"] and not plan["outage"]:
        ModelRotationHost(run, run.machine(plan["api_host"])).publish()


def _finish(run: Run, plan: Plan) -> None:
    hosts = _play(run, "finish")
    for host in hosts:
        host.finish()
    if hosts:
        ModelRotationHost(run, run.machine(plan["api_host"])).publish()
    for host in hosts:
        host.files.forget()


def rotate_ca(run: Run) -> None:
    plan, keyring = _plan(run)
    if "kube_rotate_backup_first" in run.scheduled:
        take_backup(run)
    _prepare(run, plan, keyring)
    for host in _play(run, "revive"):
        host.enter(keyring, next(iter(plan["stages"].values())), slots.KUBELET)
    for host in _play(run, "files"):
        host.enter(keyring, next(iter(plan["stages"].values())), CONTROL_PLANE, wait=False)
    for name in ("trust", "sign", "drop"):
        _pass(run, plan, keyring, name)
    _readmit(run, keyring)
    _finish(run, plan)
    if "kube_rotate_backup_last" in run.scheduled:
        take_backup(run)
    if run.hosts("kube_rotate_all"):
        verify(run, running_version=True)
