# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell the files that the collection wrote from those of other tools, so that a rollback undoes only the former."""

from __future__ import annotations

import json
import posixpath
from collections.abc import Collection

from ..host.containerd_runtimes import MOVED
from ..host.host import Host
from ..host.kubeadm_files import MANIFESTS
from ..releases.download_sources import PUBLICATIONS
from ..reset import owned

CNI_BIN, CNI_CONFIGS = "/opt/cni/bin", "/etc/cni/net.d"
RECEIPTS = "/var/lib/quorum-kubeadm/receipts"
STANDARD_PLUGINS = frozenset(
    path for publication in PUBLICATIONS for path in publication.members.values() if path.startswith(CNI_BIN)
)


def is_other_plugin(path: str) -> bool:
    """Whether this is a CNI plugin that the collection never installs, such as cilium-cni."""
    return path.startswith(f"{CNI_BIN}/") and path not in STANDARD_PLUGINS


def is_written_by_collection(host: Host, path: str) -> bool:
    """path: a file in a directory that the collection shares with other tools."""
    folder, name = posixpath.split(path)
    if folder == CNI_BIN:
        return path in STANDARD_PLUGINS
    if path.startswith(f"{RECEIPTS}/"):
        return True
    is_mirror_file = posixpath.dirname(folder) == owned.CERTS_D and owned.MIRROR_FILE.fullmatch(name)
    head = host.read_text(f"{folder}/hosts.toml" if is_mirror_file else path, owned.MARK_WITHIN_BYTES) or ""
    return owned.is_marked(head) or head.startswith(MOVED)


def _contents(host: Host, folder: str, names: list[str]) -> list[str]:
    return [host.read_text(f"{folder}/{name}") or "" for name in names]


def _is_referenced(path: str, manifest: str) -> bool:
    """A pod mounts either the file, or its directory. A flag then names the file, possibly under another directory."""
    folder, name = posixpath.split(path)
    words = [word.strip("\"',").rstrip("/") for word in manifest.split()]
    if any(word == path or word.endswith(f"={path}") for word in words):
        return True
    return folder in words and any(word.endswith(f"/{name}") for word in words)


def in_use(host: Host, added: Collection[str]) -> set[str]:
    """The added files that a static pod or the pod network has come to depend on since the adoption."""
    manifests = _contents(host, MANIFESTS, host.visible_names(MANIFESTS))
    networks = _contents(host, CNI_CONFIGS, host.names(CNI_CONFIGS))
    used = {path for path in added if any(_is_referenced(path, manifest) for manifest in manifests)}
    plugins = STANDARD_PLUGINS.intersection(added)
    # One plugin can call others that the network's configuration does not name.
    if any(json.dumps(posixpath.basename(path)) in network for path in plugins for network in networks):
        used |= plugins
    return used
