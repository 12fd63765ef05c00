# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Directories that the operator has moved to another disk with a symbolic link.

A reset follows only the links of directories whose content it recognizes. It empties their targets and keeps the links.
"""

from __future__ import annotations

import os
import posixpath
import re

from ..common.next_steps import OR, THEN_RERUN, Manual, NextStep
from ..common.paths import CONTAINERD_ROOT
from ..common.report_rows import names
from ..errors import RefusedError
from ..host.host import Host
from . import network as net
from . import owned
from .application_data import DIRECTORIES, LOCAL_PATH
from .sensitive import BACKUP_DIRS

# The entries that Kubernetes creates in each of these directories.
FOLLOWED = {
    owned.KUBELET_DIR: re.compile(
        r"(?:instance-)?config\.yaml|config\.d|config\.json|kubeadm-flags\.env|\.kubelet-keep|\w+_state|pki|pods|plugins"
        r"|plugins_registry|device-plugins|pod-resources|checkpoints|image_manager|seccomp|volumeplugins"
    ),
    "/var/log/pods": re.compile(r"[a-z0-9-]+_[a-z0-9.-]+_[0-9a-f-]{32,36}"),
    "/var/log/containers": re.compile(r".+-[0-9a-f]{64}\.log"),
}
# A reset keeps these, or removes them in a step of their own.
KEPT = (owned.ETC, owned.ETCD_DIR, CONTAINERD_ROOT, LOCAL_PATH, *DIRECTORIES, *BACKUP_DIRS, *owned.RECORDS)
KUBELET_SECRETS = (f"{owned.KUBELET_DIR}/pki", f"{owned.KUBELET_DIR}/pods")


def is_link(host: Host, path: str) -> bool:
    return os.path.islink(host.real(path))


def pod_mounts(host: Host) -> list[str]:
    """The kernel lists a mount point under the targets of the links in its path."""
    roots = tuple(f"{host.resolve(root)}/" for root in owned.POD_MOUNTS)
    return net.pod_mounts(host.read_text("/proc/self/mountinfo") or "", roots)


def check_links(name: str, host: Host) -> None:
    """Refuse to empty a target that may hold more than the files of Kubernetes."""
    for path in (path for path in FOLLOWED if is_link(host, path)):
        target = host.resolve(path)
        if others := _other_content(host, path, target):
            raise RefusedError(
                f"It is not safe to empty the directory that {path} links to; nothing was changed",
                where=name,
                found=f"{target} also contains {names(others)}",
                next_step=NextStep(
                    Manual(f"Move those out of {target}"),
                    ", ",
                    THEN_RERUN,
                    OR,
                    ". If other software needs them there, ",
                    Manual(f"stop the kubelet, unmount and delete only Kubernetes' files in {target}, delete the link"),
                    ", ",
                    THEN_RERUN,
                ),
            )


def _other_content(host: Host, path: str, target: str) -> list[str]:
    kept = [host.resolve(other) for other in KEPT if host.exists(other)]
    if inside := [other for other in kept if f"{other}/".startswith(f"{target.rstrip('/')}/")]:
        return inside
    # New releases and CSI drivers add entries, so a directory that is named after the kubelet counts as its own.
    if path == owned.KUBELET_DIR and "kubelet" in posixpath.basename(target):
        return []
    return [entry for entry in host.names(target) if entry != "lost+found" and not FOLLOWED[path].fullmatch(entry)]


def kept_targets(host: Host) -> list[str]:
    """One line for each link whose target a reset does not empty."""
    found = []
    for path in (path for path in (*owned.TREES, *KUBELET_SECRETS) if is_link(host, path)):
        target = host.resolve(path)
        if not host.exists(target):
            found.append(f"{target}: {path} links to it, but it is missing. Its disk may not be mounted")
        elif path not in FOLLOWED and host.names(target):
            found.append(f"{target}: may contain keys; only the link {path} is removed")
    return found
