# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read what an upgrade needs to know about a node: flags, certificates, free disk space.

No secret leaves the host. Private keys are stripped from PEM files, and flags whose names suggest a secret are returned
without their values.
"""

from __future__ import annotations

import os
from typing import Any

from ..certificates.inventory import CA_CHAIN, FORMER_CAS
from ..common.pem import only_certificates
from ..host import kubeconfig_text
from ..host.containerd_settings import read_lost_settings
from ..host.facts import read_disk
from ..host.host import Host
from ..host.kubeadm_files import KUBELET_CONFIG, read_static_pods, without_secrets
from ..host.kubelet_dropins import read_effective_config
from ..host.kubelet_files import parse_environment
from ..host.kubernetes import parse_version

ETC = "/etc/kubernetes"
ENVIRONMENTS = ("/var/lib/kubelet/kubeadm-flags.env", "/etc/default/kubelet", "/etc/sysconfig/kubelet")
CLIENT_CERTIFICATE = "/var/lib/kubelet/pki/kubelet-client-current.pem"
KUBECONFIGS = ("admin.conf", "super-admin.conf", "controller-manager.conf", "scheduler.conf")
PKI = (f"{ETC}/pki", f"{ETC}/pki/etcd")
DISKS = ("/var/lib/containerd", "/var/lib/kubelet", "/var/lib/etcd")
DELETED = " (deleted)"


def running_version(host: Host, pid: int, version: str | None) -> str:
    """The version of the running kubelet. Empty if it is unknown, or if the binary was replaced after it started."""
    try:
        program = os.readlink(host.real(f"/proc/{pid}/exe"))
    except OSError:
        return ""
    if program.endswith(DELETED):
        return ""
    if program == "/usr/bin/kubelet" and version:
        return version
    return parse_version(host.run([program, "--version"], timeout=20).out) or ""


def read_kubelet(host: Host, pid: int, version: str | None) -> dict[str, Any]:
    """Read the kubelet's settings. `pid` is 0 if it is not running, and `version` is that of /usr/bin/kubelet."""
    texts = {path: host.read_text(path) for path in ENVIRONMENTS}
    line = (host.read_text(f"/proc/{pid}/cmdline") or "") if pid else ""
    return {
        "environment": {path: parse_environment(text) for path, text in texts.items() if text is not None},
        "config": read_effective_config(host),
        "config_present": host.exists(KUBELET_CONFIG),
        "args": without_secrets([word for word in line.split("\0") if word][1:]),
        "running_version": running_version(host, pid, version) if pid else "",
    }


def embedded_certificate(text: str) -> str:
    """The client certificate inside a kubeconfig, or ""."""
    return only_certificates(kubeconfig_text.first_field(text, "cert"))


def read_certificates(host: Host) -> dict[str, str]:
    """The certificates by path, without keys."""
    found = {f"{ETC}/{name}": embedded_certificate(host.read_text(f"{ETC}/{name}") or "") for name in KUBECONFIGS}
    for folder in PKI:
        paths = [f"{folder}/{name}" for name in host.names(folder) if name.endswith(".crt")]
        found.update({path: only_certificates(host.read_text(path)) for path in paths})
    found[CLIENT_CERTIFICATE] = only_certificates(host.read_text(CLIENT_CERTIFICATE))
    # Former CAs, and the certificates that they signed, expire without consequences.
    return {path: pem for path, pem in found.items() if pem and path not in (CA_CHAIN, FORMER_CAS)}


def read_disks(host: Host) -> dict[str, dict[str, Any]]:
    """The file systems that an upgrade writes to."""
    return {path: read_disk(host, path) for path in DISKS}


def read_upgrade(host: Host, kubelet_pid: int, kubelet_version: str | None) -> dict[str, Any]:
    """Build the `upgrade` facts that node_info returns."""
    return {
        "static_pods": read_static_pods(host),
        "kubelet": read_kubelet(host, kubelet_pid, kubelet_version),
        "certificates": read_certificates(host),
        "disks": read_disks(host),
        "containerd_lost_settings": read_lost_settings(host),
    }
