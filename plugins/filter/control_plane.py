# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters for the control plane role: the components' files and volumes, and the flags of a stacked etcd."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleFilterError

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import PKI
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.stacked_flags import stacked_flags
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import components
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.component_files import ROOT, encode
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host_files import pack
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain


def control_plane_components(values: Mapping[str, Any], running: Mapping[str, str] | None = None) -> dict[str, Any]:
    """The files and directories for host_config, and the volumes and flags for kubeadm.

    running: the files of a running control plane, in base64 by path. They override those from the inventory.
    """
    try:
        built = components.build(plain(values))
    except KubeadmError as exc:
        raise AnsibleFilterError(str(exc)) from exc
    files = {**encode(built.files), **(running or {})}
    folders = sorted({path.rpartition("/")[0] for path in files if path.startswith(f"{ROOT}/")})
    pki = [{"path": PKI, "mode": "0755"}] if any(path.startswith(f"{PKI}/") for path in files) else []
    return {
        "files": [{"path": path, "secret_b64": content} for path, content in sorted(files.items())],
        "directories": [*({"path": path, "mode": "0700"} for path in ([ROOT, *folders] if folders else [])), *pki],
        "volumes": built.volumes,
        "file_flags": built.file_flags,
        "host_files": pack(built.host_files),
    }


def stacked_etcd_flags(values: Mapping[str, Any], extra: Mapping[str, Any]) -> dict[str, str]:
    """The flags that differ from etcd's defaults, and the extra ones."""
    try:
        return stacked_flags(plain(values), plain(extra))
    except KubeadmError as exc:
        raise AnsibleFilterError(str(exc)) from exc


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"control_plane_components": control_plane_components, "stacked_etcd_flags": stacked_etcd_flags}
