# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's part in a restore: its record, and its CNI configuration."""

from __future__ import annotations

import ipaddress
import json
import os
import shutil
from collections.abc import Callable, Mapping
from dataclasses import asdict
from typing import Any

from ..ca_rotation.slots import ADMIN_CONF
from ..common import paths
from ..common.urls import https_url
from ..common.version import image_version
from ..errors import KubeadmError
from ..host.atomic_write import make_folders, remove, sync_files, write_file
from ..host.file_cache import json_object
from ..host.host import Host
from ..host.kubeadm_files import COMPONENTS
from ..host.kubernetes import manifest_image, read_marker
from ..host.manifest_flags import flag
from ..host.stopped_pods import has_unused_hold, is_fenced
from ..kube.client import KubeApi, open_api
from ..kubeadm.static_pods import API
from ..pod_network.migration import CILIUM_FILE, FLANNEL_FILE, LEFTOVERS, RENAMED_FLANNEL_FILE
from ..pod_network.running import read_networks
from ..pod_network.settings import CILIUM, FLANNEL
from .plan import RestoredNode

# Writes a file. None deletes the file or the directory.
Write = Callable[[str, "str | None"], None]


def writer(host: Host, *, check_mode: bool) -> Write:
    def write(path: str, text: str | None) -> None:
        real = host.real(path)
        if text is not None:
            make_folders(os.path.dirname(real))
            write_file(real, text)
        elif os.path.isdir(real):
            shutil.rmtree(real)
            sync_files([real])
        else:
            remove(real)

    return (lambda _path, _text: None) if check_mode else write


def read_manifests(host: Host) -> dict[str, str]:
    texts = {name: host.read_text(f"{paths.STATIC_PODS}/{name}.yaml") for name in COMPONENTS}
    return {name: text for name, text in texts.items() if text is not None}


def own_api(host: Host, timeout: float, *, dry_run: bool) -> KubeApi:
    """This control plane's API server, which works without the load balancers."""
    manifest = read_manifests(host).get(API, "")
    bound = flag(manifest, "bind-address")
    address = bound if bound and not ipaddress.ip_address(bound).is_unspecified else flag(manifest, "advertise-address")
    url = https_url(address, int(flag(manifest, "secure-port") or 6443))
    return open_api({"kubeconfig": host.real(ADMIN_CONF), "endpoints": [url], "timeout": timeout}, dry_run)


def read_node(host: Host, connect: Callable[[], KubeApi]) -> dict[str, Any]:
    """The fields of RestoredNode. connect: opens this host's own API server."""
    manifest, networks, problem = read_manifests(host).get(API), None, ""
    is_started = bool(manifest) and (read_marker(host) or {}).get("action") != "init" and not is_fenced(host)
    if is_started:
        try:
            networks = read_networks(connect())
        except KubeadmError as exc:
            problem = exc.found or exc.what
    node = RestoredNode(
        record=json_object(host.read_text(paths.RESTORE_RECORD) or ""),
        # The container runtime uses the first file by name.
        cni=CILIUM if host.exists(CILIUM_FILE) else FLANNEL if host.exists(FLANNEL_FILE) else "",
        is_started=is_started,
        version=str(image_version(manifest_image(manifest or "") or "") or ""),
        networks=networks,
        problem=problem,
    )
    return asdict(node)


def write_record(host: Host, write: Write, playbook: str, options: Mapping[str, Any]) -> bool:
    """The record has the command that resumes the restore."""
    given = {name: value for name, value in options.items() if value}
    text = json.dumps({"playbook": playbook, "options": given}, sort_keys=True) + "\n"
    changed = host.read_text(paths.RESTORE_RECORD) != text
    if changed:
        write(paths.RESTORE_RECORD, text)
    return changed


def finish(host: Host, write: Write, network: str) -> list[str]:
    """Leave only the CNI configuration of `network`, if one is given. Then delete what the restore has left."""
    steps = []
    # flannel writes its file only when it starts.
    if network == FLANNEL and (renamed := host.read_text(RENAMED_FLANNEL_FILE)):
        steps.append(f"restore {FLANNEL_FILE}")
        write(FLANNEL_FILE, renamed)
    unused = [*LEFTOVERS.get(network, ()), paths.RESTORE_COPIES]
    # A restore that was interrupted while its pods started has left its hold, which would fence the next restart.
    if host.exists(paths.RESTORE_RECORD) and has_unused_hold(host):
        unused.append(paths.STATIC_PODS_KEPT)
    for path in filter(host.exists, (*unused, paths.RESTORE_RECORD)):
        steps.append(f"delete {path}")
        write(path, None)
    return steps
