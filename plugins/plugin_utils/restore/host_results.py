# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Convert the results that hosts have registered into inputs for the restore and recovery plans."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any
from urllib.parse import urlsplit

from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.cluster_status import peer_url
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.data_dir_plan import NONE
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.keys import HostKeys
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.recover_facts import EtcdHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.restore_facts import RestoreHost
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import RECOVERED_PODS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.unreachable_hosts import problem_of


def data_result(options: Mapping[str, Any], variables: Mapping[str, Any]) -> dict[str, Any]:
    """The host's result of etcd_restore. The action's options name the register."""
    return dict(plain(variables.get(options["data_register"]) or {}))


def etcd_result(options: Mapping[str, Any], variables: Mapping[str, Any]) -> dict[str, Any]:
    """The host's result of etcd_info."""
    return dict((plain(variables.get(options["etcd_register"]) or {})).get("etcd") or {})


def is_fresh(data: Mapping[str, Any]) -> bool:
    """Whether the host responds, but has neither etcd data nor anything that could be started or stopped."""
    etcd = data.get("etcd")
    if etcd is None or (data.get("pods") or {}).get("known") or data.get("service"):
        return False
    return not (etcd.get("data") or etcd.get("runs") or etcd.get("damage")) and (etcd.get("phase") or NONE) == NONE


def held_pods(options: Mapping[str, Any], variables: Mapping[str, Any]) -> list[str]:
    """The static pods that are stopped. recover_quorum may have started some since it examined the host."""
    recovered = variables.get(RECOVERED_PODS) or {}
    pods = recovered if "held" in recovered else data_result(options, variables).get("pods") or {}
    return [str(name) for name in pods.get("held") or ()]


def etcd_host(
    name: str, variables: Mapping[str, Any], options: Mapping[str, Any], missing: Mapping[str, str]
) -> EtcdHost:
    """`missing`: address to name of the hosts without a result."""
    data = data_result(options, variables)
    if "etcd" not in data:
        return EtcdHost(name, error=problem_of(data)[1])
    etcd = etcd_result(options, variables)
    members, known = etcd.get("members") or [], (data.get("pods") or {}).get("known")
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
        lacks_manifest=known is not None and "etcd" not in known and name in options["control_planes"],
        is_held="etcd" in held_pods(options, variables),
        was_restarted=bool(variables.get(RECOVERED_PODS, {}).get("steps")) and not held_pods(options, variables),
    )


def _obstacle(data: Mapping[str, Any]) -> str:
    if data.get("etcdutl") == "":
        return "has no etcdutl"
    free, needed = int(data.get("free_bytes") or 0), int(data.get("needed_bytes") or 0)
    return f"has {free} bytes free for etcd's data, but {needed} are needed" if free < needed else ""


def hosts_without_result(
    names: Sequence[str], options: Mapping[str, Any], hostvars: Mapping[str, Any]
) -> dict[str, str]:
    """The names of the hosts that returned no result, by address."""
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
    # Other hosts, such as load balancers, are not stopped, so a member on one of them is an outsider.
    managed = {*options["hosts"], *options["control_planes"]}
    addresses = {host: str(address) for host, address in options["addresses"].items() if host in managed}
    return RestoreHost(
        **vars(etcd_host(name, variables, options, missing)),
        peer_url=peer_url(addresses[name]) if name in addresses else "",
        etcd_host=name in options["hosts"],
        control_plane=name in options["control_planes"],
        ca=str(data.get("ca") or ""),
        other_cas=tuple(data.get("other_cas") or ()),
        etcdutl=str(data.get("etcdutl") or ""),
        free=int(data.get("free_bytes") or 0),
        has_etcd_service=bool(data.get("service")),
        components=tuple(pods.get("known") or ()),
        stopped=tuple(pods.get("held") or ()),
        expired=tuple(data.get("expired") or ()),
        unfinished=tuple(data.get("unfinished") or ()),
        outsiders=outsiders(etcd_result(options, variables), set(addresses.values())),
    )


def restore_hosts(options: Mapping[str, Any], hostvars: Mapping[str, Any]) -> list[RestoreHost]:
    """All control planes and etcd hosts."""
    names = sorted({*options["hosts"], *options["control_planes"]})
    missing = hosts_without_result(names, options, hostvars)
    return [restore_host(name, hostvars[name], options, missing) for name in names]


def control_plane_keys(options: Mapping[str, Any], hostvars: Mapping[str, Any]) -> dict[str, HostKeys]:
    """The encryption keys of the control planes that responded."""
    results = {name: data_result(options, hostvars[name]) for name in options["control_planes"]}
    return {
        name: HostKeys.from_result(result["encryption"]) for name, result in results.items() if "encryption" in result
    }
