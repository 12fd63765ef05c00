# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read what kubeadm has written on a node: the command lines of its static pods, and the kubelet's configuration.

No secret leaves the host: command lines are returned without the values of flags whose names look secret.
"""

from __future__ import annotations

from typing import Any

from ..common import paths
from ..common.secret_names import SECRET_FIELDS, Secrecy, is_secret
from ..common.yaml_source import load_yaml
from .host import Host
from .manifest import read_manifest

MANIFESTS = "/etc/kubernetes/manifests"
COMPONENTS = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")
KUBELET_CONFIG = "/var/lib/kubelet/config.yaml"
# Exists from the first step of enable_encryption until no Secret in etcd is plaintext.
ENCRYPTION_MARKER = paths.ENCRYPTION_MARKER


def parse_document(text: str | None) -> dict[str, Any] | None:
    """Parse a mapping from JSON or YAML. None for anything else."""
    if text is None:
        return None
    try:
        value = load_yaml(text)
    except ValueError:
        return None
    return value if isinstance(value, dict) else None


def command_line(manifest: str) -> list[str] | None:
    """A static pod's command and arguments without secrets, or None if they cannot be read."""
    pod = read_manifest(manifest)
    return None if pod.is_damaged or not pod.words else without_secrets([str(word) for word in pod.words])


def without_secrets(flags: list[str]) -> list[str]:
    """The command line without the values of flags whose names look secret."""
    kept: list[str] = []
    name = ""
    for word in flags:
        if word.startswith("-"):
            name, _equals, value = word.partition("=")
            kept.append(name if is_secret(name, value, Secrecy.LIKELY) else word)
        elif not is_secret(name, word, Secrecy.LIKELY):
            kept.append(word)
    return kept


def read_static_pods(host: Host) -> dict[str, dict[str, Any]]:
    """Image and command line of kubeadm's static pods."""
    pods = {}
    for name in COMPONENTS:
        text = host.read_text(f"{MANIFESTS}/{name}.yaml")
        if text is not None:
            pods[name] = {"image": read_manifest(text).image, "args": command_line(text)}
    return pods


def read_kubelet_config(host: Host) -> dict[str, Any] | None:
    """The KubeletConfiguration, with fields that may contain secrets set to None."""
    config = parse_document(host.read_text(KUBELET_CONFIG))
    if config is not None:
        config.update({field: None for field in SECRET_FIELDS if field in config})
    return config
