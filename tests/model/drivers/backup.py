"""backup_etcd."""

from __future__ import annotations

from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import ETCD
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore import pki_archive
from tests.model.etcd import Backup
from tests.model.run import Run, fail

ETC = f"{pki_archive.KUBERNETES_DIR}/"
# The backup that the operator has taken last, and the newest one, which may be from another playbook.
MANUAL, LATEST = "manual", "latest"


def take_backup(run: Run, *names: str) -> None:
    world = run.world
    if world.log is None:
        raise fail("etcd has no quorum")
    machine = world.machines[world.serving_members[0]]
    files = {path.removeprefix(ETC): machine.files[path] for path in machine.below(f"{ETC}pki/", f"{ETC}encryption/")}
    shared = (*pki_archive.REQUIRED_FILES, *pki_archive.OPTIONAL_FILES)
    archive = {name: text for name, text in files.items() if name in shared or name.endswith(".yaml")}
    etcd = machine.pod(ETCD)
    assert etcd
    backup = Backup(world.log.store, archive, etcd.version, machine.version)
    world.backups = {**world.backups, **dict.fromkeys((LATEST, *names), backup)}


def backup_etcd(run: Run) -> None:
    run.take_lock()
    for name in run.layout.control_planes:
        run.machine(name)
    take_backup(run, MANUAL)
