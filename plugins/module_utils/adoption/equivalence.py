# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prove that the roles leave the effective configuration of containerd and the kubelet as it is. Changes nothing."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ..common.kubelet_settings import with_drop_ins
from ..common.next_steps import NextStep, Rerun
from ..errors import RefusedError
from ..host.host import Host
from ..host.kubeadm_files import KUBELET_CONFIG
from ..host.kubelet_dropins import plan_dropins
from ..host.kubelet_files import KUBEADM_FLAGS, joined_flags
from ..kube.client import KubeApi
from . import kubespray, record
from .containerd_config import SANDBOX, short_name
from .containerd_host import NodeContainerd
from .kubelet_config import changed_names, join_flags
from .node_files import read_found
from .stored import document_of
from .survey import FOREIGN, STARTED, Survey


def _is_pending(host: Host) -> bool:
    return record.read_state(host) in (FOREIGN, STARTED) and not record.is_from_earlier_release(host)


def _refuse(service: str, names: Sequence[str]) -> None:
    if names:
        raise RefusedError(
            f"The adoption would change settings of {service} that its plan does not list. The service was not changed",
            where=f"the effective configuration of {service}",
            found=", ".join(names),
            next_step=NextStep(
                "Give the inventory the node's current values, as the plan prints them, and change them after the "
                "adoption. Then ",
                Rerun(),
            ),
        )


def compare_containerd(host: Host, files: Mapping[str, str], *, pulls: bool) -> None:
    """files: the role's, by path. pulls: whether the node gets its images from a registry."""
    containerd = NodeContainerd(host)
    if not _is_pending(host) or containerd.keeps_its_file:
        return
    settings, changed = containerd.staged_settings(files)
    # The plan announces another tag of the sandbox image.
    is_new_tag = SANDBOX in changed and changed[SANDBOX].rpartition(":")[0] == settings[SANDBOX].rpartition(":")[0]
    _refuse("containerd", [short_name(key) for key in changed if not (key == SANDBOX and is_new_tag)])
    if is_new_tag and pulls:
        containerd.require_image(settings[SANDBOX])


def compare_kubelet(host: Host, connect: Callable[[], KubeApi], options: Mapping[str, Any]) -> None:
    """options: the role's settings, as host_config takes them."""
    if not _is_pending(host):
        return
    found = record.read_record(host).get("found") or read_found(host, connect())
    files = {path: host.read_text(path) or "" for path in (KUBELET_CONFIG, KUBEADM_FLAGS)}
    if found.get(kubespray.NAME):
        files |= kubespray.new_files(found)
        found = kubespray.as_kubeadm(Survey(), {"found": found, "static_pods": []})["found"]
    plan = plan_dropins(host, options)
    config = with_drop_ins(document_of(files[KUBELET_CONFIG], KUBELET_CONFIG), *plan.layers.values())
    flags = [*join_flags(files[KUBEADM_FLAGS]), *joined_flags(list(plan.settings.extra_args))]
    _refuse("the kubelet", changed_names(found["kubelet"], config, flags))
