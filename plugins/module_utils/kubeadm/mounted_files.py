# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the host files that a control plane's static pods use, apart from those that kubeadm writes."""

from __future__ import annotations

import os
import posixpath
import re
from collections.abc import Iterator, Sequence

from ..host.host import Host
from ..host.kubeadm_files import COMPONENTS, MANIFESTS
from ..host.manifest import read_manifest
from ..host.manifest_flags import flag
from ..host.second_manifests import COMPONENT_PATHS, read_pods, read_second_manifests

MAX_BYTES, MAX_FILES = 1 << 20, 200
PATH = re.compile(r"(?<![\w:/.])/[\w./@+-]+")
# kubeadm or the collection writes these.
MANAGED = (
    r"/etc/kubernetes/(?:(?:super-|bootstrap-)?(?:admin|kubelet)|controller-manager|scheduler)\.conf"
    r"|/etc/kubernetes/(?:pki|ssl)/(?:(?:ca|sa|front-proxy-(?:ca|client)|apiserver(?:-\w+-client)?)\.\w+|etcd/.*)"
    r"|/etc/kubernetes/component-(?:files|patches)/.*"
)
PER_HOST = re.compile(
    rf"{MANAGED}|{MANIFESTS}/.*"
    r"|/etc/(?:hosts|hostname|localtime|machine-id|os-release|passwd|group|(?:nsswitch|resolv)\.conf)"
    r"|.*/ca-(?:certificates|bundle)\.crt|.*\.log(?:\.\w+)?"
    r"|/(?:dev|proc|run|sys|tmp|var/(?:log|run|lib/(?:etcd|kubelet)))/.*"
)
# These directories have other files too, so only those that a flag or another file names belong to the pod.
SHARED = re.compile(
    r"/(?:etc|home|opt|root|srv|var|var/lib)?|/etc/kubernetes(?:/pki|/ssl)?|/usr(?:/local)?"
    r"|/(?:boot|s?bin|lib\w*|etc/(?:ssl|pki|ca-certificates)|usr/(?:local/)?(?:s?bin|lib\w*|share))(?:/.*)?"
)
# Their values are an output, or certificates that kubeadm's join provides.
SKIPPED_FLAGS = ("audit-log-path", "etcd-cafile", "etcd-certfile", "etcd-keyfile")
# kubeadm mounts the directories of an external etcd's client certificates.
ETCD_CERTIFICATE_VOLUME = re.compile(
    r"^ *- mountPath: .*\n +name: etcd-certs-\d+\n(?: +readOnly: .*\n)?"
    r"|^ *- hostPath:\n +path: .*\n(?: +type: .*\n)? +name: etcd-certs-\d+\n",
    re.MULTILINE,
)


def mounts(manifest: str) -> dict[str, str]:
    """The host path of each mount path."""
    return dict(read_manifest(manifest).mounts)


def host_path(mounted: dict[str, str], path: str) -> str:
    """Where a container's file is on the host, or "" if it is not mounted. mounted: the result of `mounts`."""
    path = posixpath.normpath(path)
    inner = max((mount for mount in mounted if f"{path}/".startswith(f"{mount.rstrip('/')}/")), key=len, default="")
    return posixpath.normpath(f"{mounted[inner].rstrip('/')}/{path[len(inner) :]}") if inner else ""


def flag_file(manifest: str, name: str) -> str:
    """The host path of the file that a flag names, or "" if the flag is not set."""
    path = flag(manifest, name)
    return path and (host_path(mounts(manifest), path) or path)


def _is_copied(host: Host, path: str) -> bool:
    real = host.real(path)
    return not PER_HOST.fullmatch(path) and os.path.isfile(real) and os.path.getsize(real) <= MAX_BYTES


def named_files(host: Host, manifest: str) -> list[str]:
    """The files that the manifest names, and those that these files name."""
    mounted, files = mounts(manifest), []
    seen = {flag_file(manifest, name) for name in SKIPPED_FLAGS}
    texts = [manifest]
    while texts:
        for path in (host_path(mounted, named) for named in PATH.findall(texts.pop())):
            if path and path not in seen and _is_copied(host, path):
                files.append(path)
                texts.append(host.read_text(path) or "")
            seen.add(path)
    return sorted(files)


def _files_below(host: Host, directory: str) -> Iterator[str]:
    if SHARED.fullmatch(directory) or PER_HOST.fullmatch(f"{directory}/"):
        return
    for folder, _folders, names in os.walk(host.real(directory)):
        yield from (os.path.join(folder, name)[len(host.root) :] for name in names)


def used_paths(host: Host, manifest: str) -> list[str]:
    """The mounted directories, the named files, and the other files in directories that only serve as a volume."""
    directories = [path for path in mounts(manifest).values() if os.path.isdir(host.real(path))]
    log = posixpath.splitext(flag_file(manifest, "audit-log-path"))[0]
    paths = {*directories, *named_files(host, manifest)}
    for directory in directories:
        files = [path for path in _files_below(host, directory) if _is_copied(host, path)]
        # So many files are data, not configuration.
        paths.update(path for path in files if len(files) <= MAX_FILES and not (log and path.startswith(log)))
    return sorted(paths)


def copied_paths(host: Host, paths: Sequence[str]) -> list[str]:
    """Those of the volumes' host paths that a joining control plane gets from this one."""
    manifests = (host.read_text(f"{MANIFESTS}/{name}.yaml") or "" for name in COMPONENTS if paths)
    used = {path for manifest in manifests for path in used_paths(host, manifest)}
    return [path for path in paths if posixpath.normpath(path) in used]


def used_sockets(host: Host, manifest: str) -> list[str]:
    """The sockets of KMS plugins."""
    text = host.read_text(flag_file(manifest, "encryption-provider-config")) or ""
    return sorted({host_path(mounts(manifest), path) or path for path in re.findall(r"unix://(/[\w./@+-]+)", text)})


def additional_pods(host: Host) -> list[str]:
    """The manifests of other static pods than kubeadm's, without second manifests for the same pod."""
    excluded = {*COMPONENT_PATHS.values(), *(copy.path for copy in read_second_manifests(host))}
    return [path for path in read_pods(host) if path not in excluded]
