"""restore_etcd, recover_quorum and restore_cluster."""

from __future__ import annotations

import json
import time
from collections.abc import Mapping, Sequence
from dataclasses import asdict
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation import leak
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.files import CertificateFiles
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import pem
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Rerun, join_steps
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import CA_ROTATION
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.cluster_status import peer_url
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.manifest_flags import flag
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import read_unfinished
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import API, ETCD
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods_hold import read_status
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import component
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore import data_dir_plan, pki_archive
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.cluster_plan import (
    BackupFiles,
    ClusterRestoreRequest,
    plan_cluster_restore,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.host import cluster_facts, expired_certificates
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.keys import EncryptionFile, HostKeys
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.revisions import dated_token
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.wal import WalSummary
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import registers
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.restore.backup_files import extended_cas
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.restore.host_results import restore_hosts
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.closing import due_after_site
from tests.model import kubeconfig, modules
from tests.model.drivers import reconcile, service, site
from tests.model.drivers.backup import ETC
from tests.model.drivers.encryption import write_keys
from tests.model.drivers.verify import verify
from tests.model.etcd import Backup, DataDir, Log, Member, Store
from tests.model.inventory import ADDRESSES, ENCRYPTION, VERSION
from tests.model.kubeadm import CA
from tests.model.machine import Machine
from tests.model.run import Run, fail

REVISION = 100
SNAPSHOT_COPY = "/var/lib/quorum-kubeadm/restore/snapshot.db"


def _wal(data: DataDir) -> WalSummary:
    log = data.log
    return WalSummary("", log.cluster_id, data.member_id, log.index, last_term=1, checksum=int(data.has_run))


def _data_status(machine: Machine) -> data_dir_plan.DataDirStatus:
    active, restored = machine.etcd, machine.restored_etcd
    return data_dir_plan.DataDirStatus(
        has_member=active is not None,
        has_restored=restored is not None,
        prepared_record=restored.record if restored else None,
        active_record=active.record if active else None,
        log=_wal(active) if active else None,
        etcd_runs=machine.is_running(ETCD),
    )


def _needed_keys(store: Store) -> dict[str, int]:
    return {f"secretbox:{store.secrets_key}": 1} if store.secrets_key else {}


def _host_keys(machine: Machine) -> HostKeys:
    def key_file(path: str) -> EncryptionFile:
        return EncryptionFile.from_document(path, json.loads(machine.files[path]))

    path = flag({**machine.saved_manifests(), **machine.manifests()}.get(API, ""), "encryption-provider-config")
    retired = tuple(map(key_file, sorted(machine.below(f"{ETC}encryption/retired-"))))
    return HostKeys(key_file(path) if path else EncryptionFile(""), retired)


def _admin_group(store: Store) -> str:
    groups = [subject["name"] for subject in store.objects[leak.BINDING]["subjects"]]
    return "" if leak.ADMINS in groups else str(groups[0])


def _snapshot_facts(path: str, backup: Backup) -> dict[str, Any]:
    return {
        "path": path,
        "sha256": backup.sha256,
        "size": 1,
        "revision": REVISION,
        "total_keys": 1,
        "taken": 0,
        "version": backup.etcd_version,
        "authorities": pem.fingerprints(backup.pki[pki_archive.CLUSTER_CA]),
        "admin_group": _admin_group(backup.store),
        "encryption_keys": _needed_keys(backup.store),
    }


def _examine(run: Run) -> dict[str, Any]:
    """etcd_restore with `state: examined`, and etcd_info. Returns the arguments that the plans share.

    The operator has copied the snapshot to the first control plane that has a manifest for etcd.
    """
    layout, path = run.layout, run.option("snapshot")
    machines = run.reachable(layout.control_planes)
    owner = next((m for m in machines if ETCD in {**m.manifests(), **m.saved_manifests()}), None)
    run.register(registers.RESTORE_HOST, dict.fromkeys(layout.control_planes, modules.UNREACHABLE))
    for machine in machines:
        result = {
            **cluster_facts(machine),
            "expired": expired_certificates(machine, run.world.now.timestamp()),
            "leak_group": CertificateFiles(machine, ()).leak_group(),
            "etcd": data_dir_plan.facts(_data_status(machine)),
            "snapshot": _snapshot_facts(path, run.world.backups[path]) if path and machine is owner else {},
            "pods": read_status(machine).facts(),
            "encryption": asdict(_host_keys(machine)),
            "etcdutl": component(machine.version, "etcd") if machine.version else "",
            "free_bytes": 1 << 40,
            "revision": REVISION,
            "unfinished": sorted(read_unfinished(machine)),
        }
        run.register(registers.RESTORE_HOST, {machine.name: result})
        run.register(registers.RESTORE_ETCD, {machine.name: modules.etcd_info(run.world, [machine.name])})
    return {"hosts": layout.etcd_hosts, "control_planes": layout.control_planes, "addresses": layout.addresses}


def _plan(run: Run, step: str, **arguments: Any) -> dict[str, Any]:
    run.take_lock()
    options = {
        "snapshot": run.option("snapshot"),
        "lost": run.option("lost_nodes"),
        "acknowledge": run.option("confirm"),
    }
    result = run.step(
        step, **_examine(run), workers=run.layout.workers, balancers=run.layout.load_balancers, **options, **arguments
    )
    plan: dict[str, Any] = result["plan"]
    run.schedule(result["members"])
    if plan["confirmation"] and not plan["confirmed"]:
        run.printed.append(NextStep(Rerun(confirm=plan["confirmation"])))
    for name in run.option("lost_nodes").split(",") if plan["confirmed"] else ():
        if name:
            run.world.machines[name].is_lost = True
    return plan


def _prepare_data(machine: Machine, members: Mapping[str, str], token: str, backup: Backup | None) -> None:
    """etcd_restore with `state: prepared`. Without a backup, the source is the member's own data."""
    machine.call("etcd_restore prepared")
    status, member = _data_status(machine), data_dir_plan.RestoredMember(machine.name, members, token)
    own_log = data_dir_plan.log_identity(status.log) if status.log and status.phase != data_dir_plan.ACTIVATED else ""
    source = data_dir_plan.snapshot_identity(backup.sha256) if backup else own_log
    if data_dir_plan.is_prepared(status, member, source):
        return
    store = backup.store if backup else machine.etcd.log.store if machine.etcd else Store()
    ids = {name: f"{hash((token, name)) % 2**32:x}" for name in members}
    log = Log(f"{hash(token) % 2**32:x}", tuple(Member(ids[name], name) for name in members), store)
    identity = data_dir_plan.log_identity(_wal(DataDir(ids[machine.name], log)))
    record = data_dir_plan.RestoreRecord(source, machine.name, member.initial_cluster, token, REVISION, 1, 0, identity)
    machine.restored_etcd = DataDir(ids[machine.name], log, record)
    machine.changed("restore next to the old data")


def _activate_data(machine: Machine, token: str) -> None:
    """etcd_restore with `state: activated`."""
    machine.call("etcd_restore activated")
    status = _data_status(machine)
    if data_dir_plan.is_started(status, token):
        return
    data_dir_plan.require_stopped(status, machine.name)
    if data_dir_plan.activate_steps(status, "member-removed"):
        machine.set_etcd(machine.restored_etcd)
        machine.restored_etcd = None
        machine.changed("activate the restored data")


def _recover_member(machine: Machine, token: str, backup: Backup | None) -> None:
    _prepare_data(machine, {machine.name: peer_url(ADDRESSES[machine.name])}, token, backup)
    _activate_data(machine, "")


def _add_keys(run: Run, machines: Sequence[Machine], plan: Mapping[str, Any]) -> None:
    for machine in machines:
        for key in plan["added_keys"][machine.name]:
            write_keys(machine, key["order"], run.machine(key["source_host"]).files[key["source_path"]])


def _fence(run: Run, prefix: str) -> None:
    machines = run.play(f"{prefix}_stop")
    for machine in machines:
        if machine.name in run.scheduled[f"{prefix}_serve"]:
            reconcile.record(run, machine)
        elif prefix == "kube_recover":
            reconcile.finish(machine)
    for machine in machines:
        service.stop_pods(machine, graceful=False)
    for machine in run.reachable(run.hosts(f"{prefix}_kubelet")):
        machine.restart_kubelet()


def _report(run: Run, plan: Mapping[str, Any]) -> None:
    """The summary lists commands to run in order."""
    run.printed.append(join_steps("; ", plan["next"]))


def _start_members(run: Run, plan: Mapping[str, Any]) -> None:
    members = run.play("kube_restore_start")
    for machine in members:
        _activate_data(machine, plan["token"])
    for machine in members:
        service.start_pods(machine, [ETCD], wait=False)
        machine.remove(SNAPSHOT_COPY)
    if any(machine.name not in run.world.serving_members for machine in members):
        raise fail("the restored members do not become healthy")


def _reconnect(run: Run, serving: Sequence[Machine]) -> None:
    if serving:
        kubeconfig.update_contexts(run)
    service.undo_drain(run, [machine.name for machine in serving])


def restore_etcd(run: Run) -> None:
    plan = _plan(run, "restore_plan")
    for machine in run.play("kube_restore_copy"):
        machine.write(SNAPSHOT_COPY, "snapshot")
    for machine in run.play("kube_restore_prepare"):
        _prepare_data(machine, plan["members"], plan["token"], run.world.backups[run.option("snapshot")])
    _add_keys(run, run.play("kube_restore_keys"), plan)
    _fence(run, "kube_restore")
    _start_members(run, plan)
    serving = run.play("kube_restore_serve")
    for machine in serving:
        service.start_pods(machine)
    _reconnect(run, serving)
    reconcile.match_hosts(run, run.hosts("kube_restore_kubelet"))
    if serving:
        _report(run, plan)


def recover_quorum(run: Run) -> None:
    with run.before_the_plan():
        for machine in run.reachable(run.layout.control_planes):
            steps = machine.recover_pods()
            run.register(registers.RECOVERED_PODS, {machine.name: {"steps": steps, **read_status(machine).facts()}})
    plan = _plan(run, "recover_plan", survivor=run.option("survivor"))
    run.printed += [line for line in plan["report"] if isinstance(line, NextStep)]
    _add_keys(run, run.play("kube_recover_keys"), plan)
    _fence(run, "kube_recover")
    for machine in run.play("kube_recover_survivor"):
        _recover_member(machine, plan["token"], run.world.backups.get(run.option("snapshot")))
        service.start_pods(machine, [ETCD])
    serving = run.play("kube_recover_serve")
    for machine in serving:
        service.start_pods(machine)
    _reconnect(run, serving)
    reconcile.match_hosts(run, run.hosts("kube_recover_kubelet"))
    if serving:
        _report(run, plan)


def _plan_cluster(run: Run, backup: Backup, first: str) -> Any:
    """The restore_cluster_plan step, without the files on the controller."""
    for name in run.layout.control_planes:
        run.machine(name)
    options = {**_examine(run), "data_register": registers.RESTORE_HOST, "etcd_register": ""}
    files = BackupFiles(
        backup.sha256,
        REVISION,
        backup.etcd_version,
        _needed_keys(backup.store),
        pki_archive.archive_keys(backup.pki),
        kube_version=backup.kube_version,
        is_rotated=pki_archive.FORMER_CAS in backup.pki,
        is_rotating=pki_archive.ROTATION_KEYS in backup.pki,
    )
    request = ClusterRestoreRequest(
        first, component(run.version, "etcd"), run.variables[ENCRYPTION], (), run.option("confirm"), run.version
    )
    now = time.time()
    token = dated_token(now, backup.sha256[-16:])
    return plan_cluster_restore(restore_hosts(options, run.hostvars), files, request, now, token)


def _before_joins(run: Run) -> None:
    joining = run.scheduled.get("kube_site_join_worker", [])
    for machine in run.reachable(name for name in run.layout.workers if name not in joining):
        machine.restart_kubelet()
    for name in run.scheduled.get("kube_site_stale_node", []):
        run.world.delete_node(name)
    reconcile.match_hosts(run, run.layout.nodes)


def restore_cluster(run: Run) -> None:
    backup, first = run.world.backups[run.option("snapshot")], run.layout.control_planes[0]
    if VERSION not in {**run.world.inventory.variables, **run.options}:
        run.variables[VERSION] = backup.kube_version
    run.take_lock()
    plan = _plan_cluster(run, backup, first)
    archive = pki_archive.with_retired_keys(pki_archive.without_rotation(backup.pki), plan.retired_keys, "the archive")
    archive |= extended_cas(backup.pki, run.world.now)
    if plan.resumes:
        reconcile.match_hosts(run, run.layout.nodes)
    restores = "" if plan.resumes else first
    ca_pem = archive[CA.removeprefix(ETC)]
    site.prepare(
        run, run.world.inventory.hosts, restores=restores, restore_ca=ca_pem, restore_version=backup.kube_version
    )
    for machine in run.reachable(run.world.inventory.hosts if plan.ends_rotation else ()):
        machine.remove(CA_ROTATION)
    run.scheduled["kube_restore_copy"] = [] if plan.resumes else [first]
    for machine in run.play("kube_restore_copy"):
        reconcile.record(run, machine)
        machine.write(SNAPSHOT_COPY, "snapshot")
        pki_archive.check_archive(archive, machine, "the archive")
        missing = {name: archive[name] for name in pki_archive.missing_files(archive, machine)}
        machine.put({f"{ETC}{name}": text for name, text in missing.items()}, "restore the PKI")
    site.apply(run, lambda machine: _recover_member(machine, plan.token, backup), _before_joins)
    verify(run, due=due_after_site(run.playbook, run.registered[registers.SITE_PLAN]["plan"], run.layout.as_dict()))
