# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters for a Kubernetes version: its components, downloads, images and package repository."""

from __future__ import annotations

import base64
from collections.abc import Callable, Mapping
from typing import Any

from ansible.errors import AnsibleFilterError

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_dict
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.user_text import clean
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases import download_sources, pod_networks, versions
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.chosen_versions import (
    Chosen,
    chosen_release,
    with_containerd,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.download_list import files_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain


def _call(function: Callable[..., Any], *args: Any, **kwargs: Any) -> Any:
    try:
        return function(*args, **kwargs)
    except KubeadmError as exc:
        raise AnsibleFilterError(str(exc)) from exc


def release_component(kube_version: str, name: str, chosen: object = "") -> str:
    """A component's version or image tag for a Kubernetes version, unless the user has chosen another."""
    if chosen:
        return str(getattr(_call(chosen_release, kube_version, {name: chosen}), name))
    return str(_call(versions.component, kube_version, name))


def release_downloads(
    kube_version: str,
    arch: str,
    roles: list[str],
    *,
    packaged: bool = False,
    base: str = "",
    checksums: Mapping[str, str] | None = None,
    family: str = "",
    containerd: str = "",
    chosen: Chosen | None = None,
) -> list[dict[str, Any]]:
    """The files for hosts with these roles, in the format of release_files."""
    chosen = with_containerd(chosen, containerd)
    options = {"packaged": packaged, "base": base, "checksums": checksums, "family": family, "chosen": chosen}
    rows: list[dict[str, Any]] = _call(files_of, kube_version, arch, roles, **options)
    return rows


def release_images(
    kube_version: str,
    roles: list[str],
    repository: str = "registry.k8s.io",
    cni: str = "flannel",
    addons: Any = None,
    *,
    chosen: Chosen | None = None,
) -> list[str]:
    """The images for hosts with these roles. Hosts with only external etcd need none."""
    from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog  # noqa: PLC0415 - Ansible imports all filters in every run

    if not download_sources.uses_packages(roles):
        return []
    options = {"flannel": cni == "flannel", "release": _call(chosen_release, kube_version, chosen)}
    found: list[str] = _call(versions.images, kube_version, "control_plane" in roles, repository, **options)
    return [*found, *pod_networks.images_to_pull(cni), *_call(catalog.images_to_pull, plain(addons))]


def release_repository(kube_version: str, kind: str, base: str = "") -> dict[str, Any]:
    """url and key_urls of the repository with Kubernetes' packages."""
    found: dict[str, Any] = _call(download_sources.repository_of, kube_version, kind, base)
    return found


def release_logins(logins: Mapping[str, Mapping[str, str]]) -> dict[str, dict[str, str]]:
    """Convert passwords to secret_b64, as modules need them."""
    try:
        return {
            host: {
                "username": str(login["username"]),
                "secret_b64": base64.b64encode(clean(str(login["password"]), host).encode()).decode(),
            }
            for host, login in as_dict(logins).items()
        }
    except (KeyError, TypeError, ValueError, AttributeError) as exc:
        raise AnsibleFilterError("A login needs username and password, under the host's name") from exc


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {
            "release_component": release_component,
            "release_downloads": release_downloads,
            "release_images": release_images,
            "release_logins": release_logins,
            "release_repository": release_repository,
        }
