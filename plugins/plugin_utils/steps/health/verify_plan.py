# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what `verify` checks, and from which hosts.

Reads the latest facts that the hosts have registered.

Options:
    cluster: The `layout` result of `cluster_layout`.
    version: The Kubernetes version that the nodes should run.
    running_version: Expect the version that the control planes run instead of `version`.
    image_repository: The registry that has the image of the probe pods.
    cni: The pod network.
    joined: Nodes that have just joined.
    due: Machines that await their replacement. For a playbook that imports `site`, they follow from its plan.
    scope: The hosts of a run that concerns only some machines. Such a run does not check the backups.
    imported: Whether another playbook ends with this one.
    read_hosts: The hosts that were read again, if that playbook has chosen them.

Results:
    diagnosis: `full`, or `advisory` at the end of another playbook, or `none` if that has changed no host.
    version: The version to expect.
    due: The machines that are not checked, because they await their replacement.
    vip_url: The URL of the VIP. Empty if there is none, or if all its load balancers are in `due`.
    image: The default image of the probe pods.
    timeout: The default number of seconds to wait for the cluster to settle.
    etcd: The state of etcd as the plan of this run has read it, empty if it must be read again.
    etcd_host: The host that reads the state of etcd, empty if none has to or none can.
    etcd_machines: The external etcd machines that stay in the cluster.
    backup_hosts: The hosts whose backups are checked.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.node_result import kubernetes_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import known_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.probe_image import probe_image
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.causes import ADVISORY, FULL, NONE
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import (
    LATEST_FACTS,
    PLAYBOOK_OPTIONS,
    SITE_PLAN,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.etcd_status import etcd_from_plan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.closing import due_after_site, vip_to_check

SPEC: dict[str, Any] = {
    "cluster": {"type": "dict", "required": True},
    "version": {"type": "str", "required": True},
    "imported": {"type": "bool", "default": False},
    "read_hosts": {"type": "list", "elements": "str"},
    "running_version": {"type": "bool", "default": False},
    "image_repository": {"type": "str", "required": True},
    "cni": {"type": "str", "required": True},
    "joined": {"type": "list", "elements": "str", "default": []},
    "due": {"type": "list", "elements": "str"},
    "scope": {"type": "list", "elements": "str", "default": []},
}

SETTLE_SECONDS = 120
# On a new node, Cilium compiles its eBPF programs before the first pod starts, long after its agent is ready.
CILIUM_SETTLE_SECONDS = 600


def running_version(control_planes: Sequence[str], hostvars: Mapping[str, Any]) -> str:
    """During an upgrade this is its target, so that no next step suggests a downgrade."""
    nodes = (result_of(untemplated(hostvars, name), LATEST_FACTS).get("node") or {} for name in control_planes)
    versions = (kubernetes_of(node).get("kubelet_version") for node in nodes)
    return str(max(filter(None, map(known_version, versions)), default=""))


def etcd_host(members: Sequence[str], task_vars: Mapping[str, Any]) -> str:
    """Prefer a member that has just responded, then the one that others joined through, then one outside the play."""
    results = {name: result_of(untemplated(task_vars["hostvars"], name), LATEST_FACTS) for name in members}
    responding = [name for name, result in results.items() if result and not _has_failed(result)]
    seed = (result_of(task_vars, [SITE_PLAN]).get("plan") or {}).get("seed")
    outside = [name for name in members if name not in task_vars["ansible_play_hosts_all"]]
    return [*responding, *(name for name in members if name == seed), *outside, ""][0]


def diagnosis_depth(read_hosts: Sequence[str] | None, *, imported: bool) -> str:
    """A playbook must not fail for a problem that it did not cause, and one that changes nothing must stay fast."""
    if not imported:
        return FULL
    return ADVISORY if read_hosts is None or read_hosts else NONE


def _has_failed(result: Mapping[str, Any]) -> bool:
    return bool(result.get("failed") or result.get("unreachable"))


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        layout, hostvars = options["cluster"], task_vars["hostvars"]
        running = running_version(layout["control_planes"], hostvars) if options["running_version"] else ""
        version = running or options["version"]
        etcd = etcd_from_plan(layout["etcd_hosts"], hostvars, task_vars["groups"])
        # In check mode, the other playbook has not applied the backup settings.
        is_preview = options["imported"] and task_vars.get("ansible_check_mode")
        due = options["due"]
        if due is None:
            playbook = result_of(task_vars, [PLAYBOOK_OPTIONS]).get("playbook", "")
            due = due_after_site(playbook, result_of(task_vars, [SITE_PLAN]).get("plan") or {}, layout)
        return {
            "version": version,
            "due": due,
            "vip_url": vip_to_check(layout, due),
            "diagnosis": diagnosis_depth(options["read_hosts"], imported=options["imported"]),
            "image": probe_image(options["image_repository"], version),
            "timeout": CILIUM_SETTLE_SECONDS if options["cni"] == "cilium" and options["joined"] else SETTLE_SECONDS,
            "etcd": etcd,
            "etcd_host": ""
            if etcd
            else etcd_host([name for name in layout["etcd_hosts"] if name not in due], task_vars),
            "etcd_machines": [name for name in layout["etcd_machines"] if name in layout["etcd_hosts"]],
            "backup_hosts": [
                name
                for name in (() if options["scope"] or is_preview else layout["backups"])
                if name not in due and boolean(hostvars[name].get("etcd_backup_enabled", False), strict=False)
            ],
        }
