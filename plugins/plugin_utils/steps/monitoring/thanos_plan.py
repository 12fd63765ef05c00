# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compute the Thanos setup of one monitor. All monitors read the same results, so they agree on the compactor.

Reads the results of `thanos_info` that the monitors have registered.

Options:
    monitors: The names of all monitors, including those that do not respond.

Results:
    setup: The `components` to run and the `scraped` ones, the `peers`, `endpoints`, `retention` and `listen` address,
        and the `binary` with its `download`. It contains no secrets.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import address_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.urls import host_port
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring import thanos
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.thanos_settings import (
    RETENTION,
    parse_retention,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.role_inputs import RELEASE_ARCHITECTURES
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import THANOS_FACTS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.later_stages import StageContext

SPEC: dict[str, Any] = {
    "monitors": {"type": "list", "elements": "str", "required": True},
}

LOOPBACK = "127.0.0.1"


def endpoints(listen: str, peers: list[str]) -> dict[str, Any]:
    """The query's endpoint file. thanos_info relies on the order."""
    tls = {"enabled": True, "cert_file": thanos.CERTIFICATE, "key_file": thanos.CERTIFICATE, "ca_file": thanos.CA}
    addresses = [
        host_port(LOOPBACK, thanos.STORE_PORT),
        listen,
        *(host_port(one, thanos.SIDECAR_PORT) for one in peers),
    ]
    return {
        "default_client_config": {"tls_config": {**tls, "min_version": "1.3"}, "server_name": thanos.SERVER_NAME},
        "endpoints": [{"address": address} for address in addresses],
    }


def source(host: str, context: StageContext) -> dict[str, Any]:
    value = partial(context.value, host)
    if value("kube_monitor_thanos_file"):
        return {"binary": thanos.binary_path(downloaded=False), "download": {}}
    arch = RELEASE_ARCHITECTURES[context.node(host)["os"]["arch"]]
    file = thanos.release_file(arch, value("kube_source_files"), value("kube_source_checksums"))
    return {"binary": thanos.binary_path(downloaded=True), "download": {"arch": arch, "file": file}}


def setup(host: str, monitors: list[str], context: StageContext) -> tuple[dict[str, Any], str]:
    """Return the host's setup and a warning, if any."""
    names = [name for name in dict.fromkeys([host, *monitors]) if context.value(name, "kube_monitor_thanos")]
    addresses = {name: str(address_of(name, context.hostvars[name])) for name in names}
    facts = {name: result_of(context.hostvars[name], [THANOS_FACTS]) for name in names}
    former = {str(one) for found in facts.values() for one in found.get("peers", ())} - set(addresses.values())
    choice = thanos.choose_compactor({name: found.get("compactor") for name, found in facts.items()}, former)
    peers = sorted(address for name, address in addresses.items() if name != host)
    listen = host_port(addresses[host] if peers else LOOPBACK, thanos.SIDECAR_PORT)
    components = [name for name in thanos.HTTP_PORTS if name != "compact" or choice.host == host]
    # While a former monitor blocks the compactor, its missing target raises an alert.
    is_blocked = bool(former) and not choice.host and host == min(names)
    found = {
        "components": components,
        "scraped": list(thanos.HTTP_PORTS) if is_blocked else components,
        "peers": peers,
        "listen": listen,
        # A former monitor stays listed while it responds, so that the next run checks it again.
        "endpoints": endpoints(listen, [*peers, *sorted(former)]),
        "retention": parse_retention(context.value(host, RETENTION)),
        **source(host, context),
    }
    return found, choice.warning


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        host = str(task_vars["inventory_hostname"])
        found, warning = setup(host, options["monitors"], StageContext(task_vars["hostvars"]))
        if warning:
            self.messages.warning(warning)
        return {"setup": found}
