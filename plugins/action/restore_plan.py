# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the restore of a snapshot from what all hosts have registered, and say what is lost by it. Changes nothing."""

from __future__ import annotations

import secrets
import time
from collections.abc import Mapping
from typing import Any, ClassVar
from urllib.parse import urlsplit

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.commands import playbook_command
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.cluster_status import peer_url
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore import play_groups
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.restore_facts import RestoreHost, RestoreRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.restore_plan import RestorePlan, plan_restore
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.revisions import dated_token
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.restore.host_results import (
    data_result,
    etcd_host,
    etcd_result,
    hosts_without_result,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.restore.plan_action import (
    PlanAction,
    format_plan,
    inventory_hosts,
)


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


def plan_text(plan: RestorePlan, request: RestoreRequest, *, effects: bool = True) -> str:
    """The text that the user reads, with the complete command."""
    options = {
        "snapshot": request.snapshot,
        "snapshot_host": request.snapshot_host,
        "restore_lost": request.lost,
        "restore_acknowledge": plan.confirmation,
    }
    command = playbook_command("restore_etcd", **{name: value for name, value in options.items() if value})
    return format_plan(plan, command, effects=effects)


class ActionModule(PlanAction):
    """May etcd be restored from a snapshot, on which hosts, and what is lost?"""

    OPTIONS: ClassVar[Mapping[str, Any]] = {
        "snapshot": {"type": "str", "required": True},
        "snapshot_host": {"type": "str", "default": ""},
        "copy_path": {"type": "path", "default": "/var/lib/quorum-kubeadm/restore/snapshot.db"},
        "cluster": {"type": "str", "default": ""},
    }
    REFUSED = "etcd cannot be restored now; nothing was changed"

    def plan(self, options: Mapping[str, Any], hostvars: Mapping[str, Any], *, effects: bool) -> tuple[Any, str]:
        inventory, lost = inventory_hosts(options), tuple(options["lost"])
        request = RestoreRequest(
            options["snapshot"], options["snapshot_host"], lost, options["acknowledge"], options["cluster"]
        )
        now = time.time()
        plan = plan_restore(restore_hosts(options, hostvars), request, now, dated_token(now, secrets.token_hex(8)))
        result = {
            **plan.as_dict(),
            "files": {name: options["copy_path"] if name in plan.copies else plan.path for name in plan.prepare},
            "copy_path": options["copy_path"],
            "lost": lost,
            "groups": play_groups.restore_groups(plan, inventory),
            "next": play_groups.after_restore(plan, inventory, lost),
        }
        return result, plan_text(plan, request, effects=effects)
