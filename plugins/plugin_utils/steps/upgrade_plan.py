# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan an upgrade, and print the findings and the plan. Changes nothing.

Prints all findings in one table, then the steps with the versions before and after, and the capacity that remains
available during each step. Fails if a finding is fatal. Changes nothing on any host. Detects completed work from the
running versions, so that an interrupted upgrade can resume. Reads the results that hosts have registered as
`node_register` and `balancer_register`.

Options:
    version: The new Kubernetes version, without `v`.
    control_planes: Names of the control planes.
    workers: Names of the workers.
    balancers: Names of the load balancers.
    addresses: URL of each control plane's API server by name, as in the result of `cluster_info`.
    cluster: The result of `cluster_info` with `cluster_info#module:upgrade`.
    etcd: The result of `etcd_info`.
    drains: `kube_drain#module:blocked` for the nodes.
    external_etcd: Set to true if etcd runs on its own machines. This upgrade does not change them.
    etcd_tag: Tag of the etcd image. Defaults to the tag that is pinned for `version`.
    policy: The drain policy. With `fail`, a pod that cannot be evicted now is a fatal finding.
    last: The last node to upgrade in this run. Empty for all nodes.
    allow_downtime: Allow the API to be unavailable during the upgrade of one control plane, or two with stacked etcd.
    allow_deprecated: Upgrade even if clients still use APIs that the new version has removed.
    addons: The result of `addon_gate` with `checked`.
    allow_unsupported_addons: Upgrade even if an installed add-on does not support the new version.
    settings_only: Only apply changed settings. All nodes must run `version` already.
    runtime_only: With `settings_only`, the nodes are restarted to upgrade containerd.
    containerd: With `runtime_only`, the version to install. If empty, the one that is pinned for `version`.
    restart: With `settings_only`, the nodes to restart.
    etcd_hosts: Names of the etcd hosts. One of them, preferably a follower, takes a snapshot.
    image_repository: Repository of the images, as in kubeadm's configuration.
    ignored_checks: The kubeadm preflight checks to ignore, as in `kube_ignore_preflight_errors`.
    node_register: Variable with the registered result of `node_info` on each host.
    balancer_register: Variable with the registered result of `lb_backend` on each load balancer.

Results:
    plan: `control_planes`, `workers` and `finishing`, names in upgrade order; `done`, `later`, `first`, `todo`. `steps`
        (node, does, before, after, left), `running`, `target`, `before` (versions by node). `members`, the nodes with
        the groups of their plays, and `helpers`, the same for the hosts that take the snapshot and upgrade the add-ons.
        `has_work` (formerly `works`), whether there is anything to do. `addons`, the outdated add-ons. `old_images`,
        the images that each node role no longer needs. `serial`, the sizes of the workers' batches. `operation`, one of
        `upgrade`, `restart` and `containerd`. `containerd_target`, the version that `containerd` installs. `updates`,
        the objects that kubeadm will update, for a dry run with `kube_apply`.
    members: The hosts in upgrade order, each with its `name`, `groups` and `inputs`. Empty in check mode.
    findings: All findings, each with host, check, level (fatal or warning), found and next_step.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from datetime import datetime, timezone
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import text_tables as report
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import parse_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import REGISTRY
from ansible_collections.quorum.kubeadm.plugins.module_utils.site import live_inputs
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.facts import parse_node_info
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.identity import check_identity
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.node_address import (
    check_address,
    lost_addresses,
    settings_before_move,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade import cluster as upgrade_cluster
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade import host_checks, removed_features
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.addons import addon_findings
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.facts import parse_upgrade_facts
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.plan import (
    UpgradeInputs,
    UpgradePlan,
    plan_text,
    plan_upgrade,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.schedule import schedule
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.findings_display import show_findings, table_width
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.old_names import add_old_results
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import BALANCER_STATE, PREFLIGHT_FACTS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.step_action import StepAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.drain_options import drain_warnings
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.roll_options import read_pools
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.unreachable_hosts import problem_of

LIST = {"type": "list", "elements": "str", "default": []}
MAPPING = {"type": "dict", "default": {}}
SPEC: dict[str, Any] = {
    "version": {"type": "str", "required": True},
    "control_planes": {"type": "list", "elements": "str", "required": True},
    "workers": LIST,
    "balancers": LIST,
    "addresses": {"type": "dict", "required": True},
    "cluster": MAPPING,
    "etcd": MAPPING,
    "drains": {"type": "list", "elements": "dict", "default": []},
    "external_etcd": {"type": "bool", "default": False},
    "etcd_tag": {"type": "str", "default": ""},
    "policy": {"type": "str", "choices": ["fail", "wait", "force"], "default": "fail"},
    "last": {"type": "str", "default": ""},
    "allow_downtime": {"type": "bool", "default": False},
    "allow_deprecated": {"type": "bool", "default": False},
    "addons": MAPPING,
    "allow_unsupported_addons": {"type": "bool", "default": False},
    "settings_only": {"type": "bool", "default": False},
    "runtime_only": {"type": "bool", "default": False},
    "containerd": {"type": "str", "default": ""},
    "restart": LIST,
    "etcd_hosts": LIST,
    "image_repository": {"type": "str", "default": REGISTRY},
    "ignored_checks": LIST,
    "node_register": {"type": "str", "default": PREFLIGHT_FACTS},
    "balancer_register": {"type": "str", "default": BALANCER_STATE},
}


def read_hosts(
    names: list[str], hostvars: Mapping[str, Any], register: str = PREFLIGHT_FACTS
) -> tuple[dict[str, Any], dict[str, str]]:
    """Return the facts of the hosts that responded, and the error of each host that did not."""
    hosts, unreachable = {}, {}
    for name in names:
        facts = plain(hostvars[name].get(register) or {})
        if "node" in facts:
            hosts[name] = facts["node"]
        else:
            unreachable[name] = problem_of(facts)[1]
    return hosts, unreachable


def inputs_of(options: Mapping[str, Any], task_vars: Mapping[str, Any]) -> UpgradeInputs:
    hostvars = task_vars["hostvars"]
    names = [*options["control_planes"], *options["workers"], *options["balancers"]]
    hosts, unreachable = read_hosts(list(dict.fromkeys(names)), hostvars, options["node_register"])
    cluster = plain(options["cluster"].get("cluster") or {})
    versions = {
        name: (cluster.get("api_versions") or {}).get(url, {}).get("version", "")
        for name, url in options["addresses"].items()
    }
    return UpgradeInputs(
        version=str(parse_version(options["version"], "kube_version")),
        control_planes=tuple(options["control_planes"]),
        workers=tuple(options["workers"]),
        hosts=hosts,
        unreachable=unreachable,
        cluster={**cluster, "api_versions_by_node": versions},
        etcd=plain(options["etcd"]),
        balancers={
            name: plain(hostvars[name].get(options["balancer_register"]) or {}) for name in options["balancers"]
        },
        drains=plain(options["drains"]),
        external_etcd=options["external_etcd"],
        etcd_tag=options["etcd_tag"],
        policy=options["policy"],
        until=options["last"],
        inventory=tuple(str(source) for source in task_vars.get("ansible_inventory_sources") or []),
        allow_downtime=options["allow_downtime"],
        settings_only=options["settings_only"],
        restart=tuple(options["restart"]),
        etcd_hosts=tuple(options["etcd_hosts"]),
        image_repository=options["image_repository"],
        pools=read_pools([*options["control_planes"], *options["workers"]], task_vars),
        runtime_only=options["runtime_only"],
        containerd=options["containerd"],
        restricts_oom_score=tuple(
            name for name in hosts if boolean(hostvars[name].get("containerd_restrict_oom_score_adj"), strict=False)
        ),
    )


def check_hosts(
    inputs: UpgradeInputs,
    deprecated: list[Mapping[str, Any]],
    *,
    allow_deprecated: bool,
    ignored_checks: Collection[str] = (),
) -> list[Finding]:
    """Check certificates, disk space, and settings that the target version has removed."""
    target = parse_version(inputs.version)
    findings = upgrade_cluster.deprecated_findings(deprecated, target, allow_deprecated=allow_deprecated)
    findings += removed_features.find_in_configuration(inputs.cluster.get("cluster_configuration"), target)
    for name, node in inputs.hosts.items():
        facts = parse_upgrade_facts(name, node)
        if facts is not None and name in (*inputs.control_planes, *inputs.workers):
            findings += removed_features.find(facts, target, ignored_checks)
            findings += host_checks.check_host(facts, now=datetime.now(timezone.utc))
    return findings


def check_inventory(inputs: UpgradeInputs) -> Iterator[Finding]:
    """Check that each host is the node that the inventory names, and find settings that this run would not apply."""
    playbook = live_inputs.ROLLING_RESTART if inputs.settings_only else live_inputs.UPGRADE
    for name, raw in inputs.hosts.items():
        node = parse_node_info(name, raw)
        yield from check_identity(name, "", node, inputs.inventory)
        yield from check_address(name, (), node, inputs.inventory)
        if node.settings and name in inputs.control_planes:
            settings = settings_before_move(node.settings, node) if lost_addresses(node) else node.settings
            yield from live_inputs.find_differences(name, settings, playbook, inputs.inventory)


def check_addons(inputs: UpgradeInputs, addons: Mapping[str, Any], *, allowed: bool) -> Iterator[Finding]:
    """Report closed gates, and add-ons that do not support the target version."""
    yield from (Finding(**finding) for finding in addons.get("findings") or [])
    if not inputs.settings_only:
        running = inputs.cluster["api_versions_by_node"].values()
        yield from addon_findings(
            addons.get("installed") or [], parse_version(inputs.version), running, allowed=allowed
        )


class Step(StepAction):
    """Prints the findings and the plan; fails when any finding is fatal."""

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        _validated, options = self.validate_argument_spec(SPEC)
        if options["cluster"].get("failed"):
            return result | {"failed": True, "msg": f"Cannot read the cluster: {options['cluster'].get('msg')}"}
        try:
            inputs = inputs_of(options, task_vars or {})
            deprecated = inputs.cluster.get("deprecated_apis") or []
            findings = check_hosts(
                inputs,
                deprecated,
                allow_deprecated=options["allow_deprecated"],
                ignored_checks=options["ignored_checks"],
            )
            findings += check_addons(inputs, plain(options["addons"]), allowed=options["allow_unsupported_addons"])
            plan = plan_upgrade(inputs, [*findings, *check_inventory(inputs)])
        except KubeadmError as exc:
            return result | {"failed": True, **exc.result()}
        drained = (*plan.order.control_planes, *plan.order.workers)
        plan = replace(plan, findings=(*plan.findings, *drain_warnings(drained, (task_vars or {})["hostvars"])))
        self._show(plan, len(inputs.hosts) + len(inputs.unreachable))
        result.update(changed=False, findings=[finding.as_dict() for finding in plan.findings], plan=plan.as_dict())
        if plan.is_fatal:
            result.update(failed=True, msg=report.failure_text(plan.findings))
        members = schedule(result["plan"], inputs.control_planes, inputs.workers, options["balancers"])
        result["members"] = [] if self._task.check_mode else members
        return add_old_results("upgrade_plan", result)

    def _show(self, plan: UpgradePlan, hosts: int) -> None:
        width = table_width(self._display)
        show_findings(self._display, plan.findings, hosts)
        self._display.display(plan_text(plan, width))
