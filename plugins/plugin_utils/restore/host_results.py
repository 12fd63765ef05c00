# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The results that a host has registered, as the plans of a recovery and of a restore take them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any
from urllib.parse import urlsplit

from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.cluster_status import peer_url
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.keys import HostKeys
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.recover_facts import EtcdHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.restore_facts import RestoreHost
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.unreachable_hosts import problem_of


def data_result(options: Mapping[str, Any], variables: Mapping[str, Any]) -> dict[str, Any]:
    """The host's result of etcd_restore. `options` of the action name the register."""
    return dict(plain(variables.get(options["data_register"]) or {}))


def etcd_result(options: Mapping[str, Any], variables: Mapping[str, Any]) -> dict[str, Any]:
    """The host's result of etcd_info."""
    return dict((plain(variables.get(options["etcd_register"]) or {})).get("etcd") or {})


def etcd_host(
    name: str, variables: Mapping[str, Any], options: Mapping[str, Any], missing: Mapping[str, str]
) -> EtcdHost:
    """`missing`: address to name of the hosts without a result."""
    data = data_result(options, variables)
    if "etcd" not in data:
        return EtcdHost(name, error=problem_of(data)[1])
    etcd = etcd_result(options, variables)
    members = etcd.get("members") or []
    return EtcdHost(
        name=name,
        reachable=True,
        etcd=data["etcd"],
        has_quorum=bool(etcd.get("linearizable")),
        voters=tuple(sorted(one["name"] or one["id"] for one in members if not one["learner"])),
        alarms=tuple(sorted({alarm for one in members for alarm in one["alarms"]})),
        answering=tuple(url for url in data.get("answering") or [] if urlsplit(url).hostname in missing),
        snapshot=data.get("snapshot") or {},
        error=str((data.get("error") or {}).get("found") or ""),
        clock=float(data.get("clock") or 0),
        revision=int(data.get("revision") or 0),
        obstacle=_obstacle(data),
    )


def _obstacle(data: Mapping[str, Any]) -> str:
    if data.get("etcdutl") == "":
        return "has no etcdutl"
    free, needed = int(data.get("free_bytes") or 0), int(data.get("needed_bytes") or 0)
    return f"has {free} bytes free for etcd's data, but {needed} are needed" if free < needed else ""


def hosts_without_result(
    names: Sequence[str], options: Mapping[str, Any], hostvars: Mapping[str, Any]
) -> dict[str, str]:
    """Address to name."""
    addresses = options["addresses"]
    missing = [name for name in names if "etcd" not in data_result(options, hostvars[name])]
    return {str(addresses[name]): name for name in missing if name in addresses}


def outsiders(etcd: Mapping[str, Any], addresses: set[str]) -> tuple[str, ...]:
    """Peer URLs of healthy members at addresses that are not in the inventory."""
    urls = [url for one in etcd.get("members") or [] if one["healthy"] for url in one["peer_urls"]]
    return tuple(url for url in urls if urlsplit(url).hostname not in addresses)


def restore_host(
    name: str, variables: Mapping[str, Any], options: Mapping[str, Any], missing: Mapping[str, str]
) -> RestoreHost:
    data = data_result(options, variables)
    pods = data.get("pods") or {}
    urls = {host: peer_url(str(address)) for host, address in options["addresses"].items()}
    return RestoreHost(
        **vars(etcd_host(name, variables, options, missing)),
        peer_url=urls.get(name, ""),
        etcd_host=name in options["hosts"],
        control_plane=name in options["control_planes"],
        ca=str(data.get("ca") or ""),
        etcdutl=str(data.get("etcdutl") or ""),
        free=int(data.get("free_bytes") or 0),
        has_etcd_service=bool(data.get("service")),
        components=tuple(pods.get("known") or ()),
        stopped=tuple(pods.get("held") or ()),
        outsiders=outsiders(etcd_result(options, variables), set(map(str, options["addresses"].values()))),
    )


def restore_hosts(options: Mapping[str, Any], hostvars: Mapping[str, Any]) -> list[RestoreHost]:
    """All control planes and all hosts of etcd."""
    names = sorted({*options["hosts"], *options["control_planes"]})
    missing = hosts_without_result(names, options, hostvars)
    return [restore_host(name, hostvars[name], options, missing) for name in names]


def control_plane_keys(options: Mapping[str, Any], hostvars: Mapping[str, Any]) -> dict[str, HostKeys]:
    """The encryption keys of the control planes that responded."""
    results = {name: data_result(options, hostvars[name]) for name in options["control_planes"]}
    return {
        name: HostKeys.from_result(result["encryption"]) for name, result in results.items() if "encryption" in result
    }
