# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check a node's certificates and free disk space before an upgrade. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

from ..certificates.unfinished_rotation import EXTEND
from ..common import x509 as pki
from ..common.findings import Finding, fatal, warning
from ..common.kubelet_values import amount, hard_thresholds
from ..common.next_steps import OR, Manual, NextStep, Playbook, Shell
from ..common.times import format_minute
from ..common.validators import NotAllowedError
from ..errors import KubeadmError
from .facts import KUBELET_CONFIG, DiskSpace, HostUpgradeFacts, KubeletFacts
from .removed_features import parse_flags

GIB = 1 << 30
# The disk space that the new images and binaries need.
CONTROL_PLANE_BYTES, WORKER_BYTES = 2 * GIB, GIB
LEAF_WARNING, AUTHORITY_WARNING = timedelta(days=14), timedelta(days=30)
IMAGES, NODE = "/var/lib/containerd", "/var/lib/kubelet"
KUBELET_CLIENT = "/var/lib/kubelet/pki/kubelet-client-current.pem"
CLUSTER_CA, API_CERTIFICATE = "/etc/kubernetes/pki/ca.crt", "/etc/kubernetes/pki/apiserver.crt"
IMAGE_GC_PERCENT = 85
# The kubelet ignores this threshold.
NO_THRESHOLD = "100%"
PATHS = {"nodefs": NODE, "imagefs": IMAGES}
RENEW = Playbook("renew_certificates")


@dataclass(frozen=True)
class KubeletThresholds:
    # The minimum for each evictionHard signal.
    eviction: Mapping[str, str]
    image_gc_percent: int


def kubelet_thresholds(kubelet: KubeletFacts) -> KubeletThresholds:
    """Read the kubelet's disk thresholds. Command-line flags override the configuration file."""
    config = kubelet.config or {}
    flags = dict(parse_flags(kubelet.args))
    if "eviction-hard" in flags:
        pairs = (entry.partition("<") for entry in flags["eviction-hard"].split(","))
        config = {**config, "evictionHard": {signal.strip(): value.strip() for signal, _less, value in pairs if value}}
    percent = flags.get("image-gc-high-threshold", config.get("imageGCHighThresholdPercent"))
    return KubeletThresholds(hard_thresholds(config), _percent(percent))


def _percent(value: Any) -> int:
    try:
        return int(value)
    except (TypeError, ValueError):
        return IMAGE_GC_PERCENT


def _is_same_file_system(one: DiskSpace, other: DiskSpace) -> bool:
    """Whether both are the same file system. Bind mounts of one file system have different mount points."""
    sizes = (one.total_bytes, one.inodes_total) == (other.total_bytes, other.inodes_total)
    return one.mount == other.mount or (sizes and one.free_bytes == other.free_bytes)


def _gib(amount_of: float) -> str:
    return f"{amount_of / GIB:.1f} GiB"


def _bytes_left(node: HostUpgradeFacts, path: str, needed: int) -> int:
    """Free space in this directory after the upgrade has copied its images and binaries."""
    space, images = node.disks[path], node.disks.get(IMAGES)
    return space.free_bytes - (needed if images is None or _is_same_file_system(space, images) else 0)


def _eviction(node: HostUpgradeFacts, signal: str, value: str, needed: int) -> Iterator[Finding]:
    """Check one threshold. New software needs few inodes, so only the free ones count."""
    kind, _dot, of = signal.partition(".")
    path = PATHS.get(kind, "")
    space = node.disks.get(path)
    if space is None or value == NO_THRESHOLD or of not in ("available", "inodesFree"):
        return
    total = space.total_bytes if of == "available" else space.inodes_total
    try:
        least = amount(value, total)
    except NotAllowedError:
        found = f"cannot check evictionHard {signal}, because {value} is not a plain amount"
        yield warning(node.host, "disk-eviction", found, f"Write it like 1Gi or 10% in {KUBELET_CONFIG}")
        return
    if of == "inodesFree":
        if total and space.inodes_free < least:
            found = (
                f"{path}: {space.inodes_free} of {total} inodes are free, but the kubelet evicts pods below {least} "
                f"({signal} {value})"
            )
            yield fatal(node.host, "disk-eviction", found, f"Delete files on {space.mount}; df -i shows the usage")
        return
    left = _bytes_left(node, path, needed)
    if left < least:
        found = (
            f"{path}: {_gib(space.free_bytes)} free now, {_gib(max(left, 0))} with {_gib(needed)} of new software, but "
            f"the kubelet evicts pods below {_gib(least)} ({signal} {value})"
        )
        yield fatal(node.host, "disk-eviction", found, _how_to_free(space, least - left))


def _how_to_free(space: DiskSpace, missing: float) -> str:
    return NextStep(
        Manual(f"Free {_gib(missing + GIB / 10)} on {space.mount}: old logs, old snapshots"),
        ", `",
        Shell("journalctl --vacuum-size=200M"),
        "`",
    )


def _image_gc(node: HostUpgradeFacts, percent: int, needed: int) -> Iterator[Finding]:
    """Check image garbage collection. It starts at `percent` disk usage, and 100 disables it."""
    space = node.disks.get(IMAGES)
    if space is None or not space.total_bytes or percent >= 100:
        return
    left = max(_bytes_left(node, IMAGES, needed), 0)
    now, after = (100 - free * 100 // space.total_bytes for free in (space.free_bytes, left))
    if after >= percent:
        found = (
            f"{IMAGES} is {now} % full, {after} % with {_gib(needed)} of new software, but the kubelet deletes images "
            f"at {percent} % or more (imageGCHighThresholdPercent)"
        )
        missing = space.total_bytes * (100 - percent + 1) / 100 - left
        yield fatal(node.host, "disk-images", found, _how_to_free(space, missing))


def disks(node: HostUpgradeFacts, needed_bytes: int | None = None) -> list[Finding]:
    """Check that `needed_bytes` of new software fit. The default is 2 GiB on a control plane and 1 GiB on a worker."""
    needed = (CONTROL_PLANE_BYTES if node.is_control_plane else WORKER_BYTES) if needed_bytes is None else needed_bytes
    limits = kubelet_thresholds(node.kubelet)
    found = [one for signal, value in limits.eviction.items() for one in _eviction(node, signal, value, needed)]
    return [*found, *_image_gc(node, limits.image_gc_percent, needed)]


def _renewal(path: str, authority: bool) -> str:
    if authority:
        return NextStep("Extend the CA first, because the certificates that it signed depend on it: ", EXTEND)
    if path == KUBELET_CLIENT:
        return NextStep(
            Shell("systemctl restart kubelet").saying("Restart the kubelet"),
            ", which renews a certificate that is still valid",
            OR,
            ". If it has expired: ",
            RENEW,
        )
    if path.startswith("/etc/kubernetes/pki/") or path.endswith(".conf"):
        return NextStep(RENEW)
    return "Renew it"


def _certificate(host: str, path: str, pem: str, now: datetime, *, renews: bool) -> Iterator[Finding]:
    """Check the first certificate of a chain or, in a CA bundle after a rotation, the CA that expires last."""
    try:
        found = pki.certificates(pem)
        authority = bool(found) and pki.is_authority(found[0])
        periods = [pki.validity(der) for der in (found if authority else found[:1])]
    except KubeadmError as exc:
        yield fatal(host, "certificate", f"cannot read {path}: {exc}", _renewal(path, False))
        return
    if not periods:
        return
    start, end = max(periods, key=lambda period: period[1])
    kind, soon = ("CA", AUTHORITY_WARNING) if authority else ("certificate", LEAF_WARNING)
    if end <= now:
        text = f"{path}: the {kind} expired on {format_minute(end)}"
        yield fatal(host, "certificate", text, _renewal(path, authority))
    elif start > now:
        text = f"{path}: the {kind} is not valid before {format_minute(start)}, and it is {format_minute(now)}"
        yield fatal(host, "certificate", text, "Correct the clocks of this machine and of the Ansible host")
    elif end - now < soon:
        text = f"{path}: the {kind} expires on {format_minute(end)}, in {(end - now).days} days"
        is_renewed = renews and not authority and path != KUBELET_CLIENT
        step = "Nothing: kubeadm upgrade renews it" if is_renewed else _renewal(path, authority)
        yield warning(host, "certificate", text, step)


def certificates(node: HostUpgradeFacts, now: datetime, *, renews: bool = True) -> list[Finding]:
    """Report certificates that have expired, expire soon, or are not yet valid.

    now: must have a time zone. renews: whether this run renews the certificates that kubeadm manages.
    """
    files = sorted(node.certificates.items())
    return [finding for path, pem in files for finding in _certificate(node.host, path, pem, now, renews=renews)]


def manual_rotation(node: HostUpgradeFacts) -> list[Finding]:
    """The controller manager's signer refuses a bundle, and a regenerated manifest loses the flag that avoids this."""
    if API_CERTIFICATE not in node.certificates or not pki.has_several_cas(node.certificates.get(CLUSTER_CA, "")):
        return []
    text = f"{CLUSTER_CA} holds CAs with different keys, and a regenerated controller manager could not start with it"
    return [fatal(node.host, "certificate", text, "Finish the CA rotation first, so that only one CA is left")]


def check_host(
    node: HostUpgradeFacts, now: datetime, needed_bytes: int | None = None, *, renews: bool = True
) -> list[Finding]:
    return [*certificates(node, now, renews=renews), *manual_rotation(node), *disks(node, needed_bytes)]
