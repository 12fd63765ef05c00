# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters: the files of a monitor, and the relays of a host."""

from __future__ import annotations

import json
from collections.abc import Collection, Mapping, Sequence
from typing import Any

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring import config, jobs, relays, thanos_settings
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.extra_metrics import parse_extra_metrics
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.monitoring import files, rule_files

MARK = "# Kept by quorum.kubeadm.\n"


def _text(name: str, content: Any) -> str:
    if isinstance(content, str):
        return content
    if name.endswith(".json"):
        return json.dumps(content, indent=2) + "\n"
    return MARK + yaml.safe_dump(content, sort_keys=False, width=150)


def monitor_files(
    hosts: Mapping[str, Any], monitor: str, directory: str, settings: Mapping[str, Any]
) -> list[dict[str, Any]]:
    """The files of a monitor, as the option `files` of host_config."""
    values = plain(settings)
    values["extra_metrics"] = parse_extra_metrics(values.get("extra_metrics", {}))
    cluster = jobs.MonitoredCluster(hosts=plain(hosts), **values)
    found = files.monitor_files(cluster, str(monitor))
    return [{"path": f"{directory}/{name}", "content": _text(name, content)} for name, content in found]


def monitor_rule_files(paths: Sequence[str], *, validate: bool = True) -> list[dict[str, Any]]:
    return rule_files.host_files(plain(paths), validate=validate)


def monitor_relays(
    roles: Collection[str], address: str, readers: Sequence[str], haproxy_port: int = 8405
) -> dict[str, list[Any]]:
    """Files, units and absent files of a host, in the format of host_config."""
    return relays.relay_units(plain(roles), str(address), plain(readers), {"haproxy": int(haproxy_port)})


def alertmanager_config(receivers: Mapping[str, Any]) -> str:
    return MARK + yaml.safe_dump(config.alertmanager_config(plain(receivers)), sort_keys=False, width=150)


def thanos_bucket_config(s3: Mapping[str, Any]) -> str:
    return json.dumps(thanos_settings.bucket_config(plain(s3)), indent=2, sort_keys=True) + "\n"


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {
            "alertmanager_config": alertmanager_config,
            "monitor_files": monitor_files,
            "monitor_relays": monitor_relays,
            "monitor_rule_files": monitor_rule_files,
            "thanos_bucket_config": thanos_bucket_config,
        }
