# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read settings that an OS image, installer or administrator left on a machine before it becomes a node."""

from __future__ import annotations

import fcntl
import os
import re
import struct
from collections.abc import Iterable
from typing import Any

from .host import Host

RESOLV_CONF = "/etc/resolv.conf"
# kubeadm points the kubelet here if systemd-resolved is running, because /etc/resolv.conf then lists only the stub.
RESOLVED_CONF = "/run/systemd/resolve/resolv.conf"
# NetworkManager's upstream name servers, for hosts whose /etc/resolv.conf points to its local dnsmasq.
NETWORK_MANAGER_CONF = "/run/NetworkManager/no-stub-resolv.conf"
PACKAGE_LOCKS = ("/var/lib/dpkg/lock-frontend", "/var/lib/dpkg/lock")
CA_BUNDLES = ("/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt")
# The files from which the upstream packages read extra kubelet flags.
KUBELET_FILES = ("/etc/default/kubelet", "/etc/sysconfig/kubelet")
KUBELET_ARGS = re.compile(r"""^\s*KUBELET_EXTRA_ARGS=["']?([^"'\n]*)""", re.MULTILINE)
# The kernel's `struct flock` on 64-bit systems: type, whence, start, length, process ID.
FLOCK = "hhqqi4x"


def parse_nameservers(text: str) -> list[str]:
    """The name servers in a resolv.conf."""
    lines = [line.split() for line in text.splitlines()]
    return [words[1] for words in lines if len(words) > 1 and words[0] == "nameserver"]


def lock_holder(host: Host) -> dict[str, Any] | None:
    """The process that holds dpkg's lock. The lock itself is not touched."""
    for path in PACKAGE_LOCKS:
        try:
            descriptor = os.open(host.real(path), os.O_RDONLY | os.O_CLOEXEC)
        except OSError:
            continue
        try:
            answer = fcntl.fcntl(descriptor, fcntl.F_GETLK, struct.pack(FLOCK, fcntl.F_WRLCK, 0, 0, 0, 0))
        finally:
            os.close(descriptor)
        kind, _whence, _start, _length, pid = struct.unpack(FLOCK, answer)
        if kind != fcntl.F_UNLCK:
            return {"pid": pid, "process": (host.read_text(f"/proc/{pid}/comm") or "").strip()}
    return None


def read_delivered(host: Host, resolv_confs: Iterable[str] = (), *, resolved: bool) -> dict[str, Any]:
    """resolved: whether systemd-resolved is running."""
    paths = (RESOLV_CONF, RESOLVED_CONF, NETWORK_MANAGER_CONF, *filter(os.path.isabs, resolv_confs))
    texts = {path: host.read_text(path) for path in paths}
    flags = {path: KUBELET_ARGS.search(host.read_text(path) or "") for path in KUBELET_FILES}
    return {
        "resolv_conf": RESOLVED_CONF if resolved else RESOLV_CONF,
        "nameservers": {path: parse_nameservers(text) for path, text in texts.items() if text is not None},
        "package_lock": lock_holder(host),
        "ca_certificates": any(map(host.exists, CA_BUNDLES)),
        "kubelet_args": {path: found[1].strip() for path, found in flags.items() if found and found[1].strip()},
    }
