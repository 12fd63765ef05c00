# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuse a cluster-wide variable whose value differs between hosts.

A task that runs once takes the value of whichever host comes first, and applies it to the whole cluster. Every variable
of the roles in SCOPES counts as cluster-wide unless PER_HOST lists it, so a new variable is covered by default.
"""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from typing import Any

from ansible.errors import AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.scope import BALANCERS, ETCD, PLANES, WORKERS
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_dict, as_list, as_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import names
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import role_arguments

Groups = Mapping[str, Sequence[str]]
EVERY_GROUP = (PLANES, WORKERS, BALANCERS)
# By role, the groups whose hosts must agree. Other hosts may lack the variable, but must not have another value.
SCOPES = {
    "kube_inputs": EVERY_GROUP,
    "kube_cni": EVERY_GROUP,
    "kube_preflight": EVERY_GROUP,
    "kube_control_plane": (PLANES,),
}
PER_HOST = re.compile(
    r"kube_(?:node_.*|source_.*|bundle_dir|ignore_preflight_errors|receipts|timeout_factor|vip_interface)"
    r"|kube_api_(?:via|reached_from|endpoint)"
    r"|kube_control_plane_(?:schedulable|patches|host_files|timeout|pods_timeout|gate_seconds|renew_.*)"
    r"|kube_preflight_(?:arp_address|lb_health_port|vrrp_listen_seconds|packages|settle_seconds)"
)
# kubeadm stores these for all members of a stacked etcd. Each external member has its own configuration.
STACKED_ETCD = re.compile(
    r"etcd_(?:profile|heartbeat_ms|election_ms|quota_mib|max_request_kib|compaction_.*|ca_cert|ca_key)"
)
# Only control planes need these, so the keys can be kept in their group's variables.
OWN_CA = re.compile(r"kube_(?:front_proxy_)?ca_(?:cert|key|chain)")
# The playbooks give the other hosts' value to a host that lacks it.
INHERITED = ("kube_version",)
# These playbooks apply no settings, and may be needed in an emergency. They refuse only differences in IDENTITY.
APPLY_NO_SETTINGS = (
    "approve_serving_certificates", "backup_etcd", "certificates", "drill", "free_etcd_space", "kubeconfig",
    "maintain", "reboot", "reconcile", "recover_quorum", "remove_node", "repair_node", "reset", "restore_etcd",
    "shutdown", "startup", "status", "support_bundle", "verify",
)  # fmt: skip
IDENTITY = re.compile(
    r"kube_(?:vip|api_port|api_bind_port|local_proxy.*|cluster_name|control_plane_endpoint|kubeconfig)"
)
ALTERNATIVES = {"kube_control_plane_kubelet_config": "kubelet_config"}
UNSET = "not set"
CONVERTERS = {"bool": boolean, "list": as_list, "dict": as_dict}


@cache
def cluster_wide(*, stacked: bool) -> dict[str, tuple[str, ...]]:
    """The groups that use each cluster-wide variable."""
    users: dict[str, tuple[str, ...]] = {}
    if stacked:
        users = {name: (PLANES,) for name in role_arguments.all_options() if STACKED_ETCD.fullmatch(name)}
    for role, groups in SCOPES.items():
        for name in role_arguments.options_of(role, role_arguments.ROLES):
            belongs_to_role = role == "kube_inputs" or name.startswith(role)
            if belongs_to_role and not PER_HOST.fullmatch(name):
                users[name] = (PLANES,) if OWN_CA.fullmatch(name) else groups
    return users


def _as_text(value: Any) -> Any:
    if isinstance(value, Mapping):
        return {str(key): _as_text(entry) for key, entry in value.items()}
    if isinstance(value, list):
        return [_as_text(entry) for entry in value]
    return str(value).lower() if isinstance(value, bool) else str(value)


def comparable(name: str, value: Any) -> str:
    """Equal for the spellings of one value, such as 6443 and "6443"."""
    value = as_version(value) if name == "kube_version" else value
    with contextlib.suppress(KeyError, TypeError, ValueError):
        value = CONVERTERS[role_arguments.all_options()[name]["type"]](value)
    return json.dumps(_as_text(value), sort_keys=True)


def _has_template(value: Any) -> bool:
    if isinstance(value, (Mapping, list)):
        return any(map(_has_template, value.values() if isinstance(value, Mapping) else value))
    return isinstance(value, str) and ("{{" in value or "{%" in value)


class HostValues:
    """The hosts of a group share one object for each variable, so it is rendered once unless it has a template."""

    def __init__(self, hostvars: Mapping[str, Any]) -> None:
        self._hostvars = hostvars
        # The object is stored too, so that its ID is not reused.
        self._known: dict[tuple[str, int], tuple[Any, str]] = {}

    def of(self, host: str, variables: Collection[str]) -> dict[str, str]:
        """The comparable values that the host has. It is "" for a template that needs facts or role defaults."""
        raw = untemplated(self._hostvars, host)
        return {name: self._value(host, name, raw[name]) for name in variables if name in raw}

    def _value(self, host: str, name: str, raw: Any) -> str:
        if (name, id(raw)) in self._known:
            return self._known[name, id(raw)][1]
        try:
            value = comparable(name, plain(self._hostvars[host][name]))
        except AnsibleError:
            return ""
        if not _has_template(raw):
            self._known[name, id(raw)] = raw, value
        return value


@dataclass(frozen=True)
class ValueDifference:
    variable: str
    # The hosts by their comparable value, the most common value first.
    hosts: Mapping[str, Sequence[str]]

    def __str__(self) -> str:
        """Lists and mappings may contain secrets, so they are not shown."""
        is_secret = role_arguments.secrets([self.variable])
        parts = []
        for number, (value, hosts) in enumerate(self.hosts.items()):
            is_shown = value == UNSET or (value.startswith('"') and not is_secret)
            parts.append(f"{value[:60] if is_shown else 'another value' if number else 'one value'} on {names(hosts)}")
        return f"{self.variable} is {', but '.join(parts[:3])}"


def _difference(name: str, values: Mapping[str, Mapping[str, str]], users: Collection[str]) -> ValueDifference | None:
    option = role_arguments.all_options()[name]
    default = comparable(name, option["default"]) if "default" in option else UNSET
    by_value: dict[str, list[str]] = {}
    for host, own in values.items():
        value = own.get(name, UNSET if host in users and name not in INHERITED else "")
        if value:
            by_value.setdefault(value, []).append(host)
    if len({default if value == UNSET else value for value in by_value}) < 2:
        return None
    return ValueDifference(name, dict(sorted(by_value.items(), key=lambda item: -len(item[1]))))


def find_differences(groups: Groups, hostvars: Mapping[str, Any], play: Collection[str]) -> Iterator[ValueDifference]:
    """Workers outside the play are skipped: there may be thousands, and no task takes their values."""
    planes = set(groups.get(PLANES) or ())
    variables = cluster_wide(stacked=planes.issuperset(groups.get(ETCD) or ()))
    in_play, reader = set(play), HostValues(hostvars)
    hosts = [
        str(host)
        for group in (*EVERY_GROUP, ETCD)
        for host in groups.get(group) or ()
        if group != WORKERS or host in in_play
    ]
    values = {host: reader.of(host, variables) for host in dict.fromkeys(hosts)}
    for name in sorted({name for own in values.values() for name in own}):
        users = {host for group in variables[name] for host in groups.get(group) or ()}
        if difference := _difference(name, values, users):
            yield difference


def check_cluster_wide(playbook: str, variables: Mapping[str, Any]) -> list[str]:
    """Raise InputError for the differences that matter to this playbook, and return warnings for the others."""
    found = list(find_differences(variables["groups"], variables["hostvars"], variables["ansible_play_hosts_all"]))
    refused = [one for one in found if playbook not in APPLY_NO_SETTINGS or IDENTITY.fullmatch(one.variable)]
    step = "Set it once for all hosts, in group_vars/all.yml"
    if refused:
        others = [ALTERNATIVES[one.variable] for one in refused if one.variable in ALTERNATIVES]
        raise InputError(
            "A cluster-wide variable differs between hosts. Nothing was changed",
            where="the inventory",
            found="; ".join(map(str, refused)),
            next_step=step + "".join(f". For a pool or a host, use {name}" for name in others),
        )
    return [(f"{one}. A cluster has only one value, so site will refuse this. Next: {step}") for one in found]
