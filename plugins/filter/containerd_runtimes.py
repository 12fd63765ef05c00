# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter that converts runtimes and other settings to containerd's configuration."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleFilterError

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.kubelet_settings import merge
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.containerd_toml import (
    parse_toml,
    toml_lines,
    toml_value,
)

TABLE = 'plugins."io.containerd.cri.v1.runtime".containerd'
NAME = re.compile(r"[a-z0-9]([a-z0-9.-]*[a-z0-9])?")
RUNC = "io.containerd.runc.v2"
# From containerd's internal/cri/config/config.go. containerd only logs unknown fields and ignores them.
FIELDS = (
    "runtime_type", "runtime_path", "pod_annotations", "container_annotations", "options",
    "privileged_without_host_devices", "privileged_without_host_devices_all_devices_allowed", "cgroup_writable",
    "base_runtime_spec", "cni_conf_dir", "cni_max_conf_num", "snapshotter", "sandboxer", "disable_pause_image_pull",
    "io_type",
)  # fmt: skip


def _toml(value: Any, variable: str = "containerd_runtimes") -> str:
    try:
        return toml_value(value)
    except (TypeError, ValueError) as exc:
        raise AnsibleFilterError(f"{variable}: {exc}") from exc


def _lines(fields: Mapping[str, Any]) -> list[str]:
    return [f"{json.dumps(str(name))} = {_toml(value)}" for name, value in fields.items()]


def _check_config(config: Mapping[str, Any]) -> None:
    _toml(config, "containerd_config")
    for name in sorted({"version", "imports"} & set(config)):
        raise AnsibleFilterError(f"containerd_config: the role sets {name}. Remove it")
    plugins = config.get("plugins", {})
    if not isinstance(plugins, Mapping) or not all(str(name).startswith("io.containerd.") for name in plugins):
        raise AnsibleFilterError(
            "containerd_config.plugins must be a mapping of full plugin names, like io.containerd.cri.v1.images"
        )


def _runtime(name: str, runtime: Any) -> list[str]:
    if not NAME.fullmatch(name) or name == "runc":
        raise AnsibleFilterError(
            f"containerd_runtimes: {name[:80]!r} is not a valid name for another runtime. Use lower-case letters, "
            "digits, - and . as in a RuntimeClass. runc is always there"
        )
    if not isinstance(runtime, Mapping) or set(runtime) - set(FIELDS):
        found = sorted(set(runtime) - set(FIELDS)) if isinstance(runtime, Mapping) else repr(runtime)[:80]
        raise AnsibleFilterError(f"containerd_runtimes.{name}: containerd has no {found}. Use {', '.join(FIELDS)}")
    if not isinstance(runtime.get("options") or {}, Mapping):
        raise AnsibleFilterError(f"containerd_runtimes.{name}.options must be a mapping, like {{BinaryName: /bin/x}}")
    kind = runtime.get("runtime_type", RUNC)
    # The kubelet uses the systemd cgroup driver, so every runc-compatible runtime must use it too.
    options = {**({"SystemdCgroup": True} if kind == RUNC else {}), **(runtime.get("options") or {})}
    table = f"{TABLE}.runtimes.{json.dumps(name)}"
    lines = ["", f"[{table}]", *_lines({"runtime_type": kind, **{k: v for k, v in runtime.items() if k != "options"}})]
    return lines + (["", f"[{table}.options]", *_lines(options)] if options else [])


def containerd_runtimes(
    runtimes: Mapping[str, Any], default: str = "runc", config: Mapping[str, Any] | None = None
) -> str:
    """The text of a configuration file with these runtimes. config: other settings, which take precedence."""
    if default != "runc" and default not in runtimes:
        raise AnsibleFilterError(
            f"containerd_default_runtime: {default[:80]!r} is not in containerd_runtimes. Add it there, or use runc"
        )
    lines = [
        "# Kept by quorum.kubeadm. Other files in this folder are yours. They are read after this one.",
        "version = 3",
        "",
        f"[{TABLE}]",
        f"default_runtime_name = {json.dumps(default)}",
    ]
    for name, runtime in sorted(runtimes.items()):
        lines += _runtime(str(name), runtime)
    if config:
        _check_config(config)
        lines[1:] = toml_lines(merge(parse_toml("\n".join(lines)), config))
    return "\n".join(lines) + "\n"


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"containerd_runtimes": containerd_runtimes}
