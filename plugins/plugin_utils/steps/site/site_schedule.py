# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turn the plan of `site` into groups and per-host inputs.

Reads the result of `site_plan` and the facts that the hosts have registered.

Options:
    cluster: The `layout` result of `cluster_layout`.
    new: Prepare and configure only these machines. By default, all that need it.
    source: The value of `kube_source`.
    bundle_file: The bundle on the controller, empty if the hosts already have it.
    share: Whether one host passes the bundle on to the others.
    share_port: The port on which that host serves the bundle.
    restores: The control plane on which a lost cluster is restored.
    images_early: Import the images while preparing the hosts, instead of while the first control plane starts.
    api_reached_from: The host that was chosen to call the Kubernetes API before the plan was known.
    other_nodes: Results of `node_info` for control planes outside the play.

Results:
    members: For each host with work to do, its `name`, `groups` and `inputs`.
    stages: The hosts that `stage_check` checks, by stage.
    checks_ports: Whether there are new machines, whose connections are tested.
    checks_stages: Whether there are monitors, or etcd's members change. Otherwise `stage_check` has nothing to find.
    previews_addons: Whether this is a check of a new cluster, whose add-ons can be listed but not compared with the
        API.
    dry_run: Whether the API should check the pod network and the add-ons in a dry run.
    checks_control_planes: Whether API servers get other etcd endpoints, or CoreDNS may have settings to validate.
    api_reached_from: The host that calls the Kubernetes API from now on.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.kubelet import joining_defaults
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.plan import NEW
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.run_groups import SoftwareDelivery
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.schedule import (
    CHECKED_BY_PLAN,
    SiteRequest,
    SiteSchedule,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import PREFLIGHT_FACTS, SITE_PLAN
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.node_settings import control_plane_schedulable

SPEC: dict[str, Any] = {
    "cluster": {"type": "dict", "required": True},
    "new": {"type": "list", "elements": "str"},
    "source": {"type": "str", "default": "public"},
    "bundle_file": {"type": "str", "default": ""},
    "share": {"type": "bool", "default": False},
    "share_port": {"type": "int", "default": 8406},
    "restores": {"type": "str", "default": ""},
    "images_early": {"type": "bool", "default": False},
    "api_reached_from": {"type": "str", "default": "localhost"},
    "other_nodes": {"type": "list", "elements": "dict", "default": []},
}
COREDNS_SETTINGS = tuple(f"kube_control_plane_coredns_{name}" for name in ("replicas", "resources", "forward_zones"))


def configures_coredns(control_planes: Sequence[str], task_vars: Mapping[str, Any]) -> bool:
    """Whether the play or the inventory may have changed a setting. Their defaults are empty."""
    if any(task_vars.get(name, "") not in ("", {}) for name in COREDNS_SETTINGS):
        return True
    return any(name in task_vars["hostvars"][host] for host in control_planes for name in COREDNS_SETTINGS)


def parse_request(options: Mapping[str, Any], task_vars: Mapping[str, Any]) -> SiteRequest:
    layout, hostvars = options["cluster"], task_vars["hostvars"]
    from_bundle = options["source"] == "bundle"
    copies_bundle = from_bundle and bool(options["bundle_file"])
    return SiteRequest(
        new=options["new"],
        software=SoftwareDelivery(copies_bundle or not from_bundle, copies_bundle and options["share"]),
        share_port=options["share_port"],
        restores=bool(options["restores"]),
        images_early=options["images_early"],
        check_mode=bool(task_vars["ansible_check_mode"]),
        with_backups=[name for name in layout["backups"] if "etcd_backup_enabled" in hostvars[name]],
        with_renewal_timer=[
            name for name in layout["control_planes"] if "kube_certificates_renewal_timer" in hostvars[name]
        ],
        with_defrag_timer=[name for name in layout["control_planes"] if "etcd_defrag_timer" in hostvars[name]],
    )


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        layout, hostvars, planned = options["cluster"], task_vars["hostvars"], plain(task_vars[SITE_PLAN])
        plan = planned["plan"]
        # There may be thousands of idle workers, and no play needs their facts.
        idle = set(plan["idle"][1:])
        busy = (name for name in plan["hosts"] if name not in idle)
        nodes = {name: result_of(untemplated(hostvars, name), [PREFLIGHT_FACTS]).get("node") or {} for name in busy}
        schedule = SiteSchedule(plan, layout, nodes, parse_request(options, task_vars))
        known = [*nodes.values(), *(result.get("node") or {} for result in options["other_nodes"])]
        kubelet_defaults = joining_defaults(known, is_new=plan["state"] == NEW and not options["restores"])

        def inputs(name: str) -> dict[str, Any]:
            receipts = schedule.receipts(name, planned["inputs"].get(name, ""))
            found = {**schedule.inputs(name), "receipts": receipts, "kubelet_defaults": kubelet_defaults}
            if name in layout["control_planes"]:
                found["schedulable"] = control_plane_schedulable(name, hostvars, task_vars["groups"])
            return found

        # In a new cluster, only the first control plane is certain to have a kubeconfig when the API is first called.
        moves_to_seed = plan["state"] == NEW and options["api_reached_from"] != "localhost"
        checks_control_planes = bool(plan["etcd_outdated"]) or configures_coredns(layout["control_planes"], task_vars)
        return {
            "members": [
                {"name": name, "groups": groups, "inputs": inputs(name)} for name, groups in schedule.groups().items()
            ],
            "stages": {stage: hosts for stage, hosts in schedule.stages().items() if stage not in CHECKED_BY_PLAN},
            "checks_ports": bool(plan.get("probes")),
            "checks_stages": schedule.needs_stage_check(),
            "dry_run": schedule.needs_dry_run(),
            "previews_addons": plan["state"] == NEW and task_vars["ansible_check_mode"] and not options["restores"],
            "checks_control_planes": checks_control_planes,
            "api_reached_from": plan["seed"] if moves_to_seed else options["api_reached_from"],
        }
