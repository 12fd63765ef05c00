# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect the API's part of a support bundle, and write the archive. Delegate it to the host that calls the API.

Options:
    request: The result of `support_plan`.
    api: The `api` result of `status_plan`.
    endpoints: More URLs of the API. A server without etcd is too slow for the probe of `status`, but can say why.
    left_out: The result of `support_shares`.

Results:
    path: The archive on the controller. In check mode it is not written.
"""

from __future__ import annotations

import os
import time
from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import OR, NextStep, Rerun
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import names
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import format_minute
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.support.contents import BundlePart
from ansible_collections.quorum.kubeadm.plugins.modules import support_info
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import STATUS_REPORT, SUPPORT_PART
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import role_arguments
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.support.archive import (
    CLUSTER,
    assemble,
    inventory_secrets,
    write_archive,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.support.collection import (
    CollectingStep,
    module_arguments,
    staged_path,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.support.omissions import cut_lines, left_out_lines

SPEC: dict[str, Any] = {
    "request": {"type": "dict", "required": True},
    "api": {"type": "dict", "required": True},
    "endpoints": {"type": "list", "elements": "str", "default": []},
    "left_out": {"type": "list", "elements": "str", "default": []},
}
GET_MORE = "To get more, raise support_max_mib, shorten the time span, or select hosts with --limit."


def host_part(name: str, hostvars: Mapping[str, Any]) -> BundlePart:
    path = staged_path(name)
    if not path.exists():
        result = result_of(untemplated(hostvars, name), [SUPPORT_PART])
        return BundlePart(gaps=[str(result.get("problem") or "the host did not respond")])
    part = BundlePart.unpack(path.read_text(encoding="ascii"))
    path.unlink()
    return part


class Step(CollectingStep):
    SIDE_EFFECTS = True
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        request, hostvars = options["request"], task_vars["hostvars"]
        endpoints = list(dict.fromkeys((*options["api"]["endpoints"], *options["endpoints"])))
        cluster = self._collect_cluster(request, {**options["api"], "endpoints": endpoints}, task_vars)
        parts = {
            CLUSTER: BundlePart.unpack(cluster["part"]) if "part" in cluster else BundlePart(gaps=[cluster["problem"]])
        }
        secrets = set(cluster.get("secrets") or ())
        left_out = set(options["left_out"])
        for name in task_vars["ansible_play_hosts_all"]:
            if name not in left_out:
                parts[f"hosts/{name}"] = host_part(name, hostvars)
            secrets.update(inventory_secrets(role_arguments.read(hostvars[name])[0]))
        span = f"{format_minute(request['since'])} to {format_minute(request['until'] or time.time())}"
        status = plain(result_of(task_vars, [STATUS_REPORT])["status"])
        omissions = left_out_lines(options["left_out"], status)
        files = assemble(parts | {"hosts": BundlePart(gaps=omissions)}, status, secrets, span, request["max_bytes"])
        path = os.path.join(request["directory"], f"{request['name']}.tar.gz")
        size = "not written in check mode" if self._task.check_mode else self._write(path, request["name"], files)
        incomplete = [directory for directory, part in parts.items() if part.gaps]
        lines = [f"Support bundle: {path} ({len(files)} files, {size})"]
        lines += [f"Incomplete: {names(incomplete)}. Its index.html says why."] if incomplete else []
        omissions += cut_lines(files)
        lines += [*omissions, GET_MORE] if omissions else []
        self.messages.display(
            "\n".join([*lines, "It has host names, addresses and logs. Review it before you share it."])
        )
        return {"path": path}

    def _collect_cluster(
        self, request: Mapping[str, Any], api: Mapping[str, Any], task_vars: Mapping[str, Any]
    ) -> dict[str, Any]:
        arguments = module_arguments(request) | {"kubeconfig": api["kubeconfig"], "endpoints": api["endpoints"]}
        if api["host"] != "localhost":
            return self.call_module(arguments, task_vars)
        try:
            return support_info.collect(arguments)
        except KubeadmError as exc:
            return {"problem": exc.what}

    def _write(self, path: str, directory: str, files: Mapping[str, str]) -> str:
        try:
            os.makedirs(os.path.dirname(path), exist_ok=True)
            write_archive(path, directory, files)
        except OSError as exc:
            step = NextStep("Free up space", OR, ", or choose another directory: ", Rerun(support_directory="DIR"))
            raise InputError(
                "The bundle cannot be written", where=path, found=str(exc.strerror), next_step=step
            ) from exc
        return f"{os.path.getsize(path) / (1 << 20):.1f} MiB"
