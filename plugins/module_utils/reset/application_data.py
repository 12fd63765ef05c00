# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The application data that storage add-ons keep on a host. A reset never deletes it, and reports it."""

from __future__ import annotations

from ..common.report_rows import counted
from ..host.host import Host
from . import network as net
from . import owned

LOCAL_PATH = "/opt/local-path-provisioner"
DIRECTORIES = {
    "/var/lib/rook": "Ceph's keys and monitor data. A new Ceph cluster does not start until this is deleted",
    "/var/lib/longhorn": "replicas of Longhorn volumes",
    "/var/lib/fluent-bit": "Fluent Bit's read positions, and the logs that it has not sent",
}
LOCAL_VOLUME = "/volumes/kubernetes.io~local-volume/"
# An OSD uses a raw device, or a logical volume that ceph-volume has named and may have encrypted.
BLUESTORE, OSD_VOLUME = "ceph_bluestore", "-osd--block--"
LSBLK = ["lsblk", "--noheadings", "--raw", "--paths", "--output", "NAME,FSTYPE"]


def application_data(host: Host) -> list[str]:
    """One line for each directory or disk, with what it contains."""
    volumes = host.names(LOCAL_PATH)
    return [
        *([f"{LOCAL_PATH}: the data of {counted(len(volumes), 'local-path volume')}"] if volumes else []),
        *(f"{path}: {content}" for path, content in DIRECTORIES.items() if host.names(path)),
        *local_volumes(host.read_text("/proc/self/mountinfo") or "", host.resolve(owned.KUBELET_DIR)),
        *(f"{disk}: a Ceph OSD. Rook reuses a disk only after it is wiped" for disk in ceph_disks(host.run(LSBLK).out)),
    ]


def local_volumes(mountinfo: str, kubelet_dir: str = owned.KUBELET_DIR) -> list[str]:
    """The volumes of type `local` that pods have mounted from other directories or disks."""
    found = {}
    for row in map(str.split, mountinfo.splitlines()):
        if len(row) > 4 and net.unescaped(row[4]).startswith(kubelet_dir) and LOCAL_VOLUME in row[4] and "-" in row:
            root, device = net.unescaped(row[3]), row[row.index("-") + 2]
            if f"{LOCAL_PATH}/" not in root:
                found[f"{root} on {device}"] = row[4].rpartition("/")[2]
    return [f"{place}: the data of the volume {name}" for place, name in found.items()]


def ceph_disks(listing: str) -> list[str]:
    """listing: the output of LSBLK."""
    rows = filter(None, map(str.split, listing.splitlines()))
    return list(dict.fromkeys(name for name, *kind in rows if kind == [BLUESTORE] or OSD_VOLUME in name))
