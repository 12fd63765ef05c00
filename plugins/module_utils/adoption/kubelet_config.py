# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The effective configuration of another tool's kubelet: its file, its drop-ins and its flags. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ..common.kubelet_checks import overriding_flag
from ..common.kubelet_fields import FIELDS
from ..common.kubelet_labels import VARIABLE
from ..common.kubelet_settings import KubeletSettings, with_drop_ins
from ..drift.kubelet import JOIN_FLAGS, RUNTIME_ENDPOINT
from ..host.kubeadm_files import KUBELET_CONFIG
from ..host.kubelet_files import joined_flags, parse_environment
from .containerd_config import Settings, by_key
from .stored import KUBELET_DEFAULTS, document_of

NODE_IP, CONFIG_DIR = "--node-ip", "--config-dir"
UNIT_FLAGS = (
    "--bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf",
    "--kubeconfig=/etc/kubernetes/kubelet.conf",
    f"--config={KUBELET_CONFIG}",
)
# kubeadm spells these out, and the kubelet has the same values without them.
IMPLIED = {
    key: value
    for key, value in by_key(KUBELET_DEFAULTS).items()
    if key[-1] not in ("clientCAFile", "rotateCertificates", "staticPodPath")
}
# For all other fields, an empty value selects the default.
MEANINGFUL_IF_EMPTY = ("resolvConf", "enforceNodeAllocatable")


def flag_name(word: str) -> str:
    return word.partition("=")[0]


def flag_values(command: Sequence[str]) -> dict[str, str]:
    """The last value of each flag."""
    return dict(word.partition("=")[::2] for word in joined_flags(list(command[1:])))


def running_flags(kubelet: Mapping[str, Any]) -> list[str]:
    """The flags that are settings. The address and the drop-ins' directory are carried in other ways."""
    words = joined_flags(kubelet["command"][1:])
    return [word for word in words if word not in UNIT_FLAGS and flag_name(word) not in (NODE_IP, CONFIG_DIR)]


def running_config(kubelet: Mapping[str, Any]) -> dict[str, Any]:
    texts = (kubelet["files"].get(KUBELET_CONFIG), *kubelet.get("drop_ins", ()))
    return with_drop_ins(*map(document_of, texts))


def effective_fields(config: Mapping[str, Any], flags: Sequence[str]) -> Settings:
    """The fields that have an effect on a kubelet with these flags. The runtime's socket is checked separately."""
    settings = KubeletSettings(extra_args=flags)
    given = {
        key: value
        for key, value in by_key(config).items()
        if value not in (None, "0s") and (value not in ("", []) or key[0] in MEANINGFUL_IF_EMPTY)
    }
    return {
        key: value
        for key, value in (IMPLIED | given).items()
        if key[0] in FIELDS and key[0] != RUNTIME_ENDPOINT and not overriding_flag(key[0], settings)
    }


def join_flags(text: str) -> list[str]:
    """The flags that stay in kubeadm-flags.env."""
    return [word for word in joined_flags(parse_environment(text)) if flag_name(word) in JOIN_FLAGS]


def joined_text(text: str, command: Sequence[str], addresses: Iterable[str]) -> str:
    """kubeadm-flags.env as a join by this collection writes it. move_node needs the address there.

    A cloud provider chooses the addresses itself, unless the kubelet already names one.
    """
    running = flag_values(command)
    node_ip = running.get(NODE_IP) or ("" if running.get("--cloud-provider") else ",".join(addresses))
    words = [word for word in join_flags(text) if flag_name(word) != NODE_IP]
    value = " ".join([*words, *([f"{NODE_IP}={node_ip}"] if node_ip else [])])
    if VARIABLE.search(text):
        return VARIABLE.sub(lambda match: f"{match[1]}{value}{match[3]}", text)
    return f'KUBELET_KUBEADM_ARGS="{value}"\n'


def changed_names(kubelet: Mapping[str, Any], config: Mapping[str, Any], flags: Sequence[str]) -> list[str]:
    """The fields and flags of the running kubelet that differ from these."""
    old_flags = running_flags(kubelet)
    old, new = effective_fields(running_config(kubelet), old_flags), effective_fields(config, flags)
    fields = [".".join(key) for key in {*old, *new} if old.get(key) != new.get(key)]
    # A Node keeps its labels, and the other flags of a join repeat what the node already has.
    removed = {flag_name(word) for word in set(old_flags) - set(flags)} - {"--node-labels"}
    added = {flag_name(word) for word in set(flags) - set(old_flags)} - JOIN_FLAGS
    return sorted({*fields, *removed, *added})
