# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare a node's kubelet configuration, flags and drop-in files with the inventory. Pure."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from ..cluster.facts import NodeInfo
from ..cluster.kubelet_edits import describe_edit, keep_edit
from ..cluster.setting_values import KUBEADM_FIELDS, flatten, missing_fields
from ..common.next_steps import NextStep, Shell
from ..common.secret_flags import HIDDEN, shown_flag, shown_value
from ..common.secret_names import SECRET_FIELDS
from ..common.unchecked import mapping
from ..common.yaml_source import load_yaml
from ..host.delivered import RESOLVED_CONF
from ..host.kubeadm_files import KUBELET_CONFIG, MANIFESTS
from ..host.kubelet_files import KUBEADM_FLAGS
from ..kubeadm.config import CRI_SOCKET
from .difference import EDITED, PENDING, ROLLING_RESTART, STORED, Difference, origin_of, versus

CONFIG, SERVICE, UNMANAGED = "kubelet-config", "kubelet", "unmanaged"
RUNTIME_ENDPOINT = "containerRuntimeEndpoint"
Fields = dict[str, str]
# The flags that kubeadm writes when a node joins.
JOIN_FLAGS = frozenset({
    "--container-runtime-endpoint", "--hostname-override", "--node-ip", "--node-labels", "--pod-infra-container-image",
    "--register-with-taints",
})  # fmt: skip


def fields_of(document: Mapping[str, Any]) -> Fields:
    """A KubeletConfiguration's values by path, without secrets."""
    public = {name: HIDDEN if name in SECRET_FIELDS else value for name, value in document.items()}
    # kubeadm sorts the keys, including those of mappings in lists.
    fields = flatten(json.loads(json.dumps(public, sort_keys=True, default=str)))
    # On an adopted node, kubeadm's default reaches the same socket through the link /var/run.
    if fields.get(RUNTIME_ENDPOINT) == CRI_SOCKET.replace("/run/", "/var/run/"):
        fields[RUNTIME_ENDPOINT] = CRI_SOCKET
    # Before 1.34, kubeadm leaves it empty and passes a flag instead.
    if fields.get(RUNTIME_ENDPOINT) == "":
        del fields[RUNTIME_ENDPOINT]
    # kubeadm adds this on each node that runs systemd-resolved.
    return {path: shown_value(path, value) for path, value in fields.items() if value != RESOLVED_CONF}


def parse_fields(text: str | None) -> Fields | None:
    try:
        return fields_of(mapping(load_yaml(text or ""))) or None
    except (ValueError, TypeError):
        return None


def _is_same(path: str, one: str | None, other: str | None) -> bool:
    """Durations are compared by length, and an absent field equals an empty one."""
    if one is None:
        return other is None or _is_same(path, other, None)
    return not any(missing_fields({path: one}, {} if other is None else {path: other}))


def _with_kubeadm_defaults(desired: Fields, stored: Fields) -> Fields:
    defaults = {
        path: value for path, value in stored.items() if path.partition(".")[0] in KUBEADM_FIELDS or value == "0"
    }
    return {**defaults, **desired}


def compare_config(host: str, running: Fields | None, stored: Fields, desired: Fields | None) -> Iterator[Difference]:
    """stored: from the cluster's ConfigMap. desired: from the inventory, or None to use the stored fields."""
    if running is None:
        yield Difference(host, CONFIG, KUBELET_CONFIG, "the file is missing or not valid", ROLLING_RESTART)
        return
    wanted = stored if desired is None else _with_kubeadm_defaults(desired, stored)
    for path in sorted({*running, *stored, *wanted}):
        current, value = running.get(path), wanted.get(path)
        if _is_same(path, current, value):
            if not _is_same(path, stored.get(path), value):
                # A node that joins would get this value.
                found = versus(stored.get(path), value, "stored")
                yield Difference("", STORED, f"kubelet:{path}", found, ROLLING_RESTART)
            continue
        before = current if _is_same(path, current, stored.get(path)) else stored.get(path)
        origin = PENDING if current is None else origin_of(current, before, value)
        keep = (
            ""
            if origin == PENDING
            else "set it in kubelet_config, or for all nodes in kube_control_plane_kubelet_config"
        )
        yield Difference(host, CONFIG, path, versus(current, value), ROLLING_RESTART, origin=origin, keep=keep)


def compare_flags(host: str, flags: Iterable[str]) -> Iterator[Difference]:
    """flags: those in kubeadm-flags.env, which only a join writes."""
    for word in flags:
        name = word.partition("=")[0]
        if name not in JOIN_FLAGS:
            found = f"{KUBEADM_FLAGS} has {shown_flag(word)}"
            advice = "Delete it from the file, and restart the kubelet"
            yield Difference(host, UNMANAGED, name, found, "", advice, EDITED, "add it to kubelet_extra_args")


def unmanaged_files(host: str, paths: Iterable[str]) -> Iterator[Difference]:
    for path in paths:
        if path.startswith(MANIFESTS):
            found = "the kubelet runs this file as a static pod, even if it is a backup copy"
            advice, keep = (
                "Move it out of the directory, unless the cluster needs it. That can restart its pod",
                "write it in a custom step",
            )
        else:
            found = "this drop-in changes the kubelet's service"
            advice = NextStep(
                "Delete it, then run ",
                Shell("systemctl daemon-reload"),
                " and ",
                Shell("systemctl restart kubelet").saying("restart the kubelet"),
            )
            keep = "move its flags to kubelet_extra_args, or add it to kube_host_files"
        yield Difference(host, UNMANAGED, path, found, "", advice, EDITED, keep)


def service_edits(host: str, node: NodeInfo) -> Iterator[Difference]:
    for edit in node.kubernetes.kubelet_edits:
        found = describe_edit(edit).removeprefix(f"{edit['path']}: ")
        yield Difference(host, SERVICE, edit["path"], found, ROLLING_RESTART, origin=EDITED, keep=keep_edit(edit))
