# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The operations that can be left unfinished: their records, how to resume them, and the playbooks that they permit.

The run lock, the check before each plan, verify, reset and docs/unfinished.md all read this table.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from ..common import paths
from ..common.next_steps import OR, NextStep, Playbook, Shell, Wait, alternatives_of
from ..load_balancer.endpoint_record import RECORD as ENDPOINT_RECORD
from ..load_balancer.endpoint_record import RETIRING, SWITCHED, SWITCHING
from .file_cache import json_object
from .host import Host

# The stage of a damaged record, or of one that a newer release has written.
UNKNOWN = "unknown"
# The stage of a started reboot or maintenance whose roll_drained_tasks may have stopped halfway.
IN_TASKS = "tasks"
END_DRILL = Shell("systemctl start quorum-kubeadm-drill")
# These playbooks repair the cluster, or touch nothing that an operation changes.
REPAIRS = (
    "approve_serving_certificates",
    "backup_etcd",
    "free_etcd_space",
    "monitoring",
    "reconcile",
    "recover_quorum",
    "remove_addon",
    "remove_node",
    "repair_node",
    "reset",
    "restore_cluster",
    "restore_etcd",
    "startup",
)
KUBERNETES_FILES = ("/etc/kubernetes/", "/var/lib/kubelet/")
BALANCER_FILES = ("/etc/haproxy/", "/etc/keepalived/", "/usr/libexec/keepalived/")
# repair_node would start the services that such an operation has stopped.
STOPS_SERVICES = ("repair_node",)
# These return a machine to service that any playbook has left out.
ROLLING = ("rolling_restart", "upgrade", "upgrade_containerd", "upgrade_etcd", "migrate_cni")
JOINS = ("site", "add_nodes", "replace_node", "scale_etcd")
# Each of these finishes a host's marker, or has its own checks for a control plane that is half restarted.
DURING_MARKER = (
    *JOINS,
    "adopt",
    "change_endpoint",
    "enable_encryption",
    "migrate_cni",
    "renew_certificates",
    "rolling_restart",
    "rotate_encryption_key",
    "upgrade",
    "upgrade_cni",
    "upgrade_containerd",
    "upgrade_etcd",
)


@dataclass(frozen=True)
class Operation:
    name: str
    # The subject of "... is unfinished".
    title: str
    path: str
    # The first playbook is the one to recommend. None of them is refused by this operation.
    resumed_by: tuple[str, ...]
    # The options of that playbook. NODE stands for the host that has the record.
    options: Mapping[str, object] = field(default_factory=dict)
    # What follows the command: plain advice, or a NextStep with the alternatives to it.
    advice: str = ""
    # The host ends the operation without a playbook, so the advice is the only next step.
    ends_itself: bool = False
    # The values of the record's `stage` or `action` that mean this operation. Empty if the file is enough.
    stages: tuple[str, ...] = ()
    # The record's `kind`, if operations share their stages.
    kind: str | None = None
    # With `permits`, every other playbook except REPAIRS is refused, including future ones. `refuses` takes precedence.
    permits: tuple[str, ...] | None = None
    refuses: tuple[str, ...] = ()
    # If set, `refuses` applies only while a host is in this stage.
    refusing_stage: str = ""
    # These playbooks are refused only if they act on the host that has the record.
    permits_elsewhere: tuple[str, ...] = ()
    # Whether add_nodes may set up a load balancer. The operation cannot finish without one.
    permits_balancers: bool = False
    # A ConfigMap in kube-system that the run lock checks, in addition to the hosts' records.
    config_map: str = ""
    # Further files of the operation, which reset removes.
    other_paths: tuple[str, ...] = ()
    # The condition under which it is safe to delete a record that cannot be resumed.
    stale_if: str = ""
    # The beginnings of the paths that it edits, which repair_files must leave alone. By default, all.
    edits: tuple[str, ...] = ("/",)

    def allows(self, playbook: str) -> bool:
        if playbook in self.resumed_by:
            return True
        if playbook in self.refuses:
            return False
        return self.permits is None or playbook in (*REPAIRS, *self.permits)

    def command(self, host: str = "NODE") -> Playbook:
        options = {name: host if value == "NODE" else value for name, value in self.options.items()}
        return Playbook(self.resumed_by[0], **options)

    def resume_step(self, host: str = "NODE") -> str:
        if self.ends_itself:
            return self.advice
        step = NextStep("Resume it: ", self.command(host))
        if alternatives_of(self.advice):
            return NextStep(step, OR, ". ", self.advice)
        return NextStep(step, ". ", self.advice) if self.advice else step


def _marker(name: str, title: str, resumed_by: tuple[str, ...], stages: tuple[str, ...], advice: str = "") -> Operation:
    return Operation(
        name,
        title,
        paths.MARKER,
        resumed_by,
        advice=advice,
        stages=stages,
        permits=DURING_MARKER,
        edits=KUBERNETES_FILES,
        permits_elsewhere=("move_node",),
        stale_if=f"the node is Ready and {paths.STATIC_PODS_KEPT} is empty",
    )


# An expired or leaked certificate may be the reason that it cannot finish, so their playbooks are permitted.
RESTORE = Operation(
    "restore",
    "a restore or a quorum recovery",
    paths.RESTORE_RECORD,
    ("reconcile", "restore_etcd", "recover_quorum", "restore_cluster"),
    advice="If the control planes have not started yet, that prints the command of the interrupted run",
    permits=("adopt", "renew_certificates", "rotate_ca"),
    refuses=STOPS_SERVICES,
    stale_if="reconcile has finished since the restore",
)
CA_ROTATION = Operation(
    "ca-rotation",
    "a CA rotation",
    paths.CA_ROTATION,
    ("rotate_ca",),
    advice=NextStep(
        "Add ",
        Playbook("rotate_ca", rotate_drop=True).saying("-e rotate_drop=true"),
        " to finish it",
        OR,
        ", or ",
        Playbook("rotate_ca", rotate_rollback=True).saying("-e rotate_rollback=true"),
        " to roll it back",
    ),
    permits=("maintain", "reboot", "shutdown"),
    permits_balancers=True,
    edits=(*KUBERNETES_FILES, *BALANCER_FILES),
    config_map="quorum-kubeadm-ca-rotation",
    stale_if=f"no control plane has {paths.CA_ROTATION}",
)
ADOPTION = Operation(
    "adoption",
    "an adoption or its rollback",
    paths.UNFINISHED_ADOPTION,
    ("adopt",),
    advice=Playbook("adopt", adopt_rollback=True).saying("To roll back, add -e adopt_rollback=true"),
    permits=("renew_certificates",),
    refuses=("remove_node", *STOPS_SERVICES),
    stale_if="adopt has finished on this node",
)
# A removal rewrites the load balancers, and a rewritten keepalived cannot hear an original one.
VIP_TAKEOVER = Operation(
    "vip-takeover",
    "the takeover of a VIP or its rollback",
    paths.UNFINISHED_VIP,
    ("adopt",),
    options={"adopt_vip": True},
    advice=Playbook("adopt", adopt_vip_rollback=True).saying("To roll back, use -e adopt_vip_rollback=true"),
    permits=("renew_certificates",),
    refuses=("remove_node",),
    edits=(*BALANCER_FILES, "/etc/systemd/"),
    other_paths=(paths.VIP_RECORD, *paths.VIP_ORIGINALS),
    stale_if="all load balancers have their original keepalived.conf, or none has",
)
OLD_ENDPOINT = Operation(
    "old-endpoint",
    "the retirement of the previous API endpoint",
    ENDPOINT_RECORD,
    ("change_endpoint",),
    options={"endpoint_retire": True},
    advice=NextStep(Wait("no client needs that endpoint")),
    stages=(SWITCHED,),
    edits=BALANCER_FILES,
    refuses=("move_node",),
    stale_if="the other hosts have no such file",
)
# The markers of a control plane that has joined and is being restarted, by their action.
RESTARTS = {
    "upgrade": _marker(
        "static-pods",
        "an update of the static pods",
        ("rolling_restart", "upgrade"),
        ("upgrade",),
        Playbook("upgrade").saying("If upgrade was interrupted, run that instead"),
    ),
    "renew": _marker("renewal", "a certificate renewal", ("renew_certificates",), ("renew",)),
    "rotate_ca": _marker("ca-restart", "a restart for a CA rotation", ("rotate_ca",), ("rotate_ca",)),
}
TASKS_FINISHED = "you have finished or undone the tasks by hand"
# The order decides between operations that refuse each other: one never refuses a playbook that resumes an earlier one.
OPERATIONS = (
    RESTORE,
    CA_ROTATION,
    ADOPTION,
    VIP_TAKEOVER,
    Operation(
        "endpoint-switch",
        "a change of the API endpoint",
        ENDPOINT_RECORD,
        ("change_endpoint",),
        stages=(SWITCHING, UNKNOWN),
        permits=("adopt", "maintain", "reboot", "renew_certificates", "shutdown"),
        other_paths=(paths.ENDPOINT_RESTART_DUE,),
        stale_if="the other hosts have no such file",
    ),
    Operation(
        "endpoint-removal",
        "the removal of the previous API endpoint",
        ENDPOINT_RECORD,
        ("change_endpoint",),
        options={"endpoint_retire": True},
        stages=(RETIRING,),
        refuses=("move_node", "rotate_ca"),
        stale_if="the other hosts have no such file",
    ),
    OLD_ENDPOINT,
    _marker(
        "join",
        "a join",
        (*JOINS, "renew_certificates"),
        ("init", "join", UNKNOWN),
        Playbook("renew_certificates").saying("If renew_certificates was interrupted, run that instead"),
    ),
    *RESTARTS.values(),
    Operation(
        "move",
        "a move to a new address",
        paths.MOVE_RECORD,
        ("move_node",),
        options={"nodes": "NODE"},
        permits=(*JOINS, "adopt", "renew_certificates"),
        refuses=STOPS_SERVICES,
        stale_if="the node is Ready and verify passes",
    ),
    # A control plane that joined now would get an admin.conf that is shut out.
    Operation(
        "leak",
        "the response to a leak",
        paths.LEAK_RECORD,
        ("rotate_ca",),
        options={"rotate_mode": "leak"},
        refuses=JOINS,
        edits=("/etc/kubernetes/",),
        permits_balancers=True,
        stale_if="the keys have been replaced since the leak",
    ),
    Operation(
        "encryption",
        "enabling encryption at rest",
        paths.ENCRYPTION_MARKER,
        ("enable_encryption",),
        edits=("/etc/kubernetes/",),
        advice="Until then, Secrets may be stored in plaintext",
    ),
    Operation(
        "flannel-backend",
        "a switch of flannel's backend",
        paths.BACKEND_RECORD,
        ("upgrade_cni",),
        advice="Until then, pod traffic may be down or unencrypted",
        refuses=(*JOINS, *ROLLING),
        stale_if="verify passes, and no node has a device of the previous backend",
        edits=(),
    ),
    Operation(
        "reboot",
        "a reboot",
        paths.POWER_RECORD,
        ("reboot",),
        advice="Use the options of the interrupted run",
        stages=("queued", "started", IN_TASKS, "requested"),
        kind="",
        edits=(),
        refuses=ROLLING,
        refusing_stage=IN_TASKS,
        stale_if=TASKS_FINISHED,
    ),
    Operation(
        "maintain",
        "a run of roll_drained_tasks",
        paths.POWER_RECORD,
        ("maintain",),
        options={"roll_drained_tasks": "FILE"},
        advice="Use the options of the interrupted run",
        stages=("queued", "started", IN_TASKS),
        kind="maintain",
        edits=(),
        refuses=ROLLING,
        refusing_stage=IN_TASKS,
        stale_if=TASKS_FINISHED,
    ),
    Operation(
        "shutdown", "the start after a shutdown", paths.POWER_RECORD, ("startup",), stages=("shutdown",), edits=()
    ),
    Operation(
        "after-tasks",
        "a run of roll_after_tasks",
        paths.AFTER_TASKS_DUE,
        (*ROLLING, "reboot", "maintain"),
        edits=(),
        advice="Use the playbook and the options of the interrupted run",
    ),
    Operation(
        "drill",
        "a drill",
        paths.DRILL_RECORD,
        ("drill",),
        advice=NextStep(
            Wait().saying("The machine recovers automatically"),
            OR,
            ". To recover now, run ",
            END_DRILL,
            " there",
        ),
        ends_itself=True,
        edits=(paths.STATIC_PODS,),
    ),
)
RECORD_PATHS = tuple(
    dict.fromkeys(path for operation in OPERATIONS for path in (operation.path, *operation.other_paths))
)


def _stage(text: str, path: str) -> str:
    record = json_object(text)
    if text.startswith(("{", "[")) and not record:
        return UNKNOWN
    stage = str(record.get("stage") or record.get("action") or "")
    if stage == "started" and record.get("tasks"):
        return IN_TASKS
    known = [name for operation in OPERATIONS if operation.path == path for name in operation.stages]
    return stage if not known or stage in known else UNKNOWN


def read_unfinished(host: Host) -> dict[str, str]:
    """The stage of each operation that has a record on this host, by the operation's name. It may be empty."""
    stages = {}
    for operation in OPERATIONS:
        text = host.read_text(operation.path)
        if text is not None and operation.kind in (None, json_object(text).get("kind", "")):
            stage = _stage(text, operation.path)
            if not operation.stages or stage in operation.stages:
                stages[operation.name] = stage
    return stages
