"""The driver of each playbook. A driver mirrors its plays, and leaves every decision to the collection."""

from __future__ import annotations

from collections.abc import Callable

from tests.model.drivers import (
    backup,
    encryption,
    endpoint,
    pod_network,
    power,
    reconcile,
    records_only,
    removal,
    renewal,
    repair,
    restore,
    rolling,
    rotate_ca,
    site,
    verify,
)
from tests.model.run import Run

DRIVERS: dict[str, Callable[[Run], None]] = {
    "site": site.site,
    "add_nodes": site.add_nodes,
    "replace_node": removal.replace_node,
    "remove_node": removal.remove_node,
    "reset": removal.reset,
    "rolling_restart": rolling.rolling_restart,
    "upgrade": rolling.upgrade,
    "backup_etcd": backup.backup_etcd,
    "restore_etcd": restore.restore_etcd,
    "recover_quorum": restore.recover_quorum,
    "restore_cluster": restore.restore_cluster,
    "reconcile": reconcile.reconcile,
    "rotate_ca": rotate_ca.rotate_ca,
    "reboot": power.reboot,
    "maintain": power.maintain,
    "shutdown": power.shutdown,
    "startup": power.startup,
    "renew_certificates": renewal.renew_certificates,
    "change_endpoint": endpoint.change_endpoint,
    "enable_encryption": encryption.enable_encryption,
    "rotate_encryption_key": encryption.rotate_encryption_key,
    "migrate_cni": pod_network.migrate_cni,
    "repair_node": repair.repair_node,
    "verify": verify.verify_playbook,
    **dict.fromkeys(("move_node", "adopt", "drill", "upgrade_cni"), records_only.leave_record),
}
