# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan how a cluster starts to encrypt, and check before each stage whether it is safe. Changes nothing."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption import enable_plan as enabling
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.encryption.host_results import key_results, parse_keys
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.later_stages import StageContext


def check_inventory(hosts: Sequence[str], context: StageContext) -> None:
    for host in hosts:
        enabling.require_inventory(
            enabled=context.value(host, "kube_control_plane_encryption_at_rest"),
            flags=list(map(str, context.value(host, "kube_control_plane_api_server_args"))),
            archived=context.value(host, "etcd_backup_pki_paths"),
        )


def check_stage(stage: str, servers: Sequence[enabling.ServerEncryption], stored: Mapping[str, Any]) -> None:
    if stage == "promote":
        enabling.require_modes(servers, (enabling.DECRYPTING, enabling.ENCRYPTING), "encrypt")
        return
    enabling.require_modes(servers, (enabling.ENCRYPTING,), "rewrite the Secrets" if stage == "rewrite" else stage)
    if stage == "finish":
        enabling.require_no_plaintext(stored["counts"], stored["names"])


def decide(given: Mapping[str, Any], hostvars: Mapping[str, Any]) -> tuple[dict[str, Any], list[str]]:
    """Return the plan (empty except in the first stage) and the lines to print."""
    hosts = plain(given["hosts"])
    if given["stage"] == "begin":
        check_inventory(hosts, StageContext(hostvars))
    servers = [
        enabling.ServerEncryption(name, result["mode"], parse_keys(result["keys"]), result["rest"])
        for name, result in key_results(given, hostvars, given["register"]).items()
    ]
    if given["stage"] != "begin":
        check_stage(given["stage"], servers, {"counts": given["stored"], "names": given["names"]})
        return {}, []
    plan = enabling.plan_enabling(servers)
    states = [f"  {server.name}: {enabling.DESCRIPTIONS[server.mode]}" for server in servers]
    is_settled = all(server.mode != enabling.UNSETTLED for server in servers)
    result = {
        "donor": plan.donor,
        # While one API server is down, the others cannot pass the safety check. It is repeated before each restart.
        "checked": list(plan.encrypt) if is_settled else [],
        "restarting": list(plan.encrypt),
        "groups": {
            "kube_encryption_decrypt": list(plan.decrypt),
            "kube_encryption_encrypt": list(plan.encrypt),
            "kube_encryption_all": hosts,
        },
    }
    return result, ["", "API SERVERS", *states, "STEPS", *(f"  {step}" for step in plan.steps()), ""]
