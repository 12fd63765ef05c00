# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive the cluster's layout from the inventory, once for all hosts.

Returns the role of each host, and the URLs of the API servers and of etcd. Runs on the controller and connects to
nothing, unless a kubeconfig is given. Use it with `run_once`.

Options:
    vip: The VIP of the Kubernetes API.
    endpoint: DNS name of the API, such as `api.example.com:6443`. The port defaults to `api_port`.
    api_port: Port of the API at `vip`.
    bind_port: Port on which each API server listens.
    local_proxy: Whether each node has a proxy on its loopback address.
    local_proxy_port: Port of that proxy.
    playbook: The playbook that is starting. Some refuse an inventory with neither `vip` nor `local_proxy`.
    detects: Whether phases/addresses.yml follows, and detects the addresses that the inventory lacks.
    leaving: Comma-separated hosts that are leaving the cluster. The result omits them.
    etcd_leaving: Comma-separated machines that are leaving an external etcd.
    version: The value of `kube_version` in the play, which may be the default of a role.
    version_is_explicit: Whether the user has set `version`, even if it equals the default.
    kubeconfig: A kubeconfig on the controller, to ask the API servers for their version if the user has set none.
    user_kubeconfig: The user's kubeconfig. With local proxies, it gets another control plane if its own is down.

Results:
    layout: The layout, with hosts in inventory order. Each field is also returned at the top level.
        control_planes: Hosts of `kube_control_plane`.
        workers: Hosts of `kube_node` that are not control planes.
        members: The hosts of the four groups, as the `members` option of `site_plan`.
        nodes: Control planes and workers.
        vrrp_peers: For each load balancer, the addresses of the others.
        monitors: Hosts of `kube_monitor`.
        external_etcd: Whether etcd runs on dedicated machines.
        load_balancers: Hosts of `kube_lb`.
        etcd_machines: Hosts of `etcd` that are not control planes.
        etcd_hosts: Hosts that run an etcd member.
        addresses: Addresses of these hosts, without workers.
        control_plane_addresses: Addresses of the control planes only.
        roles: The roles of each host. A host that is missing here is only a worker.
        host_roles: The roles of every host in the inventory, including monitors and hosts that are leaving.
        software_roles: For each host, a list with the role that determines which parts of a release it needs.
        safety_check_hosts: For each control plane, the host that checks whether etcd can do without it.
        control_plane_urls: URL of each control plane's API server.
        vip_url: URL of the API at `vip`, or empty.
        local_proxy_url: URL of the proxy on each node, or empty.
        local_proxies: The nodes that run such a proxy.
        local_proxy_check_seconds: The interval of their health checks.
        api_urls: URLs of the API, at `vip` and at each control plane.
        known_urls: `layout.api_urls`, and the URL of `endpoint` if it differs.
        client_servers: The option `servers` of the modules that write kubeconfigs.
        etcd_urls: Client URLs of the etcd members.
        etcd_peer_urls: Peer URLs of the etcd members.
        backups: The inputs of the `etcd_backup` role for each control plane and etcd member.
        leaving: The hosts of `leaving`.
        etcd_leaving: The hosts of `etcd_leaving`.
    templated_hosts: Control planes, load balancers and etcd machines whose `ansible_host` is a template, with its
        value. For a delegated task, Ansible renders this template with the `inventory_hostname` of the original host,
        and so connects to the wrong machine. Set the rendered value on the host first.
    hosts_without_address: With `detects`, the hosts for which the inventory has no IP address. If there are any, the
        version is not looked up yet, and one of them joins the group `kube_address_detection`.
    host_variables: For `add_host`, the name of a host and the variables to set on it. When a playbook starts, they
        include the usual spelling of the inventory's values, and the API port of colocated load balancers.
    version: The `kube_version` that the user has set, for the play or for some hosts. Otherwise the version that all
        API servers report. Empty if neither is known.
    hosts_without_version: Hosts of the cluster that have no `kube_version` in the inventory or in extra variables.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible.errors import AnsibleError

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.address_detection import needs_detection
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.inputs import not_set
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import given_version, make_layout
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.scope import (
    BALANCERS,
    ETCD,
    MONITORS,
    PLANES,
    every_machine,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer import local_proxy
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.role_inputs import (
    colocated_api_port,
    load_balancer_defaults,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.running_version import ClusterVersion
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.findings_display import show_verdict
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.timeout_factor import TimeoutsAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.client_servers import ClientServers
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.kubeconfig_failover import announce, fail_over
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.mistakes import Mistakes
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.served_version import served_version
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.spellings import converters, respelled

SPEC: dict[str, Any] = {
    "vip": {"type": "str", "required": True},
    "endpoint": {"type": "str", "default": ""},
    "api_port": {"type": "int", "default": 6443},
    "bind_port": {"type": "int", "default": 6443},
    "local_proxy": {"type": "bool", "default": False},
    "local_proxy_port": {"type": "int", "default": local_proxy.PORT},
    "playbook": {"type": "str", "default": ""},
    "detects": {"type": "bool", "default": False},
    "leaving": {"type": "str", "default": ""},
    "etcd_leaving": {"type": "str", "default": ""},
    "version": {"type": "str", "default": ""},
    "version_is_explicit": {"type": "bool", "default": False},
    "kubeconfig": {"type": "path", "default": ""},
    "user_kubeconfig": {"type": "path", "default": ""},
}
# These would take a forgotten kube_vip for a cluster without one. site and its importers report it in preflight.
NEED_ENDPOINT = (
    "certificates", "drill", "migrate_cni", "monitoring", "move_node", "remove_node", "renew_certificates",
    "replace_node", "rolling_restart", "status", "upgrade", "upgrade_cni", "verify",
)  # fmt: skip

Groups = Mapping[str, Sequence[str]]


def require_endpoint(options: Mapping[str, Any]) -> None:
    if options["playbook"] in NEED_ENDPOINT and not (options["vip"] or options["local_proxy"]):
        missing = not_set("kube_vip")
        raise InputError(
            "The inventory has no API endpoint", where="kube_vip", found=missing.found, next_step=missing.next_step
        )


def lacks_address(hostvars: Mapping[str, Any], name: str) -> bool:
    """Renders as little as possible, because it runs for every worker. Preflight reports a broken template."""
    variables = untemplated(hostvars, name)
    if variables.get("kube_node_ip") or not needs_detection(variables.get("ansible_host") or name):
        return False
    try:
        return "ansible_host" not in variables or needs_detection(plain(hostvars[name]["ansible_host"]) or name)
    except AnsibleError:
        return False


def hosts_without_address(layout: Mapping[str, Any], hostvars: Mapping[str, Any], playbook: str) -> list[str]:
    """adopt writes the addresses of the nodes and etcd members into the inventory itself."""
    skipped = {*layout["nodes"], *layout["etcd_hosts"]} if playbook == "adopt" else set()
    return [name for name in layout["host_roles"] if name not in skipped and lacks_address(hostvars, name)]


def templated_hosts(groups: Groups, hostvars: Mapping[str, Any], others: Sequence[str] = ()) -> dict[str, str]:
    """Hosts whose ansible_host is a template, with its value. No task is delegated to a worker, except to `others`."""
    members = (name for group in (PLANES, BALANCERS, ETCD) for name in groups.get(group) or [])
    names = dict.fromkeys([*members, *others])
    return {
        str(name): str(hostvars[name]["ansible_host"])
        for name in names
        if "{{" in str(untemplated(hostvars, name).get("ansible_host", ""))
    }


def clarified_inputs(options: Mapping[str, Any], task_vars: Mapping[str, Any]) -> dict[str, dict[str, Any]]:
    """By host, the values that the inventory implies or spells in another way. Set once, when a playbook starts."""
    if not options["playbook"]:
        return {}
    groups, hostvars = task_vars["groups"], task_vars["hostvars"]
    others = [name for group in (PLANES, BALANCERS, ETCD, MONITORS) for name in groups.get(group) or []]
    found = respelled(hostvars, dict.fromkeys([*task_vars.get("ansible_play_hosts_all", ()), *others]))
    # adopt reads the port from the cluster.
    port = None if options["playbook"] == "adopt" else colocated_api_port(groups, options)
    if port and not any("kube_api_port" in untemplated(hostvars, name) for name in others):
        for name in (*every_machine(groups), *others):
            found.setdefault(str(name), {})["kube_api_port"] = port
    return found


def host_variables(
    groups: Groups,
    hostvars: Mapping[str, Any],
    vip: str,
    addresses: Mapping[str, str],
    versions: Mapping[str, str],
    *,
    clarified: Mapping[str, Mapping[str, Any]],
) -> list[dict[str, Any]]:
    """Variables to set on single hosts for the rest of the run.

    addresses: the result of templated_hosts. versions: the kube_version of each host that lacks one. clarified: the
    result of clarified_inputs.
    """
    found: dict[str, dict[str, Any]] = {name: {"ansible_host": address} for name, address in addresses.items()}
    for name in groups.get(BALANCERS) or []:
        defaults = load_balancer_defaults(vip, hostvars[name], monitored=bool(groups.get(MONITORS)))
        found.setdefault(str(name), {}).update(plain(defaults))
    for name, version in versions.items():
        found.setdefault(name, {})["kube_version"] = version
    for name, variables in clarified.items():
        found.setdefault(name, {}).update(variables)
    return [{"name": name, **variables} for name, variables in found.items()]


class Step(PlanAction, TimeoutsAction):
    """TimeoutsAction refuses an invalid kube_timeout_factor before any host is contacted."""

    SPEC = SPEC

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """The validation of SPEC would name this step's options instead of the user's variables."""
        given = plain(self._task.args)
        needs_vip = given.get("playbook") in NEED_ENDPOINT
        if invalid := Mistakes(task_vars or {}, self._loader).of_layout(given, needs_vip=needs_vip):
            return {"changed": False, **show_verdict(self.messages, invalid)}
        return super().run(tmp, task_vars)

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        require_endpoint(options)
        groups, hostvars = task_vars["groups"], task_vars["hostvars"]
        options = {**options, "endpoint": converters()["kube_control_plane_endpoint"](options["endpoint"])}
        clarified = clarified_inputs(options, task_vars)
        ports = (own["kube_api_port"] for own in clarified.values() if "kube_api_port" in own)
        options["api_port"] = next(ports, options["api_port"])
        layout = make_layout(groups, hostvars.__getitem__, options).as_dict()
        version, without_version = given_version(groups, hostvars.__getitem__, options)
        undetected = hosts_without_address(layout, hostvars, options["playbook"]) if options["detects"] else []
        if undetected:
            without_version = []
        elif options["user_kubeconfig"]:
            servers, check_mode = ClientServers(**layout["client_servers"]), self._task.check_mode
            announce(self.messages, fail_over(options["user_kubeconfig"], servers, check_mode=check_mode))
        if without_version and not version and options["kubeconfig"]:
            version = self._served_version(options["kubeconfig"], layout["control_plane_urls"])
        addresses = templated_hosts(groups, hostvars, undetected)
        versions = dict.fromkeys(without_version, version) if version else {}
        variables = host_variables(groups, hostvars, options["vip"], addresses, versions, clarified=clarified)
        variables += [{"name": name, "groups": "kube_address_detection"} for name in undetected[:1]]
        return {
            **layout,
            "layout": layout,
            "templated_hosts": addresses,
            "hosts_without_address": undetected,
            "host_variables": variables,
            "version": version,
            "hosts_without_version": without_version,
        }

    def _served_version(self, kubeconfig: str, urls: Mapping[str, str]) -> str:
        version = served_version(kubeconfig, urls)
        if version is None:
            return ""
        self.messages.display(ClusterVersion(version, f"the API server on {', '.join(urls)}").announcement())
        return str(version)
