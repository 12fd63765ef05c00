"""The operations, inventory edits and faults that the tests combine."""

from __future__ import annotations

from tests.model.actions import API_OF, PREVIEWED, Action, Enlist, Play, Set, Wipe
from tests.model.drivers.backup import LATEST, MANUAL
from tests.model.inventory import API_FLAGS, CNI, ENCRYPTION, NEW_VERSION, OTHER_VIP, UNKNOWN_FLAG, VIP_VARIABLE

CONTROL_PLANES = ("cp1", "cp2", "cp3")
# An operation is a playbook, after the edits or faults that call for it. These have one operation for each playbook.
BASIC_OPERATIONS: dict[str, tuple[Action, ...]] = {
    "site": (Play("site"),),
    "add-worker": (Enlist("w2"), Play("add_nodes", nodes="w2")),
    "replace-wiped-control-plane": (Wipe("cp3"), Play("replace_node", nodes="cp3")),
    "remove-worker": (Play("remove_node", nodes="w1"),),
    "restart": (Play("rolling_restart"),),
    "upgrade": (Play("upgrade", kube_version=NEW_VERSION),),
    "backup": (Play("backup_etcd"),),
    "restore": (Play("restore_etcd", snapshot=MANUAL, confirm=PREVIEWED),),
    "recover": (Wipe("cp2"), Wipe("cp3"), Play("recover_quorum", confirm=PREVIEWED)),
    "restore-cluster": (*map(Wipe, CONTROL_PLANES), Play("restore_cluster", snapshot=LATEST, confirm=PREVIEWED)),
    "reconcile": (Play("reconcile"),),
    "rotate-etcd-ca": (Play("rotate_ca", rotate="etcd"),),
    "reboot": (Play("reboot"),),
    "maintain": (Play("maintain", roll_drained_tasks="quorum.kubeadm.debian_13"),),
    "renew": (Play("renew_certificates", renew_all=True),),
    "change-endpoint": (Set(VIP_VARIABLE, OTHER_VIP), Play("change_endpoint")),
    "enable-encryption": (Set(ENCRYPTION, True), Play("enable_encryption")),
    "rotate-key": (Play("rotate_encryption_key"),),
    "migrate-cni": (Set(CNI, "cilium"), Play("migrate_cni")),
    "shutdown": (Play("shutdown", confirm="kubernetes"),),
    "startup": (Play("startup"),),
    "move": (Play("move_node", nodes="w1"),),
    "adopt": (Play("adopt"),),
    "drill": (Play("drill"),),
}
VARIANTS: dict[str, tuple[Action, ...]] = {
    "replace-control-plane": (Play("replace_node", nodes="cp2", replace_anew=True),),
    "replace-wiped-worker": (Wipe("w1"), Play("replace_node", nodes="w1")),
    "remove-control-plane": (Play("remove_node", nodes="cp3", remove_confirm_no_tolerance=True),),
    "change-flags": (Set(API_FLAGS, {"max-requests-inflight": 500}), Play("rolling_restart")),
    "break-flags": (Set(API_FLAGS, {UNKNOWN_FLAG: True}), Play("rolling_restart")),
    "canary": (Play("upgrade", kube_version=NEW_VERSION, roll_until="cp1"),),
    "recover-snapshot": (Wipe("cp2"), Wipe("cp3"), Play("recover_quorum", snapshot=MANUAL, confirm=PREVIEWED)),
    "patch": (Play("reboot", reboot_upgrade_packages=True),),
    "remove-balancer": (Play("remove_node", nodes="lb1"),),
    "rotate-ca": (Play("rotate_ca"),),
    "drop-ca": (Play("rotate_ca", rotate_drop=True),),
    "roll-back-ca": (Play("rotate_ca", rotate_rollback=True),),
    "extend-ca": (Play("rotate_ca", rotate_mode="extend"),),
    "leak": (Play("rotate_ca", rotate_mode="leak"),),
    "adopt-vip": (Play("adopt", adopt_vip=True),),
    "retire-endpoint": (Play("change_endpoint", endpoint_retire=True),),
}
OPERATIONS = BASIC_OPERATIONS | VARIANTS
# These make sense only in a cluster with load balancers.
NEED_VIP = ("change-endpoint", "retire-endpoint", "remove-balancer", "adopt-vip")
# Between runs, lb2 and w2 would behave like lb1 and w1. During a run, one load balancer has its turn before the other.
VICTIMS = (*CONTROL_PLANES, "w1", "lb1")
# Only a failure that spares etcd can leave a cluster with quorum, but with a single API server.
VICTIMS_DURING_RUNS = (*VICTIMS, "lb2", f"{API_OF}cp2,cp3")
# After these many days, the certificates have expired, or also the CAs.
DURATIONS = (400, 3700)
